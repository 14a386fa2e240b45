//! What is remembered of one client's fetches.

use hashbrown::HashMap;
use types::{ErrorCode, Offset, SortedMap, TopicName, Uuid};

use super::{FetchPartition, INITIAL_EPOCH, PartitionKey, ResultSummary, TopicKey};

/// One session. A partition with records in a response moves to the end of the queue, so that with a small `max.bytes` every
/// partition is read in turn.
#[derive(Debug)]
pub(super) struct Session {
    id: i32,
    epoch: i32,
    uses_topic_ids: bool,
    /// By turn: each fetch goes through all of them.
    queue: SortedMap<u64, Remembered>,
    turns: HashMap<PartitionKey, u64, foldhash::fast::FixedState>,
    next_turn: u64,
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
            queue: SortedMap::new(),
            turns: HashMap::default(),
            next_turn: 0,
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

    /// The partitions in the order of their turn. Fills in the names of topics that were not known when their ids came.
    pub(super) fn partitions(&mut self, name_of: impl Fn(&Uuid) -> Option<TopicName>) -> Vec<FetchPartition> {
        let named = |remembered: &mut Remembered| {
            let partition = &mut remembered.partition;
            if let (TopicKey::Id(id), None) = (&partition.key.topic, &partition.topic) {
                partition.topic = name_of(id);
            }
            partition.clone()
        };
        self.queue.values_mut().map(named).collect()
    }

    /// Adds and changes what the request lists, then forgets what it forgets.
    pub(super) fn update(&mut self, listed: &[FetchPartition], forgotten: &[PartitionKey]) {
        for partition in listed {
            let known = self.turns.get(&partition.key).and_then(|turn| self.queue.get_mut(turn));
            match known {
                Some(remembered) => remembered.partition.request = partition.request,
                None => self.add(Remembered {
                    partition: partition.clone(),
                    high_watermark: Offset(-1),
                    log_start_offset: Offset(-1),
                }),
            }
        }
        for key in forgotten {
            if let Some(turn) = self.turns.remove(key) {
                self.queue.remove(&turn);
            }
        }
    }

    /// Remembers the results of all partitions, in the order of [`Self::partitions`]. Returns of which the client has to be
    /// told.
    pub(super) fn record_results(&mut self, results: &[ResultSummary]) -> Vec<bool> {
        let mut served = Vec::new();
        let recorded = self.queue.iter_mut().zip(results).map(|((turn, remembered), result)| {
            if result.records_bytes > 0 {
                served.push(*turn);
            }
            remembered.record(result)
        });
        let listed = recorded.collect();
        for turn in served {
            let remembered = self.queue.remove(&turn).expect("it was found there above");
            self.add(remembered);
        }
        listed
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
