//! The machine of the active server, which all tasks share. After each use, the tasks for which it has work are woken.

use std::collections::BTreeMap;
use std::sync::Arc;

use amqp_model::{Commit, ConnectionId, Server};
use io::Clock;
use tokio::sync::{Notify, mpsc};
use types::Mutex;

/// Clients cause most warnings, and must not fill the log.
const NOTICES_PER_SECOND: usize = 20;

pub(crate) struct Hub {
    pub(crate) cluster_id: String,
    state: Mutex<State>,
    commits: mpsc::UnboundedSender<Commit>,
    /// There is a first message for the brokers, or an urgent one.
    pub(crate) sendings: Notify,
    /// There may be a place to read.
    pub(crate) reads: Notify,
    /// A commit has ended.
    pub(crate) committed: Notify,
    /// The first client has come.
    pub(crate) busy: Notify,
}

struct State {
    server: Server,
    writers: BTreeMap<ConnectionId, Arc<Notify>>,
    /// What the task for sendings has been told.
    told: Option<bool>,
    /// A second, and its notices.
    noticed: (i64, usize),
}

impl Hub {
    /// Also returns the commits, of which one runs at a time.
    pub(crate) fn new(server: Server, cluster_id: String) -> (Arc<Self>, mpsc::UnboundedReceiver<Commit>) {
        let (commits, queue) = mpsc::unbounded_channel();
        let state = Mutex::new(State { server, writers: BTreeMap::new(), told: None, noticed: (0, 0) });
        let [sendings, reads, committed, busy] = [(); 4].map(|()| Notify::new());
        (Arc::new(Self { cluster_id, state, commits, sendings, reads, committed, busy }), queue)
    }

    pub(crate) fn look<T>(&self, look: impl FnOnce(&Server) -> T) -> T {
        look(&self.state.lock().server)
    }

    pub(crate) fn with<T>(&self, change: impl FnOnce(&mut Server) -> T) -> T {
        let (mut state, now_ms) = (self.state.lock(), Clock::System.now_ms());
        state.server.set_time(now_ms);
        let result = change(&mut state.server);
        self.pass_on(&mut state, now_ms);
        result
    }

    fn pass_on(&self, State { server, writers, told, noticed }: &mut State, now_ms: i64) {
        server.advance();
        if std::mem::replace(told, server.has_urgent_sendings()) < *told {
            self.sendings.notify_one();
        }
        server.next_commit().map(|commit| self.commits.send(commit));
        server.take_woken().filter_map(|id| writers.get(&id)).for_each(|writer| writer.notify_one());
        if server.has_reads() {
            self.reads.notify_one();
        }
        for notice in server.take_notices() {
            *noticed = (now_ms / 1000, if noticed.0 == now_ms / 1000 { noticed.1 + 1 } else { 1 });
            match noticed.1 {
                ..NOTICES_PER_SECOND => tracing::warn!("{}", notice.replace(char::is_control, " ")),
                NOTICES_PER_SECOND => tracing::warn!("further warnings of this second are left out"),
                _ => {}
            }
        }
    }

    /// Waits for the commit with this number.
    pub(crate) async fn stored(&self, commit: u64) {
        loop {
            let committed = self.committed.notified();
            if self.look(|server| server.is_stored(commit)) {
                return;
            }
            committed.await;
        }
    }

    /// Returns the connection, and the signal that it has output.
    pub(crate) fn connect(&self, peer: String) -> (ConnectionId, Arc<Notify>) {
        let (mut state, writer) = (self.state.lock(), Arc::<Notify>::default());
        if !state.server.has_clients() {
            self.busy.notify_one();
        }
        let id = state.server.connect(peer);
        state.writers.insert(id, writer.clone());
        (id, writer)
    }

    pub(crate) fn disconnect(&self, id: ConnectionId) {
        self.with(|server| server.disconnect(id));
        self.state.lock().writers.remove(&id);
    }
}
