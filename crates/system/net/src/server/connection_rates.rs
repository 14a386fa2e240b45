//! Limits for the rate of new connections (KIP-612).
//!
//! As in Kafka, new connections wait if their listener or the node has reached its rate. If only their address has, they are closed,
//! so that other clients of the listener do not wait.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use quota::EventRates;
use tokio::time::Instant;
use types::SampleWindows;

/// The quota `connection_creation_rate` of addresses, in connections per second.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AddressRates {
    /// For addresses without their own; `None`: no limit.
    pub default: Option<f64>,
    /// By address.
    pub by_address: BTreeMap<IpAddr, f64>,
}

/// An address has reached its rate.
#[derive(Clone, Copy, Debug, PartialEq, thiserror::Error)]
#[error("{ip} opens more than {rate} connections a second (the quota connection_creation_rate)")]
pub(super) struct TooFast {
    pub(super) ip: IpAddr,
    rate: f64,
    /// When the client may try again.
    pub(super) wait: Duration,
}

/// The connections of the last seconds.
pub(super) struct ConnectionRates {
    started_at: Instant,
    /// `None` for all listeners together.
    of_listeners: EventRates<Option<Arc<str>>>,
    of_addresses: EventRates<IpAddr>,
    pub(super) allowed: AddressRates,
}

/// The rates that apply to a listener.
#[derive(Clone, Copy)]
pub(super) struct ListenerRates {
    /// Its own.
    pub(super) own: f64,
    /// Of all listeners together; `None` if it does not apply.
    pub(super) shared: Option<f64>,
}

impl ConnectionRates {
    pub(super) fn new(windows: SampleWindows) -> Self {
        Self {
            started_at: Instant::now(),
            of_listeners: EventRates::new(windows),
            of_addresses: EventRates::new(windows),
            allowed: AddressRates::default(),
        }
    }

    /// Notes a new connection of a listener, and returns how long it has to wait.
    pub(super) fn connected(&mut self, listener: &Arc<str>, rates: ListenerRates) -> Duration {
        let now = self.started_at.elapsed();
        let own = self.of_listeners.record(Some(listener.clone()), rates.own, now);
        rates.shared.map_or(own, |rate| own.max(self.of_listeners.record(None, rate, now)))
    }

    /// Notes a connection from an address. If it is too fast, it does not count for the listener either.
    pub(super) fn connected_from(
        &mut self,
        ip: IpAddr,
        listener: &Arc<str>,
        rates: ListenerRates,
    ) -> Result<(), TooFast> {
        let Some(rate) = self.allowed.by_address.get(&ip).copied().or(self.allowed.default) else {
            return Ok(());
        };
        let now = self.started_at.elapsed();
        let wait = self.of_addresses.record(ip, rate, now);
        if wait.is_zero() {
            return Ok(());
        }
        self.of_addresses.take_back(&ip, now);
        self.of_listeners.take_back(&Some(listener.clone()), now);
        if rates.shared.is_some() {
            self.of_listeners.take_back(&None, now);
        }
        Err(TooFast { ip, rate, wait })
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    const ANY: ListenerRates = ListenerRates { own: f64::INFINITY, shared: Some(f64::INFINITY) };

    fn address(last: u8) -> IpAddr {
        Ipv4Addr::new(10, 0, 0, last).into()
    }

    #[tokio::test(start_paused = true)]
    async fn the_slower_of_two_rates_applies_and_an_exempt_listener_has_only_its_own() {
        let mut rates = ConnectionRates::new(SampleWindows::default());
        let (clients, brokers): (Arc<str>, Arc<str>) = ("CLIENT".into(), "BROKER".into());
        let limited = ListenerRates { own: 4.0, shared: Some(2.0) };
        let waits: Vec<_> = (0..21).map(|_| rates.connected(&clients, limited).as_millis()).collect();
        assert!(waits[..20].iter().all(|wait| *wait == 0), "{waits:?}");
        assert_eq!(waits[20], 500);
        let exempt = ListenerRates { own: 4.0, shared: None };
        assert_eq!(rates.connected(&brokers, exempt), Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn an_address_that_is_too_fast_costs_nobody_else_anything() {
        let mut rates = ConnectionRates::new(SampleWindows::default());
        rates.allowed = AddressRates { default: Some(1.0), by_address: [(address(2), 50.0)].into() };
        let listener: Arc<str> = "CLIENT".into();
        let limited = ListenerRates { own: 5.0, shared: Some(5.0) };
        let mut refused = 0;
        for _ in 0..100 {
            assert_eq!(rates.connected(&listener, limited), Duration::ZERO);
            refused += u32::from(rates.connected_from(address(1), &listener, limited).is_err());
        }
        assert_eq!(refused, 90);
        for _ in 0..30 {
            assert_eq!(rates.connected_from(address(2), &listener, limited), Ok(()));
        }
        assert_eq!(rates.connected_from(address(3), &listener, ANY), Ok(()));
        tokio::time::advance(Duration::from_secs(11)).await;
        assert_eq!(rates.connected_from(address(1), &listener, ANY), Ok(()));
    }
}
