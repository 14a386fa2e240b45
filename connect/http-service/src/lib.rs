//! A service of HTTP as connectors reach it. Requests follow no redirects, and reach no link-local addresses.

mod proxy;

use std::time::Duration;

use bytes::Bytes;
use connect_model::settings::{Problems, Settings};
use connector::Fault;
use connector::clients::check_tls_keys;
use net::tls::{ClientTls, EndpointIdentification, TlsSettings};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use web::access::Credentials;
use web::client::header::{HeaderMap, HeaderValue, RETRY_AFTER};
use web::client::{
    Client, Content, Full, HttpAddress, Method, Pool, Reach, Request, RequestError, Response, StatusCode,
    Verdict, retry_after,
};

pub use web::client::ProxySettings;

pub use crate::proxy::ProxyKeys;

const ANSWER_BYTES_MAX: usize = 16 << 20;
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// The names that a connector has for the settings of its service.
#[derive(Clone, Copy)]
pub struct KeyNames {
    /// The address.
    pub url: &'static str,
    /// What stands before Kafka's keys `ssl.*`, and before `trust.all.certificates` if the connector has that key.
    pub tls_prefix: &'static str,
    /// The time for a connection.
    pub connect_timeout_ms: &'static str,
    /// The time for a whole answer.
    pub answer_timeout_ms: &'static str,
    /// What a person has to correct if the login is refused.
    pub login: &'static str,
    /// The keys for a proxy, if the connector has any.
    pub proxy: Option<ProxyKeys>,
}

/// The connections to one host.
pub struct Service {
    pool: Pool<Full<Bytes>>,
    /// The host, for messages. The path can contain a token.
    name: String,
    headers: HeaderMap,
    keys: KeyNames,
}

impl Service {
    /// Connects to nothing yet. Every request gets `headers`. The call blocks while it reads certificates.
    ///
    /// # Errors
    /// The settings for TLS, or the proxy of the process, cannot be used.
    pub fn new(
        address: HttpAddress,
        headers: HeaderMap,
        settings: &Settings,
        keys: KeyNames,
    ) -> Result<Self, Problems> {
        Self::with_limit(address, headers, settings, keys, ANSWER_BYTES_MAX)
    }

    /// As [`Self::new`], for a service whose responses can have more than 16 MiB.
    ///
    /// # Errors
    /// As there.
    pub fn with_limit(
        address: HttpAddress,
        headers: HeaderMap,
        settings: &Settings,
        keys: KeyNames,
        response_bytes_max: usize,
    ) -> Result<Self, Problems> {
        let client = Client {
            tls: tls(settings, keys.tls_prefix, &address)?,
            proxy: (keys.proxy.map(|keys| keys.read(settings)).transpose()?.flatten())
                .unwrap_or_else(ProxySettings::of_process)
                .on_the_way_to(&address)
                .map_err(|reason| Problems::of(keys.url, reason))?,
            reach: Reach::Services,
            connect_timeout: Duration::from_millis(settings.get(keys.connect_timeout_ms)?),
            answer_timeout: Duration::from_millis(settings.get(keys.answer_timeout_ms)?),
        };
        let name = HttpAddress { path: String::new(), ..address.clone() }.to_string();
        Ok(Self { name, pool: Pool::new(client, address, response_bytes_max), headers, keys })
    }

    /// The scheme, the host and the port.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The answer, whatever its status. The headers of the service replace those in `headers`. The request can arrive twice.
    ///
    /// # Errors
    /// Temporary if there is no answer. Lasting for a forbidden address, and for a response above the limit.
    pub async fn send(
        &self,
        method: &Method,
        path: &str,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response<Bytes>, Fault> {
        let (head, content) = self.ask(method, path, headers, body).await?.into_parts();
        Ok(Response::from_parts(head, content.whole().await.map_err(|error| self.unanswered(error))?))
    }

    /// As [`Self::send`], for a caller that needs only the status and the headers. A body that is cut or too long becomes empty.
    ///
    /// # Errors
    /// Temporary if there is no answer. Lasting for a forbidden address.
    pub async fn deliver(
        &self,
        method: &Method,
        path: &str,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response<Bytes>, Fault> {
        let (head, content) = self.ask(method, path, headers, body).await?.into_parts();
        Ok(Response::from_parts(head, content.whole().await.unwrap_or_default()))
    }

    async fn ask(
        &self,
        method: &Method,
        path: &str,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response<Content>, Fault> {
        let request =
            headers.iter().fold(Request::builder().method(method).uri(path), |request, (name, value)| {
                request.header(*name, *value)
            });
        let mut request =
            request.body(Full::new(body)).map_err(|error| Fault::lasting(error, "correct the URL"))?;
        request.headers_mut().extend(self.headers.clone());
        let mut answer = self.pool.send(request).await.map_err(|error| self.unanswered(error))?;
        if let Some(seconds) = quota_pause_seconds(&answer, io::Clock::System.now_ms()) {
            answer.headers_mut().entry(RETRY_AFTER).or_insert(seconds.into());
        }
        Ok(answer)
    }

    fn unanswered(&self, error: RequestError) -> Fault {
        match error {
            RequestError::Forbidden(_) => Fault::lasting(error, "name another host").about(&self.name),
            RequestError::TooLong(_) => {
                Fault::lasting(error, "let the service send smaller responses").about(&self.name)
            }
            _ => Fault::temporary(error).about(&self.name),
        }
    }

    /// The fault for an answer without success, with the pause that it asks for. Its body can repeat the record, and is not shown.
    pub fn refusal_of(&self, answer: &Response<Bytes>) -> Fault {
        self.fault(answer.status(), answer.headers())
    }

    /// As [`Self::refusal_of`], for a status alone.
    pub fn refusal(&self, status: StatusCode) -> Fault {
        self.fault(status, &HeaderMap::new())
    }

    fn fault(&self, status: StatusCode, headers: &HeaderMap) -> Fault {
        let cause = format!("{} answers {status}", self.name);
        match Verdict::of(status, headers) {
            Verdict::Again => Fault::temporary(cause).after(retry_after(headers, io::Clock::System.now_ms())),
            // The caller has no record to blame, so the conflict is one with another client.
            _ if status == StatusCode::CONFLICT => Fault::temporary(cause),
            _ if status == StatusCode::PROXY_AUTHENTICATION_REQUIRED => {
                Fault::lasting(cause, "correct the user and the password for the proxy")
            }
            Verdict::Denied => Fault::lasting(cause, format!("correct {}", self.keys.login)),
            _ if status == StatusCode::UNSUPPORTED_MEDIA_TYPE => {
                Fault::lasting(cause, "choose a format and a Content-Type that the service takes")
            }
            _ => Fault::lasting(cause, "correct the URL; redirects are not followed"),
        }
    }
}

/// A text as one part of a path or of a query. The caller has to refuse `.` and `..`.
pub fn escaped(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// The header `Authorization` for the settings with these keys.
///
/// # Errors
/// One of the two is missing, or cannot be part of a header.
pub fn basic_login(settings: &Settings, user: &str, password: &str) -> Result<HeaderValue, Problems> {
    let login = Credentials::Password { user: settings.filled(user)?, password: settings.get(password)? };
    login.header().ok_or_else(|| Problems::of(user, "cannot be part of a header"))
}

/// GitHub and others answer 403 or 429 when a quota is used up, and name its renewal in seconds since 1970.
/// A number that is more than a day ahead has another unit, and gives no pause.
fn quota_pause_seconds<B>(answer: &Response<B>, now_ms: i64) -> Option<i64> {
    let number = |name: &str| answer.headers().get(name)?.to_str().ok()?.parse::<i64>().ok();
    let is_used_up = matches!(answer.status().as_u16(), 403 | 429) && number("x-ratelimit-remaining")? == 0;
    let seconds = number("x-ratelimit-reset")?.saturating_sub(now_ms / 1000);
    is_used_up.then_some(if (0..=86_400).contains(&seconds) { seconds } else { 0 })
}

fn tls(settings: &Settings, prefix: &str, address: &HttpAddress) -> Result<Option<ClientTls>, Problems> {
    let (keys, family) = (settings.family(prefix), format!("{prefix}ssl.*"));
    check_tls_keys(&settings.family(""), prefix)?;
    if !address.has_tls && keys.keys().any(|key| key.starts_with("ssl.")) {
        return Err(Problems::of(&family, "needs a URL with https"));
    }
    let read = || {
        let mut read = TlsSettings::read(|key| keys.get(key).cloned())?;
        if keys.get("trust.all.certificates").is_some_and(|value| value == "true") {
            read.endpoint_identification = EndpointIdentification::Unverified;
        }
        ClientTls::new(read, io::Clock::System)
    };
    address.has_tls.then(read).transpose().map_err(|error| Problems::of(&family, error))
}
