//! The console of a node: the keys `milena.console.…`.

use crate::node_error::ConfigError;
use crate::node_listeners::HostPort;
use crate::node_values::NodeValues;

/// The console of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsoleConfig {
    /// `milena.console.listener`; `None` if it is not set.
    pub listener: Option<ConsoleListener>,
    /// `milena.console.config`: the file with the settings for TLS and single sign-on.
    pub file: Option<std::path::PathBuf>,
    /// `milena.console.url`.
    pub url: Option<ConsoleUrl>,
    /// `milena.console.read.only`.
    pub is_read_only: bool,
    /// `milena.console.trusted.proxies`. The console checks the entries before it listens.
    pub trusted_proxies: Vec<String>,
}

/// Where a console, or another HTTP service, listens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsoleListener {
    /// `None`: on every interface.
    pub host: Option<String>,
    /// 0: any free port.
    pub port: u16,
}

/// The address of a console for browsers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsoleUrl {
    /// Whether it begins with `https`.
    pub uses_tls: bool,
    /// The host and the port as browsers write them: in lower case, and without the port of the scheme.
    pub authority: String,
    /// Empty, or with a slash at its beginning and none at its end.
    pub path: String,
}

impl ConsoleListener {
    /// Reads `host:port` or `:port`.
    ///
    /// # Errors
    /// Describes the expected form.
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        match (text.strip_prefix(':').and_then(|port| port.parse().ok()), HostPort::parse(text)) {
            (Some(port), _) => Ok(Self { host: None, port }),
            (None, Some(HostPort { host, port })) => Ok(Self { host: Some(host), port }),
            (None, None) => Err("host:port, or :port for every interface"),
        }
    }
}

impl ConsoleUrl {
    /// Reads an address such as `https://example.com/kafka`.
    ///
    /// # Errors
    /// Describes the expected form.
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        const EXPECTED: &str = "an address such as https://example.com/kafka, whose path does not start with /api, \
                                /assets, /clusters, /login or /logout";
        let (uses_tls, default_port, rest) = match text.split_once("://") {
            Some(("https", rest)) => (true, ":443", rest),
            Some(("http", rest)) => (false, ":80", rest),
            _ => return Err(EXPECTED),
        };
        let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let authority = authority.strip_suffix(default_port).unwrap_or(authority).to_ascii_lowercase();
        let path = path.trim_end_matches('/');
        let consists_of = |text: &str, signs: &str| {
            !text.is_empty()
                && text.chars().all(|letter| letter.is_ascii_alphanumeric() || signs.contains(letter))
        };
        let is_plain = |part| consists_of(part, "-_.~") && !matches!(part, "." | "..");
        // A proxy may remove the path or not, so it must not look like one of the console's own.
        let is_own =
            matches!(path.split('/').nth(1), Some("api" | "assets" | "clusters" | "login" | "logout"));
        match consists_of(&authority, "-_.:[]") && path.split('/').skip(1).all(is_plain) && !is_own {
            true => Ok(Self { uses_tls, authority, path: path.to_owned() }),
            false => Err(EXPECTED),
        }
    }

    /// As in the header `Origin`.
    pub fn origin(&self) -> String {
        format!("{}://{}", if self.uses_tls { "https" } else { "http" }, self.authority)
    }
}

pub(crate) fn console(values: &NodeValues) -> Result<ConsoleConfig, ConfigError> {
    Ok(ConsoleConfig {
        listener: parsed(values, "milena.console.listener", ConsoleListener::parse)?,
        file: parsed(values, "milena.console.config", |path| Ok(path.into()))?,
        url: parsed(values, "milena.console.url", ConsoleUrl::parse)?,
        is_read_only: values.boolean("milena.console.read.only"),
        trusted_proxies: values.list("milena.console.trusted.proxies"),
    })
}

/// The value of a key as `parse` reads it; `None` if the key is not set, or is empty.
pub(crate) fn parsed<T>(
    values: &NodeValues,
    key: &str,
    parse: fn(&str) -> Result<T, &'static str>,
) -> Result<Option<T>, ConfigError> {
    let Some(value) = values.text(key).filter(|text| !text.is_empty()) else { return Ok(None) };
    let parsed = parse(&value).map(Some);
    parsed.map_err(|expected| ConfigError::Invalid {
        key: key.to_owned(),
        value,
        expected: expected.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_for_browsers_is_written_as_they_do() {
        let url = ConsoleUrl::parse("https://Example.com:443/tools/kafka/").expect("an address");
        assert_eq!((url.origin().as_str(), url.path.as_str()), ("https://example.com", "/tools/kafka"));
        assert_eq!(
            ConsoleUrl::parse("http://[::1]:8080").map(|url| url.authority).as_deref(),
            Ok("[::1]:8080")
        );
        for wrong in [
            "example.com",
            "http://",
            "http://a@b",
            "http://a//b",
            "http://a/b;c",
            "http://a/..",
            "http://a/api",
        ] {
            assert!(ConsoleUrl::parse(wrong).is_err(), "{wrong}");
        }
    }
}
