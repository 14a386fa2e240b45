//! The pages of a node, by HTTP: `/metrics`, `/livez` and `/readyz`. Their server has a thread of its own: a page that takes long delays
//! no client of Kafka's protocol, and the pages are served while the other threads are busy.
//!
//! | file | what |
//! |---|---|
//! | `address` | where the pages are served |
//! | `cluster`, `process` | numbers of the controller, the metadata quorum and the process |
//! | `collector_driver` | sends the numbers to a collector of OpenTelemetry |
//! | `health` | whether the node lives, and whether clients can use it |
//! | `pages` | the pages by their paths, and the limits of their server |
//! | `readers` | who may read `/metrics` |
//! | `sources` | where the numbers of `/metrics` come from |

mod address;
mod cluster;
mod collector_driver;
#[cfg(test)]
mod collector_test;
mod health;
mod pages;
#[cfg(test)]
mod pages_test;
mod process;
mod readers;
mod sources;

use std::sync::Arc;

use config::NodeConfig;
use net::server::Listener;
use web_api::{ServerThread, Serving};

use self::pages::Pages;
use self::readers::Readers;
use crate::NodeError;

pub(crate) use address::HTTP;
pub(crate) use collector_driver::CollectorDriver;
pub(crate) use health::{Health, Shown, Stage};
pub(crate) use sources::Sources;

/// What the pages show, and the server that serves them. It ends when this is dropped.
pub(crate) struct Monitoring {
    pub(crate) health: Arc<Health>,
    pub(crate) sources: Arc<Sources>,
    served: Option<Served>,
}

struct Served {
    /// host:port.
    address: String,
    /// Dropped before its thread, so that running requests are answered.
    _serving: Serving,
    _thread: ServerThread,
}

impl Monitoring {
    /// Serves the pages of a node that starts now, unless its settings say that it has none. `clients`: its first listener,
    /// from whose port the one of the pages follows if no setting names it.
    ///
    /// # Errors
    /// If the address that the settings name cannot be used, or the system has no thread.
    pub(crate) async fn start(config: &NodeConfig, clients: Option<&Listener>) -> Result<Self, NodeError> {
        let sources = Arc::new(Sources::new(&config.monitoring));
        let mut monitoring = Self { health: Arc::default(), sources, served: None };
        let client_port = clients.map_or(0, |listener| listener.local_address().port());
        if let Some((address, bound)) = address::bind(&config.monitoring.http_listener, client_port).await? {
            let readers = Readers::new(config, &Vec::from_iter(bound.iter().map(Listener::local_address)));
            let sockets = bound.into_iter().map(Listener::into_socket).collect::<Result<Vec<_>, _>>()?;
            let pages = Pages::new(monitoring.health.clone(), monitoring.sources.clone(), readers);
            let thread = ServerThread::start("milena-http")?;
            let serving = thread.serve(sockets, pages::settings(), Arc::new(pages))?;
            monitoring.served = Some(Served { address, _serving: serving, _thread: thread });
        }
        Ok(monitoring)
    }

    /// host:port of the pages; `None` if they are not served.
    pub(crate) fn address(&self) -> Option<&str> {
        self.served.as_ref().map(|served| served.address.as_str())
    }
}
