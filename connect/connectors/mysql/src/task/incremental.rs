//! Reads the chunks of incremental snapshots, between two transactions of the stream.

use std::time::Duration;

use change_events::{Chunk, Job, Shape};
use connector::Fault;
use tokio::time::Instant;

use super::reading::{Layout, Order, present_table};
use super::{Capture, Site};
use crate::position::{Place, Position};
use crate::server::{BEGIN, Session};

const RETRY_TIME: Duration = Duration::from_millis(50);

pub(super) struct Incremental {
    /// It is dropped after any fault, because it may be within a transaction.
    session: Option<Session>,
    /// The table of the last job.
    name: change_events::TableName,
    /// The end of the binlog when the waiting chunk was read.
    end: Place,
    /// No step is due before this time.
    pub(super) due_at: Instant,
}

impl Incremental {
    pub(super) fn new() -> Self {
        Self { session: None, name: Default::default(), end: Place::default(), due_at: Instant::now() }
    }

    /// Adds the waiting chunk to the batch, if the stream has reached it.
    pub(super) fn finish(&mut self, capture: &mut Capture<'_>) -> bool {
        let Capture { position: Position { place, server, .. }, site, events, .. } = &*capture;
        // The last GTID of a new replica can be a local one, which the stream never passes.
        let has_passed_end =
            || server.as_ref() == Some(&site.facts.identity) && place.rank() >= self.end.rank();
        let is_reached = events.snapshots.is_open() && (place.has_reached(&self.end) || has_passed_end());
        if is_reached {
            capture.name_position();
            capture.events.emit_chunk(capture.site.notices);
            self.session.take_if(|_| !capture.events.snapshots.has_work());
        }
        is_reached
    }

    /// Carries out signals, and reads the next chunk.
    pub(super) async fn step(&mut self, capture: &mut Capture<'_>) -> Result<(), Fault> {
        let Site { options, notices, .. } = capture.site;
        let is_named = |name: &change_events::TableName, job: Option<&Job>| {
            job.is_some_and(|job| name.to_string() == job.table)
        };
        if capture.events.snapshots.has_signals() || !is_named(&self.name, capture.events.snapshots.next()) {
            let mut names = Vec::new();
            for table in capture.side.tables().await? {
                names.extend(options.captures(&table.name)?.then_some(table.name));
            }
            capture.events.snapshots.obey(&Vec::from_iter(names.iter().map(ToString::to_string)), notices);
            self.name = names
                .into_iter()
                .find(|name| is_named(name, capture.events.snapshots.next()))
                .unwrap_or_default();
        }
        let Some(job) = capture.events.snapshots.next().cloned() else { return Ok(()) };
        let mut session = match self.session.take() {
            Some(session) => session,
            None => capture.site.connect().await?,
        };
        match self.read(capture, &mut session, &job).await {
            Ok(chunk) => {
                session.execute("COMMIT").await?;
                self.session = Some(session);
                let Some((shape, order, chunk)) = chunk else {
                    self.due_at = Instant::now() + RETRY_TIME;
                    return Ok(());
                };
                self.end = capture.side.end(capture.site.facts).await?;
                capture.events.snapshots.open(shape, order, chunk, options.chunk_rows);
            }
            // A lock, a deadlock, or DDL since the view.
            Err(fault) if ["1205", "1213", "1412"].iter().any(|code| fault.has_code(code)) => {
                self.due_at = Instant::now() + 20 * RETRY_TIME
            }
            Err(fault) if fault.is_temporary() => return Err(fault),
            Err(fault) => capture.events.snapshots.give_up(&fault, notices),
        }
        Ok(())
    }

    /// `None` if the view lacks a transaction that the stream has reported: the binlog gets a transaction before the tables show it.
    async fn read(
        &mut self,
        capture: &mut Capture<'_>,
        session: &mut Session,
        job: &Job,
    ) -> Result<Option<(Shape, String, Chunk)>, Fault> {
        let (site @ Site { options, facts, .. }, streamed) = (capture.site, &capture.position.place);
        if self.name.table.is_empty() {
            return Err(Fault::lasting(
                "the table is not captured any more",
                "ask for it under its present name",
            ));
        }
        // The stream stands still meanwhile.
        session.execute("SET lock_wait_timeout = 2, innodb_lock_wait_timeout = 2").await?;
        let mut lock = "";
        let is_behind = if facts.is_mariadb {
            session.begin_with_place().await?.rank() < streamed.rank()
        } else if streamed.gtids.is_some() {
            let shown = session.end(facts).await?;
            session.execute(BEGIN).await.map(|()| !shown.has_reached(streamed))?
        } else {
            // Nothing tells which transactions a view has. The locks of a transaction last until the tables show it.
            lock = " LOCK IN SHARE MODE";
            session
                .execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED; START TRANSACTION READ ONLY")
                .await
                .map(|()| false)?
        };
        if is_behind || capture.position.prepared.has_rows() {
            return Ok(None);
        }
        let mut table = present_table(site, session, &self.name).await?;
        let order = Order::of(&table);
        if order.is_empty() || !table.has_unique_key() {
            let cause =
                "the key of its records is no primary key of exact numbers, strings, dates or an ENUM";
            return Err(Fault::lasting(cause, "give the table one, or leave it out of message.key.columns"));
        }
        let select = order.select(&table, job.last(&order.identity), job.condition.as_deref());
        session.connection.start_described(&format!("{select} LIMIT {}{lock}", options.chunk_rows)).await?;
        let (layout, mut chunk) = (Layout::of(session, &table), Chunk::default());
        while let Some(row) = session.connection.next_row().await? {
            let cells = layout.cells(&row)?;
            chunk.add(table.row(&cells, options)?, order.place(&cells));
        }
        Ok(Some((table.shape, order.identity, chunk)))
    }
}
