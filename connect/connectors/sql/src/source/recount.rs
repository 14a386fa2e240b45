//! No poll finds a row that is committed before the start of the trail. To tell of such rows, each span that has left the trail is
//! counted again in the table after a while. Deletes and updates in the span can hide them.

use std::time::Duration;

use tokio::time::Instant;

use super::place::Position;

/// How long a span takes rows, and how long it then waits for late commits.
const SPAN_TIME: Duration = Duration::from_secs(60);

/// The positions behind `from`, up to and with `to`.
pub(super) struct Span {
    pub(super) from: Position,
    pub(super) to: Position,
    pub(super) sent_rows: u64,
}

pub(super) struct Recount {
    from: Position,
    /// Those behind `from`.
    pub(super) sent_rows: u64,
    /// The end of the present span.
    pub(super) due: Instant,
    waiting: Option<Span>,
}

impl Recount {
    pub(super) fn new(from: Position) -> Self {
        Self { from, sent_rows: 0, due: Instant::now() + SPAN_TIME, waiting: None }
    }

    /// Ends the present span at `to` if its time is over, and then returns the span before it.
    pub(super) fn take_due(&mut self, to: Position) -> Option<Span> {
        if Instant::now() < self.due {
            return None;
        }
        let waiting = (self.from != to).then_some(Span { from: self.from, to, sent_rows: self.sent_rows });
        std::mem::replace(self, Self { waiting, ..Self::new(to) }).waiting
    }
}
