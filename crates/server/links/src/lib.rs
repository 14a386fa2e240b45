//! A broker's links to other clusters. `linking` has their rules, and `controller` their records.
//!
//! | module | runs on | does |
//! |---|---|---|
//! | `source` | every broker | connections and requests to the source, which only read |
//! | `copying` | the leaders of mirrors | fetches batches, and appends them |
//! | `syncing` | the coordinator | topics, partitions, settings, ACLs and the offsets of groups; also `milena link check` |
//! | `schemas` | the coordinator | the reports of the registry, which copies schemas |
//! | `replicas`, `settling` | every broker; the coordinator | reports of partitions; the end of stops and cuts |
//! | `transactions` | the coordinator; every broker | aborts the transactions of this cluster that a cut has broken |
//! | `actions` | the coordinator | the verbs of `milena link` |
//!
//! The *coordinator* is the active broker with the lowest id. It keeps nothing that another would need: wanted states and the last
//! findings are in the metadata log, and a mirror's position is the end of its log.
//!
//! *Invariant:* no request to a source changes anything there, and none goes on over a connection to another cluster than the pinned one.

mod actions;
mod copying;
mod figures;
mod findings;
#[cfg(test)]
mod fixture;
mod link;
mod mirror;
mod refusal;
mod replicas;
mod schemas;
mod settling;
mod source;
mod syncing;
mod transactions;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use broker::{Broker, Peers};
use io::{Clock, Disk, Entropy, TaskSet};
use metadata::MetadataImage;
use net::client::Connector;
use protocol::Writer;
use protocol::link_codes::LinkStep;
use protocol::private_messages::link_change::LinkChange;
use protocol::private_messages::link_metadata_request::LinkMetadataRequest;
use protocol::private_messages::link_record::LinkRecord;
use types::{ErrorCode, Mutex, NodeId, Uuid};

use link::Link;
use refusal::Refusal;

const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(15);

/// What links take from the node.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the ports of the node")]
pub struct Surroundings {
    /// Without the TLS of the node's own connections.
    pub connector: Connector,
    pub clock: Clock,
    pub entropy: Entropy,
    pub disk: Disk,
    /// `milena.links.allowed.directories`.
    pub allowed_directories: Vec<PathBuf>,
    /// `milena.links.allowed.urls`.
    pub allowed_urls: Vec<String>,
    /// Whether this cluster checks ACLs.
    pub has_authorizer: bool,
}

/// The links of a cluster, as one broker works on them.
pub struct Links {
    broker: Arc<Broker>,
    surroundings: Surroundings,
    /// Commits and reports may wait, and must not delay the calls of transactions.
    peers: Peers,
    known: Mutex<BTreeMap<Uuid, Arc<Link>>>,
}

impl fmt::Debug for Links {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Links").finish_non_exhaustive()
    }
}

impl Links {
    /// Nothing happens before [`run`].
    pub fn new(broker: Arc<Broker>, surroundings: Surroundings) -> Self {
        Self { peers: broker.peers().apart(), broker, surroundings, known: Mutex::default() }
    }

    fn image(&self) -> Arc<MetadataImage> {
        self.broker.metadata().image()
    }

    fn now_ms(&self) -> i64 {
        self.surroundings.clock.now_ms()
    }

    fn coordinator(&self) -> Option<NodeId> {
        self.image().cluster.brokers().filter(|it| it.is_active()).map(|it| it.id).min()
    }

    fn is_coordinator(&self) -> bool {
        self.coordinator() == Some(self.broker.metadata().node_id())
    }

    /// What this broker keeps in memory for a link.
    fn link(&self, record: &LinkRecord) -> Arc<Link> {
        self.known.lock().entry(record.id).or_insert_with(|| Arc::new(Link::new(record))).clone()
    }

    /// How to leave a topic out: a command, or an option for the command that is creating the link.
    fn topic_exclusion(&self, record: &LinkRecord, topic: &str) -> String {
        match self.image().links.by_id(record.id) {
            Some(_) => findings::exclusion(record, "topics.exclude", topic),
            None => findings::exclusion_option(record, "topics.exclude", topic),
        }
    }

    /// Has the controller take a step, and waits until this broker has applied it.
    #[io::boxed]
    async fn change(&self, link_id: Uuid, step: LinkStep, change: LinkChange) -> Result<(), Refusal> {
        self.send(link_id, step, change).await?;
        self.broker.metadata().applied_acknowledged(self.broker.controller()).await;
        Ok(())
    }

    /// Has the controller take a step.
    #[io::boxed]
    async fn send(&self, link_id: Uuid, step: LinkStep, change: LinkChange) -> Result<(), Refusal> {
        let mut writer = Writer::new();
        let change = LinkChange { link_id, step: step.code(), now_ms: self.now_ms(), ..change };
        change.encode(&mut writer, 0).map_err(|error| Refusal::new(ErrorCode::InvalidRequest, error))?;
        let request = LinkMetadataRequest { change: writer.into_bytes(), ..Default::default() };
        let response = self.broker.controller().call(&request, CONTROLLER_TIMEOUT).await;
        let response = response.map_err(|error| Refusal::new(ErrorCode::RequestTimedOut, error))?;
        Refusal::check(response.error_code).map_err(|refusal| Refusal {
            reason: response.error_message.unwrap_or(refusal.reason),
            ..refusal
        })
    }
}

/// Works on every link until this is dropped. Without links, it only waits for metadata.
///
/// # Panics
/// Where a task of a link does: its mirrors would stay behind without a word.
#[io::boxed]
pub async fn run(links: Arc<Links>) {
    let (mut tasks, mut started) = (TaskSet::new(), BTreeSet::new());
    loop {
        let image = links.image();
        started.retain(|id| image.links.by_id(*id).is_some());
        links.known.lock().retain(|id, _| links.image().links.by_id(*id).is_some());
        for record in image.links.iter().filter(|it| started.insert(it.id)) {
            let link = links.link(record);
            tasks.spawn(copying::run(links.clone(), link.clone()));
            tasks.spawn(syncing::run(links.clone(), link.clone()));
            tasks.spawn(settling::run(links.clone(), link));
        }
        drop(image);
        let has_changed = || !links.image().links.iter().map(|it| &it.id).eq(&started);
        tokio::select! {
            biased;
            // The tasks of a link end when it is deleted.
            Some(ended) = tasks.join_next() => ended.expect("a task of a link does not panic"),
            () = links.broker.metadata().until(has_changed) => {}
        }
    }
}
