//! The settings of a server, and their keys in a file. Keys without the prefix `milena.` are those of Confluent's servers.

use std::num::NonZeroU32;
use std::time::Duration;

use net::tls::{ServerTls, TlsSettings};
use web::access::TrustedProxy;

use crate::limits::Limits;

/// The settings of a server.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// What is served.
    pub purpose: Purpose,
    /// Whether a connection is closed after its first response.
    pub serves_one_request: bool,
    /// `None`: without TLS. The server reads the files of the certificates again when they change.
    pub tls: Option<ServerTls>,
    /// Whether the application requires credentials. If it does not, requests for unknown hosts are refused.
    pub has_logins: bool,
    /// The names of the server besides `localhost` and its addresses; `*` is any name.
    pub host_names: Vec<String>,
    /// The origins of web pages that may send requests, such as `https://example.com`; `*` is any origin.
    pub origins: Vec<String>,
    /// The proxies whose `X-Forwarded-For` names the client, and which may pass on credentials without TLS.
    pub trusted_proxies: Vec<TrustedProxy>,
    /// Whether every address may send credentials without TLS.
    pub allows_cleartext_logins: bool,
    /// The random word with which the service has announced itself to its cluster. [`web::INSTANCE_PATH`] shows it without a login.
    pub instance: Option<String>,
    /// The limits.
    pub limits: Limits,
}

/// What a server serves.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Purpose {
    /// An API for programs. The server checks `Host` and `Origin`.
    #[default]
    Api,
    /// Pages for browsers and probes. A broken stream resets its connection. The server has no CORS, and leaves
    /// the checks of `Host` and `Origin` to the application.
    Pages,
}

/// Applies the value of a key. The error describes the expected form.
type Apply = fn(&mut Settings, &str) -> Result<(), &'static str>;

#[rustfmt::skip]
const KEYS: [(&str, Apply); 11] = [
    ("access.control.allow.origin", |it, text| append(&mut it.origins, text, origin)),
    ("authentication.method", require_logins),
    ("idle.timeout.ms", |it, text| count(text).and(millis(text)).map(|time| it.limits.idle_time = time)),
    ("milena.body.bytes.max", |it, text| count(text).map(|max| it.limits.body_bytes_max = max)),
    ("milena.cleartext.logins", |it, text| boolean(text).map(|allows| it.allows_cleartext_logins = allows)),
    ("milena.connections.max", |it, text| count(text).map(|max| it.limits.connections_max = max)),
    ("milena.host.names", |it, text| append(&mut it.host_names, text, |name| Ok(name.to_owned()))),
    ("milena.in.flight.bytes.max", limit_both_directions),
    ("milena.streams.max", |it, text| count(text).map(|max| it.limits.streams_max = max)),
    ("milena.trusted.proxies", |it, text| append(&mut it.trusted_proxies, text, TrustedProxy::parse)),
    ("shutdown.graceful.ms", |it, text| millis(text).map(|time| it.limits.stop_time = time)),
];

impl Settings {
    /// [`Purpose::Pages`], without keep-alive and with tighter limits, because pages have few readers and
    /// share their process with a node.
    pub fn for_pages() -> Self {
        let limits = Limits {
            in_flight_bytes_max: 16 << 20,
            connections_max: 128,
            streams_max: 16,
            idle_time: Duration::from_secs(10),
            response_time: Duration::from_secs(30),
            stop_time: Duration::from_secs(1),
            ..Limits::default()
        };
        Self { purpose: Purpose::Pages, serves_one_request: true, limits, ..Self::default() }
    }

    /// Applies the keys of a file, whose values `get` returns. Lists are extended. `has_logins` must already be set.
    ///
    /// # Errors
    /// Names the key whose value cannot be used, and the expected form.
    pub fn read(mut self, get: &dyn Fn(&str) -> Option<String>) -> Result<Self, String> {
        for (key, apply) in KEYS {
            if let Some(text) = get(key).filter(|text| !text.trim().is_empty()) {
                apply(&mut self, text.trim())
                    .map_err(|expected| format!("{key}: expected {expected}, not {text:?}"))?;
            }
        }
        Ok(self)
    }

    /// Whether this key belongs to [`Self::read`] or [`read_tls`].
    pub fn knows(key: &str) -> bool {
        key.starts_with("ssl.") || KEYS.iter().any(|(known, _)| *known == key)
    }

    /// Whether credentials may come from this end of a connection.
    pub fn takes_credentials_from(&self, peer: std::net::IpAddr) -> bool {
        self.tls.is_some()
            || self.allows_cleartext_logins
            || peer.to_canonical().is_loopback()
            || self.trusted_proxies.iter().any(|proxy| proxy.contains(peer))
    }
}

/// Reads Kafka's keys `ssl.*`, and the files that they name. Confluent's two ways to ask for certificates of clients count, too.
///
/// # Errors
/// Names the key whose value cannot be used.
pub fn read_tls(get: &dyn Fn(&str) -> Option<String>) -> Result<ServerTls, String> {
    let given = |key: &str| get(key).filter(|text| !text.trim().is_empty());
    let settings = TlsSettings::read(|key| match key {
        "ssl.client.auth" => {
            given("ssl.client.authentication").or_else(|| given(key)).map(|text| match boolean(text.trim()) {
                Ok(true) => "required".to_owned(),
                Ok(false) => "none".to_owned(),
                Err(_) => text.trim().to_ascii_lowercase(),
            })
        }
        _ => given(key),
    });
    settings
        .and_then(|settings| ServerTls::new(settings, io::Clock::System))
        .map_err(|error| error.to_string())
}

fn limit_both_directions(settings: &mut Settings, text: &str) -> Result<(), &'static str> {
    let max = count(text)?;
    settings.limits.in_flight_bytes_max = max;
    settings.limits.unsent_bytes_max = max;
    Ok(())
}

/// A file that asks for logins must not give an open server.
fn require_logins(settings: &mut Settings, method: &str) -> Result<(), &'static str> {
    match settings.has_logins || method.eq_ignore_ascii_case("none") {
        true => Ok(()),
        false => Err("NONE (the cluster checks credentials, which needs a listener with SASL)"),
    }
}

fn append<T>(
    list: &mut Vec<T>,
    text: &str,
    parse: fn(&str) -> Result<T, &'static str>,
) -> Result<(), &'static str> {
    for item in text.split(',').map(str::trim).filter(|item| !item.is_empty()) {
        list.push(parse(item)?);
    }
    Ok(())
}

/// An origin as browsers write it.
fn origin(text: &str) -> Result<String, &'static str> {
    match text.trim_end_matches('/').split_once("://") {
        None if text == "*" => Ok(text.to_owned()),
        Some((scheme, host)) if !host.contains(['/', '*', ' ']) => {
            let default_port = if scheme == "https" { ":443" } else { ":80" };
            Ok(format!("{scheme}://{}", host.strip_suffix(default_port).unwrap_or(host)))
        }
        _ => Err("origins such as https://example.com, or *"),
    }
}

fn boolean(text: &str) -> Result<bool, &'static str> {
    text.to_ascii_lowercase().parse().map_err(|_| "true or false")
}

fn count(text: &str) -> Result<usize, &'static str> {
    text.parse().map(|count: NonZeroU32| count.get() as usize).map_err(|_| "a number from 1 to 4294967295")
}

fn millis(text: &str) -> Result<Duration, &'static str> {
    text.parse().map(|ms: u32| Duration::from_millis(ms.into())).map_err(|_| "a number from 0 to 4294967295")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(key: &str, value: &str) -> Result<Settings, String> {
        Settings::default().read(&|asked| (asked == key).then(|| value.to_owned()))
    }

    #[test]
    fn credentials_without_tls_need_loopback_a_trusted_proxy_or_a_setting() {
        let takes = |key, value| {
            let settings = read(key, value).unwrap();
            ["::ffff:127.0.0.1", "192.0.2.1", "192.0.2.2"]
                .map(|peer| settings.takes_credentials_from(peer.parse().unwrap()))
        };
        assert_eq!(takes("", ""), [true, false, false]);
        assert_eq!(takes("milena.trusted.proxies", "::1, 192.0.2.1"), [true, true, false]);
        assert_eq!(takes("milena.cleartext.logins", "TRUE"), [true, true, true]);
    }

    #[test]
    fn one_key_limits_the_bytes_of_requests_and_of_responses() {
        let limits = read("milena.in.flight.bytes.max", "7").unwrap().limits;
        assert_eq!((limits.in_flight_bytes_max, limits.unsent_bytes_max), (7, 7));
    }

    #[test]
    fn a_value_that_cannot_be_used_is_refused_with_its_key() {
        for (key, _) in KEYS.into_iter().filter(|(key, _)| *key != "milena.host.names") {
            assert!(read(key, "BASIC").unwrap_err().starts_with(key));
        }
        let origins = read("access.control.allow.origin", "https://a.example:443/, *").unwrap().origins;
        assert_eq!(origins, ["https://a.example", "*"]);
    }
}
