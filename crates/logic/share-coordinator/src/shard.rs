//! One partition of `__share_group_state`, as a state machine.

mod progress;

use std::collections::{BTreeMap, BTreeSet};

use coordinator::{
    CoordinatorRecord, MalformedRecord, Now, Shard, Step, Token, Uncommitted, Written, fit_into_batch,
};
use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, Uuid};

use crate::record::{Snapshot, StateRecord};
use crate::state::combine;
use crate::{
    DeleteState, InitializeState, Maintain, Maintained, OfPartition, ReadState, ReadSummary,
    SharePartitionKey, ShareReply, ShareRequest, ShareState, StateError, WriteState,
};

/// The most records that one [`Maintain`] request writes, so that other requests do not wait long.
const MAINTAINED_MAX: usize = 100;

/// The broker's settings of the share coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShareSettings {
    /// `share.coordinator.snapshot.update.records.per.snapshot`.
    pub updates_per_snapshot: u32,
    /// `share.coordinator.cold.partition.snapshot.interval.ms`: a snapshot of this age is written again, so that the log can be pruned.
    pub cold_ms: i64,
}

#[derive(Clone, Debug)]
struct Entry {
    /// The last snapshot, with all later updates applied.
    snapshot: Snapshot,
    updates: u32,
    /// The highest leader epoch so far. Unlike the epoch in `snapshot`, this epoch survives a new initialization.
    leader_epoch: LeaderEpoch,
    /// The last snapshot is at this log offset or later, so the log is needed from here.
    needed_from: Offset,
}

/// The share partitions of one partition of `__share_group_state`.
#[derive(Debug)]
pub struct ShareShard {
    settings: ShareSettings,
    entries: BTreeMap<SharePartitionKey, Entry>,
    previous: Uncommitted<(SharePartitionKey, Option<Entry>)>,
    /// The end of the log.
    end: Offset,
    /// Whether the log may have obsolete records that the last complete [`Maintain`] has not released for pruning.
    has_grown: bool,
    batch_bytes_max: usize,
}

/// The context of one request.
struct Call<'a> {
    records: &'a mut Vec<CoordinatorRecord>,
    now_ms: i64,
}

impl ShareShard {
    /// An empty shard.
    pub fn new(settings: ShareSettings) -> Self {
        let entries = BTreeMap::new();
        let previous = Uncommitted::default();
        Self { settings, entries, previous, end: Offset(0), has_grown: false, batch_bytes_max: usize::MAX }
    }

    /// The topics for which the shard has state.
    pub fn topics(&self) -> BTreeSet<Uuid> {
        self.entries.keys().map(|key| key.partition.topic_id).collect()
    }

    fn initialize(
        &mut self,
        of: &OfPartition<InitializeState>,
        call: &mut Call<'_>,
    ) -> Result<(), StateError> {
        let InitializeState { state_epoch, start_offset } = of.request;
        let before = self.entries.get(&of.key).map(|entry| &entry.snapshot);
        check(state_epoch >= 0, StateError::Negative)?;
        check(before.is_none_or(|it| it.state.state_epoch <= state_epoch), StateError::FencedStateEpoch)?;
        of.check_partition()?;
        let delivery_complete_count = if start_offset == Offset(-1) { -1 } else { 0 };
        let snapshot = Snapshot {
            state: ShareState { state_epoch, start_offset, delivery_complete_count, ..ShareState::NONE },
            epoch: before.map_or(0, |it| it.epoch.wrapping_add(1)),
            created_at_ms: call.now_ms,
            written_at_ms: call.now_ms,
        };
        self.write(&of.key, StateRecord::Snapshot(snapshot), call);
        Ok(())
    }

    fn read(&mut self, of: &OfPartition<ReadState>, call: &mut Call<'_>) -> Result<ShareState, StateError> {
        let ReadState(leader_epoch) = of.request;
        let entry = self.entry_for(&of.key, leader_epoch)?;
        of.check_partition()?;
        let state = entry.snapshot.state.clone();
        if entry.leader_epoch < leader_epoch {
            let record = self.record_for(
                &of.key,
                entry,
                ShareState { leader_epoch, batches: Vec::new(), ..state },
                call,
            );
            self.write(&of.key, record, call);
        }
        Ok(state)
    }

    fn update(&mut self, of: &OfPartition<WriteState>, call: &mut Call<'_>) -> Result<(), StateError> {
        let WriteState(asked) = &of.request;
        check(asked.state_epoch >= 0, StateError::Negative)?;
        let entry = self.entry_for(&of.key, asked.leader_epoch)?;
        let state = &entry.snapshot.state;
        check(state.state_epoch <= asked.state_epoch, StateError::FencedStateEpoch)?;
        of.check_partition()?;
        // Writes may arrive out of order, so the progress never moves backwards.
        let progress = |it: &ShareState| (it.start_offset, it.delivery_complete_count);
        let (start_offset, delivery_complete_count) = progress(asked).max(progress(state));
        let batches = combine(asked.batches.iter().copied(), start_offset);
        let record = self.record_for(
            &of.key,
            entry,
            ShareState { start_offset, delivery_complete_count, batches, ..*state },
            call,
        );
        self.write(&of.key, record, call);
        Ok(())
    }

    fn delete(&mut self, of: &OfPartition<DeleteState>, call: &mut Call<'_>) -> Result<(), StateError> {
        of.check_partition()?;
        if self.entries.contains_key(&of.key) {
            self.write(&of.key, StateRecord::Tombstone, call);
        }
        Ok(())
    }

    fn summary(&self, of: &OfPartition<ReadSummary>) -> Result<ShareState, StateError> {
        of.check_partition()?;
        Ok(self
            .entries
            .get(&of.key)
            .map_or(ShareState::NONE, |it| ShareState { batches: Vec::new(), ..it.snapshot.state }))
    }

    /// Writes tombstones for deleted topics, and repeats cold snapshots. An idle shard repeats no snapshots, because that would free no
    /// space.
    fn maintain(&mut self, request: &Maintain, call: &mut Call<'_>) -> Maintained {
        let due = self.entries.iter().filter_map(|(key, Entry { snapshot, .. })| {
            if request.deleted_topics.contains(&key.partition.topic_id) {
                return Some((key.clone(), StateRecord::Tombstone));
            }
            let is_cold =
                call.now_ms.abs_diff(snapshot.written_at_ms) >= self.settings.cold_ms.unsigned_abs();
            let again = || Snapshot {
                epoch: snapshot.epoch.wrapping_add(1),
                written_at_ms: call.now_ms,
                ..snapshot.clone()
            };
            (is_cold && self.has_grown).then(|| (key.clone(), StateRecord::Snapshot(again())))
        });
        let due = due.filter(|(key, record)| fit_into_batch([&record.encode(key)], self.batch_bytes_max));
        for (key, record) in due.take(MAINTAINED_MAX + 1).collect::<Vec<_>>() {
            let fits =
                fit_into_batch(call.records.iter().chain([&record.encode(&key)]), self.batch_bytes_max);
            if !fits || call.records.len() == MAINTAINED_MAX {
                return Maintained::Partly;
            }
            self.write(&key, record, call);
        }
        // Updates become obsolete only with the next snapshot, so a shard with updates is not idle yet.
        self.has_grown = self.entries.values().any(|entry| entry.updates > 0);
        Maintained::NeededFrom(self.entries.values().map(|entry| entry.needed_from).min().unwrap_or(self.end))
    }

    fn entry_for(&self, key: &SharePartitionKey, leader_epoch: LeaderEpoch) -> Result<&Entry, StateError> {
        check(key.partition.partition.0 >= 0 && leader_epoch.0 >= 0, StateError::Negative)?;
        let entry = self.entries.get(key).ok_or(StateError::NotInitialized)?;
        check(entry.leader_epoch <= leader_epoch, StateError::FencedLeaderEpoch).map(|()| entry)
    }

    /// The record for a change: a snapshot if a snapshot is due and fits into a batch, otherwise an update.
    fn record_for(
        &self,
        key: &SharePartitionKey,
        entry: &Entry,
        change: ShareState,
        call: &Call<'_>,
    ) -> StateRecord {
        let snapshot = (entry.updates >= self.settings.updates_per_snapshot).then(|| {
            StateRecord::Snapshot(Snapshot {
                state: changed(&entry.snapshot.state, change.clone()),
                epoch: entry.snapshot.epoch.wrapping_add(1),
                created_at_ms: call.now_ms,
                written_at_ms: call.now_ms,
            })
        });
        snapshot
            .filter(|record| fit_into_batch([&record.encode(key)], self.batch_bytes_max))
            .unwrap_or(StateRecord::Update { snapshot_epoch: entry.snapshot.epoch, change })
    }

    fn write(&mut self, key: &SharePartitionKey, record: StateRecord, call: &mut Call<'_>) {
        call.records.push(record.encode(key));
        self.apply(key.clone(), record, self.end);
    }

    /// Applies a record that is at `offset` or later in the log. Apart from `undo`, no other function changes the entries.
    fn apply(&mut self, key: SharePartitionKey, record: StateRecord, offset: Offset) {
        let before = self.entries.remove(&key);
        let fence = |state: &ShareState| {
            before.as_ref().map_or(state.leader_epoch, |it| it.leader_epoch.max(state.leader_epoch))
        };
        let after = match (record, &before) {
            (StateRecord::Snapshot(snapshot), _) => Some(Entry {
                leader_epoch: fence(&snapshot.state),
                snapshot,
                updates: 0,
                needed_from: offset,
            }),
            (StateRecord::Update { change, .. }, Some(before)) => Some(Entry {
                leader_epoch: fence(&change),
                snapshot: Snapshot { state: changed(&before.snapshot.state, change), ..before.snapshot },
                updates: before.updates.saturating_add(1),
                needed_from: before.needed_from,
            }),
            // An update without an entry is ignored: its snapshot was pruned, which happens only if a later snapshot or a tombstone
            // follows.
            (StateRecord::Update { .. }, None) | (StateRecord::Tombstone, _) => None,
        };
        self.has_grown = true;
        self.previous.note(|| (key.clone(), before));
        self.entries.extend(after.map(|entry| (key, entry)));
    }
}

/// The state after an update. A start offset or leader epoch of −1 in the update leaves that field unchanged.
fn changed(state: &ShareState, change: ShareState) -> ShareState {
    let start_offset =
        if change.start_offset == Offset(-1) { state.start_offset } else { change.start_offset };
    ShareState {
        state_epoch: state.state_epoch,
        leader_epoch: if change.leader_epoch == LeaderEpoch::NONE {
            state.leader_epoch
        } else {
            change.leader_epoch
        },
        start_offset,
        delivery_complete_count: change.delivery_complete_count,
        batches: combine(state.batches.iter().copied().chain(change.batches), start_offset),
    }
}

fn check(holds: bool, error: StateError) -> Result<(), StateError> {
    if holds { Ok(()) } else { Err(error) }
}

impl<T> OfPartition<T> {
    fn check_partition(&self) -> Result<(), StateError> {
        check(self.key.partition.partition.0 >= 0, StateError::Negative)?;
        check(self.exists, StateError::UnknownPartition)
    }
}

impl Shard for ShareShard {
    type Request = ShareRequest;
    type Reply = ShareReply;

    fn replay(&mut self, written: Written, record: &CoordinatorRecord) -> Result<(), MalformedRecord> {
        if let Some((key, record)) = StateRecord::read(record)? {
            self.apply(key, record, written.offset);
        }
        Ok(())
    }

    fn replay_end_of_transaction(&mut self, _: (ProducerId, ProducerEpoch), _: bool) {}

    fn set_batch_bytes_max(&mut self, bytes_max: usize) {
        self.batch_bytes_max = bytes_max;
    }

    fn loaded(&mut self, _: LeaderEpoch, _: Now) -> Step<ShareReply> {
        self.previous.begin();
        Step::default()
    }

    fn epoch_raised(&mut self, _: LeaderEpoch) {}

    fn handle(&mut self, token: Token, request: ShareRequest, now: Now) -> Step<ShareReply> {
        let mut step = Step::default();
        let call = &mut Call { records: &mut step.records, now_ms: now.clock_ms };
        let reply = match request {
            ShareRequest::Initialize(of) => ShareReply::Initialize(self.initialize(&of, call)),
            ShareRequest::Read(of) => ShareReply::Read(self.read(&of, call)),
            ShareRequest::Write(of) => ShareReply::Write(self.update(&of, call)),
            ShareRequest::Delete(of) => ShareReply::Delete(self.delete(&of, call)),
            ShareRequest::Summary(of) => ShareReply::Summary(self.summary(&of)),
            ShareRequest::Maintain(request) => ShareReply::Maintain(self.maintain(&request, call)),
        };
        step.push_reply(token, reply);
        step
    }

    fn read_committed(&self, _: &ShareRequest, _: Now) -> Option<ShareReply> {
        None
    }

    fn appended(&mut self, end: Offset) {
        self.end = end;
        self.previous.appended(end);
    }

    fn committed(&mut self, high_watermark: Offset) {
        self.previous.committed(high_watermark);
    }

    fn undo(&mut self, _: &[CoordinatorRecord], _: Now) -> Step<ShareReply> {
        while let Some((key, before)) = self.previous.undo() {
            self.entries.remove(&key);
            self.entries.extend(before.map(|entry| (key, entry)));
        }
        self.has_grown = true;
        Step::default()
    }

    fn forget(&mut self, _: Token) {}

    fn next_deadline_ms(&self) -> Option<i64> {
        None
    }

    fn handle_timeout(&mut self, _: Now) -> Step<ShareReply> {
        Step::default()
    }
}
