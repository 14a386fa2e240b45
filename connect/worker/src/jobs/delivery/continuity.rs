//! Notices that the consumer has moved a position by `auto.offset.reset`, or after a truncation. Otherwise each poll begins where the
//! last one has ended, also with compaction and transactions.

use std::ops::Range;

use client::consumer::Consumer;
use client::{Offset, TopicPartition};
use connector::{Notices, Positions};

pub(super) struct Continuity {
    /// Where reading should continue: at the committed offset, at that of a seek, or behind the last poll.
    pub(super) expected: Positions,
    notices: Notices,
}

impl Continuity {
    pub(super) fn new(notices: Notices) -> Self {
        Self { expected: Positions::new(), notices }
    }

    /// The consumer has read these offsets.
    pub(super) fn follow(&mut self, partition: &TopicPartition, Range { start, end }: Range<Offset>) {
        let expected = self.expected.insert(partition.clone(), end).unwrap_or(start);
        if start > expected {
            let place = format!("{partition}, reset from {expected} to {start}");
            self.notices.dropped(
                "offsets that expired before the sink read them",
                start.0.abs_diff(expected.0),
                place,
            );
        } else if start < expected {
            let text =
                format!("the log has lost its end, so the offset was reset from {expected} to {start}");
            self.notices.warn(&partition.to_string(), text);
        }
    }

    /// Finds the resets that no record has followed.
    pub(super) fn check(&mut self, consumer: &Consumer) {
        for (partition, position) in consumer.positions() {
            if self.expected.contains_key(&partition) {
                self.follow(&partition, position.offset..position.offset);
            }
        }
    }
}
