//! Restores the producers' state from the newest snapshot and the batches after it.

use std::collections::BTreeSet;
use std::sync::Arc;

use replication::ProducerState;
use replication::producer_state::{AppendOrigin, AppendRules};
use types::{LeaderEpoch, Offset};

use crate::append::producer_batch;
use crate::index::AbortedTransaction;
use crate::log::State;
use crate::segment::header::BatchHeader;
use crate::segment::scan::WALK_BYTES;
use crate::segment::{Segment, marker};
use crate::transactions::aborted_by;
use crate::{IoMode, LogError};
use replication::producer_state::EndTransactionMarker;

/// Applies an existing batch to the producers' state. Returns the aborted transaction that it ends.
pub(crate) fn replay(
    producers: &mut ProducerState,
    header: &BatchHeader,
    marker: Option<EndTransactionMarker>,
) -> Option<AbortedTransaction> {
    let mut aborted = None;
    producers.note_replayed_epoch(LeaderEpoch(header.leader_epoch));
    if let Some(batch) = producer_batch(header, || marker) {
        let rules = AppendRules {
            origin: AppendOrigin::Replication,
            guard: None,
            requires_verification: false,
            transaction_version: 0,
        };
        if let Ok(prepared) = producers.prepare([&batch], rules) {
            aborted = aborted_by(producers, &prepared).pop();
            producers.apply(&prepared);
            for completed in &prepared.completed {
                producers.complete_transaction(completed);
            }
        }
    }
    producers.set_end_offset(header.next_offset());
    aborted
}

/// Makes `state` reflect what is below `end`, and writes snapshots there and at the starts of the last two segments, if the disk has room.
pub(crate) fn load_producers(
    state: &mut State,
    segments: &[Arc<Segment>],
    end: Offset,
    now_ms: i64,
    expiration_ms: i64,
) -> Result<(), LogError> {
    // A log without producers before a truncation has none afterwards.
    let knew_none = state.producers.is_empty() && state.producers.end_offset() > end;
    load_snapshot(state, segments, end, now_ms, expiration_ms)?;
    if !knew_none {
        let snapshot_at: BTreeSet<Offset> =
            segments.iter().rev().take(2).map(|segment| segment.base_offset).chain([end]).collect();
        replay_segments(state, segments, end, |base_offset| snapshot_at.contains(&base_offset))?;
    }
    state.producers.set_end_offset(end);
    take_if_possible(state)
}

/// Without a snapshot, a restart after a crash replays more.
fn take_if_possible(state: &mut State) -> Result<(), LogError> {
    match state.snapshots.take(&state.producers) {
        Err(error) if error.is_temporary() => {
            tracing::warn!(%error, "producers not recorded, a restart may have to replay more");
            Ok(())
        }
        taken => taken,
    }
}

/// Starts `state` from the newest snapshot at or below `end`; removes those above, and those below the first segment.
///
/// Apache Kafka also removes snapshots at or below the log's start, and so loses producers whose batches DeleteRecords
/// removed: after a restart it would append their retries again.
pub(super) fn load_snapshot(
    state: &mut State,
    segments: &[Arc<Segment>],
    end: Offset,
    now_ms: i64,
    expiration_ms: i64,
) -> Result<(), LogError> {
    let first = segments.first().map_or(end, |segment| segment.base_offset);
    state.snapshots.remove_where(|offset| offset > end || offset < first)?;
    match state.snapshots.load_latest()? {
        Some((offset, entries)) => {
            state.producers = ProducerState::from_snapshot(offset, entries, now_ms, expiration_ms);
            state.snapshots.set_last_offset(offset);
        }
        None => {
            state.producers = ProducerState::starting_at(first);
            state.snapshots.set_last_offset(first);
        }
    }
    if let Some((epoch, _)) = state.own_start.filter(|(_, start)| state.producers.end_offset() <= *start) {
        state.producers.expect_own_epoch(epoch);
    }
    Ok(())
}

/// Replays the headers from the end of `state` to `end`.
pub(super) fn replay_segments(
    state: &mut State,
    segments: &[Arc<Segment>],
    end: Offset,
    takes_snapshot_at: impl Fn(Offset) -> bool,
) -> Result<(), LogError> {
    for (index, segment) in segments.iter().enumerate() {
        let next_base = segments.get(index + 1).map(|next| next.base_offset);
        let from = state.producers.end_offset();
        if segment.base_offset >= end || next_base.is_some_and(|next| next <= from) {
            continue;
        }
        let from = from.max(segment.base_offset);
        state.producers.set_end_offset(from);
        if takes_snapshot_at(segment.base_offset) {
            take_if_possible(state)?;
        }
        match replay_segment(&mut state.producers, segment, from, end) {
            // Batches below the recovery point or the log's start are not checked; damage there does not prevent a
            // start.
            Err(LogError::Corrupt { path, position, reason }) => {
                tracing::warn!(path = %path.display(), position, reason, "the state of producers is unknown after the corruption");
            }
            other => other?,
        }
    }
    Ok(())
}

pub(crate) fn replay_segment(
    producers: &mut ProducerState,
    segment: &Segment,
    from: Offset,
    end: Offset,
) -> Result<(), LogError> {
    let Some(first) = segment.find(from, IoMode::Blocking)? else { return Ok(()) };
    let mut scan = segment.scan(first.position, WALK_BYTES);
    while let Some(located) = scan.next()? {
        if located.header.base_offset >= end {
            break;
        }
        let marker = marker(&mut scan, &located)?;
        replay(producers, &located.header, marker);
    }
    Ok(())
}

/// No snapshot after a clean stop: no producer with an id has ever written, so nothing has to be scanned, now or after
/// a truncation.
pub(super) fn assume_none(state: &mut State, segments: &[Arc<Segment>], end: Offset) -> Result<(), LogError> {
    let bases = segments[segments.len().saturating_sub(2)..].iter().map(|segment| segment.base_offset);
    for offset in bases.chain([end]) {
        state.producers.set_end_offset(offset);
        state.snapshots.take(&state.producers)?;
    }
    Ok(())
}

/// Recovery has advanced the state to the log's end: writes a snapshot there.
pub(super) fn finish_recovered(state: &mut State, end: Offset) -> Result<(), LogError> {
    state.snapshots.remove_where(|offset| offset > end)?;
    state.producers.set_end_offset(end);
    state.snapshots.take(&state.producers)
}
