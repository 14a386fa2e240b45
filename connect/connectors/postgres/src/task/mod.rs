//! The task: where it begins, and the order of snapshot and stream.
//!
//! *Invariant:* the records up to an offset give the rows that the snapshot has read, as they were at the offset's LSN. An
//! interrupted snapshot gets a newer view. It first streams the changes of those rows up to that view, and then reads the other rows.

mod answers;
mod decoding;
mod feed;
mod incremental;
mod lineage;
mod reselection;
mod snapshot;
mod stream;
mod unread;

use std::sync::Arc;

use change_events::{SignalTopic, Snapshots};
use connect_model::Map;
use connector::{Batch, Commit, Fault, Notices, Offsets, Outlet};
use postgres_connection::{Connection, Purpose, Server};

use crate::database::slot::{Slot, View, gap};
use crate::database::watch::{self, Watch};
use crate::database::{self, Facts, publication};
use crate::events::Events;
use crate::position::{History, Lsn, Position, Progress};
use crate::settings::{Options, Pace, SnapshotMode};

/// What a task begins with.
pub(crate) struct Start {
    pub(crate) options: Arc<Options>,
    pub(crate) pace: Pace,
    pub(crate) server: Server,
    pub(crate) stored: Option<Position>,
    pub(crate) snapshots: Snapshots,
    pub(crate) signals: SignalTopic,
    pub(crate) notices: Notices,
}

/// What the snapshot and the stream share.
struct Capture<'a> {
    options: &'a Options,
    server: &'a Server,
    outlet: &'a mut Outlet,
    notices: &'a Notices,
    facts: Facts,
    history: History,
    /// Asks a standby for its history, which a promotion changes without an end of the stream.
    standby: Option<Connection>,
    watch: Watch,
    /// For queries while another connection streams.
    side: Connection,
    events: Events,
    signals: SignalTopic,
    /// The position after the last record of `events`.
    position: Position,
}

pub(crate) fn partition(options: &Options) -> Map {
    Map::from_iter([("server", options.prefix.clone())])
}

pub(crate) async fn run(start: Start, outlet: &mut Outlet) -> Result<(), Fault> {
    let Start { ref options, pace, ref server, stored, snapshots, signals, ref notices } = start;
    let mut side = database::connect(server, Purpose::Queries).await?;
    let facts = Facts::ask(&mut side).await?;
    let run_id = io::Entropy::from_system().map_err(Fault::temporary)?.bytes16();
    let mut events = Events::new(options.clone(), pace, run_id);
    events.snapshots = snapshots;
    let mut capture = Capture {
        options,
        server,
        outlet,
        notices,
        facts,
        history: History::default(),
        standby: None,
        watch: Watch::default(),
        side,
        events,
        signals,
        position: Position::default(),
    };
    if options.snapshot_mode == SnapshotMode::InitialOnly {
        return capture.only_snapshot(stored).await;
    }
    let view = Box::pin(capture.begin(stored)).await?;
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
        Box::pin(watch::survey(&mut self.side, self.options)).await?;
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
        publication::prepare(&mut self.side, self.options, self.facts.version, self.notices).await?;
        self.watch().await?;
        let wants_rows =
            matches!(self.options.snapshot_mode, SnapshotMode::Initial | SnapshotMode::WhenNeeded)
                && stored.as_ref().is_some_and(|stored| stored.snapshot.is_none());
        self.events.snapshots.follow_lists(self.options, &self.options.schemas, wants_rows)?;
        let mut connection = database::connect(self.server, Purpose::Replication).await?;
        self.history = database::history(&mut connection).await?;
        if self.facts.is_standby {
            self.standby = Some(connection);
        } else {
            connection.close().await;
        }
        let Some(mut stored) = stored else { return self.begin_anew(slot).await };
        match (self.check(slot, &stored), self.options.snapshot_mode) {
            (Ok(_), SnapshotMode::Always) => drop(stored.snapshot.get_or_insert_default()),
            (Ok(_), SnapshotMode::NoData) => stored.snapshot = None,
            (Ok(_), _) => {}
            (Err(fault), SnapshotMode::Always | SnapshotMode::WhenNeeded) if !fault.is_temporary() => {
                self.notices.warn("a new snapshot lacks the deletes since the offset", fault.cause);
                return self.begin_anew(slot).await;
            }
            (Err(fault), _) => return Err(fault),
        }
        self.events.source.last_commit = Some(stored.commit);
        self.events.source.time_us = stored.time_us;
        self.position = stored;
        Ok(None)
    }

    /// Fails unless the server has all changes after the position. Returns the slot's confirmed position.
    fn check(&self, slot: Slot, position: &Position) -> Result<Lsn, Fault> {
        let start = position.start();
        let confirmed = slot.check(start, self.options)?;
        if confirmed > start {
            let text = format!("the changes from {start} to {confirmed} are skipped");
            self.notices.warn("offset.mismatch.strategy", text);
            return Ok(confirmed);
        }
        let difference = position.timeline.as_ref().and_then(|stored| self.history.difference(stored, start));
        let end = self.history.end;
        let beyond =
            (start > end).then(|| format!("the offset {start} is beyond the end {end} of the server's log"));
        match (difference, beyond) {
            (_, Some(cause)) if self.facts.is_standby => Err(Fault::temporary(cause)),
            (Some(cause), _) | (_, Some(cause)) => Err(gap(cause)),
            (None, None) => Ok(confirmed),
        }
    }

    async fn watch(&mut self) -> Result<(), Fault> {
        Box::pin(self.watch.check(&mut self.side, self.options, self.facts.version, self.notices)).await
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
        self.send(Commit::Now).await?;
        Ok(view)
    }

    async fn send(&mut self, commit: Commit) -> Result<(), Fault> {
        let start = self.position.start();
        if let Some(standby) = &mut self.standby
            && start > self.history.end
        {
            self.history = Box::pin(database::history(standby)).await?;
        }
        self.position.timeline = self.history.at(start).cloned();
        let (mut offset, records) = (self.position.offset(), self.events.take());
        self.events.describe(&mut offset);
        let offsets = Offsets::of(partition(self.options), offset);
        self.outlet.send(Batch { records, offsets, commit }).await;
        Ok(())
    }
}
