//! The web console for clusters of Milena or of Apache Kafka. Each page is available as HTML and as JSON (docs/console.md).
//!
//! `access` checks a request, and `routes` finds the function that handles the request. That function returns a `Page`, which is sent as
//! HTML or as JSON. Pages get their content from the commands of `milena`, from the latest sample of a `watch`, or from `records`. Every
//! change to a cluster has an equivalent command of `milena`.
//!
//! | module | content |
//! |---|---|
//! | `access` | who may use the console: hosts and origins, logins, sessions |
//! | `answer` | turns a request into its response |
//! | `routes`, `openapi` | every URL, and the description of the JSON API |
//! | `visit`, `query`, `command` | the input of a page: the cluster, the parameters, and the commands that the page can run |
//! | `pages` | the pages, with one file for each subject |
//! | `changes` | every change, with its form and its commands |
//! | `records` | reading, searching and decoding records |
//! | `services`, `registry` | the schema registry and the workers of a cluster, and the logins there |
//! | `watch` | samples of a cluster, and six hours of their history |
//! | `html` | the parts of pages |
//!
//! *Boundary:* the console reaches a cluster only through the Kafka protocol, as the user who is logged in. The console calls no other
//! service than those of a cluster and the provider of single sign-on, and persists nothing.

mod access;
mod answer;
mod catch_up;
mod changes;
mod cluster;
mod cluster_settings;
mod command;
mod html;
mod openapi;
mod pages;
mod query;
mod records;
mod registry;
mod response;
mod routes;
mod services;
mod visit;
mod watch;

use std::mem::ManuallyDrop;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use audit_trail::Trail;
use client::Secret;
use config::ConsoleUrl;
use operations::caller::LastMoves;
use terminal::failure::Failure;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use web::access::Throttle;
pub use web_api::TrustedProxy;
use web_api::{ServerThread, ServerTls, Serving};

pub use crate::access::SignOn;
use crate::access::{ConsoleAddress, Sessions};
use crate::cluster::Cluster;
pub use crate::cluster_settings::{ClusterSettings, NodeMetrics};
pub use crate::registry::RegistrySettings;

/// The settings of a console: its clusters, its addresses, and whether changes are allowed.
pub struct Settings {
    /// The clusters: at least one, each with its own name.
    pub clusters: Vec<ClusterSettings>,
    /// The host names under which browsers may reach the console. `localhost` and the console's IP addresses are always allowed.
    pub host_names: Vec<String>,
    /// The URL that browsers use, if the console runs behind a proxy.
    pub url: Option<ConsoleUrl>,
    /// The proxies whose `X-Forwarded-For` header names the client's address, for the limits on failed logins.
    pub trusted_proxies: Vec<TrustedProxy>,
    /// `None`: without TLS.
    pub tls: Option<ServerTls>,
    /// The provider of single sign-on.
    pub sign_on: Option<SignOn>,
    /// Whether every change is refused.
    pub is_read_only: bool,
    /// Where logins and requests are recorded.
    pub trail: Trail,
}

/// The state that all requests share.
struct Console {
    clusters: Vec<Arc<Cluster>>,
    address: ConsoleAddress,
    /// The secret token that gives a browser access to all clusters without per-user authentication.
    token: Secret,
    sessions: Sessions,
    sign_on: Option<Arc<SignOn>>,
    throttle: Throttle,
    /// The turns of the pages that are being made.
    answers: Arc<Semaphore>,
    is_read_only: bool,
    trail: Trail,
    last_moves: LastMoves,
    runtime: Handle,
}

/// Serves the console on `sockets`, which all have the same port. Returns the URL to open in a browser, and the server, which stops when it
/// is dropped. The URL includes the console's login token if at least one cluster has no user logins.
///
/// # Errors
/// If the settings of a cluster cannot be used, or a thread cannot be started.
pub fn serve(sockets: Vec<TcpListener>, settings: Settings) -> Result<(String, Serving), Failure> {
    let failed = |error| Failure::runtime("threads", format!("cannot start the console: {error}"));
    let addresses = sockets.iter().map(TcpListener::local_addr).collect::<Result<Vec<SocketAddr>, _>>();
    let address = ConsoleAddress::new(
        addresses.map_err(failed)?,
        settings.host_names,
        settings.url,
        settings.tls.is_some(),
    );
    let clusters: Vec<_> = settings.clusters.into_iter().map(Cluster::new).collect::<Result<_, _>>()?;
    let token = connection::secret()?;
    let link = match clusters.iter().all(|cluster| cluster.has_users()) {
        true => address.link(),
        false => format!("{}?token={token}", address.link()),
    };
    // The threads of watches and pages use this runtime until the process ends.
    let thread = ManuallyDrop::new(ServerThread::start("milena-site").map_err(failed)?);
    let console = Arc::new(Console {
        clusters,
        address,
        token: token.into(),
        sessions: Sessions::default(),
        sign_on: settings.sign_on.map(Arc::new),
        throttle: Throttle::default(),
        answers: Arc::new(Semaphore::new(answer::ANSWERS_MAX)),
        is_read_only: settings.is_read_only,
        trail: settings.trail,
        last_moves: LastMoves::default(),
        runtime: thread.runtime().clone(),
    });
    let http = web_api::Settings {
        tls: settings.tls,
        trusted_proxies: settings.trusted_proxies,
        ..web_api::Settings::for_pages()
    };
    let serving = thread.serve(sockets, http, console.clone()).map_err(failed)?;
    for cluster in &console.clusters {
        cluster.begin_watch(&console.runtime)?;
    }
    io::spawn_on(&console.runtime, console.sessions.expire());
    Ok((link, serving))
}
