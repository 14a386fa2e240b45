//! The messages of the stream, with a limited look at those that follow the current one.

use std::collections::VecDeque;
use std::time::Duration;

use connector::Fault;
use postgres_connection::{Connection, Frame};
use tokio::time::timeout;

use super::lineage::Subject;
use crate::pgoutput;
use crate::position::Lsn;

const AHEAD_MAX: usize = 2048;
const AHEAD_BYTES_MAX: usize = 16 << 20;
/// The flushed log can end within a record, which the stream then does not reach.
pub(super) const SILENCE_TIME: Duration = Duration::from_secs(1);

pub(super) struct Feed {
    pub(super) connection: Connection,
    ahead: VecDeque<(Frame, Option<Subject>)>,
    ahead_bytes: usize,
}

impl Feed {
    pub(super) fn new(connection: Connection) -> Self {
        Self { connection, ahead: VecDeque::new(), ahead_bytes: 0 }
    }

    /// The future can be dropped without a loss.
    pub(super) async fn next(&mut self) -> Result<Frame, Fault> {
        let Some((frame, _)) = self.ahead.pop_front() else {
            return self.connection.next().await.map_err(explained);
        };
        self.ahead_bytes -= frame.body.len();
        Ok(frame)
    }

    /// The next message, if the last read has it. Messages that were read ahead do not count, because each can cause further reads.
    pub(super) fn buffered(&mut self) -> Result<Option<Frame>, Fault> {
        if self.ahead.is_empty() { self.connection.buffered().map_err(explained) } else { Ok(None) }
    }

    /// The message that [`Self::next`] returns after `skipped` others, which were peeked at. `None` at a limit, or if the server is silent.
    /// The caller can note its subject, to avoid parsing it again.
    pub(super) async fn peek(
        &mut self,
        skipped: usize,
    ) -> Result<Option<&mut (Frame, Option<Subject>)>, Fault> {
        if skipped == self.ahead.len() && skipped < AHEAD_MAX && self.ahead_bytes < AHEAD_BYTES_MAX {
            let frame = match self.connection.buffered().map_err(explained)? {
                Some(frame) => frame,
                None => {
                    // After a report of no progress, the server sends its position as soon as it has nothing else.
                    let status = pgoutput::status(Lsn(0), None, io::Clock::System.now_ms());
                    self.connection.send_data(&status).await?;
                    let Ok(frame) = timeout(SILENCE_TIME, self.connection.next()).await else {
                        return Ok(None);
                    };
                    frame.map_err(explained)?
                }
            };
            self.ahead_bytes += frame.body.len();
            self.ahead.push_back((frame, None));
        }
        Ok(self.ahead.get_mut(skipped))
    }
}

/// The only undefined object that a stream can report is its publication.
fn explained(fault: Fault) -> Fault {
    if fault.has_code("42704") { no_publication() } else { fault }
}

pub(super) fn no_publication() -> Fault {
    let remedy = "name the earlier publication, or stop the connector, drop its slot, delete its offsets and resume it";
    Fault::lasting("the publication did not exist at the time of the next change", remedy)
}
