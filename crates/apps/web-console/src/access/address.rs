//! The host names and origins under which browsers reach the console, and the console's cookie.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::{Ipv4Addr, SocketAddr};

use config::ConsoleUrl;
use web::access::OwnHosts;

/// Where browsers reach the console.
#[derive(Debug)]
pub(crate) struct ConsoleAddress {
    addresses: Vec<SocketAddr>,
    hosts: OwnHosts,
    url: Option<ConsoleUrl>,
    /// `http`, or `https` if the console itself serves TLS.
    scheme: &'static str,
}

impl ConsoleAddress {
    /// `addresses` are the addresses of the console's sockets; there is at least one.
    pub(crate) fn new(
        addresses: Vec<SocketAddr>,
        mut names: Vec<String>,
        url: Option<ConsoleUrl>,
        has_tls: bool,
    ) -> Self {
        names.extend(url.as_ref().map(|url| url.authority.clone()));
        Self {
            hosts: OwnHosts::new(&addresses, &names),
            addresses,
            url,
            scheme: if has_tls { "https" } else { "http" },
        }
    }

    /// The link to the first page of the console.
    pub(crate) fn link(&self) -> String {
        let mut address = *self.addresses.iter().min().expect("a console has a socket");
        if address.ip().is_unspecified() {
            address.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        match &self.url {
            Some(url) => format!("{}{}/", url.origin(), url.path),
            None => format!("{}://{address}/", self.scheme),
        }
    }

    /// The prefix of all paths of the console. The prefix may be empty, and never ends with a slash.
    pub(crate) fn base(&self) -> &str {
        self.url.as_ref().map_or("", |url| &url.path)
    }

    /// Removes the prefix [`Self::base`] from a request's path, if the path has the prefix. Some proxies have already removed the prefix.
    pub(crate) fn inner<'a>(&self, path: &'a str) -> &'a str {
        match path.strip_prefix(self.base()) {
            Some("") => "/",
            Some(inner) if inner.starts_with('/') => inner,
            _ => path,
        }
    }

    /// Whether the `Host` header names the console.
    pub(crate) fn is_own_host(&self, host: &str) -> bool {
        self.hosts.contains(host)
    }

    /// Whether a request comes from a page of the console. `origin` and `host` are the request's `Origin` and `Host` headers.
    /// [`Self::is_own_host`] must already have accepted `host`.
    pub(crate) fn is_own_origin(&self, origin: &str, host: &str) -> bool {
        origin == self.origin(host)
    }

    /// The origin of the console for a browser that has sent this `Host` header.
    pub(crate) fn origin(&self, host: &str) -> String {
        self.url.as_ref().map_or_else(|| format!("{}://{host}", self.scheme), ConsoleUrl::origin)
    }

    /// The ids of sessions in a `Cookie` header. The header also has the cookies of other applications on this host, in any encoding.
    pub(crate) fn sessions_in<'a>(&self, cookies: &'a [u8]) -> impl Iterator<Item = &'a str> + use<'a> {
        values_in(cookies, self.cookie_name())
    }

    /// The `Set-Cookie` header that begins a session. If `session` is `None`, the header deletes the cookie.
    pub(crate) fn cookie(&self, session: Option<&str>) -> String {
        let (id, end) = session.map_or(("", "; Max-Age=0"), |id| (id, ""));
        format!("{}={id}; {}{end}", self.cookie_name(), self.attributes())
    }

    /// The `Set-Cookie` header that keeps a single sign-on for ten minutes, while the browser is at the provider.
    pub(crate) fn sign_on_cookie(&self, value: &str) -> String {
        format!("{}-sign-on={value}; {}; Max-Age=600", self.cookie_name(), self.attributes())
    }

    /// The value of [`Self::sign_on_cookie`] in a `Cookie` header.
    pub(crate) fn sign_on_in<'a>(&self, cookies: &'a [u8]) -> Option<&'a str> {
        values_in(cookies, format!("{}-sign-on", self.cookie_name())).next()
    }

    fn attributes(&self) -> String {
        let secure = if self.origin("").starts_with("https:") { "; Secure" } else { "" };
        format!("Path={}/; HttpOnly; SameSite=Lax{secure}", self.base())
    }

    /// The name of the session cookie. Each console needs its own name, because browsers share cookies between the ports of a host. For
    /// example, tunnels can put the consoles of many machines on different ports of `localhost`. With one name, these consoles would
    /// overwrite each other's cookies.
    pub(crate) fn cookie_name(&self) -> String {
        let mut hasher = DefaultHasher::new();
        (&self.addresses, &self.hosts).hash(&mut hasher);
        format!("milena-console-{:08x}", hasher.finish() as u32)
    }
}

fn values_in(cookies: &[u8], name: String) -> impl Iterator<Item = &str> {
    let pairs = cookies
        .split(|byte| *byte == b';')
        .filter_map(|pair| str::from_utf8(pair).ok()?.trim().split_once('='));
    pairs.filter(move |(key, _)| *key == name).map(|(_, value)| value)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(address: &str, url: Option<&str>) -> ConsoleAddress {
        let url = url.map(|url| ConsoleUrl::parse(url).expect("an address"));
        ConsoleAddress::new(
            vec![address.parse().expect("an address")],
            vec!["kafka-1".to_owned()],
            url,
            false,
        )
    }

    #[test]
    fn only_own_names_and_addresses_are_hosts() {
        let local = address("127.0.0.1:9080", None);
        for own in ["localhost", "LOCALHOST:1", "127.0.0.1:9080", "[::1]:9080", "[::1]", "kafka-1:80"] {
            assert!(local.is_own_host(own), "{own}");
        }
        for foreign in ["", "example.com", "localhost.example.com", "localhost:80@example.com", "192.0.2.1"] {
            assert!(!local.is_own_host(foreign), "{foreign}");
        }
        assert!(address("0.0.0.0:9080", None).is_own_host("192.0.2.1:80"));
    }

    #[test]
    fn another_port_is_another_origin() {
        let local = address("127.0.0.1:9080", None);
        assert!(local.is_own_origin("http://localhost:9080", "localhost:9080"));
        for foreign in ["http://localhost:9081", "https://localhost:9080", "null", ""] {
            assert!(!local.is_own_origin(foreign, "localhost:9080"), "{foreign}");
        }
    }

    #[test]
    fn behind_a_proxy_its_address_counts() {
        let proxied = address("127.0.0.1:9080", Some("https://Example.com:443/kafka/"));
        assert_eq!(proxied.link(), "https://example.com/kafka/");
        assert!(
            proxied.is_own_host("example.com") && proxied.is_own_origin("https://example.com", "localhost")
        );
        assert!(!proxied.is_own_origin("http://example.com", "example.com"));
        let inner = ["/kafka", "/kafka/login", "/login", "/kafkas"].map(|path| proxied.inner(path));
        assert_eq!(inner, ["/", "/login", "/login", "/kafkas"]);
        let name = proxied.cookie_name();
        let cookie = format!("{name}=a; Path=/kafka/; HttpOnly; SameSite=Lax; Secure");
        assert_eq!(proxied.cookie(Some("a")), cookie);
        assert!(
            proxied
                .sessions_in(&[b"b=J\xfcrgen; ", format!("c=Jürgen; {name}=a").as_bytes()].concat())
                .eq(["a"])
        );
    }
}
