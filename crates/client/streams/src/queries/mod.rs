//! Interactive queries (KIP-67): reads of committed local state, and the search for the instance that has a key.

mod locate;
mod views;

use topology::StateError;
use types::{Offset, PartitionIndex, TopicPartition};

pub use locate::{Endpoint, Location};

/// Which local copies of a store a view reads. A `&str` converts to the query of all active tasks.
#[derive(Clone, Debug)]
#[must_use]
pub struct Query {
    store: String,
    partition: Option<PartitionIndex>,
    with_standbys: bool,
    bounds: Vec<(TopicPartition, Offset)>,
}

impl Query {
    /// The store with this name, in all active tasks of the instance.
    pub fn of(store: impl Into<String>) -> Self {
        Self { store: store.into(), partition: None, with_standbys: false, bounds: Vec::new() }
    }

    /// Reads only this partition, which [`Location`] names. That is faster, works while other tasks restore, and fails
    /// if the task has moved away.
    pub fn partition(self, partition: impl Into<PartitionIndex>) -> Self {
        Self { partition: Some(partition.into()), ..self }
    }

    /// Also reads standbys and warm-ups, which can be behind by any amount (KIP-535).
    pub fn with_standbys(self) -> Self {
        Self { with_standbys: true, ..self }
    }

    /// Requires that the state contains the record at `offset` of an input of the store's task (KIP-796). Only an
    /// active task on this instance can meet that.
    pub fn including(mut self, input: TopicPartition, offset: Offset) -> Self {
        self.bounds.push((input, offset));
        self
    }
}

impl From<String> for Query {
    fn from(store: String) -> Self {
        store.as_str().into()
    }
}

impl From<&str> for Query {
    fn from(store: &str) -> Self {
        Self::of(store)
    }
}

/// Why a query has no answer.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum QueryError {
    /// The instance is starting, restoring or recovering, or has stopped.
    #[error("the instance is not ready for queries")]
    NotReady,
    /// No task of this instance has the store, or the partition. `Instance::locate` names another instance.
    #[error("this instance has no such part of the store {0}")]
    NotHere(String),
    /// A record of [`Query::including`] is not committed here yet.
    #[error("the state does not contain offset {1} of {0} yet")]
    Behind(TopicPartition, Offset),
    /// The query can never succeed. The text says why.
    #[error("{0}")]
    Invalid(String),
    /// There is no such store, or a codec has failed.
    #[error(transparent)]
    State(#[from] StateError),
}

impl crate::shared::Shared {
    /// The subtopology that has a store; `None` for a global store.
    fn owner_of(&self, store: &str) -> Result<Option<usize>, StateError> {
        let topology = self.topology.describe();
        let owner = topology
            .subtopologies
            .iter()
            .find(|part| part.stores.iter().any(|it| it.name == store))
            .map(|part| part.id);
        let exists = owner.is_some() || topology.global_stores.iter().any(|it| it.name == store);
        if exists { Ok(owner) } else { Err(StateError::Unknown(store.to_owned())) }
    }
}
