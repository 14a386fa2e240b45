//! Log lines about connections that were closed or rejected. Clients cannot increase their rate.

use std::convert::Infallible;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use tokio::sync::Notify;
use tokio::time::Instant;
use tracing::Level;
use types::Mutex;

use super::connection_quota::NotAdmitted;
use super::repeated_lines::RepeatedLines;
use crate::{CloseReason, ConnectionContext};

/// The lines of a server's connections; [`ConnectionLog::write_repeated`] has to run for those that are held back.
pub(super) struct ConnectionLog {
    lines: Mutex<RepeatedLines<Line, Connection>>,
    changed: Notify,
}

/// What makes two lines the same.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Line {
    level: Level,
    what: &'static str,
    listener: Arc<str>,
    address: Option<IpAddr>,
    client_id: Option<String>,
    reason: String,
}

/// The connection of the last line.
#[derive(Clone, Copy)]
struct Connection {
    id: Option<u64>,
    peer: Option<SocketAddr>,
}

impl ConnectionLog {
    pub(super) fn new() -> Self {
        Self { lines: Mutex::new(RepeatedLines::new()), changed: Notify::new() }
    }

    /// A connection has ended.
    pub(super) fn closed(&self, context: &ConnectionContext, reason: &CloseReason) {
        let level = match reason {
            CloseReason::PeerClosed | CloseReason::Shutdown | CloseReason::Idle { .. } => {
                let (id, listener, peer) = (context.id, &*context.listener, context.peer_address);
                tracing::debug!(id, listener, peer = peer.map(tracing::field::display), %reason, "connection closed");
                return;
            }
            CloseReason::SessionExpired
            | CloseReason::Evicted
            | CloseReason::Expelled
            | CloseReason::Revoked
            | CloseReason::Refused { .. }
            | CloseReason::Io(_) => Level::INFO,
            CloseReason::NotAuthenticated { .. }
            | CloseReason::SlowFrame { .. }
            | CloseReason::Frame(_)
            | CloseReason::ForeignProtocol { .. }
            | CloseReason::TlsHandshake(_)
            | CloseReason::SlowTlsHandshake { .. }
            | CloseReason::MalformedHeader { .. } => Level::WARN,
            CloseReason::HandlerPanicked { .. } | CloseReason::FileCut { .. } => Level::ERROR,
        };
        let line = Line {
            level,
            what: "connection closed",
            listener: context.listener.clone(),
            address: context.peer_ip(),
            client_id: context.client_id().map(str::to_owned),
            reason: reason.to_string(),
        };
        self.record(line, Connection { id: Some(context.id), peer: context.peer_address });
    }

    /// A connection was closed before it was served.
    pub(super) fn rejected(&self, listener: &Arc<str>, peer: SocketAddr, reason: NotAdmitted) {
        let line = Line {
            level: Level::INFO,
            what: "connection rejected",
            listener: listener.clone(),
            address: Some(reason.ip()),
            client_id: None,
            reason: reason.to_string(),
        };
        self.record(line, Connection { id: None, peer: Some(peer) });
    }

    /// A connection is served once another one has closed.
    pub(super) fn kept_waiting(&self, listener: &Arc<str>, peer: SocketAddr) {
        let line = Line {
            level: Level::WARN,
            what: "a connection waits until another one closes",
            listener: listener.clone(),
            address: None,
            client_id: None,
            reason: "there are as many as max.connections and the limit on open files (ulimit -n) allow"
                .to_owned(),
        };
        self.record(line, Connection { id: None, peer: Some(peer) });
    }

    /// A connection is served later, because there were many before it.
    pub(super) fn slowed_down(&self, listener: &Arc<str>, peer: SocketAddr) {
        let line = Line {
            level: Level::INFO,
            what: "a connection waits for its turn",
            listener: listener.clone(),
            address: None,
            client_id: None,
            reason: "there were more in the last seconds than max.connection.creation.rate allows".to_owned(),
        };
        self.record(line, Connection { id: None, peer: Some(peer) });
    }

    /// The operating system did not accept a connection.
    pub(super) fn not_accepted(&self, listener: &Arc<str>, error: &std::io::Error) {
        let line = Line {
            level: Level::WARN,
            what: "cannot accept a connection",
            listener: listener.clone(),
            address: None,
            client_id: None,
            reason: error.to_string(),
        };
        self.record(line, Connection { id: None, peer: None });
    }

    fn record(&self, mut line: Line, connection: Connection) {
        let now = Instant::now();
        let times = {
            let mut lines = self.lines.lock();
            // An operator has to act on an error: its reason is never left out.
            if line.level != Level::ERROR && !lines.has_room(&line, now) {
                let reason = "many clients, each for a reason of its own".to_owned();
                line = Line { address: None, client_id: None, reason, ..line };
            }
            lines.record(line.clone(), connection, now)
        };
        match times {
            Some(times) => line.write(connection, times),
            None => self.changed.notify_waiters(),
        }
    }

    /// Tells the lines that were held back when their second is over. Never returns.
    pub(super) async fn write_repeated(&self) -> Infallible {
        loop {
            let changed = self.changed.notified();
            let next_due = self.lines.lock().next_due();
            let Some(due) = next_due else {
                changed.await;
                continue;
            };
            tokio::time::sleep_until(due).await;
            let due = self.lines.lock().take_due(Instant::now());
            due.into_iter().for_each(|(line, connection, times)| line.write(connection, times));
        }
    }

    /// Writes all delayed lines, because the server ends.
    pub(super) fn write_rest(&self) {
        let rest = self.lines.lock().take_all();
        rest.into_iter().for_each(|(line, connection, times)| line.write(connection, times));
    }
}

impl Line {
    fn write(&self, Connection { id, peer }: Connection, times: u64) {
        let Self { level, what, listener, client_id, reason, .. } = self;
        let (listener, client_id) = (&**listener, client_id.as_deref());
        let peer = peer.map(tracing::field::display);
        let times = (times > 1).then_some(times);
        match *level {
            Level::ERROR => {
                tracing::error!(code = "program-error", id, listener, peer, client_id, times, %reason, "{what}")
            }
            Level::WARN => tracing::warn!(id, listener, peer, client_id, times, %reason, "{what}"),
            _ => tracing::info!(id, listener, peer, client_id, times, %reason, "{what}"),
        }
    }
}
