//! The service of an HTTP connector: its address, its login, and the meaning of its answers.

use std::time::Duration;

use bytes::Bytes;
use connect_model::settings::{Problems, Settings};
use connector::Fault;
use connector::clients::check_tls_keys;
use net::tls::{ClientTls, TlsSettings};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use web::access::Credentials;
use web::client::header::{self, HeaderMap, HeaderName, HeaderValue};
use web::client::{
    Client, Full, HttpAddress, Method, Pool, ProxySettings, Reach, Request, RequestError, Response,
    StatusCode,
};

const ANSWER_BYTES_MAX: usize = 16 << 20;
const RETRY_AFTER_SECONDS_MAX: u64 = 3600;
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

pub(super) struct Endpoint {
    pool: Pool<Full<Bytes>>,
    /// The host, for messages. The path can contain a token.
    name: String,
    /// The path and the query, with placeholders such as `${key}`.
    template: String,
    headers: HeaderMap,
}

impl Endpoint {
    /// `key` has the URL, which may use `placeholders` after its host.
    pub(super) fn read(settings: &Settings, key: &str, placeholders: &[&str]) -> Result<Self, Problems> {
        let url: String = settings.filled(key)?;
        let after_scheme = url.find("://").map_or(0, |at| at + 3);
        let (origin, rest) =
            url.split_at(url[after_scheme..].find(['/', '?']).map_or(url.len(), |at| after_scheme + at));
        let sample = placeholders.iter().fold(rest.to_owned(), |text, name| text.replace(name, "x"));
        let address = HttpAddress::parse(&format!("{origin}{sample}"))
            .ok()
            .filter(|_| !origin.contains('$') && !sample.contains("${"));
        let expected = format!(
            "must be a URL of HTTP without a login; its path and query may contain {}",
            placeholders.join(" and ")
        );
        let address = address.ok_or_else(|| Problems::of(key, expected))?;
        let client = Client {
            tls: tls(settings, &address)?,
            proxy: ProxySettings::of_process()
                .on_the_way_to(&address)
                .map_err(|reason| Problems::of(key, reason))?,
            reach: Reach::Services,
            connect_timeout: Duration::from_millis(settings.get("http.connect.timeout.ms")?),
            answer_timeout: Duration::from_millis(settings.get("http.request.timeout.ms")?),
        };
        let template = format!("/{}", rest.strip_prefix('/').unwrap_or(rest));
        Ok(Self {
            name: origin.to_owned(),
            pool: Pool::new(client, address, ANSWER_BYTES_MAX),
            template,
            headers: headers(settings)?,
        })
    }

    pub(super) fn uses(&self, placeholder: &str) -> bool {
        self.template.contains(placeholder)
    }

    /// The path with values for its placeholders; `None` if a value would lead to another path, or is too long.
    pub(super) fn path(&self, values: &[(&str, &str)]) -> Option<String> {
        const PATH_BYTES_MAX: usize = 8192;
        values.iter().filter(|(name, _)| self.uses(name)).try_fold(
            self.template.clone(),
            |path, (name, value)| {
                let encoded = utf8_percent_encode(value, RESERVED).to_string();
                let fits = path.len() + encoded.len() * path.matches(name).count() <= PATH_BYTES_MAX;
                (fits && !matches!(*value, "." | "..")).then(|| path.replace(name, &encoded))
            },
        )
    }

    /// The answer, whatever its status. The headers of the settings replace those in `headers`.
    pub(super) async fn send(
        &self,
        method: &Method,
        path: &str,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response<Bytes>, Fault> {
        let request =
            headers.iter().fold(Request::builder().method(method).uri(path), |request, (name, value)| {
                request.header(*name, *value)
            });
        let mut request =
            request.body(Full::new(body)).map_err(|error| Fault::lasting(error, "correct the URL"))?;
        request.headers_mut().extend(self.headers.clone());
        let failed = |error| match error {
            RequestError::Forbidden(_) => Fault::lasting(error, "name another host").about(&self.name),
            RequestError::TooLong(_) => {
                Fault::lasting(error, "let the service send smaller answers").about(&self.name)
            }
            _ => Fault::temporary(error).about(&self.name),
        };
        let (head, content) = self.pool.send(request).await.map_err(failed)?.into_parts();
        Ok(Response::from_parts(head, content.whole().await.map_err(failed)?))
    }

    /// The fault for an answer without success. Its body can repeat the record, and is not shown.
    pub(super) fn refusal(&self, status: StatusCode) -> Fault {
        let cause = format!("{} answers {status}", self.name);
        match status.as_u16() {
            408 | 409 | 425 | 429 | 500.. => Fault::temporary(cause),
            401 | 403 => {
                Fault::lasting(cause, "correct auth.type, connection.user, connection.password or headers")
            }
            _ => Fault::lasting(cause, "correct the URL; redirects are not followed"),
        }
    }
}

/// The pause for which an answer asks in seconds.
pub(super) fn retry_after(answer: &Response<Bytes>) -> Option<Duration> {
    let seconds: u64 = answer.headers().get(header::RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds.min(RETRY_AFTER_SECONDS_MAX)))
}

fn tls(settings: &Settings, address: &HttpAddress) -> Result<Option<ClientTls>, Problems> {
    let keys = settings.family("https.");
    check_tls_keys(&settings.family(""), "https.")?;
    if !address.has_tls && !keys.is_empty() {
        return Err(Problems::of("https.ssl.*", "needs a URL with https"));
    }
    let read = || ClientTls::new(TlsSettings::read(|key| keys.get(key).cloned())?, io::Clock::System);
    address.has_tls.then(read).transpose().map_err(|error| Problems::of("https.ssl.*", error))
}

fn headers(settings: &Settings) -> Result<HeaderMap, Problems> {
    let (mut headers, separator) = (HeaderMap::new(), settings.filled::<String>("header.separator")?);
    let parse = |line: &str| {
        let (name, value) = line.split_once(':')?;
        let name = HeaderName::try_from(name.trim())
            .ok()
            .filter(|name| ![header::CONTENT_LENGTH, header::TRANSFER_ENCODING].contains(name));
        name.zip(HeaderValue::try_from(value.trim()).ok())
    };
    for line in settings.text("headers").unwrap_or_default().split_terminator(&separator) {
        let parsed = parse(line).filter(|_| headers.len() < 100);
        let (name, value) = parsed.ok_or_else(|| {
            Problems::of("headers", "must be up to 100 pairs NAME:VALUE, without the length of the body")
        })?;
        headers.append(name, value);
    }
    if settings.text("auth.type") == Some("BASIC") {
        let login = Credentials::Password {
            user: settings.filled("connection.user")?,
            password: settings.get("connection.password")?,
        };
        headers.insert(
            header::AUTHORIZATION,
            login.header().ok_or_else(|| Problems::of("connection.user", "cannot stand in a header"))?,
        );
    } else if settings.optional::<String>("connection.user")?.is_some() {
        return Err(Problems::of("connection.user", "needs auth.type=BASIC"));
    }
    Ok(headers)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoint(url: &str) -> Result<Endpoint, Problems> {
        let settings = Settings::read(
            crate::http::sink::CLASS.plugin.keys,
            &[("http.api.url".into(), url.into())].into(),
        )?;
        Endpoint::read(&settings, "http.api.url", &["${key}"])
    }

    #[test]
    fn a_record_chooses_neither_the_host_nor_another_path() {
        let orders = endpoint("http://localhost/orders/${key}?v=1").unwrap();
        assert_eq!(orders.path(&[("${key}", "../a b?")]).unwrap(), "/orders/..%2Fa%20b%3F?v=1");
        assert_eq!(orders.path(&[("${key}", "..")]), None);
        for url in ["http://${key}/", "http://localhost/${other}", "ftp://localhost/", "ä"] {
            assert!(endpoint(url).is_err(), "{url}");
        }
    }
}
