//! Limits for the number of connections: in total, for a listener, and for an address; and for their rate.
//!
//! As in Kafka, new connections wait if the listener or the node has reached its limit, and are rejected if their address has.
//! The inter-broker listener ignores the limit of the node; the least recently used connection of another listener is closed
//! instead.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Notify;
use types::{Mutex, SampleWindows};

use super::connection_rates::{AddressRates, ConnectionRates, ListenerRates, TooFast};

/// Limits on the number of connections; `usize::MAX` is no limit.
#[derive(Clone, Debug)]
pub struct ConnectionLimits {
    /// `max.connections`: on all listeners.
    pub max_connections: usize,
    /// `max.connections.per.ip`.
    pub max_connections_per_ip: usize,
    /// `max.connections.per.ip.overrides`, resolved to addresses.
    pub max_connections_per_ip_overrides: BTreeMap<IpAddr, usize>,
    /// `listener.name.<name>.max.connections`, by the listener's name.
    pub max_connections_per_listener: BTreeMap<String, usize>,
    /// `max.connection.creation.rate`: new connections per second on all listeners.
    pub max_creation_rate: f64,
    /// `listener.name.<name>.max.connection.creation.rate`, by the listener's name.
    pub max_creation_rate_per_listener: BTreeMap<String, f64>,
    /// The listener that ignores `max_connections` and `max_creation_rate`, provided that there is another.
    pub inter_broker_listener: Option<String>,
}

impl Default for ConnectionLimits {
    fn default() -> Self {
        Self {
            max_connections: usize::MAX,
            max_connections_per_ip: usize::MAX,
            max_connections_per_ip_overrides: BTreeMap::new(),
            max_connections_per_listener: BTreeMap::new(),
            max_creation_rate: f64::INFINITY,
            max_creation_rate_per_listener: BTreeMap::new(),
            inter_broker_listener: None,
        }
    }
}

/// An address has reached its limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{ip} already has the {max} connections it may have")]
pub(super) struct TooManyConnections {
    pub(super) ip: IpAddr,
    pub(super) max: usize,
}

/// Why a connection is not served.
#[derive(Clone, Copy, Debug, PartialEq, thiserror::Error)]
pub(super) enum NotAdmitted {
    #[error(transparent)]
    TooMany(#[from] TooManyConnections),
    #[error(transparent)]
    TooFast(#[from] TooFast),
}

impl NotAdmitted {
    pub(super) fn ip(&self) -> IpAddr {
        match self {
            Self::TooMany(reason) => reason.ip,
            Self::TooFast(reason) => reason.ip,
        }
    }
}

pub(super) struct ConnectionQuota {
    state: Mutex<State>,
    changed: Notify,
}

struct State {
    limits: ConnectionLimits,
    rates: ConnectionRates,
    total: usize,
    per_ip: BTreeMap<IpAddr, usize>,
    per_listener: BTreeMap<Arc<str>, usize>,
}

/// A connection that is counted. Dropping it ends that.
pub(super) struct Admission {
    quota: Arc<ConnectionQuota>,
    listener: Arc<str>,
    ip: IpAddr,
}

impl ConnectionQuota {
    pub(super) fn new(limits: ConnectionLimits, windows: SampleWindows) -> Self {
        let state = State {
            limits,
            rates: ConnectionRates::new(windows),
            total: 0,
            per_ip: BTreeMap::new(),
            per_listener: BTreeMap::new(),
        };
        Self { state: Mutex::new(state), changed: Notify::new() }
    }

    pub(super) fn set_limits(&self, limits: ConnectionLimits) {
        self.state.lock().limits = limits;
        self.changed.notify_waiters();
    }

    pub(super) fn set_address_rates(&self, rates: AddressRates) {
        self.state.lock().rates.allowed = rates;
    }

    /// Notes a new connection, and returns how long it has to wait because there were many before it.
    pub(super) fn pace(&self, listener: &Arc<str>) -> Duration {
        let state = &mut *self.state.lock();
        let rates = state.rates_of(listener);
        state.rates.connected(listener, rates)
    }

    /// Registers a listener.
    pub(super) fn add_listener(&self, listener: &Arc<str>) {
        self.state.lock().per_listener.entry(listener.clone()).or_default();
    }

    /// Waits until the limits allow another connection, then counts it.
    pub(super) async fn admit(
        self: &Arc<Self>,
        listener: &Arc<str>,
        ip: IpAddr,
    ) -> Result<Admission, NotAdmitted> {
        loop {
            let changed = self.changed.notified();
            {
                let mut state = self.state.lock();
                if state.has_place(listener) {
                    return state.take_place(listener, ip).map(|()| Admission {
                        quota: self.clone(),
                        listener: listener.clone(),
                        ip,
                    });
                }
            }
            changed.await;
        }
    }

    /// Whether another connection on the listener is served at once.
    pub(super) fn has_place(&self, listener: &str) -> bool {
        self.state.lock().has_place(listener)
    }

    /// How many connections there are above `max_connections`, and the listener whose connections may stay.
    pub(super) fn excess(&self) -> (usize, Option<Arc<str>>) {
        let state = self.state.lock();
        let protected = state.per_listener.keys().find(|listener| state.is_protected(listener)).cloned();
        (state.total.saturating_sub(state.limits.max_connections), protected)
    }
}

impl State {
    fn is_protected(&self, listener: &str) -> bool {
        self.limits.inter_broker_listener.as_deref() == Some(listener) && self.per_listener.len() > 1
    }

    fn has_place(&self, listener: &str) -> bool {
        let max = self.limits.max_connections_per_listener.get(listener).copied().unwrap_or(usize::MAX);
        let count = self.per_listener.get(listener).copied().unwrap_or(0);
        count < max && (self.is_protected(listener) || self.total < self.limits.max_connections)
    }

    fn rates_of(&self, listener: &str) -> ListenerRates {
        let own = self.limits.max_creation_rate_per_listener.get(listener);
        ListenerRates {
            own: own.copied().unwrap_or(f64::INFINITY),
            shared: (!self.is_protected(listener)).then_some(self.limits.max_creation_rate),
        }
    }

    fn take_place(&mut self, listener: &Arc<str>, ip: IpAddr) -> Result<(), NotAdmitted> {
        let rates = self.rates_of(listener);
        self.rates.connected_from(ip, listener, rates)?;
        let overrides = &self.limits.max_connections_per_ip_overrides;
        let max = overrides.get(&ip).copied().unwrap_or(self.limits.max_connections_per_ip);
        if self.per_ip.get(&ip).copied().unwrap_or(0) >= max {
            return Err(TooManyConnections { ip, max }.into());
        }
        *self.per_ip.entry(ip).or_default() += 1;
        *self.per_listener.entry(listener.clone()).or_default() += 1;
        self.total += 1;
        Ok(())
    }
}

impl Drop for Admission {
    fn drop(&mut self) {
        let mut state = self.quota.state.lock();
        state.total -= 1;
        if let Some(count) = state.per_listener.get_mut(&self.listener) {
            *count -= 1;
        }
        if let Some(count) = state.per_ip.get_mut(&self.ip) {
            *count -= 1;
            if *count == 0 {
                state.per_ip.remove(&self.ip);
            }
        }
        drop(state);
        self.quota.changed.notify_waiters();
    }
}
