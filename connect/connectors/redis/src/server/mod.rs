//! Where a Redis server is, and how a client logs in.

mod connection;
mod resp;

use std::time::Duration;

use connect_model::settings::{Config, FromSetting, Problems, Secret};
use net::tls::{ClientTls, EndpointIdentification, TlsSettings};
use percent_encoding::percent_decode_str;

pub(crate) use connection::Connection;
pub(crate) use resp::Words;

const TIMEOUT: Duration = Duration::from_secs(10);

/// One Redis server. Redis Cluster and Sentinel are not supported.
#[derive(Clone)]
pub struct Server {
    /// `HOST:PORT`.
    address: String,
    tls: Option<ClientTls>,
    pub(crate) user: Option<String>,
    pub(crate) password: Option<Secret>,
    pub(crate) database: u32,
    pub(crate) connect_timeout: Duration,
    pub(crate) reply_timeout: Duration,
}

/// A server whose certificates are not read yet.
pub(crate) struct Url {
    pub(crate) server: Server,
    pub(crate) has_tls: bool,
    pub(crate) trusts_all: bool,
}

impl Server {
    /// Reads `redis://[[USER:]PASSWORD@]HOST[:PORT][/DATABASE]`. With `rediss://`, the authorities of the machine count.
    ///
    /// # Errors
    /// The URL has another form, or the authorities cannot be read.
    pub fn at(url: &str) -> Result<Self, Problems> {
        Url::from_setting(url).map_err(|reason| Problems::of("url", reason))?.secured(&Config::new(), "url")
    }
}

impl Url {
    /// Reads the certificates that Kafka's settings `ssl.*` name; the call blocks. `key` is the setting that switches TLS on.
    pub(crate) fn secured(self, tls: &Config, key: &str) -> Result<Server, Problems> {
        if !self.has_tls && tls.keys().any(|key| key.starts_with("ssl.")) {
            return Err(Problems::of(key, "must switch TLS on, because there are settings for TLS"));
        }
        let read = || {
            let mut read = TlsSettings::read(|key| tls.get(key).cloned())?;
            if self.trusts_all {
                read.endpoint_identification = EndpointIdentification::Unverified;
            }
            ClientTls::new(read, io::Clock::System)
        };
        let tls = self.has_tls.then(read).transpose().map_err(|error| Problems::of(key, error))?;
        Ok(Server { tls, ..self.server })
    }

    /// Reads `HOST[:PORT]`.
    pub(crate) fn of_host(address: &str) -> Option<Self> {
        Self::parse(&format!("redis://{address}")).filter(|_| !address.contains(['@', '/']))
    }

    fn parse(text: &str) -> Option<Self> {
        let (scheme, rest) =
            text.split_once("://").filter(|(scheme, _)| matches!(*scheme, "redis" | "rediss"))?;
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-:[]/".contains(&byte);
        // Generated passwords often contain an unescaped `/`, `?` or `#`, which would end the authority of a URL.
        let (login, rest) = rest.rsplit_once('@').unwrap_or(("", rest));
        let (user, password) = login.split_once(':').unwrap_or(("", login));
        let url = url::Url::parse(&format!("redis://{rest}")).ok().filter(|_| rest.bytes().all(is_plain))?;
        let decoded = |text: &str| {
            (!text.is_empty()).then(|| percent_decode_str(text).decode_utf8_lossy().into_owned())
        };
        let server = Server {
            address: format!("{}:{}", url.host()?, url.port().unwrap_or(6379)),
            tls: None,
            user: decoded(user),
            password: decoded(password).map(Secret::from),
            database: match url.path() {
                "" | "/" => 0,
                path => path.strip_prefix('/')?.parse().ok()?,
            },
            connect_timeout: TIMEOUT,
            reply_timeout: TIMEOUT,
        };
        Some(Self { server, has_tls: scheme == "rediss", trusts_all: false })
    }
}

impl FromSetting for Url {
    fn from_setting(text: &str) -> Result<Self, String> {
        Self::parse(text).ok_or_else(|| "must be redis:// or rediss://, then [[USER:]PASSWORD@]HOST[:PORT][/DATABASE]; Sentinel is not supported".into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_names_one_server() {
        let Url { server, has_tls, .. } = Url::parse("rediss://app:a%2F@b@[::1]/3").unwrap();
        assert_eq!((&*server.address, server.database, has_tls), ("[::1]:6379", 3, true));
        assert_eq!((&*server.user.unwrap(), server.password.unwrap().reveal()), ("app", "a/@b"));
        let server = Url::parse("redis://a/b?#=@cache_1:7").unwrap().server;
        assert_eq!((&*server.address, server.password.unwrap().reveal()), ("cache_1:7", "a/b?#="));
        assert!(["a,b", "a/1", "secret@a", ""].into_iter().all(|host| Url::of_host(host).is_none()));
        for url in
            ["a:1", "redis://", "redis-sentinel://a", "redis://a:1,b:2", "redis://a?db=1", "redis://a/b"]
        {
            assert!(Url::parse(url).is_none(), "{url}");
        }
    }
}
