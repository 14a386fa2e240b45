//! Ranges of addresses in CIDR notation, as the hosts of ACLs (KIP-1276).

use core::net::{IpAddr, Ipv6Addr};

/// The addresses that begin with the same bits. One of IPv4 has no addresses of IPv6, and the other way round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AddressRange {
    /// Any address in it.
    address: IpAddr,
    /// How many bits they have in common.
    prefix_bits: u32,
}

impl AddressRange {
    /// The range in a text such as `10.1.0.0/16` or `2001:db8::/32`; `None` if it is not one for Kafka either.
    pub fn parse(text: &str) -> Option<Self> {
        let (address, prefix) = text.split_once('/')?;
        let (address, prefix_bits) = match address.contains(':') {
            true => (version_6(address)?, prefix.parse().ok().filter(|bits| *bits <= 128)?),
            false => (version_4(address)?, decimal(prefix, 2).filter(|bits| *bits <= 32)?.into()),
        };
        Some(Self { address, prefix_bits })
    }

    /// Whether the address is in this range.
    pub fn contains(&self, address: IpAddr) -> bool {
        let common_bits = match (self.address, address) {
            (IpAddr::V4(own), IpAddr::V4(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            (IpAddr::V6(own), IpAddr::V6(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            _ => return false,
        };
        common_bits >= self.prefix_bits
    }
}

/// Unlike the standard library, Kafka accepts leading zeros, and reads such numbers as decimal.
fn version_4(text: &str) -> Option<IpAddr> {
    let octets: Vec<u8> = text.split('.').map(|octet| decimal(octet, 3)).collect::<Option<_>>()?;
    <[u8; 4]>::try_from(octets).ok().map(IpAddr::from)
}

/// It may be in brackets, and have a zone, which does not count. For Java, `::ffff:10.0.0.1` is not an address of IPv6.
fn version_6(text: &str) -> Option<IpAddr> {
    let text = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(text);
    let address: Ipv6Addr = text.split('%').next()?.parse().ok()?;
    address.to_ipv4_mapped().is_none().then_some(address.into())
}

fn decimal(text: &str, digits_max: usize) -> Option<u8> {
    let is_number = text.len() <= digits_max && text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| is_number)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Created by `conformance/golden/security/AddressRanges.java`.
    const KAFKA: &str = include_str!("../../testdata/address-ranges.tsv");

    #[test]
    fn ranges_are_read_and_compared_as_by_kafka() {
        let mut lines = KAFKA.lines();
        let addresses = lines.next().expect("the addresses").split('\t');
        let addresses: Vec<IpAddr> = addresses.map(|text| text.parse().expect("an address")).collect();
        assert!(lines.clone().count() > 30);
        for line in lines {
            let (text, expected) = line.split_once('\t').expect("a verdict");
            let marks = |range: AddressRange| {
                addresses.iter().map(|address| if range.contains(*address) { 'x' } else { '-' }).collect()
            };
            assert_eq!(AddressRange::parse(text).map_or("invalid".to_owned(), marks), expected, "{text}");
        }
    }
}
