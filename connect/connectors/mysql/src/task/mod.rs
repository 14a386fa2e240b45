//! The task: where it begins, and the order of snapshot and stream.
//!
//! *Invariant:* the records up to an offset give the rows that the snapshot has read, as they were at the offset's place. An
//! interrupted snapshot gets a newer view. It first streams the changes of those rows up to that view, and then reads the other rows.

mod alterations;
mod cascades;
mod decoding;
mod definitions;
mod incremental;
mod mapping;
mod reading;
mod replacements;
mod snapshot;
mod statements;
mod stream;
mod survey;
mod unread;
mod view;

use std::collections::BTreeSet;
use std::sync::Arc;

use change_events::settings::Pace;
use change_events::{Origin, SignalTopic, Snapshots, TableName, now_us};
use connect_model::{Map, Text};
use connector::{Batch, Commit, Fault, Notices, Offsets, Outlet};
use definitions::Definitions;
use mysql_connection::Login;
use tokio::time::timeout;
use view::View;

use crate::binlog::{Binlog, is_lost, lost};
use crate::events::{Events, SchemaChanges, Source};
use crate::history::History;
use crate::position::{Place, Position, Progress};
use crate::prepared::Prepared;
use crate::server::{Facts, Session};
use crate::settings::{Options, SnapshotMode};

/// What a task begins with.
pub(crate) struct Start {
    pub(crate) options: Arc<Options>,
    pub(crate) pace: Pace,
    pub(crate) login: Login,
    pub(crate) stored: Option<Position>,
    pub(crate) history: History,
    pub(crate) snapshots: Snapshots,
    pub(crate) signals: SignalTopic,
    pub(crate) notices: Notices,
}

/// What no step of a task changes.
#[derive(Clone, Copy)]
struct Site<'a> {
    options: &'a Options,
    login: &'a Login,
    facts: &'a Facts,
    notices: &'a Notices,
}

/// What the snapshot and the stream share.
struct Capture<'a> {
    site: Site<'a>,
    outlet: &'a mut Outlet,
    /// For queries while another connection streams.
    side: Session,
    definitions: Definitions,
    schema_changes: SchemaChanges,
    events: Events,
    signals: SignalTopic,
    /// The position after the last record of `events`.
    position: Position,
    server_id: u32,
    /// Whether DDL has come since the last [`survey`].
    has_new_ddl: bool,
    /// The tables that were created while this task was streaming, and have had no rows.
    unused: BTreeSet<TableName>,
}

pub(crate) fn partition(options: &Options) -> Map {
    Map::from_iter([("server", options.prefix.clone())])
}

pub(crate) async fn run(start: Start, outlet: &mut Outlet) -> Result<(), Fault> {
    let Start { ref options, pace, ref login, stored, history, snapshots, signals, ref notices } = start;
    let mut side = Session::open(login, options.query_time).await?;
    let facts = &side.facts().await?;
    facts.obstacle.clone().map_or(Ok(()), Err)?;
    let random = io::Entropy::from_system().map_err(Fault::temporary)?.bytes16();
    let source = Source { connector: options.connector, prefix: options.prefix.clone(), ..Source::default() };
    let mut events = Events::new(options.events.clone(), pace, source, options.connector, random);
    events.snapshots = snapshots;
    let mut capture = Capture {
        site: Site { options, login, facts, notices },
        outlet,
        side,
        definitions: Definitions::new(history, facts),
        schema_changes: SchemaChanges::new(options.connector),
        events,
        signals,
        position: Position::default(),
        has_new_ddl: false,
        unused: BTreeSet::new(),
        // People choose small ids.
        server_id: options
            .server_id
            .unwrap_or(u32::from_le_bytes([random[0], random[1], random[2], random[3]]) >> 1 | 1 << 30),
    };
    match Box::pin(capture.run_from(stored)).await {
        Err(fault)
            if is_lost(&fault)
                && matches!(options.snapshot_mode, SnapshotMode::WhenNeeded | SnapshotMode::Always) =>
        {
            notices.warn("a new snapshot lacks the deletes since the offset", fault.cause);
            Box::pin(capture.run_from(None)).await
        }
        ended => ended,
    }
}

impl Site<'_> {
    async fn connect(self) -> Result<Session, Fault> {
        let mut session = Session::open(self.login, self.options.query_time).await?;
        // The name of the host can lead to another server by now.
        let is_same = session.facts().await?.identity == self.facts.identity;
        if is_same { Ok(session) } else { Err(Fault::temporary("another server has this address now")) }
    }
}

impl Capture<'_> {
    async fn run_from(&mut self, stored: Option<Position>) -> Result<(), Fault> {
        let mode = self.site.options.snapshot_mode;
        if mode == SnapshotMode::InitialOnly
            && stored.as_ref().is_some_and(|stored| stored.snapshot.is_none())
        {
            return Ok(());
        }
        Box::pin(survey::run(self.site, &mut self.side)).await?;
        let wants_rows = matches!(mode, SnapshotMode::Initial | SnapshotMode::WhenNeeded)
            && stored.as_ref().is_some_and(|stored| stored.snapshot.is_none());
        self.events.snapshots.follow_lists(self.site.options, &self.site.options.databases, wants_rows)?;
        let view = match stored {
            Some(stored) => self.resume(stored).await.map(|()| None)?,
            None if self.site.options.is_recovery => {
                let cause =
                    "snapshot.mode=recovery needs an offset, and would skip the existing rows without one";
                return Err(Fault::lasting(
                    cause,
                    "set snapshot.mode=initial for a new snapshot, or no_data to skip it",
                ));
            }
            None => Box::pin(self.begin_anew()).await?,
        };
        if self.position.snapshot.is_some() {
            Box::pin(snapshot::run(self, view)).await?;
        }
        if mode == SnapshotMode::InitialOnly { Ok(()) } else { Box::pin(stream::run(self, None)).await }
    }

    /// Fails unless this server has the history in which the position lies. Whether it still has the changes, its stream tells.
    async fn resume(&mut self, mut stored: Position) -> Result<(), Fault> {
        let Site { facts, options, .. } = self.site;
        stored.place.gtids.take_if(|_| !facts.has_gtids);
        let end = self.side.end(facts).await?;
        if stored.place.gtids.is_none()
            && stored.server.as_ref().is_some_and(|server| *server != facts.identity)
        {
            return Err(lost(format!(
                "the position {} is of another server, and the offset has no GTIDs",
                stored.place
            )));
        }
        if !end.has_reached(&stored.place) {
            let cause = format!("the server lacks transactions that were reported up to {}", stored.place);
            // A replica may catch up.
            return Err(if facts.is_read_only { Fault::temporary(cause) } else { lost(cause) });
        }
        if stored.server.as_ref() == Some(&facts.identity) && Box::pin(self.is_replaced(&stored)).await? {
            return Err(lost(format!(
                "the binlog was reset: {} is another file than the one that was read",
                stored.place.file
            )));
        }
        match options.snapshot_mode {
            SnapshotMode::Always => _ = stored.snapshot.get_or_insert_default(),
            SnapshotMode::NoData | SnapshotMode::Never => stored.snapshot = None,
            _ => {}
        }
        self.definitions.recover(&mut stored).await?;
        self.position = stored;
        Ok(())
    }

    /// After a reset, files and GTIDs get the earlier numbers again.
    async fn is_replaced(&mut self, Position { place, file_time_s, .. }: &Position) -> Result<bool, Fault> {
        if file_time_s.is_none() || !self.side.files().await?.iter().any(|own| own.file == place.file) {
            return Ok(false);
        }
        let start = Place { file: place.file.clone(), pos: 4, gtids: None };
        let mut binlog =
            Binlog::open(self.site.connect().await?, self.site.facts, &start, None, false).await?;
        let silent = |_| Fault::temporary("the request for the start of a file gets no response");
        while let Some(event) =
            timeout(self.site.options.query_time, binlog.next()).await.map_err(silent)??
        {
            if event.is_format() {
                return Ok(Some(event.time_s) != *file_time_s);
            }
        }
        Ok(false)
    }

    /// Sets the first position, and returns the view at it.
    async fn begin_anew(&mut self) -> Result<Option<View>, Fault> {
        let Site { facts, options, .. } = self.site;
        let view = if options.snapshot_mode == SnapshotMode::Never {
            None
        } else {
            Some(View::take(self.site, &mut self.side).await?)
        };
        let place = match &view {
            Some(view) => view.place.clone(),
            None => Place { pos: 4, ..self.side.files().await?.into_iter().next().unwrap_or_default() },
        };
        let id =
            Text::from(hex::encode(&io::Entropy::from_system().map_err(Fault::temporary)?.bytes16()[..8]));
        let entries = self
            .definitions
            .begin_anew(self.site, &mut self.side, &place, view.is_some(), id.clone())
            .await?;
        let has_rows = !matches!(options.snapshot_mode, SnapshotMode::NoData | SnapshotMode::Never);
        let (server, snapshot) = (Some(facts.identity.clone()), has_rows.then(Progress::default));
        self.position =
            Position { place, server, time_s: now_us() / 1_000_000, snapshot, ..Position::default() };
        (self.position.prepared, self.position.history_id) = (Prepared::complete(), Some(id));
        self.name_position();
        for entry in &entries {
            self.schema_changes.add(
                &mut self.events,
                entry,
                &entry.statement(),
                &self.definitions.catalog,
                options,
            )?;
        }
        // No row may precede the first offset: after a crash, its delete would be missed.
        self.send(Commit::Now).await;
        Ok(view.filter(|_| has_rows))
    }

    /// Makes the position and the present time the origin of the next records, which come from no event.
    fn name_position(&mut self) {
        let (Place { file, pos, .. }, source) = (&self.position.place, &mut self.events.source);
        *source = Source {
            connector: source.connector,
            prefix: source.prefix.clone(),
            time_us: now_us(),
            file: file.clone(),
            pos: *pos,
            ..Source::default()
        };
    }

    async fn send(&mut self, commit: Commit) {
        let (mut offset, records) = (self.position.offset(), self.events.take());
        self.events.describe(Source::transaction_id, &mut offset);
        self.outlet
            .send(Batch { records, offsets: Offsets::of(partition(self.site.options), offset), commit })
            .await;
    }
}
