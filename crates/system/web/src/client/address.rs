//! Addresses of HTTP.

use std::fmt;

use hyper::Uri;

/// An address of HTTP.
#[derive(Clone, PartialEq, Eq)]
pub struct HttpAddress {
    /// Whether the address begins with `https://`.
    pub has_tls: bool,
    /// Without the brackets of IPv6.
    pub host: String,
    /// Its port.
    pub port: u16,
    /// As it is in a request, with a leading slash.
    pub path: String,
}

/// Why a text is not an address of HTTP.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// The text is not a URL.
    #[error("it is not a URL: {0}")]
    Malformed(String),
    /// The URL has no scheme, or another one.
    #[error("it has to start with https:// or http://")]
    Scheme,
    /// The URL names no host.
    #[error("it names no host")]
    Host,
    /// The URL contains the name of a user, and possibly a password.
    #[error("a URL with a user name is not supported")]
    User,
}

impl HttpAddress {
    /// Reads a URL.
    ///
    /// # Errors
    /// If the text is not a URL of HTTP, or contains a user name.
    pub fn parse(url: &str) -> Result<Self, AddressError> {
        let uri: Uri = url
            .parse()
            .map_err(|error: hyper::http::uri::InvalidUri| AddressError::Malformed(error.to_string()))?;
        let has_tls = match uri.scheme_str() {
            Some("https") => true,
            Some("http") => false,
            _ => return Err(AddressError::Scheme),
        };
        let authority = uri.authority().filter(|it| !it.host().is_empty()).ok_or(AddressError::Host)?;
        if authority.as_str().contains('@') {
            return Err(AddressError::User);
        }
        let host = authority.host();
        let host = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host);
        Ok(Self {
            has_tls,
            host: host.to_owned(),
            port: authority.port_u16().unwrap_or(if has_tls { 443 } else { 80 }),
            path: uri.path_and_query().map_or("/", |it| it.as_str()).to_owned(),
        })
    }

    /// `host:port`.
    pub(crate) fn authority(&self) -> String {
        format!("{}:{}", Self::bracketed(&self.host), self.port)
    }

    /// The header `Host`: as most clients write it, and some services expect it, without the default port.
    pub fn host_field(&self) -> String {
        let default = if self.has_tls { 443 } else { 80 };
        if self.port == default { Self::bracketed(&self.host) } else { self.authority() }
    }

    /// A host as it is in front of a port.
    pub(crate) fn bracketed(host: &str) -> String {
        if host.contains(':') && !host.starts_with('[') { format!("[{host}]") } else { host.to_owned() }
    }
}

/// Without the query, which may contain a secret.
impl fmt::Display for HttpAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.has_tls { "https" } else { "http" };
        let path = self.path.split('?').next().unwrap_or_default();
        write!(f, "{scheme}://{}{path}", self.authority())
    }
}

impl fmt::Debug for HttpAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_are_read_as_they_are_written() {
        let address = |has_tls, host: &str, port, path: &str| {
            Ok(HttpAddress { has_tls, host: host.to_owned(), port, path: path.to_owned() })
        };
        for (url, expected) in [
            ("https://id.example.com", address(true, "id.example.com", 443, "/")),
            ("http://localhost:8080/a/token?x=1", address(false, "localhost", 8080, "/a/token?x=1")),
            ("http://[::1]:80/keys", address(false, "::1", 80, "/keys")),
            ("id.example.com", Err(AddressError::Scheme)),
            ("ftp://a/b", Err(AddressError::Scheme)),
            ("http://ann:tiger@a/b", Err(AddressError::User)),
        ] {
            assert_eq!(HttpAddress::parse(url), expected, "{url}");
        }
        for wrong in ["", "https://", "http://a b/"] {
            assert!(HttpAddress::parse(wrong).is_err(), "{wrong}");
        }
        let address = HttpAddress::parse("https://[::1]/token?key=tiger").expect("an address");
        assert_eq!(format!("{address} {address:?}"), "https://[::1]:443/token https://[::1]:443/token");
    }

    #[test]
    fn a_default_port_is_not_in_the_header() {
        for (url, expected) in [
            ("https://id.example.com/a", "id.example.com"),
            ("https://id.example.com:443/a", "id.example.com"),
            ("http://id.example.com:443/a", "id.example.com:443"),
            ("http://[::1]/a", "[::1]"),
            ("https://[::1]:8443/a", "[::1]:8443"),
        ] {
            assert_eq!(HttpAddress::parse(url).expect("an address").host_field(), expected, "{url}");
        }
    }
}
