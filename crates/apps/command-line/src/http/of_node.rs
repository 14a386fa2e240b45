//! The HTTP services and the worker of `milena start`. A service that nobody asks for has no socket and no thread.

use std::task::Poll;

use config::NodeConfig;
use connection::services::{CONNECT, ListedService};
use node::ServedNode;
use terminal::failure::Failure;
use terminal::log_format::LogFormat;
use web_console::RegistrySettings;

use super::file::ServiceFile;
use super::service::{Prepared, Running, Surroundings};
use super::way_in::{self, Proof, WayIn};
use super::{KINDS, registry, trust};
use crate::start_arguments::StartArguments;
use crate::worker::{ChildWorker, NodeWorker};

/// The services of one node.
#[derive(Default)]
pub(crate) struct NodeServices {
    waiting: Vec<Waiting>,
    running: Vec<Running>,
    waiting_worker: Option<NodeWorker>,
    worker: Option<ChildWorker>,
    /// With the reason why it cannot start, if nobody has asked for it by name.
    waiting_amqp: Option<Result<NodeWorker, Failure>>,
    amqp: Option<ChildWorker>,
    /// Whether the settings name its listener. Otherwise the node also runs without it, as beside another broker at its port.
    needs_amqp: bool,
    failure: Option<Failure>,
    /// The settings with which a client trusts the node's registry.
    registry_trust: Vec<(String, String)>,
}

/// A service that listens, and waits for its node.
struct Waiting {
    service: Prepared,
    /// `None` if the file of the service names the brokers.
    way_in: Option<WayIn>,
    host_names: Vec<String>,
}

impl NodeServices {
    /// The services that the command line asks for, or whose listener the settings name.
    ///
    /// # Errors
    /// If a service could not connect to the node, cannot listen, or has a setting that cannot be used.
    pub(crate) fn prepare(
        config: &NodeConfig,
        arguments: &StartArguments,
        format: LogFormat,
    ) -> Result<Self, Failure> {
        let mut services =
            Self { waiting_worker: NodeWorker::prepare(config, arguments, format)?, ..Self::default() };
        services.needs_amqp = config.amqp.listener.is_some();
        services.waiting_amqp = match NodeWorker::prepare_amqp(config, arguments, format) {
            Err(failure) if services.needs_amqp => return Err(failure.about("the AMQP server")),
            prepared => prepared.transpose(),
        };
        for kind in KINDS {
            let (own, is_asked_for) = (kind.of_node)(config, arguments);
            if !is_asked_for && !arguments.all && own.listener.is_none() {
                continue;
            }
            let mut file =
                ServiceFile::read(kind, own.file.as_deref(), &[]).map_err(|it| kind.refusal(it))?;
            if let Some(key) = audit::Settings::KEYS.iter().find(|key| file.properties.get(key).is_some()) {
                return Err(kind.refusal(format!("{key} belongs into the settings of the node")));
            }
            let choose = || WayIn::choose(config, kind.name, kind.title, Proof::PasswordOrToken);
            let way_in = file.servers.is_empty().then(choose).transpose()?;
            file.client.splice(..0, way_in.iter().flat_map(|way_in| way_in.client.clone()));
            if kind.name == registry::KIND.name {
                services.registry_trust = trust::in_registry(&file);
            } else {
                trust::pass_on(&services.registry_trust, &mut file);
            }
            let is_named = ["listeners", "port"].iter().any(|key| file.get(key).is_some());
            let listener = own.listener.clone().or_else(|| arguments.free_listener().filter(|_| !is_named));
            let service = Prepared::new(kind, file, listener.as_ref())?;
            services.waiting.push(Waiting { service, way_in, host_names: own.host_names.clone() });
        }
        Ok(services)
    }

    /// Starts the services, and returns their names and URLs; `None` if the worker cannot start. [`Self::outcome`] has the reason.
    ///
    /// # Errors
    /// If the system has no threads.
    pub(crate) async fn start(
        &mut self,
        node: &ServedNode,
    ) -> std::io::Result<Option<Vec<(&'static str, Result<String, String>)>>> {
        for Waiting { service, way_in, host_names } in self.waiting.drain(..) {
            let own = way_in.map(|way_in| way_in.address(node));
            let address = own.clone().unwrap_or_else(|| node.bootstrap());
            let is_listed_by_node = own.is_some();
            let registry = self.running.iter().find(|running| running.kind.name == registry::KIND.name);
            let around = Surroundings {
                is_listed_by_node,
                servers: own.unwrap_or_else(|| service.servers()),
                host: address.rsplit_once(':').map_or(address.as_str(), |(host, _)| host).to_owned(),
                host_names: [host_names, way_in::host_names(node)].concat(),
                registry_url: registry.map(|registry| registry.local_url.clone()),
                trail: node.audit().clone(),
            };
            let running = service.start(around)?;
            if let Some(node) = node.node().filter(|_| is_listed_by_node) {
                node.handlers().services.add_own(running.listed.clone(), running.tls.clone());
            }
            self.running.push(running);
        }
        let mut urls = Vec::from_iter(
            self.running.iter().map(|running| (running.kind.name, Ok(running.listed.url.clone()))),
        );
        // The two processes start side by side.
        let amqp = self.waiting_amqp.take().map(|waiting| waiting.map(|it| it.start(node)));
        if let Some(waiting) = self.waiting_worker.take() {
            self.worker = waiting.start(node)?;
            urls.extend(self.worker_address(node).await.map(|address| ("connect", address)));
        }
        match amqp {
            Some(Ok(started)) => {
                self.amqp = started?;
                urls.extend(self.amqp_address().await.map(|address| ("amqp", address)));
            }
            Some(Err(failure)) => urls.push(("amqp", Err(format!("not started: {}", failure.each()[0].1)))),
            None => {}
        }
        Ok(self.failure.is_none().then_some(urls))
    }

    async fn amqp_address(&mut self) -> Option<Result<String, String>> {
        // With `--all`, the line of the worker says how to build the program.
        let Some(amqp) = &mut self.amqp else { return self.needs_amqp.then(|| Err(NodeWorker::absence())) };
        let help = "its own error stands above; milena.amqp.config and milena.amqp.listener set it up";
        match amqp.address().await {
            Err(reason) if self.needs_amqp => {
                self.failure = Some(
                    Failure::runtime("amqp-failed", format!("the AMQP server cannot start: {reason}"))
                        .with(help),
                );
                None
            }
            address => Some(address.unwrap_or_else(|_| Err(format!("not started: {help}")))),
        }
    }

    async fn worker_address(&mut self, node: &ServedNode) -> Option<Result<String, String>> {
        let address = match &mut self.worker {
            Some(worker) => worker.address().await,
            None => Ok(Err(NodeWorker::absence())),
        };
        if let Some((node, url)) = node.node().zip(self.worker.as_ref().and_then(ChildWorker::awaited_url)) {
            node.handlers().services.expect(ListedService {
                kind: CONNECT.to_owned(),
                url,
                certificate_end_ms: -1,
                ..Default::default()
            });
        }
        match address {
            Ok(address) => Some(address),
            Err(reason) => {
                let help =
                    "its own error stands above; milena.connect.config and milena.connect.listener set it up";
                self.failure = Some(
                    Failure::runtime("worker-failed", format!("the worker cannot start: {reason}"))
                        .with(help),
                );
                None
            }
        }
    }

    /// How the console reaches the node's schema registry, if one runs.
    pub(crate) fn registry(&self) -> Option<RegistrySettings> {
        let running = self.running.iter().find(|running| running.kind.name == registry::KIND.name)?;
        let mut client = self.registry_trust.clone();
        client.push((trust::REGISTRY_URL.to_owned(), running.local_url.clone()));
        Some(RegistrySettings { client, own_url: Some(running.listed.url.clone()) })
    }

    /// Returns when a service has ended by itself. [`Self::outcome`] has the reason.
    pub(crate) async fn failed(&mut self) {
        let mut ends: Vec<_> = self.running.iter_mut().map(|running| Box::pin(running.failed())).collect();
        let first = std::future::poll_fn(|context| {
            ends.iter_mut()
                .map(|end| end.as_mut().poll(context))
                .find(Poll::is_ready)
                .unwrap_or(Poll::Pending)
        });
        self.failure = Some(first.await);
    }

    /// Stops the services, the last one first.
    pub(crate) async fn stop(&mut self) {
        for child in [self.amqp.take(), self.worker.take()].into_iter().flatten() {
            child.stop().await;
        }
        while let Some(running) = self.running.pop() {
            running.stop().await;
        }
    }

    /// The failure of the service that has ended the node, if one has.
    pub(crate) fn outcome(self) -> Result<(), Failure> {
        self.failure.map_or(Ok(()), Err)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::kind::Kind;
    use crate::http::sockets::loopback;

    /// A service that ends in the way that its host names.
    static MORTAL: Kind = Kind {
        prepare: |_, _| {
            Ok(Box::new(|serving| {
                Box::pin(async move {
                    match serving.host.as_str() {
                        "panic" => panic!("on purpose"),
                        "error" => return Err("error".to_owned()),
                        "ended" => {}
                        _ => serving.stop.await,
                    }
                    Ok(())
                })
            }))
        },
        ..registry::KIND
    };

    #[tokio::test]
    async fn the_death_of_a_service_is_the_failure_of_its_node() {
        let broker = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let start = |end: &str| {
            let file = ServiceFile::read(&MORTAL, None, &[format!("host.name={end}")]).unwrap();
            let servers = broker.local_addr().unwrap().to_string();
            let around = Surroundings {
                servers,
                host: String::new(),
                host_names: Vec::new(),
                registry_url: None,
                trail: Default::default(),
                is_listed_by_node: true,
            };
            Prepared::new(&MORTAL, file, Some(&loopback(0))).unwrap().start(around).unwrap()
        };
        for end in ["panic", "error", "ended"] {
            let mut services =
                NodeServices { running: vec![start("stop"), start(end)], ..Default::default() };
            services.failed().await;
            services.stop().await;
            let told = services.outcome().unwrap_err().to_string();
            assert!(
                told.split_once("the schema registry has failed: ").is_some_and(|it| it.1.contains(end)),
                "{told}"
            );
        }
    }
}
