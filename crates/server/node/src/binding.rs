//! Binds a listener to every address of its host, with one port.
//!
//! `localhost` is ::1 for some clients and 127.0.0.1 for others; a name of this machine may have several addresses.
//! Clients reach the listener with each of them.

use std::collections::BTreeSet;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use net::server::{BindError, Listener, ListenerSettings};
use rustix::io::Errno;

/// Number of attempts to find a port that is free at all addresses.
const PORTS_TRIED_MAX: usize = 100;

/// Listens at every address of the host that belongs to this machine: at least one.
///
/// # Errors
/// See [`BindError`]. An address in use is an error, because its clients would reach another process.
pub(super) async fn bind(settings: &ListenerSettings) -> Result<Vec<Listener>, BindError> {
    let Some(host) = &settings.host else { return Ok(vec![Listener::bind(settings).await?]) };
    let unresolved =
        |error| BindError::Unresolved { listener: settings.name.clone(), host: host.clone(), error };
    let addresses = addresses(host).await.map_err(unresolved)?;
    let mut tried = 1;
    loop {
        match bind_at(settings, &addresses).await {
            Err(BindError::Taken { .. }) if settings.port == 0 && tried < PORTS_TRIED_MAX => tried += 1,
            bound => return bound,
        }
    }
}

/// The addresses of a host, with port 0.
async fn addresses(host: &str) -> io::Result<BTreeSet<SocketAddr>> {
    if host.eq_ignore_ascii_case("localhost") {
        // By definition (RFC 6761). A hosts file may name one of them, or be missing, as in an empty container.
        return Ok([(Ipv4Addr::LOCALHOST, 0).into(), (Ipv6Addr::LOCALHOST, 0).into()].into());
    }
    let found: BTreeSet<_> = tokio::net::lookup_host((host, 0)).await?.collect();
    if found.is_empty() { Err(io::ErrorKind::NotFound.into()) } else { Ok(found) }
}

async fn bind_at(
    settings: &ListenerSettings,
    addresses: &BTreeSet<SocketAddr>,
) -> Result<Vec<Listener>, BindError> {
    let mut bound: Vec<Listener> = Vec::new();
    let mut missing = None;
    for address in addresses {
        let port = bound.first().map_or(settings.port, |first| first.local_address().port());
        let settings = ListenerSettings { host: Some(literal(address)), port, ..settings.clone() };
        match Listener::bind(&settings).await {
            Ok(listener) => bound.push(listener),
            Err(BindError::Refused { listener, address, error }) if is_not_here(&error) => {
                tracing::debug!(listener, %address, %error, "this machine does not have this address of the host");
                missing = Some(BindError::Refused { listener, address, error });
            }
            Err(error) => return Err(error),
        }
    }
    match missing {
        Some(error) if bound.is_empty() => Err(error),
        _ => Ok(bound),
    }
}

/// An address in the form of a host that needs no resolver; an IPv6 address may only be valid on one interface.
fn literal(address: &SocketAddr) -> String {
    match address {
        SocketAddr::V6(address) if address.scope_id() != 0 => {
            format!("{}%{}", address.ip(), address.scope_id())
        }
        _ => address.ip().to_string(),
    }
}

/// The machine has no IPv6, or the name has an address of another machine.
fn is_not_here(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::ADDRNOTAVAIL | Errno::AFNOSUPPORT))
}

#[cfg(test)]
mod tests {
    use std::net::IpAddr;

    use super::*;

    fn listener(host: &str, port: u16) -> ListenerSettings {
        ListenerSettings::new("PLAINTEXT", Some(host.to_owned()), port)
    }

    fn has_ipv6() -> bool {
        std::net::TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).is_ok()
    }

    #[tokio::test]
    async fn localhost_is_both_loopback_addresses_at_one_port() {
        let bound = bind(&listener("localhost", 0)).await.expect("a port is free");
        let port = bound[0].local_address().port();
        let expected = [IpAddr::from(Ipv4Addr::LOCALHOST), IpAddr::from(Ipv6Addr::LOCALHOST)];
        let expected = expected.into_iter().filter(|ip| ip.is_ipv4() || has_ipv6());
        let addresses: Vec<_> = bound.iter().map(Listener::local_address).collect();
        assert_eq!(addresses, expected.map(|ip| SocketAddr::new(ip, port)).collect::<Vec<_>>());
    }

    #[tokio::test]
    async fn an_address_is_itself_alone() {
        let bound = bind(&listener("127.0.0.1", 0)).await.expect("a port is free");
        assert_eq!(bound.len(), 1);
        assert_eq!(bound[0].local_address().ip(), IpAddr::from(Ipv4Addr::LOCALHOST));
    }

    #[tokio::test]
    async fn an_address_that_is_taken_is_told() {
        if !has_ipv6() {
            return;
        }
        let other = std::net::TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).expect("a port is free");
        let taken = other.local_addr().expect("it is bound");
        let refused = bind(&listener("localhost", taken.port())).await.expect_err("half of it is taken");
        assert!(matches!(&refused, BindError::Taken { address, .. } if *address == taken), "{refused}");
    }

    #[tokio::test]
    async fn a_host_without_an_address_of_this_machine_is_refused() {
        let refused = bind(&listener("192.0.2.1", 0)).await.expect_err("it is an address for documents");
        assert!(matches!(refused, BindError::Refused { .. }), "{refused}");
    }
}
