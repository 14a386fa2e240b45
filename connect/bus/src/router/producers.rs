//! The two transactional producers of a router.
//!
//! Brokers end a transaction only when each of its partitions has taken a marker, and begin no other for its producer until then. So a
//! target topic that fails can tie up one producer, and the router goes on with the other.
//!
//! *Invariant:* only one router of a bus can commit. Each fences the first id, then the second, and uses the second only after a commit
//! with the first. That commit proves that no other router has begun in between, so the next one fences both before it reads positions.

use std::collections::BTreeSet;

use client::producer::{ProducerConfig, Transaction, TransactionError, TransactionalProducer};
use client::{ClientConfig, ErrorCode};
use connector::Fault;

use crate::topics::producer;

pub(super) struct Producers {
    active: Writer,
    /// `None` if the worker's user has no right on its id.
    spare: Option<Writer>,
    has_committed: bool,
}

struct Writer {
    producer: TransactionalProducer,
    /// The target topics of its last commit and of all attempts since, which may still lack their markers.
    topics: BTreeSet<String>,
}

impl Producers {
    /// Fences the last router of this group.
    pub async fn open(client: &ClientConfig, config: ProducerConfig, group: &str) -> Result<Self, Fault> {
        let active = Writer::open(client, config.clone(), group).await?;
        // No name of a bus has a colon.
        let id = format!("{group}:spare");
        let spare = match Writer::open(client, config, &id).await {
            Err(error) if is_forbidden(&error) => {
                tracing::warn!(
                    id,
                    "without Write on this transactional id, a target that fails within a transaction holds up its bus"
                );
                None
            }
            opened => Some(opened?),
        };
        Ok(Self { active, spare, has_committed: false })
    }

    /// Notes the target topics of the next transactions. Returns all that can hold them up.
    pub fn aim_at(&mut self, topics: &BTreeSet<String>) -> Vec<String> {
        self.active.topics.extend(topics.iter().cloned());
        self.active.topics.iter().cloned().collect()
    }

    pub async fn begin(&mut self) -> Result<Transaction<'_>, TransactionError> {
        self.active.producer.begin().await
    }

    /// Notes a commit for these target topics.
    pub fn committed(&mut self, topics: BTreeSet<String>) {
        self.active.topics = topics;
        self.has_committed = true;
    }

    /// Goes on with the other producer. Returns false if there is none, or if the invariant forbids that.
    pub fn swap(&mut self) -> bool {
        let Some(spare) = self.spare.as_mut().filter(|_| self.has_committed) else { return false };
        std::mem::swap(&mut self.active, spare);
        true
    }
}

impl Writer {
    async fn open(client: &ClientConfig, config: ProducerConfig, id: &str) -> Result<Self, TransactionError> {
        let fencing = producer(client, config.transactional_id(id)).init_transactions();
        Ok(Self { producer: fencing.await.map_err(|failed| failed.error)?, topics: BTreeSet::new() })
    }
}

fn is_forbidden(error: &TransactionError) -> bool {
    let (TransactionError::Abortable(error) | TransactionError::Fatal(error)) = error else { return false };
    error.code() == Some(ErrorCode::TransactionalIdAuthorizationFailed)
}
