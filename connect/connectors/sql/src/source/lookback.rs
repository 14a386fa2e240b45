//! Finds the rows that were committed after a later row was read, by comparing the positions in the table with the trail.
//!
//! Waiting for open transactions would not do: a standby or a plain user cannot see them all, and applications set timestamps
//! before they begin one.

use std::collections::BTreeSet;
use std::time::Duration;

use connector::Fault;
use tokio::time::Instant;

use super::cursor::Cursor;
use super::place::Position;
use super::recount::Recount;
use super::trail::Trail;
use crate::database::Session;

/// The longest trail of a table, and of all tables of a task. A position takes up to 130 bytes.
const TABLE_POSITIONS_MAX: u32 = 100_000;
const TASK_POSITIONS_MAX: u32 = 500_000;
/// The least pause after a search, in multiples of its duration for each table of the task.
const PAUSE_FACTOR: u32 = 20;

pub(super) struct Lookback {
    pub(super) trail: Trail,
    /// It takes over the rows that leave the trail.
    pub(super) recount: Recount,
    /// The time of the next search.
    pub(super) due: Instant,
    /// Where the feed was at some time. After `patience` and a further search, that becomes the start of the trail.
    mark: (Position, Instant),
    patience: Duration,
    table_count: u32,
}

/// All late rows lie behind `from`, up to and with `to`.
pub(super) struct Late {
    pub(super) from: Position,
    pub(super) to: Position,
    /// The positions with both sent and late rows, which nothing tells apart.
    pub(super) shared: BTreeSet<Position>,
}

impl Lookback {
    /// `table_count` is that of the task.
    pub(super) fn new(patience: Duration, table_count: usize) -> Self {
        Self {
            trail: Trail::default(),
            recount: Recount::new(),
            due: Instant::now(),
            mark: (Position::default(), Instant::now()),
            patience,
            table_count: table_count.clamp(1, TASK_POSITIONS_MAX as usize) as u32,
        }
    }

    /// Follows a feed that begins at `end`, goes back there, or repeats the rows there.
    pub(super) fn resume_at(&mut self, end: Position) {
        self.trail.forget_behind(end);
        self.recount.restart_at(self.trail.start());
        self.mark.0 = self.mark.0.min(end);
    }

    /// Takes rising positions, each with the number of its sent rows.
    pub(super) fn note(&mut self, sent: &[(Position, u32)]) {
        let Some((last, _)) = sent.last() else { return };
        sent.iter().for_each(|(position, rows)| self.trail.note(*position, *rows));
        let length_max = TABLE_POSITIONS_MAX.min(TASK_POSITIONS_MAX / self.table_count);
        // Further late rows can follow the last one.
        let start = self.trail.start_for(length_max.into()).min(*last);
        self.forget_up_to(start);
    }

    /// `end` is the position of the feed.
    pub(super) async fn search(
        &mut self,
        session: &mut Session,
        cursor: &Cursor,
        end: Position,
    ) -> Result<Option<Late>, Fault> {
        let begun = Instant::now();
        let mut former = self.trail.start();
        let Some(query) = cursor.positions_between(former, end) else { return Ok(None) };
        let mut late = None;
        session.start(&query).await?;
        while let Some(mut row) = session.next_row().await? {
            let position = cursor.take(&mut row)?;
            let found =
                row.pop().and_then(|cell| String::from_utf8(cell?).ok()?.parse().ok()).unwrap_or(u32::MAX);
            let sent = self.trail.rows_at(position);
            if found > sent && position > self.trail.start() {
                let late = late.get_or_insert(Late { from: former, to: position, shared: BTreeSet::new() });
                late.to = position;
                late.shared.extend((sent > 0).then_some(position));
            } else if found < sent {
                self.trail.note(position, found);
            }
            former = position;
        }
        self.due = Instant::now() + begun.elapsed() * PAUSE_FACTOR * self.table_count;
        if begun - self.mark.1 >= self.patience {
            let (start, _) = std::mem::replace(&mut self.mark, (end, begun));
            self.forget_up_to(late.as_ref().map_or(start, |late| start.min(late.from)));
        }
        Ok(late)
    }

    fn forget_up_to(&mut self, start: Position) {
        self.recount.sent_rows = self.recount.sent_rows.saturating_add(self.trail.forget_up_to(start));
    }
}
