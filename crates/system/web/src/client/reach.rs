//! The addresses to which requests may go.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use net::client::connect_to_any;
use security::acl::AddressRange;
use tokio::net::{TcpStream, lookup_host};

use super::RequestError;

/// Where requests may go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// To every address.
    Everywhere,
    /// Not to link-local addresses, where machines in a cloud find their own credentials (CVE-2025-27817), nor to addresses that belong to
    /// no single service, whatever the name in the settings resolves to. If there is a proxy, it looks up names itself, and only
    /// addresses in the settings can be checked here.
    Services,
    /// For addresses that users name: of [`Self::Services`], only those of the internet, and those in these ranges.
    Public(&'static [AddressRange]),
}

impl Reach {
    /// Checks a host without looking it up. A proxy may also read `0x7f.1` as an address, so only the usual form is taken.
    ///
    /// # Errors
    /// If the host is an excluded address, or ends with a number and is no address.
    pub fn check(self, host: &str) -> Result<(), RequestError> {
        let host = host.trim_end_matches('.');
        let last = host.rsplit('.').next().unwrap_or_default();
        let is_local = last.eq_ignore_ascii_case("localhost");
        match if is_local { Ok(Ipv4Addr::LOCALHOST.into()) } else { host.parse() } {
            Ok(address) if self.excludes(address) => Err(RequestError::Forbidden(address)),
            Err(_)
                if self != Self::Everywhere && last.starts_with(|letter: char| letter.is_ascii_digit()) =>
            {
                let reason = "a host that ends with a number has to be an address such as 192.0.2.1";
                Err(RequestError::Unreachable(reason.to_owned()))
            }
            _ => Ok(()),
        }
    }

    fn excludes(self, address: IpAddr) -> bool {
        match (self, address.to_canonical()) {
            (Self::Everywhere, _) => false,
            (Self::Services, IpAddr::V4(it)) => {
                it.is_link_local() || it.is_unspecified() || it.is_multicast() || it.is_broadcast()
            }
            (Self::Services, IpAddr::V6(it)) => {
                it.is_unicast_link_local() || it.is_unspecified() || it.is_multicast()
            }
            (Self::Public(listed), _) => {
                Self::Services.excludes(address)
                    || !is_public(address) && !listed.iter().any(|range| range.contains(address))
            }
        }
    }

    /// Connects to the first address of a host that answers.
    pub(super) async fn open(
        self,
        host: &str,
        port: u16,
        time_limit: Duration,
    ) -> Result<TcpStream, RequestError> {
        let unreachable = |error: std::io::Error| RequestError::Unreachable(error.to_string());
        let found = lookup_host((host, port)).await.map_err(unreachable)?;
        // The address that is checked is the one that is used: no second look-up can give another.
        let (excluded, allowed): (Vec<SocketAddr>, _) = found.partition(|socket| self.excludes(socket.ip()));
        let connected = connect_to_any(&allowed, time_limit, None).await;
        connected.map_err(|mut errors| match (errors.pop(), excluded.last()) {
            (Some(error), _) => unreachable(error),
            (None, Some(socket)) => RequestError::Forbidden(socket.ip()),
            (None, None) => RequestError::Unreachable("its name has no address".to_owned()),
        })
    }
}

/// Whether an address is in no block for a special purpose (RFC 6890). Those of IPv6 include all that carry an address of IPv4.
fn is_public(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(it) => {
            // The last one is not special for IANA, but is the host of every virtual machine in Azure.
            let is_special = matches!(
                it.octets(),
                [0 | 224..=255, ..]
                    | [100, 64..128, ..]
                    | [192, 0, 0, _]
                    | [192, 88, 99, _]
                    | [198, 18 | 19, ..]
                    | [168, 63, 129, 16]
            );
            !(is_special
                || it.is_private()
                || it.is_loopback()
                || it.is_link_local()
                || it.is_documentation())
        }
        IpAddr::V6(it) => {
            !matches!(it.segments(), [0..=0x1fff | 0x2002 | 0x3ffe..=0xffff, ..] | [0x2001, 0..0x200 | 0xdb8, ..])
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cve_2025_27817_no_request_goes_to_a_link_local_address() {
        for (address, expected) in [
            ("169.254.0.1", true),
            ("fe80::1", true),
            ("::ffff:169.254.0.1", true),
            ("0.0.0.0", true),
            ("::", true),
            ("224.0.0.1", true),
            ("127.0.0.1", false),
            ("10.0.0.1", false),
            ("192.0.2.1", false),
            ("2001:db8::1", false),
        ] {
            let address = address.parse().expect("an address");
            assert_eq!(Reach::Services.excludes(address), expected, "{address}");
            assert!(!Reach::Everywhere.excludes(address), "{address}");
        }
    }

    #[test]
    fn cve_2025_27817_a_proxy_is_not_asked_for_a_link_local_address() {
        for host in ["id.example.org", "192.0.2.1", "192.0.2.1.", "::1", "7.example.org"] {
            assert_eq!(Reach::Services.check(host), Ok(()), "{host}");
        }
        for host in ["169.254.0.1", "169.254.0.1.", "fe80::1", "::ffff:169.254.0.1", "0.0.0.0"] {
            assert!(matches!(Reach::Services.check(host), Err(RequestError::Forbidden(_))), "{host}");
        }
        for host in ["0x7f.1", "2130706433", "0177.0.0.1", "127.1"] {
            assert!(matches!(Reach::Services.check(host), Err(RequestError::Unreachable(_))), "{host}");
        }
    }

    #[test]
    fn an_address_of_a_user_must_be_public_or_listed() {
        let internal = "0.1.2.3 10.0.0.1 100.64.0.0 100.127.255.255 127.8.0.1 168.63.129.16 169.254.0.1 172.16.0.0 172.31.255.255 \
            192.0.0.8 192.0.2.1 192.168.0.1 198.19.0.1 203.0.113.1 240.0.0.1 ::1 ::a00:1 ::ffff:10.0.0.1 ::ffff:1.2.3.4 64:ff9b::a00:1 \
            2001::1 2001:db8::1 2002:a00:1:: fd00::1 fec0::1 ff02::1 localhost a.LOCALHOST. 2130706433";
        for host in internal.split(' ') {
            assert!(Reach::Public(&[]).check(host).is_err(), "{host}");
        }
        for host in "1.2.3.4 100.63.255.255 100.128.0.0 172.32.0.0 198.20.0.0 223.1.1.1 2001:200::1 2a00::1 example.org".split(' ') {
            assert_eq!(Reach::Public(&[]).check(host), Ok(()), "{host}");
        }
        let listed = ["10.1.0.0/16", "169.254.0.0/16"].map(|range| AddressRange::parse(range).unwrap());
        let reach = Reach::Public(Vec::from(listed).leak());
        assert_eq!(
            ["10.1.2.3", "10.2.0.1", "169.254.0.1"].map(|host| reach.check(host).is_ok()),
            [true, false, false]
        );
    }
}
