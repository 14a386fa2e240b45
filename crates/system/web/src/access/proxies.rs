//! The address of a client behind proxies, from the header `X-Forwarded-For`.
//!
//! `Forwarded` (RFC 7239) is not read: a proxy that writes only one of the two headers passes the other on as the client has sent it.

use std::net::{IpAddr, SocketAddr};

use hyper::Request;
use security::acl::AddressRange;

/// The addresses of proxies that append the address of their client to `X-Forwarded-For`.
#[derive(Clone, Copy, Debug)]
pub struct TrustedProxy(AddressRange);

impl TrustedProxy {
    /// Reads an IP address, or a range in CIDR notation.
    ///
    /// # Errors
    /// Describes the expected form.
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        let bits = if text.contains(':') { 128 } else { 32 };
        let range = AddressRange::parse(text).or_else(|| AddressRange::parse(&format!("{text}/{bits}")));
        range.map(Self).ok_or("an IP address, or a range such as 10.0.0.0/8")
    }

    /// Whether this is the address of such a proxy.
    pub fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(address.to_canonical())
    }
}

/// The nearest sender of a request that is not a trusted proxy; `peer` is the other end of the connection. The entries of the header before
/// that sender are ignored, because the client may have written them. If a proxy names no valid address, the proxy counts as the client.
pub fn client_address<B>(request: &Request<B>, peer: IpAddr, proxies: &[TrustedProxy]) -> IpAddr {
    let headers = request.headers().get_all("x-forwarded-for").into_iter().rev();
    let mut senders = headers.flat_map(|header| header.as_bytes().rsplit(|byte| *byte == b','));
    let mut client = peer.to_canonical();
    while proxies.iter().any(|proxy| proxy.contains(client))
        && let Some(sender) = senders.next().and_then(address)
    {
        client = sender.to_canonical();
    }
    client
}

/// The address in an entry of the header. Some proxies add the port.
fn address(entry: &[u8]) -> Option<IpAddr> {
    let text = str::from_utf8(entry).ok()?.trim();
    text.parse().map(|it: SocketAddr| it.ip()).or_else(|_| text.trim_matches(['[', ']']).parse()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_trusted_proxies_name_the_client() {
        let proxies = ["10.0.0.0/8", "::1"].map(|text| TrustedProxy::parse(text).unwrap());
        for (peer, headers, client) in [
            ("192.0.2.9", &["192.0.2.1"][..], "192.0.2.9"),
            ("10.0.0.1", &[], "10.0.0.1"),
            ("10.0.0.1", &["ü, 192.0.2.7, 192.0.2.1"], "192.0.2.1"),
            ("::ffff:10.0.0.1", &["192.0.2.7", "192.0.2.1:4711, 10.2.3.4"], "192.0.2.1"),
            ("::1", &["[2001:db8::1]:4711"], "2001:db8::1"),
            ("::1", &["192.0.2.7, unknown"], "::1"),
        ] {
            let mut request = Request::new(());
            for header in headers {
                request.headers_mut().append("x-forwarded-for", header.as_bytes().try_into().unwrap());
            }
            assert_eq!(client_address(&request, peer.parse().unwrap(), &proxies).to_string(), client);
        }
        assert!(
            ["", "proxy.example", "10.0.0.0/33", "10.0.0.1:80"]
                .iter()
                .all(|it| TrustedProxy::parse(it).is_err())
        );
    }
}
