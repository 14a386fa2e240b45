//! Which instances have a key. Asking them is up to the application.

use std::fmt;

use client::group::streams::EndpointPartitions;
use topology::runtime::partition_of;
use topology::{Codec, Data, Headers, Part, Place, SourceTopic, StateError};
use types::{PartitionIndex, TopicPartition};

use super::QueryError;
use crate::instance::Instance;
use crate::rules::lifecycle::Role;
use crate::rules::topics::{counts_of, widest_of};

/// The `application.server` of an instance. It is shown as `host:port`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Endpoint {
    /// A name or an IP address.
    pub host: String,
    /// The port.
    pub port: u16,
}

/// Where a partition of a store is, as of the last heartbeat: Java's `KeyQueryMetadata`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Location {
    /// The partition.
    pub partition: PartitionIndex,
    /// Whether the active task is on this instance.
    pub is_local: bool,
    /// The instance with the active task; `None` while the task moves, or if that instance has no `application.server`.
    pub active: Option<Endpoint>,
    /// The instances with standbys or warm-ups.
    pub standbys: Vec<Endpoint>,
}

impl Instance {
    /// Where a key of a store is, if its topics have the default codec and partitioner. For windows, pass the inner key.
    ///
    /// # Errors
    /// If there is no such store, or it is global; if the key is null or cannot be encoded; `NotReady` until the
    /// store's topics are known.
    pub fn locate<K: Data>(&self, store: &str, key: &K) -> Result<Location, QueryError> {
        self.locate_with(store, key, &K::Codec::default())
    }

    /// As [`Self::locate`], with the codec of the keys in the store's input topics.
    pub fn locate_with<K: 'static>(
        &self,
        store: &str,
        key: &K,
        codec: &dyn Codec<K>,
    ) -> Result<Location, QueryError> {
        let (sources, partitions) = self.sources_of(store)?;
        if codec.is_null(key) {
            return Err(QueryError::Invalid("a null key has no partition".into()));
        }
        // A codec needs the name of a topic, not that of a pattern.
        let known = self.shared().topics.current();
        let mut topics = sources.iter().flat_map(|source| counts_of(&known, &source.name));
        let (topic, _) = topics.next().ok_or(QueryError::NotReady)?;
        let mut bytes = Vec::new();
        let encoded =
            codec.encode(key, &mut bytes, &mut Place::new(&topic, Part::Key, &mut Headers::default()));
        encoded.map_err(|cause| StateError::Codec { store: store.to_owned(), cause: cause.into() })?;
        Ok(self.location(store, &sources, partition_of(codec.partition_bytes(&bytes), partitions)))
    }

    /// Where each partition of a store is, for ranges and for custom partitioners. It fails as [`Self::locate`].
    pub fn locations(&self, store: &str) -> Result<Vec<Location>, QueryError> {
        let (sources, partitions) = self.sources_of(store)?;
        Ok((0..partitions).map(|index| self.location(store, &sources, PartitionIndex(index))).collect())
    }

    /// The topics whose records reach a store, and the largest number of their partitions.
    fn sources_of(&self, store: &str) -> Result<(Vec<&SourceTopic>, i32), QueryError> {
        let shared = self.shared();
        let everywhere = || QueryError::Invalid(format!("each instance has the global store {store}"));
        let owner = shared.owner_of(store)?.and_then(|id| shared.topology.describe().subtopology(id));
        let part = owner.ok_or_else(everywhere)?;
        let (mut above, mut sources) = (Vec::new(), Vec::new());
        for node in part.nodes.iter().rev() {
            if node.stores.iter().any(|it| it == store)
                || node.successors.iter().any(|it| above.contains(&it))
            {
                above.push(&node.name);
                sources.extend(part.sources.iter().find(|it| Some(&it.name) == node.source_topic.as_ref()));
            }
        }
        let known = shared.topics.current();
        let count =
            |source: &&SourceTopic| widest_of(&known, &source.name).or(source.is_pattern().then_some(0));
        let partitions = sources.iter().map(count).reduce(|most, next| Some(most?.max(next?))).flatten();
        Ok((sources, partitions.filter(|count| *count > 0).ok_or(QueryError::NotReady)?))
    }

    fn location(&self, store: &str, sources: &[&SourceTopic], partition: PartitionIndex) -> Location {
        let (shared, members) = (self.shared(), self.shared().endpoints.lock().clone());
        let is_input = |it: &TopicPartition| {
            it.partition == partition && sources.iter().any(|source| source.name == it.topic)
        };
        let endpoint =
            |it: &EndpointPartitions| Endpoint { host: it.endpoint.0.clone(), port: it.endpoint.1 };
        let owner = shared.owner_of(store).ok().flatten();
        let is_local = shared.reports.borrow().iter().flat_map(|report| &report.tasks).any(|task| {
            task.role == Role::Active && task.id.partition == partition && Some(task.id.subtopology) == owner
        });
        Location {
            partition,
            is_local,
            active: members.iter().find(|member| member.active.iter().any(is_input)).map(endpoint),
            standbys: members
                .iter()
                .filter(|member| member.standby.iter().any(is_input))
                .map(endpoint)
                .collect(),
        }
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, port } = self;
        if host.contains(':') { write!(f, "[{host}]:{port}") } else { write!(f, "{host}:{port}") }
    }
}
