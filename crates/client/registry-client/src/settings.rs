//! The settings of a client, by the keys of Confluent's clients.

use std::net::IpAddr;
use std::time::Duration;

use net::tls::TlsSettings;
use percent_encoding::percent_decode_str;
use web::access::Credentials;
use web::client::header::HeaderValue;
use web::client::{HttpAddress, ProxySettings};

use crate::error::{Outcome, RegistryError};
use crate::login::Login;

const PREFIX: &str = "schema.registry.";

/// Keys whose values go into these headers of each request, for Confluent Cloud.
const HEADERS: [(&str, &str); 2] = [
    ("bearer.auth.logical.cluster", "target-sr-cluster"),
    ("bearer.auth.identity.pool.id", "confluent-identity-pool-id"),
];

/// How a client reaches its registry.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Who the client is; `None` sends no `Authorization`.
    pub login: Option<Login>,
    /// `http.connect.timeout.ms`: the time for one connection. Default: 5 seconds.
    pub connect_timeout: Duration,
    /// `http.read.timeout.ms`: the time for the answer of one node. No retry begins after this time. Default: 30 seconds.
    pub answer_timeout: Duration,
    /// `max.retries`: how often all nodes are tried again. Default: 5.
    pub retries: u32,
    /// `retries.wait.ms`: the pause before the first retry, which then doubles. Default: 100 milliseconds.
    pub retry_wait: Duration,
    /// `normalize.schemas`: whether the registry normalizes the schemas of registrations and look-ups. Default: no.
    pub normalizes: bool,
    /// `latest.cache.ttl.sec`: how long the schema that a writer has chosen is remembered. Default: 5 seconds.
    pub choice_lifetime: Duration,
    /// At least one.
    pub(crate) addresses: Vec<HttpAddress>,
    pub(crate) tls: TlsSettings,
    pub(crate) headers: Vec<(&'static str, HeaderValue)>,
    /// `None`: that of the process.
    pub(crate) proxy: Option<ProxySettings>,
}

impl Settings {
    /// The key of the URLs, which commas separate.
    pub const URL: &str = "schema.registry.url";

    /// Reads the keys of a registry's client, and ignores the others. Later settings override earlier ones. Each key may have the prefix
    /// `schema.registry.`; the keys `ssl.*` need the prefix.
    ///
    /// # Errors
    /// If [`Self::URL`] is missing, or a value cannot be used.
    pub fn read(settings: &[(&str, &str)]) -> Result<Self, RegistryError> {
        let get = |key: &str| value(settings, key);
        let prefixed = |key: &str| {
            settings
                .iter()
                .rfind(|(known, _)| known.strip_prefix(PREFIX) == Some(key))
                .map(|it| it.1.trim().to_owned())
        };
        let number = |key, default: u32| match get(key).as_deref() {
            None => Ok(default),
            Some("-1") => Ok(u32::MAX),
            Some(text) => text.parse().map_err(|_| RegistryError::setting(key, &"expected a whole number")),
        };
        let millis = |key, default| number(key, default).map(|ms| Duration::from_millis(ms.into()));
        let proxy = match get("proxy.host").filter(|host| !host.is_empty()) {
            Some(host) => {
                let port = get("proxy.port").and_then(|port| port.parse::<u16>().ok());
                let port = port.ok_or_else(|| RegistryError::setting("proxy.port", &"expected a port"))?;
                let named = ProxySettings::named(&format!("{host}:{port}"), None);
                Some(named.map_err(|reason| RegistryError::setting("proxy.host", &reason))?)
            }
            None => None,
        };
        let (addresses, in_url) = addresses(&prefixed("url").unwrap_or_default())?;
        let mut read = Self {
            login: None,
            connect_timeout: millis("http.connect.timeout.ms", 5000)?,
            answer_timeout: millis("http.read.timeout.ms", 30_000)?,
            retries: number("max.retries", 5)?,
            retry_wait: millis("retries.wait.ms", 100)?,
            normalizes: get("normalize.schemas")
                .map_or(Ok(false), |text| text.to_ascii_lowercase().parse())
                .map_err(|_| RegistryError::setting("normalize.schemas", &"expected true or false"))?,
            choice_lifetime: Duration::from_secs(number("latest.cache.ttl.sec", 5)?.into()),
            addresses,
            tls: tls(&prefixed)?,
            headers: Vec::new(),
            proxy,
        };
        for (key, header) in HEADERS {
            let value = get(key)
                .map(HeaderValue::try_from)
                .transpose()
                .map_err(|error| RegistryError::setting(key, &error))?;
            read.headers.extend(value.map(|value| (header, value)));
        }
        read.login = Login::read(&get, in_url, &|| read.login_of_cluster(settings))?;
        Ok(read)
    }

    /// Whether a key is for the client of a registry, and not for a client of Kafka.
    pub fn knows(key: &str) -> bool {
        [PREFIX, "basic.auth.", "bearer.auth.", "proxy."].iter().any(|prefix| key.starts_with(prefix))
    }

    /// Whether no request crosses a network in clear text: each URL has TLS, or is a loopback address.
    pub fn is_confidential(&self) -> bool {
        self.addresses
            .iter()
            .all(|address| address.has_tls || is_loopback(&address.host) && self.proxy.is_none())
    }

    /// Whether each node of the registry is on one of these hosts. All names of the loopback interface count as one host.
    pub fn is_on(&self, hosts: &[&str]) -> bool {
        self.addresses.iter().all(|HttpAddress { host: own, .. }| {
            let mut hosts = hosts.iter().map(|host| host.trim_matches(['[', ']']));
            hosts.any(|host| host.eq_ignore_ascii_case(own) || is_loopback(host) && is_loopback(own))
        })
    }

    /// The URLs of the registry's nodes, without logins.
    pub fn urls(&self) -> Vec<String> {
        self.addresses.iter().map(HttpAddress::to_string).collect()
    }

    /// The login in the `sasl.jaas.config` of a Kafka client, for [`Self::login`].
    ///
    /// # Errors
    /// If the settings have no login, or unless [`Self::is_confidential`].
    pub fn login_of_cluster(&self, settings: &[(&str, &str)]) -> Result<Login, RegistryError> {
        if !self.is_confidential() {
            let reason = "the cluster's credentials are not sent in clear text: use https://, or set basic.auth.user.info";
            return Err(RegistryError::setting(Self::URL, &reason));
        }
        Login::of_cluster(&|key| value(settings, key))
    }
}

fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

/// The last value of a key with or without the prefix, unless that value is empty.
fn value(settings: &[(&str, &str)], key: &str) -> Option<String> {
    let (_, value) =
        settings.iter().rfind(|(known, _)| known.strip_prefix(PREFIX).unwrap_or(known) == key)?;
    Some(value.trim().to_owned()).filter(|value| !value.is_empty())
}

/// The addresses, and the first user in them. No error repeats a URL, which may contain a password.
fn addresses(urls: &str) -> Outcome<(Vec<HttpAddress>, Option<Credentials>)> {
    let wrong = |reason: &dyn std::fmt::Display| RegistryError::setting(Settings::URL, reason);
    let (mut addresses, mut credentials) = (Vec::new(), None);
    for url in urls.split(',').map(str::trim).filter(|url| !url.is_empty()) {
        let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
        let (user_info, place) = rest.rsplit_once('@').unwrap_or(("", rest));
        if !user_info.is_empty() {
            let (user, password) = user_info.split_once(':').unwrap_or((user_info, ""));
            let [user, password] =
                [user, password].map(|text| percent_decode_str(text).decode_utf8_lossy().into_owned());
            credentials.get_or_insert(Credentials::Password { user, password: password.into() });
        }
        let mut address =
            HttpAddress::parse(&format!("{scheme}://{place}")).map_err(|error| wrong(&error))?;
        let after_host =
            place.split('/').next().and_then(|authority| authority.rsplit(']').next()?.split_once(':'));
        if address.path.contains('?') || after_host.is_some_and(|(_, port)| port.parse::<u16>().is_err()) {
            return Err(wrong(&"expected a URL such as http://localhost:8081, without a query"));
        }
        address.path.truncate(address.path.trim_end_matches('/').len());
        addresses.push(address);
    }
    if addresses.is_empty() { Err(wrong(&"it is not set")) } else { Ok((addresses, credentials)) }
}

/// Reads Java's keys, and the PEM files that clients in other languages name.
fn tls(get: &dyn Fn(&str) -> Option<String>) -> Outcome<TlsSettings> {
    let mut from_files = Vec::new();
    for (file, content, store_type) in [
        ("ssl.ca.location", "ssl.truststore.certificates", "ssl.truststore.type"),
        ("ssl.certificate.location", "ssl.keystore.certificate.chain", "ssl.keystore.type"),
        ("ssl.key.location", "ssl.keystore.key", "ssl.keystore.type"),
    ] {
        let Some(path) = get(file) else { continue };
        let text = std::fs::read_to_string(&path)
            .map_err(|error| RegistryError::setting(&format!("{PREFIX}{file}={path}"), &error))?;
        from_files.extend([(content, text), (store_type, "PEM".to_owned())]);
    }
    TlsSettings::read(|key| get(key).or_else(|| Some(from_files.iter().find(|it| it.0 == key)?.1.clone())))
        .map_err(|error| RegistryError::setting("schema.registry.ssl.*", &error))
}
