//! The HTTP services of `milena start`. A service that nobody asks for has no socket and no thread.

use std::task::Poll;

use config::NodeConfig;
use node::ServedNode;
use terminal::failure::Failure;
use web_console::RegistrySettings;

use super::file::ServiceFile;
use super::service::{Prepared, Running, Surroundings};
use super::way_in::{self, Proof, WayIn};
use super::{KINDS, registry, trust};
use crate::start_arguments::StartArguments;

/// The services of one node.
#[derive(Default)]
pub(crate) struct NodeServices {
    waiting: Vec<Waiting>,
    running: Vec<Running>,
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
    pub(crate) fn prepare(config: &NodeConfig, arguments: &StartArguments) -> Result<Self, Failure> {
        let mut services = Self::default();
        for kind in KINDS {
            let (own, is_asked_for) = (kind.of_node)(config, arguments);
            if !is_asked_for && own.listener.is_none() {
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
            let service = Prepared::new(kind, file, own.listener.as_ref())?;
            services.waiting.push(Waiting { service, way_in, host_names: own.host_names.clone() });
        }
        Ok(services)
    }

    /// Starts the services, and returns their names and URLs.
    ///
    /// # Errors
    /// If the system has no threads.
    pub(crate) fn start(&mut self, node: &ServedNode) -> std::io::Result<Vec<(&'static str, String)>> {
        for Waiting { service, way_in, host_names } in self.waiting.drain(..) {
            let own = way_in.map(|way_in| way_in.address(node));
            let address = own.clone().unwrap_or_else(|| node.bootstrap());
            let registry = self.running.iter().find(|running| running.kind.name == registry::KIND.name);
            let around = Surroundings {
                servers: own.unwrap_or_else(|| service.servers()),
                host: address.rsplit_once(':').map_or(address.as_str(), |(host, _)| host).to_owned(),
                host_names: [host_names, way_in::host_names(node)].concat(),
                registry_url: registry.map(|registry| registry.local_url.clone()),
                trail: node.audit().clone(),
            };
            self.running.push(service.start(around)?);
        }
        Ok(self.running.iter().map(|running| (running.kind.name, running.url.clone())).collect())
    }

    /// How the console reaches the node's schema registry, if one runs.
    pub(crate) fn registry(&self) -> Option<RegistrySettings> {
        let running = self.running.iter().find(|running| running.kind.name == registry::KIND.name)?;
        let mut client = self.registry_trust.clone();
        client.push((trust::REGISTRY_URL.to_owned(), running.local_url.clone()));
        Some(RegistrySettings { client, own_url: Some(running.url.clone()) })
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
