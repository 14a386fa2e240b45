//! What the receipts say about the letters of a group, and how a run takes over from an interrupted one: pure rules.

use serde::{Deserialize, Serialize};
use types::TopicPartition;

use super::letter_set::{LetterRange, LetterSet};

/// How long a leader is trusted to recognize a repeated batch. `producer.id.expiration.ms` is a day by default, but it may have been
/// lowered, and reading it would need a right on the cluster.
const REPEATABLE_MS: u64 = 3_600_000;

/// The value of a record in the topic of receipts, as JSON. Only `topic_id` and `letters` are required.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Receipt {
    /// The id of the topic of dead letters.
    pub(super) topic_id: String,
    /// The letters whose records are acknowledged.
    pub(super) letters: LetterSet,
    /// The group that the following fields apply to.
    pub(super) group: Option<String>,
    /// The batches that the run is about to send.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) announced: Vec<Announcement>,
    /// Announced letters whose records are certainly not written.
    #[serde(default, skip_serializing_if = "LetterSet::is_empty")]
    pub(super) unsent: LetterSet,
    /// In the last receipt of a run: the ranges of letters that the run has gone through.
    #[serde(default, skip_serializing_if = "LetterSet::is_empty")]
    pub(super) finished: LetterSet,
}

/// A batch, with all that a later run needs to find or to repeat it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Announcement {
    pub(super) letters: LetterSet,
    /// The number of records. Several letters may name one record.
    pub(super) records: usize,
    pub(super) topic: String,
    pub(super) topic_id: String,
    pub(super) partition: i32,
    /// The end of the partition before the batch was sent.
    pub(super) offset_min: i64,
    /// No other batch in the partition has this id.
    pub(super) producer_id: i64,
    pub(super) timestamp_ms: i64,
}

/// What the partition shows of an announced batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trace {
    Found,
    /// The batch is not below the high watermark. It may still be on its way.
    Absent,
    /// The user may not read the partition, or records are deleted where the batch would be.
    Hidden,
    /// The topic was deleted, and with it the leader's memory of the producer id.
    TopicGone,
}

/// What a run does about an announced batch without a receipt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Remedy {
    /// Write the missing receipt.
    Confirm,
    /// Send the batch with the announced producer id: the leader drops it if it has the first one.
    Repeat,
    /// Let the letters wait like any others.
    Withdraw,
    /// Send nothing, and tell the user.
    Report,
}

impl Announcement {
    pub(super) fn destination(&self) -> TopicPartition {
        TopicPartition::new(self.topic.as_str(), self.partition)
    }

    pub(super) fn remedy(&self, trace: Trace, now_ms: i64) -> Remedy {
        match trace {
            Trace::Found => Remedy::Confirm,
            Trace::Absent | Trace::Hidden if now_ms.abs_diff(self.timestamp_ms) < REPEATABLE_MS => {
                Remedy::Repeat
            }
            Trace::Absent => Remedy::Withdraw,
            Trace::Hidden | Trace::TopicGone => Remedy::Report,
        }
    }
}

/// The result of replaying receipts.
#[derive(Default)]
pub(super) struct Journal {
    /// The letters that were sent back.
    pub(super) sent: LetterSet,
    /// The letters that were sent or announced by runs which have not finished.
    pub(super) unfinished: LetterSet,
    /// The announced batches without a result, each with its letters that no later receipt names.
    pub(super) open: Vec<Announcement>,
}

impl Journal {
    pub(super) fn replay(&mut self, receipt: Receipt, group: &str) {
        self.sent.add(&receipt.letters);
        self.close(&receipt.letters);
        if receipt.group.as_deref() != Some(group) {
            return;
        }
        self.close(&receipt.unsent);
        self.unfinished.add(&receipt.letters);
        self.unfinished.subtract(&receipt.unsent);
        self.unfinished.subtract(&receipt.finished);
        for batch in receipt.announced {
            self.close(&batch.letters);
            self.unfinished.add(&batch.letters);
            self.open.push(batch);
        }
    }

    /// Whether nobody knows if the record of this letter was written.
    pub(super) fn is_open(&self, letter: LetterRange) -> bool {
        self.open.iter().any(|batch| batch.letters.overlap(letter).is_some())
    }

    fn close(&mut self, letters: &LetterSet) {
        self.open.iter_mut().for_each(|batch| batch.letters.subtract(letters));
        self.open.retain(|batch| !batch.letters.is_empty());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(names: &str) -> LetterSet {
        names.split(' ').map(|name| name.parse().expect("a range")).collect()
    }

    #[test]
    fn a_batch_is_open_until_a_receipt_gives_its_result() {
        let mut journal = Journal::default();
        let of = |group: &str| Receipt { group: Some(group.to_owned()), ..Receipt::default() };
        let batch = |names| Announcement { letters: set(names), ..Announcement::default() };
        let minimal = serde_json::from_str(r#"{"topic_id":"","letters":["0:0"]}"#).expect("a receipt");
        // The letters that are sent, unfinished and open.
        for (receipt, expected) in [
            (minimal, ["0:0", "", ""]),
            (
                Receipt { announced: ["0:1-2", "0:3", "0:4"].map(batch).into(), ..of("g") },
                ["0:0", "0:1-4", "0:1-4"],
            ),
            (Receipt { letters: set("0:1-2"), unsent: set("0:3"), ..of("g") }, ["0:0-2", "0:1-2 0:4", "0:4"]),
            (Receipt { finished: set("0:0-"), ..of("others") }, ["0:0-2", "0:1-2 0:4", "0:4"]),
            (Receipt { finished: set("0:2-"), ..of("g") }, ["0:0-2", "0:1", "0:4"]),
        ] {
            journal.replay(receipt, "g");
            let open: LetterSet = journal.open.iter().flat_map(|it| it.letters.ranges()).collect();
            assert_eq!([&journal.sent, &journal.unfinished, &open].map(|it| it.names().join(" ")), expected);
        }
    }

    #[test]
    fn a_batch_is_repeated_only_while_its_leader_would_recognize_it() {
        use Remedy::*;
        let traces = [Trace::Found, Trace::Absent, Trace::Hidden, Trace::TopicGone];
        let after = |age_ms| traces.map(|trace| Announcement::default().remedy(trace, age_ms));
        assert_eq!(after(3_599_999), [Confirm, Repeat, Repeat, Report]);
        assert_eq!(after(3_600_000), [Confirm, Withdraw, Report, Report]);
    }
}
