//! The check of the header `Host`. Without it, a web site could point its own name at a server, and read the answers (DNS rebinding).

use std::net::{IpAddr, SocketAddr};

/// The names and addresses under which a server may be reached.
#[derive(Debug, Hash)]
pub struct OwnHosts {
    addresses: Vec<IpAddr>,
    names: Vec<String>,
}

impl OwnHosts {
    /// The addresses of the server's sockets, these names, and the loopback interface. A port after a name is ignored.
    pub fn new(sockets: &[SocketAddr], names: &[String]) -> Self {
        let names = names.iter().map(|name| without_port(name)).chain(["localhost"]);
        Self {
            addresses: sockets.iter().map(SocketAddr::ip).collect(),
            names: names.map(str::to_owned).collect(),
        }
    }

    /// Whether a `Host` header names the server. Any port is accepted, because tunnels and containers change the port.
    pub fn contains(&self, host: &str) -> bool {
        let host = without_port(host);
        let is_bound = |ip: IpAddr| {
            ip.is_loopback() || self.addresses.iter().any(|own| *own == ip || own.is_unspecified())
        };
        host.parse().is_ok_and(is_bound) || self.names.iter().any(|name| name.eq_ignore_ascii_case(host))
    }
}

/// The name or address in `host`, `host:port` or `[address]:port`.
fn without_port(authority: &str) -> &str {
    // The last group of an IPv6 address without brackets is no port.
    let has_port = |(host, port): &(&str, &str)| {
        port.parse::<u16>().is_ok() && (host.ends_with(']') || !host.contains(':'))
    };
    let host = authority.rsplit_once(':').filter(has_port).map_or(authority, |(host, _)| host);
    host.strip_prefix('[').and_then(|host| host.strip_suffix(']')).unwrap_or(host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_compared_without_ports_and_brackets() {
        let hosts = OwnHosts::new(&[], &["kafka:8081".to_owned(), "2001:db8::1".to_owned()]);
        assert!(
            ["KAFKA", "kafka:1", "[2001:db8::1]:80", "[::1]", "localhost"]
                .iter()
                .all(|it| hosts.contains(it))
        );
        assert!(!["", "kafka.example", "[2001:db8::2]"].iter().any(|it| hosts.contains(it)));
    }
}
