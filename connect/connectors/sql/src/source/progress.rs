//! Sends the rows of a query while they arrive, so a table can have any size, and keeps track of what is sent.

use std::collections::BTreeSet;
use std::sync::Arc;

use connect_model::{Map, Record};
use connector::{Batch, Commit, Fault, Offsets, Outlet};

use super::cursor::Cursor;
use super::lookback::Lookback;
use super::place::{Place, Position, Witness};
use super::records::Records;
use super::rules::Rules;
use crate::database::{Row, Session};

/// A batch takes no further row above this size.
const BATCH_BYTES: usize = 4 << 20;

pub(super) struct Progress {
    pub(super) rules: Arc<Rules>,
    pub(super) partition: Map,
    pub(super) records: Records,
    /// Behind the rows that are sent.
    pub(super) place: Place,
    pub(super) lookback: Lookback,
}

/// What a query finds. Only new rows move the position.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Rows<'a> {
    New,
    Ties,
    /// Those that the trail has are left out, except at these positions.
    Late(&'a BTreeSet<Position>),
    /// They lie before the trail, which stays as it is.
    Missed,
}

/// The last one of some rows, with the numbers of its ties and of the rows at its position.
struct End {
    row: Row,
    position: Position,
    ties: i64,
    equals: u32,
}

impl Progress {
    /// Rows can share a position, which gets into an offset only when all of them are sent.
    pub(super) async fn send(
        &mut self,
        rows: Rows<'_>,
        query: &str,
        session: &mut Session,
        cursor: &Cursor,
        outlet: &mut Outlet,
    ) -> Result<(), Fault> {
        let ties = self.place.ties.filter(|_| rows == Rows::New).unwrap_or(0);
        let mut last = End { row: Row::new(), position: self.place.position, ties, equals: 0 };
        let mut complete = None;
        let mut passed = Vec::new();
        let mut records = Vec::new();
        let mut size_bytes = 0;
        cursor.start(session, query).await?;
        while let Some(mut row) = session.next_row().await? {
            let position = cursor.take(&mut row)?;
            if let Rows::Late(shared) = rows
                && self.lookback.trail.rows_at(position) > 0
                && !shared.contains(&position)
            {
                continue;
            }
            let ties = if position.ties_with(last.position) { last.ties.saturating_add(1) } else { 1 };
            let equals = if position == last.position { last.equals.saturating_add(1) } else { 1 };
            let former = std::mem::replace(&mut last, End { row, position, ties, equals });
            if former.position != position && !records.is_empty() {
                passed.push((former.position, former.equals));
                complete = (rows == Rows::New).then_some(former);
            }
            if records.len() >= self.rules.batch_rows || size_bytes >= BATCH_BYTES {
                self.advance(rows, complete.take(), &passed);
                outlet.send(self.batch(std::mem::take(&mut records), cursor)).await;
                passed.clear();
                size_bytes = 0;
            }
            let record = self.records.of(&last.row)?;
            size_bytes += record.value.value.size_bytes();
            records.push(record);
        }
        if !records.is_empty() {
            passed.push((last.position, last.equals));
            let end = match rows {
                Rows::New => Some(last),
                Rows::Ties => Some(End { position: self.place.position, ..last }),
                Rows::Late(_) | Rows::Missed => None,
            };
            self.advance(rows, end, &passed);
            outlet.send(self.batch(records, cursor)).await;
        }
        Ok(())
    }

    /// The records with the present offset.
    pub(super) fn batch(&self, records: Vec<Record>, cursor: &Cursor) -> Batch {
        let end @ Position { time, count } = self.place.position;
        let position = Position { time: time.map(|time| cursor.zone.instant(time)), count };
        let offset = if self.rules.checks_continuity {
            Place { position, ..self.place.clone() }
                .offset(cursor.fits(end).then(|| self.lookback.trail.text(end)))
        } else {
            Place { position, ..Place::default() }.offset(None)
        };
        let offsets =
            if offset.is_empty() { Offsets::default() } else { Offsets::of(self.partition.clone(), offset) };
        Batch { records, offsets, commit: Commit::Later }
    }

    fn advance(&mut self, rows: Rows<'_>, end: Option<End>, passed: &[(Position, u32)]) {
        if self.rules.checks_continuity && rows != Rows::Missed {
            self.lookback.note(passed);
        }
        let Some(end) = end else { return };
        let needs_witness = self.place.table.is_some() && end.position.time.is_none();
        self.place.position = end.position;
        self.place.ties = Some(end.ties);
        self.place.witness = needs_witness.then(|| Witness::of(&end.row, &self.records.shape));
    }
}
