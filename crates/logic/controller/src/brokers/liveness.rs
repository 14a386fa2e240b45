//! Recognizes dead brokers before their sessions end: the controller asks the machine of a broker, which knows.
//!
//! A broker is *checked* by one connection attempt to its advertised port. Only a refusal proves that its process is dead: a
//! machine that does not answer may be cut off, and a process that is paused still accepts. Everything else only starts a
//! check: the end of the connection over which the broker sent its last heartbeat, a missed heartbeat, and the beginning of
//! this controller's activity. Without a proof, `broker.session.timeout.ms` decides, as in Kafka.
//!
//! A firewall can refuse, too. So a refusal counts only if the port has accepted a connection of this controller before, in
//! the same epoch of the broker. For this, each controller checks each broker once, active or not.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use config::HostPort;
use metadata::{BrokerRegistration, ClusterImage};
use types::{BrokerEpoch, NodeId};

/// A process that has lost its connections may take a moment to close its port: how often it is checked during
/// [`ENDING`].
const ENDING_INTERVAL: Duration = Duration::from_millis(200);
/// How long after the end of its connection a broker is checked more often.
const ENDING: Duration = Duration::from_secs(2);

/// A start of a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BrokerStart {
    /// The broker's id.
    pub id: NodeId,
    /// The epoch of its registration.
    pub epoch: BrokerEpoch,
}

/// What a check has shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checked {
    /// The port has accepted the connection.
    Accepted,
    /// The machine has refused the connection.
    Refused,
    /// The machine did not answer, or cannot be reached.
    Unknown,
}

/// What the driver has to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LivenessEffect {
    /// Open a connection to `address`, host:port, close it at once, and report by [`BrokerLiveness::handle_checked`].
    Check {
        /// The broker.
        broker: BrokerStart,
        /// Its advertised address.
        address: String,
    },
    /// The process is dead: fence the broker, if this is still its epoch.
    Fence {
        /// The broker.
        broker: BrokerStart,
    },
}

/// The brokers that are not fenced, as one controller sees them.
#[derive(Debug)]
pub struct BrokerLiveness {
    local: NodeId,
    listener: String,
    /// Without a heartbeat for so long, a broker is checked.
    heartbeat_timeout: Duration,
    is_active: bool,
    brokers: BTreeMap<NodeId, Watched>,
    effects: VecDeque<LivenessEffect>,
}

#[derive(Debug)]
struct Watched {
    epoch: BrokerEpoch,
    address: String,
    /// The port has accepted a connection of this controller.
    is_reachable: bool,
    /// The connection of the last heartbeat.
    connection: Option<u64>,
    /// When the next check begins, unless a heartbeat arrives before.
    check_at: Duration,
    /// Until when checks are frequent.
    ending_until: Duration,
    check: Check,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Check {
    None,
    Open,
    /// The broker has sent a heartbeat since the check began: a refusal proves nothing.
    Outdated,
}

impl BrokerLiveness {
    /// For the controller on the node `local`, which does not check itself. It checks the brokers' `listener`, or the first
    /// listener of a broker without one. `session_timeout` is `broker.session.timeout.ms`.
    pub fn new(local: NodeId, listener: String, session_timeout: Duration) -> Self {
        Self {
            local,
            listener,
            heartbeat_timeout: session_timeout / 3,
            is_active: false,
            brokers: BTreeMap::new(),
            effects: VecDeque::new(),
        }
    }

    /// The registrations have changed.
    pub fn follow(&mut self, cluster: &ClusterImage, now: Duration) {
        self.brokers.retain(|id, watched| {
            cluster.broker(*id).is_some_and(|broker| !broker.fenced && broker.epoch == watched.epoch)
        });
        for broker in cluster.unfenced_brokers().filter(|broker| broker.id != self.local) {
            if let Some(address) = self.address(broker) {
                self.brokers.entry(broker.id).or_insert(Watched {
                    epoch: broker.epoch,
                    address,
                    is_reachable: false,
                    connection: None,
                    check_at: now,
                    ending_until: Duration::ZERO,
                    check: Check::None,
                });
            }
        }
        self.handle_time(now);
    }

    /// This controller becomes active, or is no longer. Brokers that have died in the meantime are found now.
    pub fn set_active(&mut self, is_active: bool, now: Duration) {
        self.is_active = is_active;
        for watched in self.brokers.values_mut() {
            watched.connection = None;
            watched.check_at = if is_active { now } else { Duration::MAX };
        }
        self.handle_time(now);
    }

    /// A broker has sent a heartbeat over the connection with this number.
    pub fn handle_heartbeat(&mut self, broker: BrokerStart, connection: u64, now: Duration) {
        let timeout = self.heartbeat_timeout;
        let Some(watched) = self.watched(broker) else { return };
        if watched.check == Check::Open {
            watched.check = Check::Outdated;
        }
        let is_new = watched.connection.replace(connection) != Some(connection);
        watched.ending_until = Duration::ZERO;
        // If no check has reached the port yet, each new connection gives it another chance.
        watched.check_at = if is_new && !watched.is_reachable { now } else { now + timeout };
        self.handle_time(now);
    }

    /// A connection over which the broker has sent a heartbeat has ended.
    pub fn handle_disconnected(&mut self, broker: BrokerStart, connection: u64, now: Duration) {
        let Some(watched) = self.watched(broker) else { return };
        if watched.connection == Some(connection) {
            watched.connection = None;
            (watched.check_at, watched.ending_until) = (now, now + ENDING);
        }
        self.handle_time(now);
    }

    /// A check has ended.
    pub fn handle_checked(&mut self, broker: BrokerStart, checked: Checked, now: Duration) {
        let is_active = self.is_active;
        let Some(watched) = self.watched(broker) else { return };
        let check = std::mem::replace(&mut watched.check, Check::None);
        let is_proof = is_active && watched.is_reachable && check == Check::Open;
        match checked {
            Checked::Accepted => watched.is_reachable = true,
            Checked::Refused if is_proof => self.effects.push_back(LivenessEffect::Fence { broker }),
            Checked::Refused | Checked::Unknown => {}
        }
        self.handle_time(now);
    }

    /// The time of [`Self::next_deadline`] has come.
    pub fn handle_time(&mut self, now: Duration) {
        for (id, watched) in &mut self.brokers {
            if watched.check != Check::None || watched.check_at > now {
                continue;
            }
            watched.check = Check::Open;
            watched.check_at = match self.is_active {
                true if now < watched.ending_until => now + ENDING_INTERVAL,
                true => now + self.heartbeat_timeout,
                false => Duration::MAX,
            };
            let broker = BrokerStart { id: *id, epoch: watched.epoch };
            let address = watched.address.clone();
            self.effects.push_back(LivenessEffect::Check { broker, address });
        }
    }

    /// When the next check is due.
    pub fn next_deadline(&self) -> Option<Duration> {
        let waiting = self.brokers.values().filter(|watched| watched.check == Check::None);
        waiting.map(|watched| watched.check_at).filter(|at| *at < Duration::MAX).min()
    }

    /// The next effect.
    pub fn poll_effect(&mut self) -> Option<LivenessEffect> {
        self.effects.pop_front()
    }

    fn watched(&mut self, broker: BrokerStart) -> Option<&mut Watched> {
        self.brokers.get_mut(&broker.id).filter(|watched| watched.epoch == broker.epoch)
    }

    fn address(&self, broker: &BrokerRegistration) -> Option<String> {
        let listener = broker.listeners.get(&self.listener).or_else(|| broker.listeners.values().next())?;
        Some(HostPort { host: listener.host.clone(), port: listener.port }.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::Cluster;

    /// The controller on node 9, and the brokers 1 and 2.
    struct One {
        liveness: BrokerLiveness,
        cluster: Cluster,
        now: Duration,
    }

    impl One {
        fn new() -> Self {
            let liveness = BrokerLiveness::new(NodeId(9), "PLAINTEXT".to_owned(), Duration::from_secs(9));
            let mut one = Self { liveness, cluster: Cluster::of(2), now: Duration::from_secs(60) };
            one.follow();
            one
        }

        /// Active, with a check of each broker that was accepted, and heartbeats over connection 5.
        fn active() -> Self {
            let mut one = Self::new();
            one.liveness.set_active(true, one.now);
            for id in [1, 2] {
                let broker = one.broker(id);
                // The first check of every controller, and the one of a new active controller.
                one.liveness.handle_checked(broker, Checked::Accepted, one.now);
                one.liveness.handle_checked(broker, Checked::Accepted, one.now);
                one.liveness.handle_heartbeat(broker, 5, one.now);
            }
            one.effects();
            one
        }

        fn follow(&mut self) {
            self.liveness.follow(&self.cluster.controller.image().cluster, self.now);
        }

        fn broker(&self, id: i32) -> BrokerStart {
            let id = NodeId(id);
            let image = self.cluster.controller.image();
            BrokerStart { id, epoch: image.cluster.broker(id).expect("registered").epoch }
        }

        fn effects(&mut self) -> Vec<LivenessEffect> {
            std::iter::from_fn(|| self.liveness.poll_effect()).collect()
        }

        /// The brokers that are checked now.
        fn checked(&mut self) -> Vec<i32> {
            let id = |effect| match effect {
                LivenessEffect::Check { broker, .. } => broker.id.0,
                LivenessEffect::Fence { broker } => panic!("{broker:?} is fenced"),
            };
            self.effects().into_iter().map(id).collect()
        }
    }

    #[test]
    fn a_broker_without_connection_whose_port_refuses_is_fenced() {
        let mut one = One::active();
        let broker = one.broker(1);
        one.liveness.handle_disconnected(broker, 5, one.now);
        assert_eq!(one.checked(), [1]);
        one.liveness.handle_checked(broker, Checked::Refused, one.now);
        assert_eq!(one.effects(), [LivenessEffect::Fence { broker }]);
    }

    #[test]
    fn a_broker_that_cannot_be_reached_keeps_its_session() {
        let mut one = One::active();
        let broker = one.broker(1);
        one.liveness.handle_disconnected(broker, 5, one.now);
        assert_eq!(one.checked(), [1]);
        one.liveness.handle_checked(broker, Checked::Unknown, one.now);
        assert_eq!(one.effects(), []);
    }

    #[test]
    fn a_process_that_is_about_to_end_is_checked_again_soon() {
        let mut one = One::active();
        let broker = one.broker(1);
        one.liveness.handle_disconnected(broker, 5, one.now);
        assert_eq!(one.checked(), [1]);
        one.liveness.handle_checked(broker, Checked::Accepted, one.now);
        assert_eq!(one.liveness.next_deadline(), Some(one.now + ENDING_INTERVAL));
        one.now += ENDING_INTERVAL;
        one.liveness.handle_time(one.now);
        assert_eq!(one.checked(), [1]);
        one.liveness.handle_checked(broker, Checked::Refused, one.now);
        assert_eq!(one.effects(), [LivenessEffect::Fence { broker }]);
    }

    #[test]
    fn the_end_of_an_earlier_connection_means_nothing() {
        let mut one = One::active();
        let broker = one.broker(1);
        one.liveness.handle_heartbeat(broker, 6, one.now);
        one.liveness.handle_disconnected(broker, 5, one.now);
        assert!(one.checked().is_empty());
    }

    #[test]
    fn a_heartbeat_during_a_check_outweighs_a_refusal() {
        let mut one = One::active();
        let broker = one.broker(1);
        one.liveness.handle_disconnected(broker, 5, one.now);
        assert_eq!(one.checked(), [1]);
        one.liveness.handle_heartbeat(broker, 6, one.now);
        one.liveness.handle_checked(broker, Checked::Refused, one.now);
        assert_eq!(one.effects(), []);
    }

    #[test]
    fn a_missed_heartbeat_starts_a_check_and_nothing_else() {
        let mut one = One::active();
        let broker = one.broker(2);
        one.now += Duration::from_secs(2);
        one.liveness.handle_heartbeat(broker, 5, one.now);
        one.now += Duration::from_secs(1);
        one.liveness.handle_time(one.now);
        assert_eq!(one.checked(), [1]);
        // It is only paused: its machine accepts the connection.
        one.liveness.handle_checked(one.broker(1), Checked::Accepted, one.now);
        assert_eq!(one.effects(), []);
    }

    #[test]
    fn a_port_that_never_accepted_proves_nothing() {
        let mut one = One::new();
        one.liveness.set_active(true, one.now);
        assert_eq!(one.checked(), [1, 2]);
        let broker = one.broker(1);
        for connection in 5..8 {
            one.liveness.handle_heartbeat(broker, connection, one.now);
            one.liveness.handle_checked(broker, Checked::Refused, one.now);
            assert_eq!(one.checked(), [1], "each new connection gives it another chance");
            one.liveness.handle_disconnected(broker, connection, one.now);
            one.liveness.handle_checked(broker, Checked::Refused, one.now);
            assert_eq!(one.checked(), [1]);
        }
    }

    #[test]
    fn a_new_active_controller_finds_the_brokers_that_have_died() {
        let mut one = One::new();
        assert_eq!(one.checked(), [1, 2], "every controller learns which ports it can reach");
        let broker = one.broker(1);
        one.liveness.handle_checked(broker, Checked::Accepted, one.now);
        one.liveness.handle_checked(one.broker(2), Checked::Accepted, one.now);
        assert_eq!(one.liveness.next_deadline(), None, "only the active controller goes on");
        one.liveness.set_active(true, one.now);
        assert_eq!(one.checked(), [1, 2]);
        one.liveness.handle_checked(broker, Checked::Refused, one.now);
        assert_eq!(one.effects(), [LivenessEffect::Fence { broker }]);
    }

    #[test]
    fn a_restarted_broker_is_another_one() {
        let mut one = One::active();
        let former = one.broker(1);
        one.liveness.handle_disconnected(former, 5, one.now);
        assert_eq!(one.checked(), [1]);
        one.cluster.restart(NodeId(1));
        one.follow();
        assert_eq!(one.checked(), [1]);
        one.liveness.handle_checked(former, Checked::Refused, one.now);
        one.liveness.handle_disconnected(former, 5, one.now);
        assert_eq!(one.effects(), []);
    }

    #[test]
    fn the_node_of_the_controller_is_not_checked() {
        let mut liveness = BrokerLiveness::new(NodeId(1), "PLAINTEXT".to_owned(), Duration::from_secs(9));
        liveness.follow(&Cluster::of(2).controller.image().cluster, Duration::ZERO);
        let Some(LivenessEffect::Check { broker, .. }) = liveness.poll_effect() else { panic!("one check") };
        assert_eq!((broker.id, liveness.poll_effect()), (NodeId(2), None));
    }
}
