//! What an instance knows about its topics, which can appear, grow, vanish and be created again while it runs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use client::admin::Admin;
use client::consumer::{OffsetAndMetadata, Offsets};
use client::{AutoCreate, ClientError};
use tokio::sync::watch;
use tokio::time::Instant;
use topology::Topology;
use topology::runtime::TaskId;
use types::{ErrorCode, Mutex, TopicName, TopicPartition, Uuid};

use crate::rules::topics::{KnownTopic, KnownTopics, named_sources, own_changelogs};

pub(crate) struct Topics {
    admin: Admin,
    topology: Topology,
    pub known: watch::Sender<Arc<KnownTopics>>,
    /// For a classic group: the tasks whose internal topics exist, and whether each has changelogs.
    pub tasks: Mutex<Arc<BTreeMap<TaskId, bool>>>,
    /// When the last successful refresh began. It is locked during a refresh.
    asked_at: tokio::sync::Mutex<Option<Instant>>,
    reads: Mutex<BTreeMap<TopicPartition, Read>>,
}

/// A partition that a task of this instance has opened.
struct Read {
    topic_id: Uuid,
    /// The last offset that the instance has committed, with the id that the topic had for its task.
    committed: Option<(Uuid, OffsetAndMetadata)>,
}

impl Topics {
    pub fn new(admin: Admin, topology: Topology) -> Self {
        let (known, tasks, asked_at, reads) = Default::default();
        Self { admin, topology, known, tasks, asked_at, reads }
    }

    pub fn current(&self) -> Arc<KnownTopics> {
        self.known.borrow().clone()
    }

    /// Asks the cluster. Callers that wait together share one request.
    #[io::boxed]
    pub async fn refresh(&self) -> Result<Arc<KnownTopics>, ClientError> {
        let called_at = Instant::now();
        let mut asked_at = self.asked_at.lock().await;
        if *asked_at <= Some(called_at) {
            let (began, found) = (Instant::now(), self.look_up().await?);
            if found != *self.current() {
                self.known.send_replace(Arc::new(found));
            }
            *asked_at = Some(began);
        }
        Ok(self.current())
    }

    async fn look_up(&self) -> Result<KnownTopics, ClientError> {
        let (mut names, before) = (self.names().await?, self.current());
        for (name, code) in self.admin.client().refresh_topics(&names, AutoCreate::Forbidden).await? {
            if code != ErrorCode::UnknownTopicOrPartition {
                let error = ClientError::topic(name.to_string(), code, None);
                return Err(error.with_missing_operation("READ"));
            }
            names.retain(|it| *it != name);
        }
        let mut known = KnownTopics::new();
        for topic in names.iter().filter_map(|name| self.admin.client().known_topic(name)) {
            // No topic shrinks, but the broker that answers can be behind.
            let same = before.get(&topic.name).filter(|it| it.id == topic.id && !it.id.is_zero());
            let partitions = same.map_or(0, |it| it.partitions).max(topic.partitions.len() as i32);
            let reader = self.topology.source_of(&topic.name).map(|(id, source)| (id, source.name.clone()));
            known.insert(topic.name.clone(), KnownTopic { id: topic.id, partitions, reader });
        }
        Ok(known)
    }

    /// The sources and the changelogs. Only patterns need the list of all topics.
    async fn names(&self) -> Result<Vec<TopicName>, ClientError> {
        let (description, mut names) = (self.topology.describe(), BTreeSet::new());
        names.extend(description.global_stores.iter().map(|store| store.topic.clone()));
        for part in &description.subtopologies {
            names.extend(named_sources(part).map(|source| source.name.clone()));
            names.extend(own_changelogs(part).map(|topic| topic.name.clone()));
        }
        if has_patterns(&self.topology) {
            let all = self.admin.list_topics().await?.into_iter();
            let read =
                all.filter(|topic| !topic.is_internal && self.topology.source_of(&topic.name).is_some());
            names.extend(read.map(|topic| TopicName::from(topic.name)));
        }
        Ok(names.into_iter().collect())
    }

    /// A task begins to read a partition. Returns the committed offset, unless this instance has committed it for a
    /// deleted topic: commits name no topic id, so a new topic can get an offset of its predecessor.
    pub fn open(
        &self,
        partition: &TopicPartition,
        topic_id: Uuid,
        committed: Option<OffsetAndMetadata>,
    ) -> Option<OffsetAndMetadata> {
        let mut reads = self.reads.lock();
        let read = reads.entry(partition.clone()).or_insert(Read { topic_id, committed: None });
        read.topic_id = topic_id;
        committed
            .filter(|found| read.committed.as_ref().is_none_or(|(id, own)| *id == topic_id || own != found))
    }

    /// Whether this instance has committed an offset for an earlier topic of this name. It has not processed the records of the new one.
    pub fn is_replaced(&self, partition: &TopicPartition) -> bool {
        self.reads
            .lock()
            .get(partition)
            .is_some_and(|read| read.committed.as_ref().is_some_and(|(id, _)| *id != read.topic_id))
    }

    /// The coordinator has accepted these offsets.
    pub fn committed(&self, offsets: Offsets) {
        let mut reads = self.reads.lock();
        for (partition, offset) in offsets {
            reads.entry(partition).and_modify(|read| read.committed = Some((read.topic_id, offset)));
        }
    }

    /// Waits until the topic of one of these offsets is known to be gone.
    pub async fn loss_among(&self, offsets: &Offsets) -> ClientError {
        let mut changes = self.known.subscribe();
        loop {
            let known = changes.borrow_and_update().clone();
            if let Some(lost) = offsets.keys().find(|partition| !known.contains_key(&partition.topic)) {
                return deleted(&lost.topic);
            }
            // The channel cannot be closed, because `self` owns its sender.
            let _ = changes.changed().await;
        }
    }
}

pub(crate) fn has_patterns(topology: &Topology) -> bool {
    topology.describe().subtopologies.iter().flat_map(|part| &part.sources).any(|source| source.is_pattern())
}

/// A transient error for a topic that is gone, or has another id.
pub(crate) fn deleted(topic: &str) -> ClientError {
    let message = Some("the topic was deleted while a task was using it".into());
    ClientError::topic(topic.to_owned(), ErrorCode::UnknownTopicOrPartition, message)
}
