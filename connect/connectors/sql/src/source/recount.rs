//! No poll finds a row that is committed before the start of the trail. To find such rows, each span that has left the trail is
//! counted again in the table, less and less often. Deletes and updates in the span can hide them.

use std::time::Duration;

use tokio::time::Instant;

use super::place::Position;

/// How long a span takes rows.
const SPAN_TIME: Duration = Duration::from_secs(60);
/// The ages at which a span is counted, in minutes. So a busy table costs seven queries a minute, and has 1,440 spans.
const AGES: [u32; 7] = [1, 4, 15, 60, 180, 480, 1440];

/// The positions behind `from`, up to and with `to`.
pub(super) struct Span {
    pub(super) from: Position,
    pub(super) to: Position,
    /// Those that were sent or, after a count, found.
    pub(super) rows: u64,
    ended: Instant,
    /// `None` after the last count.
    due: Option<Instant>,
}

pub(super) struct Recount {
    from: Position,
    /// Those behind `from`.
    pub(super) sent_rows: u64,
    /// The end of the present span.
    due: Instant,
    pub(super) spans: Vec<Span>,
}

impl Recount {
    pub(super) fn new() -> Self {
        Self { from: Position::default(), sent_rows: 0, due: Instant::now() + SPAN_TIME, spans: Vec::new() }
    }

    /// Begins the present span anew. The rows from `from` on can be sent again, so they are not missed.
    pub(super) fn restart_at(&mut self, from: Position) {
        self.spans.retain(|span| span.to < from && !span.to.ties_with(from));
        self.from = from;
        self.sent_rows = 0;
    }

    /// Ends the present span at `to` if its time is over, and then returns the places of the spans that have to be counted.
    pub(super) fn take_due(&mut self, to: Position, now: Instant) -> Vec<usize> {
        if now < self.due {
            return Vec::new();
        }
        self.due = now + SPAN_TIME;
        self.spans.retain(|span| span.due.is_some());
        let (from, rows) = (std::mem::replace(&mut self.from, to), std::mem::take(&mut self.sent_rows));
        self.spans.extend((from != to).then_some(Span { from, to, rows, ended: now, due: Some(self.due) }));
        (0..self.spans.len()).filter(|at| self.spans[*at].due <= Some(now)).collect()
    }
}

impl Span {
    /// Takes the number of rows that the table has in it.
    pub(super) fn counted(&mut self, rows: u64, now: Instant) {
        self.due = AGES.iter().map(|age| self.ended + SPAN_TIME * *age).find(|due| *due > now);
        self.rows = rows;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_that_is_hours_late_is_counted_once_also_after_deletes_and_a_span_ends_after_a_day() {
        let (mut recount, end) = (Recount::new(), Position { time: None, count: Some(9) });
        let begun = recount.due;
        recount.sent_rows = 5;
        let mut counts = Vec::new();
        for minute in 0..2000 {
            let (now, rows) = (begun + SPAN_TIME * minute, if minute < 100 { 3_u64 } else { 4 });
            for at in recount.take_due(end, now) {
                counts.push((minute, rows.saturating_sub(recount.spans[at].rows)));
                recount.spans[at].counted(rows, now);
            }
        }
        assert_eq!(counts, [(1, 0), (4, 0), (15, 0), (60, 0), (180, 1), (480, 0), (1440, 0)]);
        assert!(recount.spans.is_empty());
    }
}
