//! The schema registry with Confluent's REST API: the driver and the routes around the record machine of the crate `registry`.
//!
//! | module | content |
//! |---|---|
//! | `settings` | the keys of the properties file |
//! | `topic`, `store` | the topic `_schemas`, and its content in memory |
//! | `leading` | the election, the writes of the leader, and the way of a write to the leader |
//! | `routes`, `call`, `rights`, `error` | what each request reads or decides, and who may send it |
//! | `service` | a request from its arrival to its response |
//! | `metrics_page` | the numbers for Prometheus |
//!
//! *Invariant:* no request is answered from a table that is still loading.
//! *Invariant:* the brokers append a decision only if it was made on all earlier decisions of Milena's registries (`leading::writer`).
//! *Boundary:* the registry is a client of the cluster. The brokers check logins, and tell the rights of a user.

mod call;
mod error;
mod leading;
mod metrics_page;
mod rights;
mod routes;
mod service;
mod settings;
mod store;
#[cfg(test)]
mod tests;
mod topic;

use std::net::TcpListener;
use std::sync::Arc;

use audit_trail::Trail;
use client::ClientConfig;
use connection::logins::Logins;
use io::{BoxFuture, TaskSet};
use registry::leader::Identity;
use tokio::sync::{oneshot, watch};

use crate::leading::{Leadership, Role};
use crate::service::Service;
use crate::topic::{Loading, Topic};

pub use crate::settings::Settings;

/// What a node of a registry runs with.
pub struct Setup {
    /// The settings of the registry.
    pub settings: Settings,
    /// The registry's own connection, for its topic and its group.
    pub client: ClientConfig,
    /// The logins of users. If nobody has to log in, everybody may do everything.
    pub logins: Logins,
    /// Where logins and requests are recorded.
    pub trail: Trail,
    /// Where the node listens.
    pub sockets: Vec<TcpListener>,
    /// The settings of the HTTP server.
    pub http: web_api::Settings,
    /// The host to which other nodes forward writes, as a URL has it.
    pub host: String,
    /// The port on that host.
    pub port: u16,
    /// Is called once, when the topic is read and the first election has ended. It must not block.
    pub on_ready: fn(),
}

impl Setup {
    /// The defaults, without TLS and logins. `bootstrap` has brokers, separated by commas.
    ///
    /// # Errors
    /// If the socket has no address.
    pub fn plain(bootstrap: &str, socket: TcpListener) -> std::io::Result<Self> {
        let client = ClientConfig::new(bootstrap.split(',').map(str::to_owned).collect(), "milena-registry");
        let address = socket.local_addr()?;
        Ok(Self {
            settings: Settings::default(),
            logins: Logins::shared(client.clone()),
            client,
            sockets: vec![socket],
            http: web_api::Settings::default(),
            host: if address.is_ipv6() { format!("[{}]", address.ip()) } else { address.ip().to_string() },
            port: address.port(),
            trail: Trail::default(),
            on_ready: || {},
        })
    }
}

/// Runs a node of a registry until `stop` returns. Problems with the cluster do not end it: they are logged, and requests report them.
///
/// # Errors
/// If the sockets cannot be served, or a task has panicked.
#[io::boxed]
pub async fn serve(setup: Setup, stop: BoxFuture<'static, ()>) -> Result<(), String> {
    let Setup { settings, client, logins, trail, sockets, http, host, port, on_ready } = setup;
    let identity = Identity {
        scheme: if http.tls.is_some() { "https" } else { "http" }.to_owned(),
        host,
        port: settings.advertised_port.unwrap_or(port),
        eligible: settings.is_eligible,
        leader: false,
    };
    let settings = Arc::new(settings);
    let (published, loading) =
        watch::channel(Loading::Waiting("the brokers have not responded yet".to_owned()));
    let (leave, left) = oneshot::channel();
    let (leadership, leading) =
        Leadership::new(settings.clone(), http.clone(), client.clone(), identity, loading.clone(), left);
    let mut tasks = TaskSet::new();
    tasks.spawn(topic::read(Topic::new(settings.clone(), client), published));
    tasks.spawn(leading);
    let mut role = leadership.role.clone();
    tasks.spawn(async move {
        if role.wait_for(|role| !matches!(role, Role::Electing)).await.is_ok() {
            on_ready();
        }
        std::future::pending().await
    });
    let service = Arc::new(Service {
        settings,
        logins,
        trail,
        loading,
        leadership,
        routes: routes::all(),
        requests: Default::default(),
    });
    let served = tokio::select! {
        biased;
        ended = tasks.join_next() => {
            return Err(ended.and_then(Result::err).map_or("a task has ended".to_owned(), |panic| panic.to_string()));
        }
        served = web_api::serve(sockets, http, service, stop) => served,
    };
    // The other nodes elect a new leader at once if this node leaves the group.
    drop(leave);
    tasks.join_next().await;
    served.map_err(|error| error.to_string())
}
