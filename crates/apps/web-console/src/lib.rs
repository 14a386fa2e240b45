//! The console: pages in a browser about clusters of Milena or of Apache Kafka, and the same as JSON (docs/console.md).
//!
//! A request passes `access`, finds its function in `routes`, and becomes a `Page`, which is sent as HTML or as JSON. Pages get
//! their content from the verbs of the command line, from the latest sample of a `watch`, or from `records`. Every change is a
//! command of `milena`.
//!
//! | module | content |
//! |---|---|
//! | `access` | who may use the console: hosts and origins, logins, sessions |
//! | `answer` | from a request to its response |
//! | `routes`, `openapi` | every URL, and the description of the JSON API |
//! | `visit`, `query`, `command` | what a page is given: a cluster, parameters, and the verbs |
//! | `pages` | a file for each subject |
//! | `changes` | every change, with its form and its commands |
//! | `records` | reading, searching and decoding records |
//! | `watch` | samples of a cluster, and six hours of their history |
//! | `html` | the parts of pages |
//!
//! *Boundary:* a cluster is reached only over the wire, as the user who is logged in. The console asks no other service,
//! and stores nothing.

mod access;
mod answer;
mod changes;
mod cluster;
mod command;
mod html;
mod openapi;
mod pages;
mod query;
mod records;
mod response;
mod routes;
mod visit;
mod watch;

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use client::Secret;
use commands::caller::LastMoves;
use config::ConsoleUrl;
use terminal::failure::Failure;
use tokio::runtime::Handle;
use web::site::Site;

use crate::access::{ConsoleAddress, Sessions, Throttle};
use crate::cluster::Cluster;
pub use crate::cluster::{ClusterSettings, NodeMetrics};

/// What a console shows, and to whom.
pub struct Settings {
    /// The clusters: at least one, each with its own name.
    pub clusters: Vec<ClusterSettings>,
    /// The names of this machine under which browsers may reach the console, besides `localhost` and its addresses.
    pub host_names: Vec<String>,
    /// The URL that browsers use, if the console runs behind a proxy.
    pub url: Option<ConsoleUrl>,
    /// Whether every change is refused.
    pub is_read_only: bool,
}

/// The state that all requests share.
struct Console {
    clusters: Vec<Arc<Cluster>>,
    address: ConsoleAddress,
    /// The token, which is the login for the clusters without users.
    token: Secret,
    sessions: Sessions,
    throttle: Throttle,
    is_read_only: bool,
    last_moves: LastMoves,
    runtime: Handle,
}

/// Serves the console on these sockets, which have one port, until the process ends. Returns the link for people; the link has the
/// token if a cluster has no users.
///
/// # Errors
/// If the settings of a cluster cannot be used, or the system provides no thread.
pub fn serve(sockets: Vec<TcpListener>, settings: Settings) -> Result<String, Failure> {
    let failed = |error| Failure::runtime("threads", format!("cannot start the console: {error}"));
    let addresses = sockets.iter().map(TcpListener::local_addr).collect::<Result<Vec<SocketAddr>, _>>();
    let address = ConsoleAddress::new(addresses.map_err(failed)?, settings.host_names, settings.url);
    let clusters: Vec<_> = settings.clusters.into_iter().map(Cluster::new).collect::<Result<_, _>>()?;
    let token = connection::secret()?;
    let link = match clusters.iter().all(|cluster| cluster.has_users()) {
        true => address.link(),
        false => format!("{}?token={token}", address.link()),
    };
    let site = Site::new(sockets).map_err(failed)?;
    let console = Arc::new(Console {
        clusters,
        address,
        token: token.into(),
        sessions: Sessions::default(),
        throttle: Throttle::default(),
        is_read_only: settings.is_read_only,
        last_moves: LastMoves::default(),
        runtime: site.runtime().clone(),
    });
    site.serve(console.clone()).map_err(failed)?;
    for cluster in &console.clusters {
        cluster.begin_watch(&console.runtime)?;
    }
    io::spawn_on(&console.runtime, console.sessions.expire());
    Ok(link)
}
