//! The common part of all clients of a cluster: find the leader, send requests, refresh the metadata.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use io::Entropy;
use net::client::{ApiConnection, ApiConnectionSettings, CallError, ConnectionSettings};
use protocol::Request;
use protocol::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use tokio::sync::watch;
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::sleep;
use types::{ErrorCode, Uuid};

use super::ledger::PartitionId;
use super::network::{CLIENTS, Place};
use super::{Cluster, plan};

/// The request timeout of clients.
const CALL_TIMEOUT: Duration = Duration::from_millis(2_000);

/// No response, or a useless one: it is unknown whether the request took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lost;

impl From<Lost> for String {
    fn from(_: Lost) -> Self {
        "no answer".to_owned()
    }
}

/// A partition's leader from a client's point of view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Leader {
    pub(super) node: Place,
    pub(super) epoch: i32,
    /// Whether the leader may have changed.
    is_doubted: bool,
}

/// A client and its connections.
pub(super) struct Client {
    pub(super) cluster: Rc<Cluster>,
    pub(super) who: String,
    pub(super) zone: Option<&'static str>,
    pub(super) entropy: Entropy,
    /// The known coordinator of its group or its transactional id.
    pub(super) coordinator: Option<Place>,
    settings: ApiConnectionSettings,
    connections: BTreeMap<Place, Arc<ApiConnection>>,
    /// The known leaders.
    leaders: BTreeMap<PartitionId, Leader>,
    /// Never signalled: a client does not die.
    _is_over: watch::Sender<bool>,
}

impl Client {
    /// With diskless topics, three of four numbered clients name a zone. Operators and audits have no number.
    pub(super) fn new(cluster: &Rc<Cluster>, who: String) -> Self {
        let may_have_zone = cluster.plan.is_diskless && who.ends_with(char::is_numeric);
        let zone =
            may_have_zone.then(|| cluster.entropy.below(4) as usize).and_then(|it| plan::ZONES.get(it));
        Self::in_zone(cluster, who, zone.copied())
    }

    pub(super) fn in_zone(cluster: &Rc<Cluster>, who: String, zone: Option<&'static str>) -> Self {
        let (is_over, over) = watch::channel(false);
        let settings = ApiConnectionSettings {
            client_id: zone.map_or_else(|| who.clone(), |zone| format!("{who},milena_zone={zone}")),
            connection: ConnectionSettings {
                connect_timeout: CALL_TIMEOUT,
                request_timeout: CALL_TIMEOUT,
                ..ConnectionSettings::default()
            },
            connector: cluster.network.connector(CLIENTS, over),
            login: None,
        };
        Self {
            cluster: cluster.clone(),
            who,
            zone,
            entropy: Entropy::from_seed(cluster.entropy.next_u64()),
            coordinator: None,
            settings,
            connections: BTreeMap::new(),
            leaders: BTreeMap::new(),
            _is_over: is_over,
        }
    }

    pub(super) fn tell(&self, what: &str) {
        self.cluster.trace.line(&self.who, what);
    }

    /// Sends a request to a node; a connection without a response is not used again.
    pub(super) async fn call<R: Request>(&mut self, node: Place, request: &R) -> Result<R::Response, Lost> {
        self.cluster.counts.borrow_mut().requests += 1;
        let answer = async { self.connection(node).await?.call(request).await }.await;
        answer.map_err(|error| {
            self.connections.remove(&node);
            self.tell(&format!("{} to node {node}: {error}", R::API));
            Lost
        })
    }

    /// Sends a request, and does not wait for its answer, which may take `timeout`.
    pub(super) async fn begin<R: Request + 'static>(
        &mut self,
        node: Place,
        request: &R,
        timeout: Duration,
    ) -> Result<JoinHandle<Result<R::Response, Lost>>, Lost> {
        self.cluster.counts.borrow_mut().requests += 1;
        let open = self.connection(node).await.or(Err(Lost))?;
        let version = open.version::<R>(R::MAX_VERSION).or(Err(Lost))?;
        let answer = open.begin_at(request, version, timeout).await.or(Err(Lost))?;
        Ok(spawn_local(async { answer.await.map(|it| it.into_response_to::<R>()).or(Err(Lost)) }))
    }

    /// The next request to this node opens a new connection.
    pub(super) fn disconnect(&mut self, node: Place) {
        self.connections.remove(&node);
    }

    async fn connection(&mut self, node: Place) -> Result<Arc<ApiConnection>, CallError> {
        let open = match self.connections.get(&node).filter(|open| !open.is_closed()) {
            Some(open) => open.clone(),
            None => Arc::new(ApiConnection::open(&plan::address(node), &self.settings).await?),
        };
        self.connections.insert(node, open.clone());
        Ok(open)
    }

    /// Any node.
    pub(super) fn draw_node(&self) -> Place {
        1 + self.entropy.below(self.cluster.plan.brokers.min(plan::NODES as Place) as u64) as Place
    }

    /// Waits for a random time.
    pub(super) async fn pause(&self, mean: Duration) {
        let most_us = u64::try_from(2 * mean.as_micros()).unwrap_or(u64::MAX);
        sleep(Duration::from_micros(self.entropy.below(most_us.max(1)))).await;
    }

    /// The leader of a partition, according to a random node. Older information than the known one is ignored
    /// (KIP-320).
    pub(super) async fn leader(&mut self, partition: PartitionId) -> Result<Leader, Lost> {
        if let Some(leader) = self.leaders.get(&partition).filter(|known| !known.is_doubted) {
            return Ok(*leader);
        }
        if !self.cluster.ledger.borrow().is_present(partition) {
            return Err(Lost);
        }
        let name = self.cluster.ledger.borrow().name(partition.0).to_owned();
        let topic = MetadataRequestTopic { name: Some(name), topic_id: Uuid::ZERO, ..Default::default() };
        let request = MetadataRequest { topics: Some(vec![topic]), ..Default::default() };
        let node = self.draw_node();
        let response = self.call(node, &request).await?;
        for topic in response.topics {
            for told in topic.partitions.iter().filter(|told| told.leader_id > 0) {
                let leader = Leader { node: told.leader_id, epoch: told.leader_epoch, is_doubted: false };
                let known = self.leaders.entry((topic.topic_id, told.partition_index)).or_insert(leader);
                if known.epoch <= leader.epoch {
                    *known = leader;
                }
            }
        }
        self.leaders.get(&partition).filter(|known| !known.is_doubted).copied().ok_or(Lost)
    }

    /// Its leader may have changed.
    pub(super) fn doubt_leader(&mut self, partition: PartitionId) {
        if let Some(known) = self.leaders.get_mut(&partition) {
            known.is_doubted = true;
        }
    }
}

/// The error with this code; an unknown one is treated as an error of the server.
pub(super) fn error_code(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)
}
