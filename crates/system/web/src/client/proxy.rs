//! The way to a service through a proxy, as the environment of the process or a setting says.

use std::time::Duration;

use hyper::header::{HeaderValue, PROXY_AUTHORIZATION};
use hyper::{Request, Uri};
use security::java_options::{self, system_property};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::{HttpAddress, Reach, RequestError};
use crate::access::Credentials;

/// The answer of a proxy has no more.
const HEAD_BYTES_MAX: usize = 8 << 10;

/// The proxy for `https://`, and the hosts that are reached without it. Java's options in `KAFKA_OPTS` override the variables that other
/// programs read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProxySettings {
    /// host:port or a URL.
    proxy: Option<String>,
    /// Patterns of names, in lower case.
    exceptions: Vec<String>,
    /// The proxy of a setting. All requests go through it, also those without TLS.
    named: Option<Proxy>,
}

/// A proxy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proxy {
    /// Without the brackets of IPv6.
    host: String,
    port: u16,
    login: Option<HeaderValue>,
}

impl ProxySettings {
    /// Reads the variables of this process.
    pub fn of_process() -> Self {
        Self::read(|name| std::env::var(name).ok())
    }

    /// The proxy that a setting names as `HOST:PORT` or as a URL.
    ///
    /// # Errors
    /// The reason why it cannot be used.
    pub fn named(proxy: &str, login: Option<Credentials>) -> Result<Self, String> {
        let login =
            login.map(|login| login.header().ok_or("its login cannot be part of a header")).transpose()?;
        Ok(Self { named: Some(Proxy { login, ..Proxy::parse(proxy)? }), ..Self::default() })
    }

    /// Reads variables: `KAFKA_OPTS` with `-Dhttps.proxyHost`, `-Dhttps.proxyPort` and `-Dhttp.nonProxyHosts`, or `https_proxy` and
    /// `no_proxy`, which may be in upper case.
    pub fn read(get: impl Fn(&str) -> Option<String>) -> Self {
        let options = get(java_options::VARIABLE).unwrap_or_default();
        if let Some(host) = system_property(&options, "https.proxyHost") {
            let port = system_property(&options, "https.proxyPort").unwrap_or("443");
            let exceptions =
                system_property(&options, "http.nonProxyHosts").unwrap_or("localhost|127.*|[::1]");
            return Self {
                proxy: Some(format!("{}:{port}", HttpAddress::bracketed(host))),
                exceptions: patterns(exceptions.split('|')).collect(),
                named: None,
            };
        }
        let either = |name: &str| get(name).or_else(|| get(&name.to_uppercase())).unwrap_or_default();
        let (proxy, exceptions) = (either("https_proxy"), either("no_proxy"));
        // `example.org` and `.example.org` are for all hosts of this domain.
        let exceptions = patterns(exceptions.split(',')).flat_map(|name| {
            let domain = name.trim_start_matches(['*', '.']).to_owned();
            if domain.is_empty() { vec![name] } else { vec![format!("*.{domain}"), domain] }
        });
        Self {
            proxy: Some(proxy.trim().to_owned()).filter(|proxy| !proxy.is_empty()),
            exceptions: exceptions.collect(),
            named: None,
        }
    }

    /// The proxy on the way to an address.
    ///
    /// # Errors
    /// The reason why it cannot be used.
    pub fn on_the_way_to(&self, address: &HttpAddress) -> Result<Option<Proxy>, String> {
        let host = address.host.to_lowercase();
        let Some(proxy) = self.proxy.as_ref().filter(|_| address.has_tls) else {
            return Ok(self.named.clone());
        };
        if self.exceptions.iter().any(|pattern| matches(pattern, &host)) {
            return Ok(None);
        }
        Proxy::parse(proxy).map(Some)
    }
}

fn patterns<'a>(names: impl Iterator<Item = &'a str>) -> impl Iterator<Item = String> {
    let without_brackets = |name: &str| name.trim().trim_matches(['[', ']']).to_lowercase();
    names.map(without_brackets).filter(|name| !name.is_empty())
}

/// A pattern may have `*` at its beginning or its end.
fn matches(pattern: &str, host: &str) -> bool {
    match (pattern.strip_prefix('*'), pattern.strip_suffix('*')) {
        (Some(end), _) => host.ends_with(end),
        (None, Some(beginning)) => host.starts_with(beginning),
        (None, None) => host == pattern,
    }
}

impl Proxy {
    fn parse(text: &str) -> Result<Self, String> {
        let url = if text.contains("://") { text.to_owned() } else { format!("http://{text}") };
        // The text may contain a password.
        let uri: Uri = url.parse().map_err(|_| "the proxy is not of the form http://HOST:PORT".to_owned())?;
        if uri.scheme_str() != Some("http") {
            return Err("a proxy that is not reached by http:// is not supported".to_owned());
        }
        let authority = uri.authority().ok_or("the proxy has no host")?;
        if authority.as_str().contains('@') {
            return Err("a proxy that asks for a password is not supported".to_owned());
        }
        let host = authority.host().trim_matches(['[', ']']).to_owned();
        Ok(Self { host, port: authority.port_u16().unwrap_or(80), login: None })
    }

    /// Makes a request without TLS one for the proxy. Many proxies open tunnels only to the port of HTTPS.
    pub(super) fn forward<B>(
        &self,
        address: &HttpAddress,
        request: &mut Request<B>,
    ) -> Result<(), RequestError> {
        let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
        let url = format!("http://{}{path}", address.host_field()).parse();
        *request.uri_mut() =
            url.map_err(|_| RequestError::Unreachable("its name is not a host name".to_owned()))?;
        request.headers_mut().extend(self.login.clone().map(|login| (PROXY_AUTHORIZATION, login)));
        Ok(())
    }

    /// Connects to an address through the proxy, which looks up its name. Without TLS, it connects only to the proxy.
    pub(super) async fn connect(
        &self,
        address: &HttpAddress,
        reach: Reach,
        time_limit: Duration,
    ) -> Result<TcpStream, RequestError> {
        reach.check(&address.host)?;
        // The operator has named the proxy, which is usually in the own network.
        let reach = if matches!(reach, Reach::Public(_)) { Reach::Services } else { reach };
        let refused = |reason: String| {
            RequestError::Unreachable(format!("the proxy {}:{} {reason}", self.host, self.port))
        };
        let failed = |error: std::io::Error| refused(format!("fails: {error}"));
        let mut stream = reach.open(&self.host, self.port, time_limit).await?;
        if !address.has_tls {
            return Ok(stream);
        }
        let (target, login) =
            (address.authority(), self.login.as_ref().and_then(|login| login.to_str().ok()));
        let login = login.map(|login| format!("Proxy-Authorization: {login}\r\n")).unwrap_or_default();
        let request = format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{login}\r\n");
        stream.write_all(request.as_bytes()).await.map_err(failed)?;
        // What follows the head belongs to the service.
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            if head.len() == HEAD_BYTES_MAX {
                return Err(refused("gives an answer without an end".to_owned()));
            }
            head.push(stream.read_u8().await.map_err(failed)?);
        }
        let head = String::from_utf8_lossy(&head);
        let status = head.split(' ').nth(1).unwrap_or_default();
        if !head.starts_with("HTTP/1.") || !status.starts_with('2') {
            let line = head.lines().next().unwrap_or_default();
            return Err(refused(format!("answers {:?}", line.chars().take(100).collect::<String>())));
        }
        Ok(stream)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn way(variables: &[(&str, &str)], url: &str) -> Result<Option<String>, String> {
        let get = |name: &str| {
            variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())
        };
        let found = ProxySettings::read(get).on_the_way_to(&HttpAddress::parse(url).expect("an address"))?;
        Ok(found.map(|proxy| format!("{}:{}", proxy.host, proxy.port)))
    }

    #[test]
    fn variables_name_the_proxy_and_its_exceptions() {
        let through = |text: &str| Ok(Some(text.to_owned()));
        let variables =
            [("https_proxy", "http://proxy:3128"), ("NO_PROXY", "localhost, .inside.org,10.0.0.1")];
        assert_eq!(way(&variables, "https://id.example.org/a"), through("proxy:3128"));
        assert_eq!(way(&variables, "http://id.example.org/a"), Ok(None), "only with TLS");
        for url in ["https://localhost", "https://ID.inside.org", "https://inside.org", "https://10.0.0.1"] {
            assert_eq!(way(&variables, url), Ok(None), "{url}");
        }
        assert_eq!(way(&variables, "https://notinside.org"), through("proxy:3128"));
        assert_eq!(way(&[("HTTPS_PROXY", "proxy"), ("no_proxy", "*")], "https://a"), Ok(None));
        assert_eq!(way(&[("HTTPS_PROXY", "proxy")], "https://a"), through("proxy:80"));
        assert_eq!(way(&[("https_proxy", "")], "https://a"), Ok(None));
    }

    #[test]
    fn options_of_java_override_the_variables() {
        let options =
            "-Xmx1G -Dhttps.proxyHost=proxy -Dhttps.proxyPort=8080 -Dhttp.nonProxyHosts=*.inside.org|10.*";
        let variables = [("KAFKA_OPTS", options), ("https_proxy", "other:1")];
        assert_eq!(way(&variables, "https://id.example.org"), Ok(Some("proxy:8080".to_owned())));
        assert_eq!(way(&variables, "https://id.inside.org"), Ok(None));
        assert_eq!(way(&variables, "https://10.1.2.3"), Ok(None));
        assert_eq!(way(&[("KAFKA_OPTS", "-Dhttps.proxyHost=proxy")], "https://[::1]"), Ok(None));
    }

    #[test]
    fn a_proxy_that_cannot_be_used_is_refused_without_its_password() {
        for proxy in ["https://proxy", "socks5://proxy", "http://ann:tiger@proxy:1", "http://a b"] {
            let told = way(&[("https_proxy", proxy)], "https://a").expect_err(proxy);
            assert!(!told.contains("tiger"), "{told}");
        }
    }
}
