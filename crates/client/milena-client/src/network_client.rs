//! Sends requests to the brokers of a cluster, with one connection to each and the cluster metadata.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use net::client::ExpectedBroker;
use protocol::messages::describe_cluster_request::DescribeClusterRequest;
use protocol::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use protocol::messages::metadata_response::MetadataResponse;
use protocol::{AnyResponse, Request};
use tokio::sync::OnceCell;
use tokio::time::Instant;
use types::{ErrorCode, Mutex, NodeId, TopicName, Uuid};

use crate::broker_connection::{BrokerConnection, OTHER_BROKER};
use crate::call::{AnyCall, Call};
use crate::config::{ClientConfig, MetadataRecovery};
use crate::connections::Connections;
use crate::error::{ClientError, error_code};
use crate::first_connection;
use crate::leader_hints::LeaderHints;
use crate::metadata::{self, ClusterMetadata, TopicMetadata};
use crate::retry_timer::RetryTimer;

/// The field `endpoint_type` of DescribeCluster.
pub(crate) const OF_BROKERS: i8 = 1;
pub(crate) const OF_CONTROLLERS: i8 = 2;

/// A client of a cluster, which producers, consumers and admin clients use. It is cheap to clone; clones
/// share connections and metadata.
///
/// ```
/// use milena_client::admin::Admin;
/// use milena_client::{AutoCreate, ClientConfig, NetworkClient};
///
/// #[tokio::main]
/// async fn main() -> Result<(), Box<dyn std::error::Error>> {
///     let servers = "localhost:9092";
///     # let node = embedded::Milena::builder().start()?;
///     # let servers = node.bootstrap();
///     let client = NetworkClient::new(ClientConfig::new(vec![servers.to_owned()], "orders"));
///     let admin = Admin::new(client.clone());
///     println!("{} topics", admin.list_topics().await?.len());
///     for partition in &client.topic("orders", AutoCreate::Allowed).await?.partitions {
///         println!("the leader of partition {} is {:?}", partition.index, partition.leader);
///     }
///     Ok(())
/// }
/// ```
#[derive(Clone)]
pub struct NetworkClient {
    shared: Arc<Shared>,
}

struct Shared {
    config: ClientConfig,
    metadata: Arc<Known>,
    connections: Connections,
    /// The metadata requests in flight, by topic.
    topic_requests: Mutex<BTreeMap<(TopicName, AutoCreate), Arc<TopicRequest>>>,
}

/// The result for all callers that wait for the metadata of a topic.
type TopicRequest = OnceCell<Result<(), ClientError>>;

/// The role of a caller in a shared request.
enum Role {
    Asks,
    /// Another caller sends the request.
    Waits,
}

impl Shared {
    fn new(config: ClientConfig, metadata: Arc<Known>) -> Self {
        Self { config, metadata, connections: Connections::default(), topic_requests: Mutex::default() }
    }
}

/// The metadata, and a version number that increases with each change.
#[derive(Default)]
struct Known {
    metadata: Mutex<Arc<ClusterMetadata>>,
    version: AtomicU64,
    /// Whether requests for metadata ignore [`AutoCreate::Allowed`].
    never_creates: bool,
}

impl Known {
    fn lock(&self) -> MutexGuard<'_, Arc<ClusterMetadata>> {
        self.metadata.lock()
    }

    /// Discards the metadata, so that only the bootstrap servers are known.
    fn forget(&self) {
        *self.lock() = Arc::default();
        self.version.fetch_add(1, Ordering::Release);
    }
}

/// Whether a metadata request may create a missing topic.
///
/// Example: [`NetworkClient`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AutoCreate {
    /// The topic is created if the brokers allow it (`auto.create.topics.enable`).
    Allowed,
    /// The topic is not created.
    Forbidden,
}

impl NetworkClient {
    /// Creates a client for the cluster of `config.bootstrap_servers`. It connects at the first request.
    pub fn new(config: ClientConfig) -> Self {
        Self { shared: Arc::new(Shared::new(config, Arc::default())) }
    }

    /// Same as [`Self::new`], but producers wait for a missing topic, as if the brokers had `auto.create.topics.enable=false`.
    #[doc(hidden)]
    pub fn without_auto_creation(config: ClientConfig) -> Self {
        let known = Known { never_creates: true, ..Known::default() };
        Self { shared: Arc::new(Shared::new(config, Arc::new(known))) }
    }

    /// Returns a client with the same settings and metadata, but separate connections. Brokers answer the
    /// requests of a connection in order, so slow requests should not share one with others.
    pub(crate) fn with_own_connections(&self) -> Self {
        let metadata = Arc::clone(&self.shared.metadata);
        Self { shared: Arc::new(Shared::new(self.shared.config.clone(), metadata)) }
    }

    /// The settings of this client.
    pub fn config(&self) -> &ClientConfig {
        &self.shared.config
    }

    /// Whether a connection to any broker is open, or is being opened. A request opens one again.
    pub fn is_connected(&self) -> bool {
        self.shared.connections.has_open()
    }

    /// A copy of the current metadata.
    pub fn metadata(&self) -> ClusterMetadata {
        (*self.snapshot()).clone()
    }

    /// The current metadata, without a copy.
    pub(crate) fn snapshot(&self) -> Arc<ClusterMetadata> {
        Arc::clone(&self.shared.metadata.lock())
    }

    /// The version of the metadata. It increases with each change; results of earlier lookups may then be
    /// outdated.
    pub(crate) fn metadata_version(&self) -> u64 {
        self.shared.metadata.version.load(Ordering::Acquire)
    }

    /// The cached metadata of a topic; `None` if there is none.
    pub fn known_topic(&self, name: &str) -> Option<Arc<TopicMetadata>> {
        self.shared.metadata.lock().topics.get(name).cloned()
    }

    /// Returns the metadata of a topic. If it is not in the cache, it is requested; if the topic is being
    /// created, the call waits until this is complete.
    ///
    /// # Errors
    /// If the topic does not exist and may not be created, or if no metadata arrives within
    /// `metadata_timeout`.
    pub async fn topic(
        &self,
        name: &str,
        auto_create: AutoCreate,
    ) -> Result<Arc<TopicMetadata>, ClientError> {
        self.topic_within(name, auto_create, self.config().metadata_timeout).await
    }

    /// Same as [`Self::topic`], with the time limit `within`.
    #[io::boxed]
    pub(crate) async fn topic_within(
        &self,
        name: &str,
        auto_create: AutoCreate,
        within: Duration,
    ) -> Result<Arc<TopicMetadata>, ClientError> {
        if let Some(known) = self.known_topic(name) {
            return Ok(known);
        }
        let mut retries = RetryTimer::lasting(self.config(), within);
        loop {
            let error = match self.ask_together(name, auto_create).await {
                Ok(()) => match self.known_topic(name) {
                    Some(known) => return Ok(known),
                    None => topic_error(name, ErrorCode::UnknownTopicOrPartition),
                },
                Err(error) => error,
            };
            if retries.failures() == 0
                && error.is_retriable()
                && matches!(error, ClientError::Unreachable { .. })
            {
                tracing::warn!(%error, "the cluster does not answer, trying again");
            }
            tracing::debug!(topic = name, %error, "metadata not available yet");
            let is_final =
                !error.is_retriable() || (is_missing(&error) && auto_create == AutoCreate::Forbidden);
            if is_final || !retries.back_off().await {
                return Err(error);
            }
        }
    }

    /// Requests the metadata of a topic. Concurrent callers share one request, because many tasks often send
    /// their first record at the same time.
    async fn ask_together(&self, name: &str, auto_create: AutoCreate) -> Result<(), ClientError> {
        let about = (TopicName::from(name), auto_create);
        match self.ask_or_join(&about).await {
            // The topic may have been created after the shared request was sent, so the request is repeated
            // once.
            (Role::Waits, Err(error)) if is_missing(&error) => self.ask_or_join(&about).await.1,
            (_, answer) => answer,
        }
    }

    async fn ask_or_join(&self, about: &(TopicName, AutoCreate)) -> (Role, Result<(), ClientError>) {
        let topic_requests = || self.shared.topic_requests.lock();
        let request = Arc::clone(topic_requests().entry(about.clone()).or_default());
        let mut role = Role::Waits;
        // If the caller that sends the request is dropped, the next one sends it.
        let answer = request.get_or_init(|| {
            role = Role::Asks;
            async {
                let answer = self.refresh(std::slice::from_ref(&about.0), about.1).await;
                // Later callers send a new request.
                topic_requests().remove(about);
                answer
            }
        });
        let answer = answer.await.clone();
        (role, answer)
    }

    /// Requests the metadata of these topics from any broker.
    ///
    /// # Errors
    /// If no broker answers. If topics have errors, the first one is returned.
    #[io::boxed]
    pub async fn refresh(&self, topics: &[TopicName], auto_create: AutoCreate) -> Result<(), ClientError> {
        match self.refresh_topics(topics, auto_create).await?.first() {
            Some((name, code)) => Err(topic_error(name, *code)),
            None => Ok(()),
        }
    }

    /// Requests the metadata of these topics from any broker. Returns the topics with errors.
    #[doc(hidden)]
    pub async fn refresh_topics(
        &self,
        topics: &[TopicName],
        auto_create: AutoCreate,
    ) -> Result<Vec<(TopicName, ErrorCode)>, ClientError> {
        let topics = topics
            .iter()
            .map(|name| MetadataRequestTopic { name: Some(name.to_string()), ..Default::default() })
            .collect();
        Ok(self.ask_metadata(Some(topics), auto_create).await?.1)
    }

    /// Same as [`Self::refresh_topics`], for topics whose names are unknown.
    pub(crate) async fn refresh_ids(&self, ids: &[Uuid]) -> Result<Vec<(TopicName, ErrorCode)>, ClientError> {
        let topics = ids.iter().map(|id| MetadataRequestTopic { topic_id: *id, ..Default::default() });
        Ok(self.ask_metadata(Some(topics.collect()), AutoCreate::Forbidden).await?.1)
    }

    /// Requests the metadata of all topics that this user may describe. Returns their names, without internal
    /// topics.
    pub(crate) async fn refresh_all(&self) -> Result<Vec<TopicName>, ClientError> {
        Ok(self.ask_metadata(None, AutoCreate::Forbidden).await?.0)
    }

    #[io::boxed]
    async fn ask_metadata(
        &self,
        topics: Option<Vec<MetadataRequestTopic>>,
        auto_create: AutoCreate,
    ) -> Result<(Vec<TopicName>, Vec<(TopicName, ErrorCode)>), ClientError> {
        if self.config().asks_controllers && topics.as_ref().is_some_and(Vec::is_empty) {
            return self.refresh_controllers().await.map(|_| (Vec::new(), Vec::new()));
        }
        let request = MetadataRequest {
            topics,
            allow_auto_topic_creation: auto_create == AutoCreate::Allowed
                && !self.shared.metadata.never_creates,
            ..MetadataRequest::default()
        };
        let mut response = self.call_any(&request).await?;
        if self.is_to_rebootstrap(&response) {
            tracing::info!("connecting to the bootstrap servers again, because a broker requires it");
            self.shared.metadata.forget();
            response = self.call_any(&request).await?;
        }
        let code = error_code(response.error_code);
        if code != ErrorCode::None {
            return Err(ClientError::Server { api: MetadataRequest::API, code });
        }
        let names = response
            .topics
            .iter()
            .filter(|topic| topic.error_code == 0 && !topic.is_internal)
            .filter_map(|topic| topic.name.as_deref().map(TopicName::from))
            .collect();
        let mut metadata = self.shared.metadata.lock();
        let errors = Arc::make_mut(&mut metadata).update(response, Instant::now());
        self.shared.metadata.version.fetch_add(1, Ordering::Release);
        Ok((names, errors))
    }

    /// Learns the controllers, which take the place of brokers in the metadata (KIP-919). Returns the active one, if
    /// there is one.
    pub(crate) async fn refresh_controllers(&self) -> Result<Option<NodeId>, ClientError> {
        let request = DescribeClusterRequest { endpoint_type: OF_CONTROLLERS, ..Default::default() };
        let response = self.call_any(&request).await?;
        let code = error_code(response.error_code);
        if code != ErrorCode::None {
            let subject = DescribeClusterRequest::API.to_owned();
            return Err(ClientError::topic(subject, code, response.error_message));
        }
        let nodes = response.brokers.iter();
        let nodes = nodes.map(|node| (NodeId(node.broker_id), metadata::address(&node.host, node.port)));
        let mut known = self.shared.metadata.lock();
        let known = Arc::make_mut(&mut known);
        (known.nodes, known.cluster_id) = (nodes.collect(), Some(response.cluster_id));
        self.shared.metadata.version.fetch_add(1, Ordering::Release);
        Ok(Some(NodeId(response.controller_id)).filter(|active| known.nodes.contains_key(active)))
    }

    /// Updates the metadata with the new leaders in a response.
    pub(crate) fn learn_leaders(&self, hints: LeaderHints) {
        if hints.is_empty() {
            return;
        }
        let mut metadata = self.shared.metadata.lock();
        if hints.tell(Arc::make_mut(&mut metadata)) {
            self.shared.metadata.version.fetch_add(1, Ordering::Release);
        }
    }

    /// Whether the client must connect to its bootstrap servers again (KIP-1102).
    fn is_to_rebootstrap(&self, response: &MetadataResponse) -> bool {
        error_code(response.error_code) == ErrorCode::RebootstrapRequired
            && self.config().metadata_recovery == MetadataRecovery::Rebootstrap
    }

    /// Sends a request to any broker. Brokers with a connection are preferred, first those with the fewest
    /// requests in flight; then other known brokers, then bootstrap servers. Among equal ones the choice is
    /// random, to distribute the load.
    pub(crate) async fn call_any<R: Call>(&self, request: &R) -> Result<R::Response, ClientError> {
        self.exchange_with_any_broker(request).await.map(AnyResponse::into_response_to::<R>)
    }

    /// Same as [`Self::call_any`], for a request of any type.
    #[io::boxed]
    pub(crate) async fn exchange_with_any_broker(
        &self,
        request: &dyn AnyCall,
    ) -> Result<AnyResponse, ClientError> {
        let mut addresses: Vec<String> = self.snapshot().nodes.values().cloned().collect();
        let begins_anew =
            addresses.is_empty() || self.config().metadata_recovery == MetadataRecovery::Rebootstrap;
        let is_new = |address: &&String| begins_anew && !addresses.contains(address);
        let mut others: Vec<String> =
            self.config().bootstrap_servers.iter().filter(is_new).cloned().collect();
        for equals in [&mut addresses, &mut others] {
            let first = self.config().entropy.as_ref().map_or(0, |it| it.below(equals.len() as u64));
            equals.rotate_left(first as usize);
        }
        addresses.append(&mut others);
        addresses.sort_by_cached_key(|address| self.shared.connections.availability(address));
        let mut last = ClientError::NoBootstrapServer;
        while !addresses.is_empty() {
            let opened = first_connection::of(&mut addresses, |address| self.connection_at(address)).await;
            let answer = match opened {
                Ok(connection) => connection.exchange(request, request.request_type().max_version).await,
                Err(error) => Err(error),
            };
            match answer {
                Ok(answer) => return Ok(answer),
                Err(error) if error.is_of_one_broker() => last = last.or_last(error),
                Err(error) => return Err(error),
            }
        }
        Err(last)
    }

    async fn connection_at(&self, address: String) -> Result<Arc<BrokerConnection>, ClientError> {
        self.connection(&address).await
    }

    /// Returns a connection to this broker.
    ///
    /// # Errors
    /// If the broker is not in the metadata, or the connection cannot be opened.
    pub(crate) async fn node(&self, node: NodeId) -> Result<Arc<BrokerConnection>, ClientError> {
        let address = {
            let metadata = self.shared.metadata.lock();
            metadata.nodes.get(&node).cloned()
        };
        let address = address.ok_or_else(|| {
            ClientError::unreachable(format!("id {node}"), "not in the cluster's metadata".to_owned())
        })?;
        self.connection(&address).await
    }

    /// Returns a connection to this address (`host:port`).
    ///
    /// # Errors
    /// If the connection cannot be opened.
    #[io::boxed]
    pub(crate) async fn connection(&self, address: &str) -> Result<Arc<BrokerConnection>, ClientError> {
        let opened = self.shared.connections.open(address, self.config(), || self.expected_at(address)).await;
        if opened.as_ref().err() != Some(&OTHER_BROKER) {
            return opened;
        }
        tracing::info!(
            address,
            "connecting to the bootstrap servers again, because another broker has this address now"
        );
        self.shared.metadata.forget();
        let reason = "another broker than the expected one listens there".to_owned();
        Err(ClientError::unreachable(address.to_owned(), reason))
    }

    /// The only broker that has this address in the metadata, if brokers are to compare themselves with it (KIP-1242).
    fn expected_at(&self, address: &str) -> Option<ExpectedBroker> {
        let config = self.config();
        if !config.metadata_cluster_check || config.metadata_recovery != MetadataRecovery::Rebootstrap {
            return None;
        }
        let metadata = self.snapshot();
        let mut there = metadata.nodes.iter().filter(|(_, known)| *known == address);
        let (node_id, _) = there.next().filter(|_| there.next().is_none())?;
        Some(ExpectedBroker { cluster_id: metadata.cluster_id.clone()?, node_id: *node_id })
    }
}

fn is_missing(error: &ClientError) -> bool {
    matches!(error, ClientError::Topic { code: ErrorCode::UnknownTopicOrPartition, .. })
}

pub(crate) fn topic_error(subject: &str, code: ErrorCode) -> ClientError {
    ClientError::topic(subject.to_owned(), code, None)
}
