//! What is remembered of one client's fetches.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use hashbrown::HashMap;
use tokio::time::Instant;
use types::{ErrorCode, Offset, TopicIdPartition, TopicName, Uuid};

use super::{FetchPartition, INITIAL_EPOCH, PartitionKey, ResultSummary, Watching};
use crate::TopicKey;
use crate::delayed::Changes;

/// One session. A partition with records in a response moves to the end of the queue, so that with a small `max.bytes` every
/// partition is read in turn.
#[derive(Debug)]
pub(super) struct Session {
    id: i32,
    epoch: i32,
    uses_topic_ids: bool,
    /// By turn.
    queue: BTreeMap<u64, Remembered>,
    turns: HashMap<PartitionKey, u64, foldhash::fast::FixedState>,
    next_turn: u64,
    /// Without it, each fetch reads all partitions.
    sweep: Option<Sweep>,
}

/// What is known since the last fetch that read all partitions.
#[derive(Debug)]
struct Sweep {
    began_at: Instant,
    /// The longest wait of a fetch that `changes` outlasts.
    max_wait: Duration,
    changes: Arc<Changes>,
    /// The turns of the partitions that may have news. The others rest at the end of their logs.
    due: BTreeSet<u64>,
}

#[derive(Debug)]
struct Remembered {
    /// With the topic's name since it was first known.
    partition: FetchPartition,
    /// The high watermark last sent; −1 for none, or after an error.
    high_watermark: Offset,
    /// The log start offset last sent; −1 for none.
    log_start_offset: Offset,
}

impl Session {
    /// A session that begins with a full fetch and what it was answered.
    pub(super) fn new(
        uses_topic_ids: bool,
        partitions: &[FetchPartition],
        results: &[ResultSummary],
    ) -> Self {
        let mut session = Self {
            id: 0,
            epoch: next_epoch(INITIAL_EPOCH),
            uses_topic_ids,
            queue: BTreeMap::new(),
            turns: HashMap::default(),
            next_turn: 0,
            sweep: None,
        };
        for (partition, result) in partitions.iter().zip(results) {
            let (high_watermark, log_start_offset) = (result.high_watermark, result.log_start_offset);
            session.add(Remembered { partition: partition.clone(), high_watermark, log_start_offset });
        }
        session
    }

    pub(super) fn set_id(&mut self, id: i32) {
        self.id = id;
    }

    pub(super) fn id(&self) -> i32 {
        self.id
    }

    pub(super) fn epoch(&self) -> i32 {
        self.epoch
    }

    pub(super) fn uses_topic_ids(&self) -> bool {
        self.uses_topic_ids
    }

    pub(super) fn len(&self) -> usize {
        self.queue.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    pub(super) fn advance_epoch(&mut self) {
        self.epoch = next_epoch(self.epoch);
    }

    /// The turns of the partitions that a fetch has to read, in order; and, if it may leave others out, where it sees them change.
    pub(super) fn choose(&mut self, watching: Option<Watching>) -> (Vec<u64>, Option<Arc<Changes>>) {
        let Some(Watching { delayed, max_wait, sweep_interval }) = watching.filter(|_| self.uses_topic_ids)
        else {
            self.sweep = None;
            return (self.queue.keys().copied().collect(), None);
        };
        let now = Instant::now();
        self.sweep.take_if(|it| {
            now >= it.began_at + sweep_interval || max_wait > it.max_wait || it.changes.is_over()
        });
        self.take_changed();
        let sweep = self.sweep.get_or_insert_with(|| {
            let ids = self.queue.values().filter_map(|it| match it.partition.key {
                PartitionKey { topic: TopicKey::Id(topic_id), partition } => {
                    Some(TopicIdPartition { topic_id, partition })
                }
                PartitionKey { topic: TopicKey::Name(_), .. } => None,
            });
            let changes = Arc::new(delayed.watch(ids, now + sweep_interval + max_wait));
            Sweep { began_at: now, max_wait, changes, due: self.queue.keys().copied().collect() }
        });
        (sweep.due.iter().copied().collect(), Some(sweep.changes.clone()))
    }

    /// The turns of the partitions that have rested, and changed since, in order.
    pub(super) fn take_changed(&mut self) -> Vec<u64> {
        let Some(Sweep { changes, due, .. }) = &mut self.sweep else { return Vec::new() };
        let key =
            |id: TopicIdPartition| PartitionKey { topic: TopicKey::Id(id.topic_id), partition: id.partition };
        let changed = changes.take().into_iter().filter_map(|id| self.turns.get(&key(id)).copied());
        let mut turns: Vec<u64> = changed.filter(|turn| due.insert(*turn)).collect();
        turns.sort_unstable();
        turns
    }

    /// The partitions with these turns. Fills in the names of topics that were not known when their ids came.
    pub(super) fn partitions(
        &mut self,
        turns: &[u64],
        name_of: impl Fn(&Uuid) -> Option<TopicName>,
    ) -> Vec<FetchPartition> {
        let named = |turn| {
            let partition = &mut self.queue.get_mut(turn).expect("the turn is of this epoch").partition;
            if let (TopicKey::Id(id), None) = (&partition.key.topic, &partition.topic) {
                partition.topic = name_of(id);
            }
            partition.clone()
        };
        turns.iter().map(named).collect()
    }

    /// Adds and changes what the request lists, then forgets what it forgets.
    pub(super) fn update(&mut self, listed: &[FetchPartition], forgotten: &[PartitionKey]) {
        for partition in listed {
            match self.turns.get(&partition.key).and_then(|turn| Some((*turn, self.queue.get_mut(turn)?))) {
                Some((turn, remembered)) => {
                    remembered.partition.request = partition.request;
                    self.set_due(turn, true);
                }
                None => {
                    self.sweep = None;
                    let partition = partition.clone();
                    self.add(Remembered {
                        partition,
                        high_watermark: Offset(-1),
                        log_start_offset: Offset(-1),
                    });
                }
            }
        }
        for key in forgotten {
            if let Some(turn) = self.turns.remove(key) {
                self.queue.remove(&turn);
                self.set_due(turn, false);
            }
        }
    }

    /// Remembers the results of the partitions with these turns. Returns of which the client has to be told.
    pub(super) fn record_results(&mut self, turns: &[u64], results: &[ResultSummary]) -> Vec<bool> {
        let record = |(turn, result): (&u64, &ResultSummary)| {
            let remembered = self.queue.get_mut(turn).expect("the turn is of this epoch");
            let (is_news, rests) = (remembered.record(result), remembered.rests(result));
            if result.records_bytes > 0 {
                let remembered = self.queue.remove(turn).expect("it was found there above");
                self.set_due(self.next_turn, true);
                self.add(remembered);
            }
            if result.records_bytes > 0 || rests {
                self.set_due(*turn, false);
            }
            is_news
        };
        turns.iter().zip(results).map(record).collect()
    }

    fn set_due(&mut self, turn: u64, is_due: bool) {
        if let Some(Sweep { due, .. }) = &mut self.sweep {
            _ = if is_due { due.insert(turn) } else { due.remove(&turn) };
        }
    }

    /// Puts a partition at the end of the queue.
    fn add(&mut self, remembered: Remembered) {
        if let Some(previous) = self.turns.insert(remembered.partition.key.clone(), self.next_turn) {
            self.queue.remove(&previous);
        }
        self.queue.insert(self.next_turn, remembered);
        self.next_turn += 1;
    }
}

impl Remembered {
    /// Whether the next result is the same, unless the partition or the request changes.
    fn rests(&self, result: &ResultSummary) -> bool {
        result.error == ErrorCode::None
            && !result.has_redirection
            && result.log_end_offset == self.partition.request.fetch_offset
    }

    /// Remembers a result; true where the client has to be told of it.
    fn record(&mut self, result: &ResultSummary) -> bool {
        let has_error = result.error != ErrorCode::None;
        let is_news = result.records_bytes > 0
            || self.high_watermark != result.high_watermark
            || self.log_start_offset != result.log_start_offset
            || result.has_redirection
            || has_error;
        // After an error the next result is news again, whatever it is.
        self.high_watermark = if has_error { Offset(-1) } else { result.high_watermark };
        self.log_start_offset = result.log_start_offset;
        is_news
    }
}

/// Epochs count 1, 2, … and start at 1 again after the largest int.
pub(super) fn next_epoch(epoch: i32) -> i32 {
    if epoch == i32::MAX { 1 } else { epoch + 1 }
}
