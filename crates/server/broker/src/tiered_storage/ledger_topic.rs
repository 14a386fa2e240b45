//! This broker's in-memory copy of the ledger, the list of remote segments in `__remote_log_metadata`. A *shard* is one partition of that
//! topic. No task consumes the topic continuously. To get current data, a caller must first read the shard to its end.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, RwLockReadGuard, RwLockWriteGuard};

use bytes::Bytes;
use config::LedgerTopicConfig;
use futures_util::future::join_all;
use protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use record::{AnyBatch, BatchBuilder, BatchOptions};
use tiering::{Change, Event, Ledger, Remark, SegmentState, ledger_partition};
use types::{
    ErrorCode, Mutex, Offset, PartitionIndex, REMOTE_LOG_METADATA_TOPIC, RwLock, TopicIdPartition, Uuid,
};

use crate::leaders::Leaders;
use crate::partition::TierError;
use crate::partitions::Partitions;
use crate::produce::ProduceService;
use crate::replayed::{Replayed, each_record, read_to_end};
use crate::{Peers, TopicCreation};

/// The owner marker has the latest stamp, or after a delayed put one of the previous ones.
pub(super) const STAMPS_MAX: usize = 64;

/// Reads and writes `__remote_log_metadata`, and keeps a [`Shard`] for each partition of that topic.
#[derive(Debug)]
pub struct LedgerTopic {
    /// Reaches the leaders of partitions.
    pub leaders: Leaders,
    config: LedgerTopicConfig,
    shards: Mutex<Arc<[Arc<Shard>]>>,
}

/// One partition of `__remote_log_metadata`.
#[derive(Debug)]
pub struct Shard {
    pub(super) id: TopicIdPartition,
    /// Held while the shard is read to its end, so that only one task reads at a time.
    reading: tokio::sync::Mutex<()>,
    state: RwLock<ShardState>,
}

/// The records of a shard that have been read.
#[derive(Debug, Default)]
pub struct ShardState {
    /// The segments that the shard lists.
    pub ledger: Ledger,
    /// Whether the shard has been read to its end at least once.
    pub(super) is_loaded: bool,
    has_undecodable: bool,
    /// After records were skipped: the offset from which all are read, and the ledger of those alone. That ledger takes the place of `ledger`
    /// when a restatement shows that it is complete.
    rebuilt: Option<(Offset, Ledger)>,
    /// The first offset that is not applied.
    pub(super) next: Offset,
    /// The records below this offset were deleted before they could be read.
    pub(super) skipped_to: Offset,
    /// The latest stamps, oldest first.
    pub(super) stamps: VecDeque<Uuid>,
    /// The number of other events that are applied.
    pub(super) changes: u64,
    /// Whether a segment may have been deleted. A shard that was lost, and has begun again, explains no missing segment.
    pub(super) has_deletions: bool,
}

impl Shard {
    /// Locks the state for reading.
    pub fn state(&self) -> RwLockReadGuard<'_, ShardState> {
        self.state.read()
    }

    pub(super) fn state_mut(&self) -> RwLockWriteGuard<'_, ShardState> {
        self.state.write()
    }

    pub(super) fn failed(&self, reason: String) -> TierError {
        TierError::Ledger(format!("partition {}: {reason}", self.id.partition))
    }
}

impl Replayed for Shard {
    fn next(&self) -> Offset {
        self.state().next
    }

    fn apply(&self, batch: &AnyBatch) -> Result<(), String> {
        let mut state = self.state_mut();
        state.next = each_record(
            batch,
            state.next,
            &mut |record| match Event::decode(Bytes::copy_from_slice(record.value.unwrap_or_default())) {
                Ok(event) => state.apply(event),
                Err(_) if state.has_undecodable => {}
                Err(error) => {
                    state.has_undecodable = true;
                    let (partition, offset) = (self.id.partition, record.offset);
                    tracing::warn!(code = "remote-storage", %partition, %offset, %error, "unknown records of __remote_log_metadata are skipped");
                }
            },
        )?;
        Ok(())
    }

    fn skip_to(&self, start: Offset) {
        let mut state = self.state_mut();
        (state.next, state.skipped_to, state.rebuilt) = (start, start, Some((start, Ledger::default())));
    }
}

impl ShardState {
    /// Whether `ledger` may lack segments, because a record was deleted or could not be decoded.
    pub(super) fn has_unknown(&self) -> bool {
        self.has_undecodable || self.rebuilt.is_some()
    }

    fn apply(&mut self, event: Event) {
        if let Some(stamp) = event.as_stamp() {
            self.stamps.retain(|known| *known != stamp);
            self.stamps.push_back(stamp);
            self.stamps.drain(..self.stamps.len().saturating_sub(STAMPS_MAX));
            return;
        }
        self.changes += 1;
        // The end of a restatement also has such a state.
        self.has_deletions |= matches!(&event, Event::Changed(it) if it.state != SegmentState::CopyFinished);
        if let Event::Changed(Change { remark: Some(Remark::CompleteFrom(from)), .. }) = event {
            if let Some((_, rebuilt)) = self.rebuilt.take_if(|(start, _)| *start <= from) {
                self.ledger = rebuilt;
            }
            return;
        }
        self.rebuilt.iter_mut().for_each(|(_, rebuilt)| rebuilt.apply(event.clone()));
        self.ledger.apply(event);
    }
}

impl LedgerTopic {
    pub(crate) fn new(
        partitions: Arc<Partitions>,
        produce: Arc<ProduceService>,
        peers: Peers,
        config: LedgerTopicConfig,
    ) -> Self {
        Self {
            leaders: Leaders { partitions, produce, peers, client_id: "tiered-storage" },
            config,
            shards: Mutex::default(),
        }
    }

    pub(super) fn partitions(&self) -> &Arc<Partitions> {
        &self.leaders.partitions
    }

    pub(super) fn exists(&self) -> bool {
        self.partitions().metadata().image().topics.id_of(REMOTE_LOG_METADATA_TOPIC).is_some()
    }

    /// Creates `__remote_log_metadata`. Also succeeds if another broker has already created the topic.
    pub(super) async fn create(&self, creation: &TopicCreation) -> Result<(), TierError> {
        let LedgerTopicConfig { num_partitions, replication_factor, min_isr, retention_ms } = self.config;
        let configs = [
            ("cleanup.policy", "delete".to_owned()),
            ("min.insync.replicas", min_isr.to_string()),
            ("remote.storage.enable", "false".to_owned()),
            ("retention.ms", retention_ms.to_string()),
            // Kafka leaves the next two settings to the brokers' defaults. Milena sets both, because with those defaults the topic might
            // lose records.
            ("retention.bytes", "-1".to_owned()),
            ("unclean.leader.election.enable", "false".to_owned()),
        ];
        let config = |(name, value): (&str, _)| CreatableTopicConfig {
            name: name.to_owned(),
            value: Some(value),
            ..Default::default()
        };
        let name = REMOTE_LOG_METADATA_TOPIC.to_owned();
        let configs = configs.map(config).into();
        let topic =
            CreatableTopic { name, num_partitions, replication_factor, configs, ..Default::default() };
        let outcomes =
            creation.create(vec![topic], None).await.map_err(|error| TierError::Ledger(error.to_string()))?;
        match outcomes.into_iter().find_map(|(_, refused)| refused) {
            None | Some((ErrorCode::TopicAlreadyExists, _)) => Ok(()),
            Some((error, message)) => Err(TierError::Ledger(format!(
                "it cannot be created (rlmm.config.remote.log.metadata.topic.replication.factor): {}",
                message.unwrap_or_else(|| error.to_string())
            ))),
        }
    }

    /// One shard for each partition of `__remote_log_metadata`. If the topic was deleted and created again, new empty shards replace the
    /// old shards.
    pub(super) fn shards(&self) -> Result<Arc<[Arc<Shard>]>, TierError> {
        let mut shards = self.shards.lock();
        let image = self.partitions().metadata().image();
        let topic = image.topics.by_name(REMOTE_LOG_METADATA_TOPIC);
        let topic = topic.ok_or_else(|| TierError::Ledger("it does not exist".to_owned()))?;
        let found = topic.partitions.len();
        let expected = self.config.num_partitions;
        if usize::try_from(expected) != Ok(found) {
            // The partition count of the ledger topic determines which shard holds the events of a data partition. If the actual count
            // differed from the configured count, the broker would look in the wrong shards.
            let reason = format!(
                "it has {found} partitions, and rlmm.config.remote.log.metadata.topic.num.partitions is {expected}"
            );
            return Err(TierError::Ledger(reason));
        }
        if shards.first().is_none_or(|first| first.id.topic_id != topic.id) {
            let id = |index| TopicIdPartition { topic_id: topic.id, partition: PartitionIndex(index) };
            let new = |index| {
                Arc::new(Shard { id: id(index), reading: Default::default(), state: RwLock::default() })
            };
            *shards = (0..expected).map(new).collect();
        }
        Ok(shards.clone())
    }

    /// The shard that holds the ledger events for the given data partition.
    pub fn shard(&self, of: TopicIdPartition) -> Result<Arc<Shard>, TierError> {
        let shards = self.shards()?;
        Ok(shards[ledger_partition(of, shards.len()).0 as usize].clone())
    }

    /// Like [`Self::shard`], but first reads all events that were committed to the shard before this call.
    pub async fn current(&self, of: TopicIdPartition) -> Result<Arc<Shard>, TierError> {
        let shard = self.shard(of)?;
        self.read_to_end(&shard).await.map(|()| shard)
    }

    /// Reads all shards to their ends, and returns the results in partition order. Shards with the same leader are read one after another.
    pub async fn all_current(&self) -> Result<Vec<Result<Arc<Shard>, TierError>>, TierError> {
        let mut by_leader = BTreeMap::<_, Vec<_>>::new();
        for shard in self.shards()?.iter() {
            by_leader.entry(self.leaders.node_of(shard.id)).or_default().push(shard.clone());
        }
        let of_leader = |shards: Vec<Arc<Shard>>| async move {
            let mut outcomes = Vec::new();
            let mut lost = None;
            for shard in shards {
                let began = tokio::time::Instant::now();
                let outcome = match lost.clone() {
                    Some(error) => Err(error),
                    None => self.read_to_end(&shard).await,
                };
                // A read that takes more than 400 ms and then fails is taken to mean that the shard's leader is unreachable. To avoid the
                // same wait for each remaining shard of that leader, those shards fail with the same error, without a request.
                lost = lost.or(outcome.clone().err().filter(|_| began.elapsed().as_millis() > 400));
                outcomes.push((shard.id.partition, outcome.map(|()| shard)));
            }
            outcomes
        };
        let all: BTreeMap<_, _> =
            join_all(by_leader.into_values().map(of_leader)).await.into_iter().flatten().collect();
        Ok(all.into_values().collect())
    }

    pub(super) async fn read_to_end(&self, shard: &Arc<Shard>) -> Result<(), TierError> {
        let _reading = shard.reading.lock().await;
        let skipped_to = || shard.state().rebuilt.as_ref().map(|(start, _)| *start);
        let read = || read_to_end(&self.leaders, shard.id, shard.clone());
        let known = skipped_to().filter(|_| shard.state().is_loaded);
        read().await.map_err(|reason| shard.failed(reason))?;
        if skipped_to() != known {
            // The restatement may have ended after this read had begun.
            read().await.map_err(|reason| shard.failed(reason))?;
            if let Some(start) = skipped_to() {
                tracing::warn!(code = "remote-storage", partition = %shard.id.partition, %start, "the first records of __remote_log_metadata are missing, and are not restored if that topic was tiered: the segments that they list stay in remote storage, but cannot be read; `milena doctor` names the partitions");
            }
        }
        shard.state_mut().is_loaded = true;
        Ok(())
    }

    /// Appends events, and reads the shard to its end. After an error, the events may have been appended anyway.
    pub async fn write(&self, shard: &Arc<Shard>, events: Vec<Event>) -> Result<(), TierError> {
        if let Some(batch) = self.batch(shard, &events)? {
            self.leaders.append(shard.id, batch).await.map_err(|reason| shard.failed(reason))?;
            self.read_to_end(shard).await?;
        }
        Ok(())
    }

    /// `None` without events.
    pub(super) fn batch(&self, shard: &Shard, events: &[Event]) -> Result<Option<Bytes>, TierError> {
        let now_ms = self.partitions().clock().now_ms();
        let batch = || {
            let mut batch = BatchBuilder::new(BatchOptions::default())?;
            events
                .iter()
                .try_for_each(|event| batch.append(now_ms, None, Some(&event.encode()), &[]).map(drop))?;
            batch.build()
        };
        batch().map_err(|error| shard.failed(error.to_string()))
    }
}
