//! The service of an HTTP connector: its URL with placeholders, and its headers.

use connect_model::settings::{Problems, Settings};
use http_service::{KeyNames, ProxyKeys, Service, basic_login, escaped};
use web::client::HttpAddress;
use web::client::header::{self, HeaderMap, HeaderName, HeaderValue};

use super::query_secrets;

pub(super) struct Endpoint {
    pub(super) service: Service,
    /// The path and the query, with placeholders such as `${key}`.
    template: String,
    host: String,
}

impl Endpoint {
    /// `key` has the URL, which may use `placeholders` after its host.
    pub(super) fn read(
        settings: &Settings,
        key: &'static str,
        placeholders: &[&str],
    ) -> Result<Self, Problems> {
        let url: String = settings.filled(key)?;
        let after_scheme = url.find("://").map_or(0, |at| at + 3);
        let (origin, rest) =
            url.split_at(url[after_scheme..].find(['/', '?']).map_or(url.len(), |at| after_scheme + at));
        let sample = placeholders.iter().fold(rest.to_owned(), |text, name| text.replace(name, "x"));
        let address = HttpAddress::parse(&format!("{origin}{sample}"))
            .ok()
            .filter(|_| !origin.contains('$') && !sample.contains("${"));
        let expected = format!(
            "must be an HTTP URL without credentials; its path and query may contain {}",
            placeholders.join(" and ")
        );
        let address = address.ok_or_else(|| Problems::of(key, expected))?;
        let template = format!("/{}", rest.strip_prefix('/').unwrap_or(rest));
        let keys = KeyNames {
            url: key,
            tls_prefix: "https.",
            connect_timeout_ms: "http.connect.timeout.ms",
            answer_timeout_ms: "http.request.timeout.ms",
            login: "auth.type, connection.user, connection.password, headers or the URL",
            proxy: Some(ProxyKeys {
                address: "http.proxy.host",
                port: Some("http.proxy.port"),
                user: "http.proxy.user",
                password: "http.proxy.password",
            }),
        };
        Ok(Self {
            host: address.host.clone(),
            service: Service::new(address, headers(settings)?, settings, keys)?,
            template,
        })
    }

    pub(super) fn uses(&self, placeholder: &str) -> bool {
        self.template.contains(placeholder)
    }

    /// The path and the query of a link, if it stays on the host of the service. Behind a proxy, links can have another scheme and
    /// port. Requests keep those of the settings, so that the login goes nowhere else.
    pub(super) fn linked(&self, link: &str) -> Option<String> {
        Some(query_secrets::restore(&self.resolved(link, &self.template)?, &self.template))
    }

    /// Whether a stored link belongs to another query than that of the URL.
    pub(super) fn is_outdated(&self, link: &str) -> bool {
        query_secrets::is_outdated(link, &self.template)
    }

    /// A link on the page `base`, as it can be stored and shown. [`Self::linked`] puts the secrets of the URL back, also those in its path.
    pub(super) fn storable(&self, link: &str, base: &str) -> String {
        let resolved = self.resolved(link, base);
        let link = resolved.as_deref().unwrap_or(link);
        let query = link.strip_prefix(without_query(&self.template)).filter(|rest| rest.starts_with('?'));
        query_secrets::hide(query.unwrap_or(link), &self.template)
    }

    /// A relative link needs a query or a slash in front, because any other text could be an opaque cursor.
    fn resolved(&self, link: &str, base: &str) -> Option<String> {
        if let Ok(address) = HttpAddress::parse(link) {
            return address.host.eq_ignore_ascii_case(&self.host).then_some(address.path);
        }
        let (path, base) = (without_query(link), without_query(base));
        match path {
            _ if path.starts_with("//") || path.split('/').next()?.contains(':') => None,
            _ if path.starts_with('/') => Some(link.into()),
            _ if path == link => None,
            "" => Some(format!("{base}{link}")),
            _ => Some(format!("{}/{}", base.rsplit_once('/')?.0, link.trim_start_matches("./"))),
        }
    }

    /// The path with values for its placeholders; `None` if a value would lead to another path, or is too long.
    pub(super) fn path(&self, values: &[(&str, &str)]) -> Option<String> {
        const PATH_BYTES_MAX: usize = 8192;
        values.iter().filter(|(name, _)| self.uses(name)).try_fold(
            self.template.clone(),
            |path, (name, value)| {
                let encoded = escaped(value);
                let fits = path.len() + encoded.len() * path.matches(name).count() <= PATH_BYTES_MAX;
                (fits && !matches!(*value, "." | "..")).then(|| path.replace(name, &encoded))
            },
        )
    }
}

fn without_query(link: &str) -> &str {
    link.split_once('?').map_or(link, |(path, _)| path)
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
        headers
            .insert(header::AUTHORIZATION, basic_login(settings, "connection.user", "connection.password")?);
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
