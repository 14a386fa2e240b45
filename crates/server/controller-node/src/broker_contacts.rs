//! Does the IO for [`BrokerLiveness`]: waits for the ends of connections, and tries to connect to brokers.
//!
//! It belongs to the controller's task, which calls [`BrokerContacts::next_dead`] while it waits for requests.

use std::fmt;
use std::io::ErrorKind;
use std::pin::Pin;
use std::time::Duration;

use controller::brokers::liveness::{BrokerLiveness, BrokerStart, Checked, LivenessEffect};
use io::TaskSet;
use metadata::ClusterImage;
use quorum::QuorumOptions;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

/// How long a connection attempt may take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of heartbeats that wait to be noted. If there are more, they are not noted: the next ones will be.
pub(crate) const HEARTBEATS_MAX: usize = 1024;

/// The connection over which a broker has sent a heartbeat.
pub struct HeartbeatConnection {
    /// The broker.
    pub broker: BrokerStart,
    /// The connection's number in this process.
    pub connection: u64,
    /// Completes when the connection has ended.
    pub closed: Pin<Box<dyn Future<Output = ()> + Send>>,
}

impl fmt::Debug for HeartbeatConnection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { broker, connection, .. } = self;
        f.debug_struct("HeartbeatConnection")
            .field("broker", broker)
            .field("connection", connection)
            .finish_non_exhaustive()
    }
}

/// Something that was waited for.
enum Waited {
    /// A connection has ended.
    Closed(u64),
    Checked(Checked),
}

/// The controller's contacts to brokers.
pub(crate) struct BrokerContacts {
    liveness: BrokerLiveness,
    connector: quorum::Connector,
    started_at: Instant,
    heartbeats: mpsc::Receiver<HeartbeatConnection>,
    waiting: TaskSet<(BrokerStart, Waited)>,
    /// The connections that are watched, and the registrations that are known.
    watched: Vec<(BrokerStart, u64)>,
    cluster: ClusterImage,
}

impl BrokerContacts {
    /// `heartbeats` come from the handlers of requests.
    pub(crate) fn new(
        liveness: BrokerLiveness,
        quorum: &QuorumOptions,
        heartbeats: mpsc::Receiver<HeartbeatConnection>,
    ) -> Self {
        Self {
            liveness,
            connector: quorum.connector.clone(),
            started_at: Instant::now(),
            heartbeats,
            waiting: TaskSet::new(),
            watched: Vec::new(),
            cluster: ClusterImage::default(),
        }
    }

    /// Follows the registrations; costs nothing while they are the same.
    pub(crate) fn follow(&mut self, cluster: &ClusterImage) {
        if !self.cluster.is_same(cluster) {
            self.cluster = cluster.clone();
            self.liveness.follow(cluster, self.started_at.elapsed());
        }
    }

    /// This controller becomes active, or is no longer.
    pub(crate) fn set_active(&mut self, is_active: bool) {
        self.liveness.set_active(is_active, self.started_at.elapsed());
    }

    /// Waits until a broker is proven dead. May be dropped and called again.
    pub(crate) async fn next_dead(&mut self) -> BrokerStart {
        loop {
            while let Some(effect) = self.liveness.poll_effect() {
                match effect {
                    LivenessEffect::Fence { broker } => return broker,
                    LivenessEffect::Check { broker, address } => self.check(broker, address),
                }
            }
            let deadline = self.liveness.next_deadline().map(|at| self.started_at + at);
            let due = async {
                match deadline {
                    Some(deadline) => sleep_until(deadline).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                Some(heartbeat) = self.heartbeats.recv() => self.note(heartbeat),
                Some(ended) = self.waiting.join_next() => {
                    // Nothing in these tasks panics, and nobody cancels them.
                    if let Ok((broker, waited)) = ended {
                        self.handle(broker, waited);
                    }
                }
                () = due => self.liveness.handle_time(self.started_at.elapsed()),
            }
        }
    }

    fn check(&mut self, broker: BrokerStart, address: String) {
        let connector = self.connector.clone();
        self.waiting.spawn(async move {
            let checked = match connector.knock(&address, CONNECT_TIMEOUT).await {
                Ok(()) => Checked::Accepted,
                Err(error) if error.kind() == ErrorKind::ConnectionRefused => Checked::Refused,
                Err(_) => Checked::Unknown,
            };
            (broker, Waited::Checked(checked))
        });
    }

    fn note(&mut self, heartbeat: HeartbeatConnection) {
        let HeartbeatConnection { broker, connection, closed } = heartbeat;
        self.liveness.handle_heartbeat(broker, connection, self.started_at.elapsed());
        if !self.watched.contains(&(broker, connection)) {
            self.watched.push((broker, connection));
            self.waiting.spawn(async move {
                closed.await;
                (broker, Waited::Closed(connection))
            });
        }
    }

    fn handle(&mut self, broker: BrokerStart, waited: Waited) {
        let now = self.started_at.elapsed();
        match waited {
            Waited::Checked(checked) => self.liveness.handle_checked(broker, checked, now),
            Waited::Closed(connection) => {
                self.watched.retain(|watched| *watched != (broker, connection));
                self.liveness.handle_disconnected(broker, connection, now);
            }
        }
    }
}
