//! Models of Kafka, of Redis, and of a sink whose files stay open. A record counts as delivered only when its task has committed it.

use std::collections::{BTreeMap, VecDeque};
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;

use connect_model::{Data, DataError, Record};
use connector::{Fault, Feedback, Flush, Origin, Positions, Sink, SinkRecord, Step};
use io::Entropy;
use types::{Mutex, Offset, TopicPartition};

use crate::dedupe::store::{Change, Key, OnMismatch, Store};

pub(super) const PARTITIONS: usize = 3;
pub(super) const RECORDS: usize = 16;
pub(super) const IDS: usize = 14;

pub(super) struct World {
    pub(super) chance: Entropy,
    pub(super) log: [Vec<SinkRecord>; PARTITIONS],
    pub(super) state: Mutex<State>,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) has_faults: bool,
    pub(super) now_ms: i64,
    pub(super) keys: BTreeMap<Key, String>,
    pub(super) committed: [usize; PARTITIONS],
    /// The only task whose commits the group accepts.
    pub(super) members: [u64; PARTITIONS],
    /// How often each id is delivered.
    pub(super) delivered: [usize; IDS],
}

impl World {
    pub(super) fn new(seed: u64) -> Arc<Self> {
        let chance = Entropy::from_seed(seed);
        let record = |partition: usize, offset: usize| {
            let origin = Origin {
                partition: TopicPartition::new("t", partition as i32),
                offset: Offset(offset as i64),
                timestamp_ms: None,
                key: Some(vec![chance.below(IDS as u64) as u8].into()),
                value: None,
                headers: Vec::new(),
            };
            let value = Data::schemaless(["bad", "one", "one", "one", "other"][chance.below(5) as usize]);
            SinkRecord { record: Record { value, ..Record::default() }, origin: origin.into() }
        };
        let log = std::array::from_fn(|partition| (0..RECORDS).map(|at| record(partition, at)).collect());
        Arc::new(Self { chance, log, state: Mutex::default() })
    }

    pub(super) fn below(&self, bound: usize) -> usize {
        self.chance.below(bound as u64) as usize
    }

    pub(super) fn has_fault(&self, one_in: usize) -> bool {
        self.state.lock().has_faults && self.below(one_in) == 0
    }

    /// A message on its way. Other tasks run meanwhile, and it can be lost.
    pub(super) async fn travel(&self) -> Result<(), Fault> {
        let mut has_waited = false;
        poll_fn(|_| if std::mem::replace(&mut has_waited, true) { Poll::Ready(()) } else { Poll::Pending })
            .await;
        if self.has_fault(40) { Err(Fault::temporary("lost")) } else { Ok(()) }
    }
}

/// `None` for a record that the sink rejects.
pub(super) fn good_id(each: &SinkRecord) -> Option<usize> {
    (each.record.value.value.as_str() != Some("bad")).then(|| each.origin.key.as_ref().unwrap()[0].into())
}

impl Store for Arc<World> {
    fn read<'a>(&'a mut self, keys: &'a [Key]) -> Step<'a, (i64, Vec<String>)> {
        Box::pin(async move {
            self.travel().await?;
            let state = self.state.lock();
            Ok((
                state.now_ms,
                keys.iter().map(|key| state.keys.get(key).cloned().unwrap_or_default()).collect(),
            ))
        })
    }

    fn write<'a>(&'a mut self, changes: &'a [Change], on_mismatch: OnMismatch) -> Step<'a, usize> {
        Box::pin(async move {
            self.travel().await?;
            let stop = changes.iter().position(|change| {
                let mut state = self.state.lock();
                let value = state.keys.entry(change.key.clone()).or_default();
                let fits = change.expected.as_ref().is_none_or(|expected| expected == value);
                if fits {
                    value.clone_from(&change.value);
                }
                !fits && on_mismatch == OnMismatch::Stop
            });
            self.travel().await.map(|()| stop.unwrap_or(changes.len()))
        })
    }
}

pub(super) struct Files {
    pub(super) world: Arc<World>,
    pub(super) open: Vec<SinkRecord>,
    pub(super) written: Arc<Mutex<Vec<SinkRecord>>>,
}

fn reject(each: SinkRecord, feedback: &mut Feedback) {
    feedback.rejected.push((each.origin, DataError::new("bad")));
}

impl Sink for Files {
    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        while self.world.below(6) > 0
            && let Some(each) = records.remove(self.world.has_fault(10).into())
        {
            if good_id(&each).is_some() || self.world.has_fault(4) {
                self.open.push(each);
            } else {
                reject(each, feedback);
            }
        }
        Box::pin(self.world.travel())
    }

    fn flush<'a>(
        &'a mut self,
        why: Flush,
        positions: &'a mut Positions,
        feedback: &'a mut Feedback,
    ) -> Step<'a> {
        if why == Flush::Final || self.world.has_fault(4) {
            self.written.lock().extend(self.open.extract_if(.., |each| good_id(each).is_some()));
            self.open.drain(..).for_each(|each| reject(each, feedback));
        }
        self.open.iter().for_each(|each| lower(positions, &each.origin.partition, each.origin.offset));
        Box::pin(self.world.travel())
    }
}

pub(super) fn lower(positions: &mut Positions, partition: &TopicPartition, limit: Offset) {
    positions.entry(partition.clone()).and_modify(|position| *position = limit.min(*position));
}
