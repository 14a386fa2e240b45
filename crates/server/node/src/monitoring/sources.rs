//! Where the numbers of `/metrics` come from: each part of the node writes its own onto the page.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use audit::Destination;
use audit_trail::Trail;
use broker::{Broker, GroupPositions, PageContent, Peers};
use bytes::Bytes;
use config::{MetricNames, MonitoringConfig};
use controller_node::ControllerHandle;
use handlers::ServiceDirectory;
use io::Blocking;
use metrics::{Names, Page, items};
use net::server::Server;
use net::tls::ServerTls;
use quorum::QuorumActivity;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use super::process::{self, ServingThreads};
use super::{cluster, health};

/// Pages in memory at one time, until their readers have taken them: with many partitions, one has several megabytes.
pub(super) const PAGES_MAX: usize = 4;

/// How long the controller may take for a number that only it has.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(1);

/// The parts of a node that have numbers. Those that do not exist yet, or that the node does not have, write nothing.
pub(crate) struct Sources {
    names: Names,
    content: PageContent,
    threads: ServingThreads,
    turns: Arc<Semaphore>,
    /// Listeners and connections.
    pub(crate) servers: OnceLock<[Server; 2]>,
    /// The broker, and its way to the others.
    pub(crate) broker: OnceLock<(Arc<Broker>, Arc<Peers>)>,
    /// This node's replica of the metadata log.
    pub(crate) quorum: OnceLock<Arc<QuorumActivity>>,
    /// The controller of this process.
    pub(crate) controller: OnceLock<ControllerHandle>,
    /// The audit trail.
    pub(crate) trail: OnceLock<Trail>,
    /// The listeners that have TLS, by name.
    pub(crate) tls: OnceLock<BTreeMap<String, ServerTls>>,
    /// The services that the broker knows.
    pub(crate) services: OnceLock<Arc<ServiceDirectory>>,
    /// The broker's links to other clusters.
    pub(crate) links: OnceLock<Arc<links::Links>>,
    /// The broker's backups, if it has remote storage.
    pub(crate) backups: OnceLock<Arc<backup_service::Backups>>,
}

impl Sources {
    /// No parts yet. Must be called in the runtime that serves clients.
    pub(super) fn new(config: &MonitoringConfig) -> Self {
        let names = match config.names {
            MetricNames::Exporter => Names::Exporter,
            MetricNames::Reporter => Names::Reporter,
            MetricNames::Both => Names::Both,
            MetricNames::Prometheus => Names::Prometheus,
        };
        Self {
            names,
            content: PageContent { partitions: config.partitions },
            threads: ServingThreads::new(tokio::runtime::Handle::current()),
            turns: Arc::new(Semaphore::new(PAGES_MAX)),
            servers: OnceLock::new(),
            broker: OnceLock::new(),
            quorum: OnceLock::new(),
            controller: OnceLock::new(),
            trail: OnceLock::new(),
            tls: OnceLock::new(),
            services: OnceLock::new(),
            links: OnceLock::new(),
            backups: OnceLock::new(),
        }
    }

    /// The parts of the page `/metrics`, written now.
    pub(super) async fn page(self: Arc<Self>) -> Vec<Bytes> {
        let turn = self.turns.clone().acquire_owned().await.expect("the semaphore is never closed");
        let turn = Arc::new(turn);
        let positions = match self.broker.get() {
            Some((broker, peers)) => GroupPositions::take(broker, peers).await,
            None => Default::default(),
        };
        let unclean_elections = match self.controller.get() {
            Some(controller) => {
                timeout(CONTROLLER_TIMEOUT, controller.unclean_elections()).await.ok().and_then(Result::ok)
            }
            None => None,
        };
        // May wait for a disk, and the other pages must not.
        let write = move || {
            let mut page = self.write(&positions);
            if let Some(count) = unclean_elections {
                page.add(&items::controller::UNCLEAN_ELECTIONS, &[], count);
            }
            page.into_parts()
        };
        let parts = Blocking::Threads.run(write).await;
        let part = |text| Bytes::from_owner(Part { text, _turn: turn.clone() });
        parts.into_iter().map(part).collect()
    }

    /// The numbers of the process and its listeners, which cost the same with any number of partitions.
    pub(crate) fn own(&self) -> String {
        self.page_of_process(Names::Exporter).into_text()
    }

    fn page_of_process(&self, names: Names) -> Page {
        let mut page = Page::new(names);
        process::write(&self.threads, &mut page);
        Server::write_metrics(self.servers.get().into_iter().flatten(), &mut page);
        page
    }

    /// Lets each part write its numbers. A new source needs a line here.
    fn write(&self, positions: &GroupPositions) -> Page {
        let mut page = self.page_of_process(self.names);
        for destination in Destination::ALL {
            if let Some(counters) = self.trail.get().and_then(|trail| trail.counters(destination)) {
                page.add(&items::audit::WRITTEN, &[destination.name()], counters.written);
                page.add(&items::audit::MISSING, &[destination.name()], counters.missing);
                page.add(&items::audit::WAITING, &[destination.name()], counters.waiting);
            }
        }
        for (listener, tls) in self.tls.get().into_iter().flatten() {
            if let Some(end_ms) = tls.certificate_expires_at_ms() {
                page.add(&items::listeners::CERTIFICATE_EXPIRY, &[listener], end_ms / 1000);
            }
        }
        if let Some(services) = self.services.get() {
            services.write_metrics(&mut page);
        }
        if let Some(backups) = self.backups.get() {
            backups.write_metrics(&mut page);
        }
        if let Some(links) = self.links.get() {
            links.write_metrics(&mut page);
        }
        if let Some(controller) = self.controller.get() {
            let is_active = controller.is_active();
            cluster::write_quorum(&controller.quorum(), &mut page);
            if is_active {
                page.add(&items::controller::RAFT_OBSERVERS, &[], controller.followers().observers().len());
            }
            cluster::write_controller(&controller.image(), is_active, &mut page);
        }
        if let Some(activity) = self.quorum.get() {
            cluster::write_quorum_activity(&activity.figures(), &mut page);
        }
        if let Some((broker, _)) = self.broker.get() {
            if self.controller.get().is_none() {
                cluster::write_quorum(&broker.controller().quorum(), &mut page);
            }
            broker.write_metrics(self.content, positions, &mut page);
            broker.client_telemetry().write_metrics(&mut page);
        }
        page
    }

    /// Whether the controller gives this broker no leaderships.
    pub(super) fn is_fenced(&self) -> bool {
        let Some((broker, _)) = self.broker.get() else { return false };
        let image = broker.metadata().image();
        image.cluster.broker(broker.identity().node_id).is_none_or(|registration| registration.fenced)
    }

    /// The number of this broker's replicas that have yet to catch up.
    pub(super) fn replicas_behind(&self) -> usize {
        let Some((broker, _)) = self.broker.get() else { return 0 };
        let (image, node) = (broker.metadata().image(), broker.identity().node_id);
        let partitions = image.topics.iter().flat_map(|topic| topic.partitions.values());
        partitions.filter(|partition| health::is_behind(node, partition)).count()
    }
}

/// A part of a page on its way to a reader.
struct Part {
    text: String,
    /// Another page can be written when every part has been sent.
    _turn: Arc<OwnedSemaphorePermit>,
}

impl AsRef<[u8]> for Part {
    fn as_ref(&self) -> &[u8] {
        self.text.as_bytes()
    }
}
