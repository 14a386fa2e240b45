//! An HTTP service from its settings to its end.

use std::net::{IpAddr, TcpListener};
use std::time::Duration;

use audit_trail::Trail;
use client::NetworkClient;
use client::admin::Admin;
use config::ConsoleListener;
use connection::client_settings::{client_config, has_sasl};
use connection::logins::{LoginLimits, Logins};
use connection::services::{self, Announcer, ListedService};
use io::TaskSet;
use terminal::failure::{Failure, with_help};
use tokio::runtime::Runtime;
use tokio::sync::oneshot;
use web_api::ServerTls;

use super::file::{SERVERS, ServiceFile};
use super::kind::{Kind, Serving, Start};
use super::{sockets, trust};

/// The most threads that serve the connections of one service.
const THREADS_MAX: usize = 4;
/// How long a service may take after its last request, to leave its groups.
const LEAVE_TIME: Duration = Duration::from_secs(6);

/// A service whose settings are checked, and which listens.
pub(super) struct Prepared {
    kind: &'static Kind,
    file: ServiceFile,
    /// The host of the first listener, unless that is every interface.
    bound_host: Option<String>,
    sockets: Vec<TcpListener>,
    http: web_api::Settings,
    start: Start,
}

/// What is known only when the node runs.
pub(super) struct Surroundings {
    /// The brokers, separated by commas.
    pub servers: String,
    /// The host for other machines, unless the settings of the service name one.
    pub host: String,
    pub host_names: Vec<String>,
    pub registry_url: Option<String>,
    pub trail: Trail,
    /// Whether the service runs in a node of its cluster, which lists it. Otherwise it announces itself.
    pub is_listed_by_node: bool,
}

impl Prepared {
    /// `listener` replaces the addresses of the file.
    ///
    /// # Errors
    /// If a setting cannot be used, or the service cannot listen.
    pub(super) fn new(
        kind: &'static Kind,
        file: ServiceFile,
        listener: Option<&ConsoleListener>,
    ) -> Result<Self, Failure> {
        let refusal = |reason| kind.refusal(reason);
        let http = http_settings(&file).map_err(refusal)?;
        trust::check(&file).map_err(refusal)?;
        let start = (kind.prepare)(&file.properties, &file.client).map_err(refusal)?;
        let of_file = file.listeners(kind.default_port).map_err(refusal)?;
        let listeners = listener.map_or(of_file, |listener| vec![listener.clone()]);
        let mut sockets = Vec::new();
        for listener in &listeners {
            sockets.extend(sockets::bind(listener, kind.name, kind.title)?);
        }
        if !http.has_logins && !sockets::are_local(&sockets) {
            let listener = sockets::written(&listeners[0]);
            tracing::warn!(
                service = kind.name,
                listener,
                "everybody who can connect may read and write, without authentication"
            );
        }
        let is_wildcard = |host: &String| host.parse().is_ok_and(|address: IpAddr| address.is_unspecified());
        let bound_host = listeners[0].host.clone().filter(|host| !is_wildcard(host));
        Ok(Self { kind, file, bound_host, sockets, http, start })
    }

    /// The service on these sockets instead of its own.
    pub(super) fn with_sockets(self, sockets: Vec<TcpListener>) -> Self {
        Self { sockets, ..self }
    }

    /// The brokers of the service's file, separated by commas.
    pub(super) fn servers(&self) -> String {
        self.file.servers.join(",")
    }

    /// Runs the service on threads of its own, so that its work never delays the requests of a node.
    ///
    /// # Errors
    /// If the system has no threads.
    pub(super) fn start(self, around: Surroundings) -> std::io::Result<Running> {
        let Self { kind, file, bound_host, sockets, mut http, start } = self;
        let Surroundings { servers, host, host_names, registry_url, trail, is_listed_by_node } = around;
        let port = sockets[0].local_addr()?.port();
        let host = in_url(file.get("host.name").or(bound_host.as_deref()).unwrap_or(&host));
        let url = format!("{}://{host}:{port}", file.scheme());
        let local_url = match http.tls {
            Some(_) => url.clone(),
            None => format!("http://{}:{port}", in_url(bound_host.as_deref().unwrap_or("localhost"))),
        };
        http.host_names.extend(host_names.into_iter().chain(bound_host).chain([host.clone()]));
        let group = file.get("schema.registry.group.id").unwrap_or(kind.group);
        let listed = services::announcement(kind.name, group, &url, http.has_logins)
            .map_err(|failure| std::io::Error::other(failure.to_string()))?;
        http.instance = Some(listed.instance.clone());
        let (service, tls) = (listed.clone(), http.tls.clone());
        let mut client = file.client;
        client.insert(0, ("client.id".to_owned(), format!("milena-{}", kind.name)));
        client.push((SERVERS.to_owned(), servers));

        let threads = std::thread::available_parallelism().map_or(1, usize::from).min(THREADS_MAX);
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(threads)
            .thread_name(kind.name)
            .enable_all()
            .build()?;
        let ((stop, stopped), mut task) = (oneshot::channel(), TaskSet::new());
        let stop_time = http.limits.stop_time + LEAVE_TIME;
        let entered = runtime.enter();
        task.spawn(async move {
            let logins = match http.has_logins {
                true => {
                    Logins::from_settings(&client, LoginLimits::default()).map_err(|it| it.to_string())?
                }
                false => Logins::shared(client_config(&client)?),
            };
            // The HTTP API needs no login of its own, and then cannot announce itself.
            let own = client_config(&client).ok().filter(|_| !is_listed_by_node);
            let announcer = own.map(|own| Announcer {
                admin: Admin::new(NetworkClient::new(own)),
                service,
                tls: http.tls.clone(),
            });
            let stop = Box::pin(async move {
                let Some(announcer) = announcer else { return drop(stopped.await) };
                announcer.run(Box::pin(async { drop(stopped.await) }), &|| {}).await;
            });
            start(Serving { sockets, http, client, logins, trail, host, port, registry_url, stop }).await
        });
        drop(entered);
        Ok(Running {
            kind,
            listed,
            tls,
            local_url,
            stop: Some(stop),
            stop_time,
            task,
            runtime: Some(runtime),
        })
    }
}

/// Users log in if the cluster has SASL, unless the file explicitly says that they do not.
fn http_settings(file: &ServiceFile) -> Result<web_api::Settings, String> {
    let has_sasl = has_sasl(&file.client);
    let is_open = file.get("authentication.method").is_some_and(|method| method.eq_ignore_ascii_case("none"));
    let get = |key: &str| file.properties.get(key).map(str::to_owned);
    let tls = (file.scheme() == "https").then(|| web_api::read_tls(&get)).transpose()?;
    web_api::Settings { tls, has_logins: has_sasl && !is_open, ..web_api::Settings::default() }.read(&get)
}

fn in_url(host: &str) -> String {
    if host.contains(':') && !host.starts_with('[') { format!("[{host}]") } else { host.to_owned() }
}

/// A service that runs. It ends at once when this is dropped.
pub(super) struct Running {
    pub kind: &'static Kind,
    /// Its announcement, with its URL.
    pub listed: ListedService,
    pub tls: Option<ServerTls>,
    /// The URL for this process. Logins without TLS are accepted only over the loopback interface.
    pub local_url: String,
    stop: Option<oneshot::Sender<()>>,
    stop_time: Duration,
    task: TaskSet<Result<(), String>>,
    runtime: Option<Runtime>,
}

impl Running {
    /// Returns if the service ends before [`Self::stop`]. May be dropped and called again.
    pub(super) async fn failed(&mut self) -> Failure {
        let reason = match self.task.join_next().await {
            Some(Ok(Err(reason))) => reason,
            Some(Err(panic)) => panic.to_string(),
            Some(Ok(Ok(()))) | None => "it has ended".to_owned(),
        };
        let reason = format!("{} has failed: {reason}", self.kind.title);
        Failure::runtime(
            "node-failed",
            with_help("node-failed", &reason, "see what the log says with --log-level debug"),
        )
    }

    /// Ends the service at once, and blocks until its threads have ended.
    pub(super) fn abort(mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_timeout(self.stop_time);
        }
    }

    /// Lets the running requests finish.
    pub(super) async fn stop(mut self) {
        self.stop = None;
        if tokio::time::timeout(self.stop_time, self.task.join_next()).await.is_err() {
            tracing::warn!(service = self.kind.name, "the service did not stop in time, and is ended");
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // A plain drop would wait for the threads, which async code must not do.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
