//! What a user can do with buses. Both the own routes and EventBridge's API call this.

mod access;
mod buses;
mod leases;
mod letters;
mod new_topics;
mod objects;
mod publishing;
mod replays;
mod reports;
mod retention;
mod rules;
mod secrets;
mod sources;
mod trials;
mod versions;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use client::admin::Admin;
use client::producer::Producer;
use client::{ClientConfig, NetworkClient};
use connection::logins::Login;
use connector::Fault;
use io::BoxFuture;
use serde::Serialize;
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use crate::error::Outcome;
use crate::event::Account;
use crate::rights::Rights;
use crate::settings::BusSettings;
use crate::store::Store;
pub use buses::BusInfo;
pub use replays::{ReplayInfo, ReplayState};
pub use rules::Saved;

/// What the requests and the routers of a worker share. Nothing is created or read before the first of them.
pub struct Buses {
    pub(crate) settings: Arc<BusSettings>,
    pub(crate) client: ClientConfig,
    pub(crate) admin: Admin,
    /// The `group.id` of this worker.
    pub(crate) workers: String,
    worker_topics: [String; 3],
    store: Mutex<Option<Arc<Store>>>,
    producer: OnceLock<Producer>,
    /// For sources, with the time at which they were read.
    rights: Mutex<Option<(Rights, Instant)>>,
    /// Changes of rules at one worker take turns, so that none overtakes another.
    turn: Mutex<()>,
}

/// What buses need of their worker. The argument is the name of a connector.
pub trait Routers: Send + Sync {
    /// Creates a connector of the class [`crate::ROUTER`], unless it exists. Fails if a connector of another class has the name.
    fn create<'a>(&'a self, connector: &'a str) -> BoxFuture<'a, Outcome>;

    /// Deletes a router if it exists, and waits for a moment until its task has stopped.
    fn delete<'a>(&'a self, connector: &'a str) -> BoxFuture<'a, Outcome>;

    /// `None` if there is no such router.
    fn state(&self, connector: &str) -> Option<RouterState>;
}

/// The status of a router's task.
#[derive(Clone, Serialize)]
pub struct RouterState {
    /// As Connect names it, such as `RUNNING`.
    pub state: &'static str,
    /// The `worker_id`.
    pub worker: String,
    /// The cause and the remedy of a fault.
    pub trace: Option<String>,
}

/// The buses, for one request of one user.
///
/// # Errors
/// Each method fails with `Forbidden` without the rights that docs/event-bus-reference.md lists, with `NotFound` for an unknown name,
/// and with `Unavailable` if the cluster does not answer.
pub struct Session {
    buses: Arc<Buses>,
    store: Arc<Store>,
    routers: Arc<dyn Routers>,
    login: Option<Arc<Login>>,
}

impl Buses {
    /// `client` is that of the worker. No bus or target can be one of the `worker_topics`, of which that for settings is the first.
    pub fn new(
        settings: Arc<BusSettings>,
        client: ClientConfig,
        workers: String,
        worker_topics: [String; 3],
    ) -> Self {
        let (admin, (store, producer, rights, turn)) =
            (Admin::new(NetworkClient::new(client.clone())), Default::default());
        Self { settings, client, admin, workers, worker_topics, store, producer, rights, turn }
    }

    pub(crate) async fn store(&self) -> Result<Arc<Store>, Fault> {
        let mut slot = self.store.lock().await;
        if let Some(store) = &*slot {
            match store.check() {
                Ok(()) => return Ok(store.clone()),
                Err(fault) => tracing::warn!(cause = fault.cause, "the topics of the buses are read again"),
            }
        }
        // A new topic needs a moment until all brokers know it.
        let deadline = Instant::now() + Duration::from_secs(5);
        loop {
            match Box::pin(Store::open(&self.client, &self.worker_topics[0])).await {
                Err(fault) if fault.is_temporary() && Instant::now() < deadline => {
                    sleep(Duration::from_millis(100)).await
                }
                opened => return Ok(slot.insert(Arc::new(opened?)).clone()),
            }
        }
    }
}

impl Session {
    /// Without a login, the user has all rights of the worker.
    #[io::boxed]
    pub async fn open(
        buses: Arc<Buses>,
        routers: Arc<dyn Routers>,
        login: Option<Arc<Login>>,
    ) -> Outcome<Self> {
        Ok(Self { store: buses.store().await?, buses, routers, login })
    }

    /// For ARNs.
    pub fn account(&self) -> &Account {
        &self.buses.settings.account
    }

    /// `None` without logins, and for a token.
    pub fn user(&self) -> Option<&str> {
        self.login.as_ref()?.user()
    }

    /// The client with the user's rights.
    fn admin(&self) -> &Admin {
        self.login.as_ref().map_or(&self.buses.admin, |login| login.admin())
    }
}
