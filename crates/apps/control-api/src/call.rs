//! What a handler works with. It runs on a thread that may block, and finishes even if its client has gone.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use client::admin::Admin;
use client::{ClientConfig, NetworkClient};
use embedded::{Cluster, Held, Scripted};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::runtime::Handle;
use types::Mutex;
use web_api::Parameters;

use crate::problem::Problem;

const TIMEOUT_DEFAULT_MS: u64 = 10_000;
const TIMEOUT_MAX_MS: u64 = 600_000;

pub(crate) type Answer = Result<Value, Problem>;

/// Servers that keep their state in the cluster, such as the schema registry. A reset restarts them.
pub trait Services: Send {
    /// Ends them, but keeps their addresses.
    fn stop(&mut self);

    /// Starts them with empty state.
    ///
    /// # Errors
    /// The reason why one cannot start.
    fn start(&mut self) -> Result<(), String>;
}

pub(crate) struct State {
    pub(crate) services: Box<dyn Services>,
    pub(crate) cluster: Cluster,
    /// The rules since the last reset, by id. A removed rule stays, with its count.
    pub(crate) rules: BTreeMap<u64, Rule>,
    pub(crate) last_rule_id: u64,
}

pub(crate) struct Rule {
    pub(crate) scripted: Scripted,
    /// Dropping it releases the delayed responses.
    pub(crate) held: Option<Held>,
}

pub(crate) struct Call {
    pub(crate) state: Arc<Mutex<State>>,
    pub(crate) path: Parameters,
    pub(crate) query: Parameters,
    pub(crate) body: Vec<u8>,
}

impl Call {
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// An empty body is an empty object.
    pub(crate) fn body<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        let json = if self.body.is_empty() { b"{}" } else { &self.body[..] };
        serde_json::from_slice(json)
            .map_err(|error| Problem::malformed(format!("invalid request body: {error}")))
    }

    /// The parameter `{id}` of the path.
    pub(crate) fn id<T: std::str::FromStr + Default>(&self) -> Result<T, Problem> {
        Ok(self.path.parsed("id")?.unwrap_or_default())
    }

    /// The parameter `timeout_ms` of the query.
    pub(crate) fn timeout(&self) -> Result<Duration, Problem> {
        match self.query.parsed("timeout_ms")?.unwrap_or(TIMEOUT_DEFAULT_MS) {
            ms @ ..=TIMEOUT_MAX_MS => Ok(Duration::from_millis(ms)),
            _ => Err(Problem::malformed(format!("timeout_ms must be at most {TIMEOUT_MAX_MS}"))),
        }
    }

    /// A client of the running nodes, to which no failure rule applies.
    pub(crate) fn admin(&self) -> Result<Admin, Problem> {
        let servers = Vec::from_iter(self.state().cluster.nodes().map(|node| node.bootstrap().to_owned()));
        if servers.is_empty() {
            return Err(Problem::conflict("no node is running"));
        }
        Ok(Admin::new(NetworkClient::new(ClientConfig::new(servers, "milena-control"))))
    }
}

pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    Handle::current().block_on(future)
}
