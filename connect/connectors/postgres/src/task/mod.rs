//! The task: where it begins, and the order of snapshot and stream.
//!
//! *Invariant:* the records up to an offset give the rows that the snapshot has read, as they were at the offset's LSN. An
//! interrupted snapshot gets a newer view. It first streams the changes of those rows up to that view, and then reads the other rows.

mod decoding;
mod snapshot;
mod stream;
mod unread;

use std::sync::Arc;

use connect_model::Map;
use connector::{Batch, Commit, Fault, Offsets, Outlet};
use postgres_connection::{Connection, Purpose, Server};

use crate::database::slot::{Slot, View, gap};
use crate::database::{self, Facts, publication};
use crate::events::Events;
use crate::position::{Position, Progress};
use crate::settings::{Options, Pace, SnapshotMode};

/// What the snapshot and the stream share.
struct Capture<'a> {
    options: &'a Options,
    server: &'a Server,
    outlet: &'a mut Outlet,
    facts: Facts,
    /// For queries while another connection streams.
    side: Connection,
    events: Events,
    /// The position after the last record of `events`.
    position: Position,
}

pub(crate) fn partition(options: &Options) -> Map {
    Map::from_iter([("server", options.prefix.clone())])
}

pub(crate) async fn run(
    options: &Arc<Options>,
    pace: Pace,
    server: &Server,
    stored: Option<Position>,
    outlet: &mut Outlet,
) -> Result<(), Fault> {
    let mut side = database::connect(server, Purpose::Queries).await?;
    let facts = Facts::ask(&mut side).await?;
    let run_id = io::Entropy::from_system().map_err(Fault::temporary)?.bytes16();
    let events = Events::new(options.clone(), pace, run_id);
    let mut capture = Capture { options, server, outlet, facts, side, events, position: Position::default() };
    if options.snapshot_mode == SnapshotMode::InitialOnly {
        return capture.only_snapshot(stored).await;
    }
    let view = capture.begin(stored).await?;
    if capture.position.snapshot.is_some() {
        let view = match view {
            Some(view) => view,
            None => View::of_temporary_slot(server).await?,
        };
        Box::pin(snapshot::run(&mut capture, view)).await?;
    } else {
        drop(view);
    }
    Box::pin(stream::run(&mut capture, None)).await
}

impl Capture<'_> {
    /// After an interruption it begins again: without a slot, nothing tells of rows that have moved into the part that was read.
    async fn only_snapshot(mut self, stored: Option<Position>) -> Result<(), Fault> {
        let lsn = self.facts.log_end;
        if stored.is_some_and(|stored| stored.snapshot.is_none()) {
            return Ok(());
        }
        self.position = Position { commit: lsn, snapshot: Some(Progress::default()), ..Position::default() };
        let view = View::without_slot(self.server, lsn).await?;
        Box::pin(snapshot::run(&mut self, view)).await
    }

    /// Sets the position. Returns the view at that position, if one was needed to find it.
    async fn begin(&mut self, stored: Option<Position>) -> Result<Option<View>, Fault> {
        if !self.facts.has_logical_log {
            return Err(Fault::lasting(
                "wal_level is not logical",
                "set wal_level=logical, and restart the server",
            ));
        }
        let slot = Slot::find(&mut self.side, &self.options.slot, None).await?;
        publication::prepare(&mut self.side, self.options).await?;
        let Some(mut stored) = stored else { return self.begin_anew(slot).await };
        match (self.check(slot, &stored), self.options.snapshot_mode) {
            (Ok(()), SnapshotMode::Always) => drop(stored.snapshot.get_or_insert_default()),
            (Ok(()), SnapshotMode::NoData) => stored.snapshot = None,
            (Ok(()), _) => {}
            (Err(fault), SnapshotMode::Always | SnapshotMode::WhenNeeded) if !fault.is_temporary() => {
                tracing::warn!(
                    cause = fault.cause,
                    "a new snapshot begins, and deletes since the offset are not reported"
                );
                return self.begin_anew(slot).await;
            }
            (Err(fault), _) => return Err(fault),
        }
        self.events.source.last_commit = Some(stored.commit);
        self.events.source.time_us = stored.time_us;
        self.position = stored;
        Ok(None)
    }

    fn check(&self, slot: Slot, stored: &Position) -> Result<(), Fault> {
        let (start, end) = (stored.start(), self.facts.log_end);
        slot.check(start, self.options)?;
        if start <= end {
            return Ok(());
        }
        let cause = format!("the offset {start} is beyond the end {end} of the server's log");
        Err(if self.facts.is_standby { Fault::temporary(cause) } else { gap(cause) })
    }

    async fn begin_anew(&mut self, slot: Slot) -> Result<Option<View>, Fault> {
        if slot == Slot::Lost {
            self.side.execute(&format!("SELECT pg_drop_replication_slot('{}')", self.options.slot)).await?;
        }
        let snapshot = (self.options.snapshot_mode != SnapshotMode::NoData).then(Progress::default);
        let at = |view: View| (view.lsn, Some(view));
        let (commit, view) = match slot {
            Slot::At(confirmed) if snapshot.is_none() => (confirmed, None),
            Slot::At(_) => at(View::of_temporary_slot(self.server).await?),
            Slot::Missing | Slot::Lost => {
                at(View::of_new_slot(self.server, self.options, &self.facts).await?)
            }
        };
        self.position = Position { commit, snapshot, ..Position::default() };
        // No record may precede the first offset: after a crash, the delete of its row would be missed.
        self.send(Commit::Now).await;
        Ok(view)
    }

    async fn send(&mut self, commit: Commit) {
        let mut offset = self.position.offset();
        self.events.describe_transaction(&mut offset);
        let offsets = Offsets::of(partition(self.options), offset);
        self.outlet.send(Batch { records: self.events.take(), offsets, commit }).await;
    }
}
