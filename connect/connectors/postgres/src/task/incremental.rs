//! Reads the chunks of incremental snapshots, between two transactions of the stream.

use std::collections::VecDeque;
use std::time::Duration;

use change_events::{Chunk, Job, Shape};
use connector::Fault;
use postgres_connection::{Connection, Purpose, Reader, malformed};
use tokio::time::Instant;

use super::Capture;
use super::answers::{cells, places};
use super::feed::SILENCE_TIME;
use crate::database::order::Order;
use crate::database::routes::Selection;
use crate::database::{self, OWN_PATH, USER_PATH, catalog};
use crate::events::Table;
use crate::position::Lsn;

/// So many streamed transactions can be waiting for a standby, and so be invisible.
const RECENT_MAX: usize = 4096;
const RETRY_TIME: Duration = Duration::from_millis(50);
/// The stream stands still meanwhile.
const BEGIN: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL lock_timeout = 2000; SET LOCAL enable_sort = off";

pub(super) struct Incremental {
    /// It is dropped after any fault, because it may be within an answer.
    connection: Option<Connection>,
    recent: VecDeque<u32>,
    /// The end of the log when the waiting chunk was read.
    end: Lsn,
    /// No step is due before this time.
    pub(super) due_at: Instant,
}

impl Incremental {
    pub(super) fn new() -> Self {
        Self { connection: None, recent: VecDeque::new(), end: Lsn(0), due_at: Instant::now() }
    }

    /// Notes a transaction of the stream.
    pub(super) fn streamed(&mut self, xid: u32) {
        self.recent.truncate(RECENT_MAX);
        self.recent.push_front(xid);
    }

    /// Whether the stream has reached the waiting chunk.
    pub(super) fn is_reached(&self, capture: &Capture<'_>) -> bool {
        capture.events.snapshots.is_open() && capture.position.commit >= self.end
    }

    /// Carries out signals, and reads the next chunk.
    pub(super) async fn step(&mut self, capture: &mut Capture<'_>) -> Result<(), Fault> {
        if capture.events.snapshots.has_signals() {
            let tables = catalog::tables(&mut capture.side, capture.options).await?;
            capture
                .events
                .snapshots
                .obey(&Vec::from_iter(tables.iter().map(|table| table.name.to_string())), capture.notices);
        }
        let Some(job) = capture.events.snapshots.next().cloned() else { return Ok(()) };
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => database::connect(capture.server, Purpose::Queries).await?,
        };
        self.due_at = Instant::now() + RETRY_TIME;
        match self.read(capture, &mut connection, &job).await {
            Ok(None) => {}
            Ok(Some((shape, order, chunk))) => {
                capture.events.snapshots.open(shape, order, chunk, capture.options.chunk_rows);
                // A chunk that the stream does not reach is still never too old.
                (self.connection, self.due_at) = (Some(connection), Instant::now() + SILENCE_TIME);
            }
            // The table is locked.
            Err(fault) if fault.has_code("55P03") => {}
            Err(fault) if fault.is_temporary() => return Err(fault),
            Err(fault) => capture.events.snapshots.give_up(&fault, capture.notices),
        }
        Ok(())
    }

    /// Adds the waiting chunk to the batch.
    pub(super) fn finish(&mut self, capture: &mut Capture<'_>) {
        capture.events.emit_chunk(capture.notices);
        self.due_at = Instant::now();
        if !capture.events.snapshots.has_work() {
            self.connection = None;
        }
    }

    /// `None` if the view lacks a transaction that the stream has reported.
    async fn read(
        &mut self,
        capture: &mut Capture<'_>,
        connection: &mut Connection,
        job: &Job,
    ) -> Result<Option<(Shape, String, Chunk)>, Fault> {
        let Capture { options, notices, facts, events, .. } = capture;
        let end = if facts.is_standby { "pg_last_wal_replay_lsn()" } else { "pg_current_wal_flush_lsn()" };
        let [view, end] = connection.row(&format!("{BEGIN}; SELECT txid_current_snapshot(), {end}")).await?;
        if lacks_any(&view, &self.recent).ok_or_else(malformed)? {
            return Ok(None);
        }
        self.end = end.parse().map_err(|_| malformed())?;
        let listed = catalog::tables(connection, options)
            .await?
            .into_iter()
            .find(|table| table.name.to_string() == job.table);
        let listed = listed.ok_or_else(|| {
            Fault::lasting("the table is not captured any more", "ask for it under its present name")
        })?;
        let mut selection = Selection::of(connection, options, facts.version, listed.oid).await?;
        let mut table =
            Table::new(catalog::describe(connection, &listed, &selection).await?, options, notices)?;
        let order = Order::of(connection, &listed).await?;
        if !order.is_key || !table.has_unique_key() {
            return Err(Fault::lasting(
                "the key of its records is no primary key",
                "give the table one, or leave it out of message.key.columns",
            ));
        }
        selection.filters.extend(job.condition.iter().map(|condition| format!("({condition}\n)")));
        let select = order.select(&listed, &selection, &table.used_columns(), job.last(&order.identity));
        connection.start(&format!("{USER_PATH}; {select} LIMIT {}", options.chunk_rows)).await?;
        let (places, mut chunk) = (places(connection, &table).await?, Chunk::default());
        while let Some(row) = connection.next_of(b'D').await? {
            let texts = Reader(&row).row().ok_or_else(malformed)?;
            let cells = cells(&places, &texts);
            if !table.relation.admits(None, Some(&cells)) {
                table = Table::new(table.relation.admitting(None, Some(&cells)), options, notices)?;
            }
            let place = texts.iter().take(order.width()).flatten().map(|text| (*text).to_owned());
            chunk.add(events.converted(&mut table, &cells)?, place.collect());
        }
        connection.execute(&format!("COMMIT; {OWN_PATH}")).await?;
        Ok(Some((table.shape, order.identity, chunk)))
    }
}

/// Whether a view, which is `xmin:xmax:running,…`, lacks one of the transactions. The stream has only the lower halves of their ids.
pub(super) fn lacks_any(view: &str, xids: &VecDeque<u32>) -> Option<bool> {
    let numbers = view
        .split([':', ','])
        .filter(|word| !word.is_empty())
        .map(|word| word.parse::<u64>().ok().map(|xid| xid as u32));
    let numbers: Vec<u32> = numbers.collect::<Option<_>>()?;
    let [_, next, running @ ..] = &numbers[..] else { return None };
    Some(xids.iter().any(|xid| xid.wrapping_sub(*next).cast_signed() >= 0 || running.contains(xid)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_view_lacks_running_and_later_transactions() {
        let lacks = |view: &str, xid: u32| lacks_any(view, &[xid].into()).unwrap();
        assert_eq!([4, 5, 6, 7, 9].map(|xid| lacks("5:9:5,7", xid)), [false, true, false, true, true]);
        assert_eq!([u32::MAX, 3].map(|xid| lacks("4294967299:4294967299:", xid)), [false, true]);
    }
}
