//! The admin client: describes a cluster and changes it, as Kafka's `Admin` does. Each API has a file.
//!
//! ```
//! use std::collections::BTreeMap;
//!
//! use milena_client::TopicPartition;
//! use milena_client::admin::{Admin, OffsetSpec};
//! use milena_client::consumer::IsolationLevel;
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let servers = "localhost:9092";
//!     # let node = embedded::Milena::builder().start()?;
//!     # let servers = node.bootstrap();
//!     let admin = Admin::builder(servers).build()?;
//!     for topic in admin.list_topics().await? {
//!         let ends = (0..topic.partitions as i32)
//!             .map(|index| (TopicPartition::new(topic.name.as_str(), index), OffsetSpec::Latest))
//!             .collect::<BTreeMap<_, _>>();
//!         for (partition, listed) in admin.list_offsets(&ends, IsolationLevel::ReadUncommitted).await? {
//!             println!("{partition} ends at {:?}", listed?.offset);
//!         }
//!     }
//!     Ok(())
//! }
//! ```
//!
//! Most calls take several items, such as topics, and return a result for each. The outer `Result` is an
//! error if there is no answer at all; the inner results are those of the items.

pub mod acls;
mod alter_log_dirs;
pub(crate) mod ask;
pub mod backup;
mod backup_jobs;
mod backup_steps;
mod cluster;
mod concurrently;
pub mod configs;
mod coordinator;
mod delegation_tokens;
mod end_connections;
mod features;
pub mod groups;
#[doc(hidden)]
pub mod links;
mod log_dirs;
mod metadata_listing;
pub mod partitions;
mod quorum;
mod quotas;
pub mod restore;
mod scram;
#[doc(hidden)]
pub mod services;
#[doc(hidden)]
pub mod teams;
pub mod topics;
pub mod transactions;
mod unregister;
mod voters;
mod why;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tokio::time::Instant;
use types::{ErrorCode, NodeId};

use crate::error::{ClientError, error_code};
use crate::network_client::NetworkClient;
use crate::retry_timer::RetryTimer;

pub use crate::builder::AdminBuilder;
pub use ::waits;
pub use cluster::{ClusterDescription, FencedBrokers, NodeDescription};
pub use configs::{
    ConfigChange, ConfigEntry, ConfigOperation, ConfigResource, ConfigSource, ConfigSynonym, ResourceType,
};
pub use delegation_tokens::{DelegationToken, NewDelegationToken};
pub use features::{FeatureDescription, FeatureDirection, FeatureUpdate, NodeVersions};
pub use groups::{
    CommittedOffset, CommittedOffsets, GroupDescription, GroupEpochs, GroupListing, GroupMember,
    GroupsFilter, MemberTarget, OffsetToCommit, ShareOffset, StoredTopologyDescription, StreamsAssignment,
    StreamsGroupDescription, StreamsGroupDetails, StreamsInternalTopic, StreamsMember, StreamsTask,
    StreamsTopology, Subtopology, TopologyDescription, TopologyNode, TopologyNodeKind,
};
pub use log_dirs::{LogDirDescription, ReplicaDescription, ReplicaFilter};
pub use metadata_listing::{ListedPartition, ListedTopic, MetadataListing};
pub use partitions::{
    ElectionType, ListedOffset, OffsetSpec, ProducerDescription, Reassignment, ReplicaBatches,
};
pub use quorum::{ControllerDescription, ControllerListener, QuorumDescription, QuorumReplica};
pub use quotas::{QuotaEntity, QuotaFilter, QuotaMatch};
pub use scram::{ScramAlteration, ScramCredential, ScramMechanism, ScramPassword};
pub use topics::{
    CreatedTopic, DescribedTopics, NewPartitions, NewTopic, PartitionDescription, TopicDescription,
    TopicListing, TopicPages,
};
pub use transactions::{TransactionDescription, TransactionListing, TransactionsFilter};
pub use types::load::{BrokerLoad, DirectoryLoad, Rates, ReplicaLoad};

/// The result for each item of a call.
///
/// Example: [`Admin::create_topics`].
pub type Outcomes<K, T> = BTreeMap<K, Result<T, ClientError>>;

/// An admin client for a cluster. It is cheap to clone.
///
/// Calls are retried after transient errors, for as long as the client's `metadata_timeout`
/// (`default.api.timeout.ms`). A call fails at once if no broker of the cluster was ever reached, because its
/// address is probably wrong.
///
/// Calls that need several brokers ask them at the same time. If a broker does not answer, the results of the
/// others are returned after `request_timeout` at the latest, and those of this broker are errors.
///
/// Example: [`Admin::builder`].
#[derive(Clone)]
pub struct Admin {
    client: NetworkClient,
    /// When this request gives up so that the other requests of the same call need not wait for it; `None`:
    /// there are no others.
    until: Option<Instant>,
    /// The brokers that [`Admin::excluding_brokers`] excludes.
    excluded: Arc<BTreeSet<NodeId>>,
}

/// Whether a call makes its change or only validates it.
///
/// Example: [`Admin::create_topics`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The change is made.
    Apply,
    /// The cluster validates the change and does not make it.
    ValidateOnly,
}

impl Effect {
    pub(crate) fn is_validate_only(self) -> bool {
        self == Self::ValidateOnly
    }
}

impl Admin {
    /// Returns an admin client that uses the connections and metadata of `client`.
    pub fn new(client: NetworkClient) -> Self {
        Self { client, until: None, excluded: Arc::default() }
    }

    /// Returns an admin client whose calls to all brokers, such as [`Admin::list_groups_by_broker`], exclude
    /// these brokers. Use it for brokers that are known to be down, so that calls do not wait for them.
    #[must_use]
    pub fn excluding_brokers(&self, brokers: impl IntoIterator<Item = NodeId>) -> Self {
        Self { excluded: Arc::new(brokers.into_iter().collect()), ..self.clone() }
    }

    /// The network client that sends the requests.
    pub fn client(&self) -> &NetworkClient {
        &self.client
    }

    /// Returns the admin client for one of `count` concurrent requests: if there are others, it gives up
    /// after `request_timeout`, so that they need not wait longer.
    pub(crate) fn one_of(&self, count: usize) -> Self {
        let until = (count > 1).then(|| Instant::now() + self.client.config().request_timeout);
        Self { until: self.until.or(until), ..self.clone() }
    }

    /// Limits how long a request is retried.
    pub(crate) fn retry_timer(&self) -> RetryTimer<'_> {
        match self.until {
            None => RetryTimer::new(self.client.config()),
            Some(until) => RetryTimer::new(self.client.config()).until(until),
        }
    }

    /// The time in milliseconds that brokers may take for a change, as the field `timeout_ms` of requests.
    pub(crate) fn timeout_ms(&self) -> i32 {
        i32::try_from(self.client.config().request_timeout.as_millis()).unwrap_or(i32::MAX)
    }
}

/// The result for one item. `right` is the ACL operation that the request needs on the item.
pub(crate) fn outcome(
    subject: &str,
    code: i16,
    message: Option<String>,
    right: &'static str,
) -> Result<(), ClientError> {
    match error_code(code) {
        ErrorCode::None => Ok(()),
        code => Err(ClientError::topic(subject.to_owned(), code, message).with_missing_operation(right)),
    }
}

/// The result of the whole request.
pub(crate) fn whole(api: &'static str, code: i16) -> Result<(), ClientError> {
    match error_code(code) {
        ErrorCode::None => Ok(()),
        code => Err(ClientError::Server { api, code }),
    }
}
