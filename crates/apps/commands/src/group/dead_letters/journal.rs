//! What the receipts say about the letters of a group, and how a run takes over from an interrupted one: pure rules.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use types::TopicPartition;

use super::letter_set::{LetterRange, LetterSet};

/// The longest time for which a leader is trusted to recognize a repeated batch. `producer.id.expiration.ms` is a day by default, but it may
/// have been lowered, and reading it needs a right on the cluster.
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
    /// With `announced`: the end of the topic of receipts when the run began. The run has chosen its letters without the later receipts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) began_at: Option<i64>,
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
    /// The user may not read the partition, or retention or compaction may have removed records where the batch would be.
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

    /// Whether the batch could have been in these offsets, which have no records now.
    pub(super) fn fits_into(&self, gap: Range<i64>) -> bool {
        usize::try_from(gap.end.saturating_sub(gap.start)).is_ok_and(|offsets| offsets >= self.records)
    }

    /// `expiration_ms` is the brokers' `producer.id.expiration.ms`, if it is known. Half of it is left as a margin for clocks and retries.
    pub(super) fn remedy(&self, trace: Trace, now_ms: i64, expiration_ms: Option<u64>) -> Remedy {
        let age_ms = now_ms.abs_diff(self.timestamp_ms);
        match trace {
            Trace::Found => Remedy::Confirm,
            Trace::Hidden if expiration_ms.is_some_and(|it| age_ms >= it / 2) => Remedy::Report,
            Trace::Absent | Trace::Hidden if age_ms < REPEATABLE_MS => Remedy::Repeat,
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
    /// In the order of their offsets.
    claims: Vec<Claim>,
}

/// The letters in consecutive announcements with the same `began_at`, except those that are certainly not written.
struct Claim {
    began_at: Option<i64>,
    /// The offset of the last of these announcements.
    offset: i64,
    letters: LetterSet,
}

impl Journal {
    /// Applies the receipt at `offset` of the topic of receipts.
    pub(super) fn replay(&mut self, offset: i64, receipt: Receipt, group: &str) {
        self.sent.add(&receipt.letters);
        self.close(&receipt.letters);
        if receipt.group.as_deref() != Some(group) {
            return;
        }
        self.close(&receipt.unsent);
        self.unfinished.add(&receipt.letters);
        self.unfinished.subtract(&receipt.unsent);
        self.unfinished.subtract(&receipt.finished);
        if !receipt.unsent.is_empty() {
            self.claims.iter_mut().for_each(|claim| claim.letters.subtract(&receipt.unsent));
        }
        if receipt.announced.is_empty() || !self.claim(offset, &receipt) {
            return;
        }
        for batch in receipt.announced {
            self.close(&batch.letters);
            self.unfinished.add(&batch.letters);
            self.open.push(batch);
        }
    }

    /// Decides between runs at the same time: the first announcement of a letter wins. Returns false if one of the receipt's letters has
    /// been announced since the receipt's run began. All batches of the receipt are then void, and its run does not send them.
    fn claim(&mut self, offset: i64, receipt: &Receipt) -> bool {
        let began_at = receipt.began_at;
        let mut letters: LetterSet = receipt.announced.iter().flat_map(|it| it.letters.ranges()).collect();
        let mut unseen = self.claims.iter().rev().take_while(|it| it.offset >= began_at.unwrap_or(offset));
        if unseen.any(|it| !letters.intersection(&it.letters).is_empty()) {
            return false;
        }
        if let Some(mut last) = self.claims.pop_if(|it| it.began_at == began_at) {
            last.letters.add(&letters);
            letters = last.letters;
        }
        self.claims.push(Claim { began_at, offset, letters });
        true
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
            journal.replay(0, receipt, "g");
            let open: LetterSet = journal.open.iter().flat_map(|it| it.letters.ranges()).collect();
            assert_eq!([&journal.sent, &journal.unfinished, &open].map(|it| it.names().join(" ")), expected);
        }
    }

    #[test]
    fn a_batch_is_repeated_only_while_its_leader_would_recognize_it() {
        use Remedy::*;
        let traces = [Trace::Found, Trace::Absent, Trace::Hidden, Trace::TopicGone];
        let after = |age_ms| traces.map(|trace| Announcement::default().remedy(trace, age_ms, None));
        assert_eq!(after(3_599_999), [Confirm, Repeat, Repeat, Report]);
        assert_eq!(after(3_600_000), [Confirm, Withdraw, Report, Report]);
        let after = |age_ms| traces.map(|trace| Announcement::default().remedy(trace, age_ms, Some(60_000)));
        assert_eq!(after(29_999), [Confirm, Repeat, Repeat, Report]);
        assert_eq!(after(30_000), [Confirm, Repeat, Report, Report]);
    }

    #[test]
    fn a_gap_hides_only_a_batch_that_fits_into_it() {
        let batch = Announcement { records: 2, ..Announcement::default() };
        assert_eq!([4, 5, 6, 7].map(|end| batch.fits_into(5..end)), [false, false, false, true]);
    }

    #[test]
    fn of_runs_at_the_same_time_the_first_to_announce_a_letter_sends_it() {
        let mut journal = Journal::default();
        for (offset, began_at, names, expected) in [
            (0, 0, "0:0-1", &[0][..]),
            (1, 0, "0:1-2", &[0]),
            (2, 0, "0:2", &[0, 2]),
            (3, 3, "0:0-1", &[2, 3]),
        ] {
            let announced =
                vec![Announcement { letters: set(names), producer_id: offset, ..Announcement::default() }];
            let (group, began_at) = (Some("g".to_owned()), Some(began_at));
            journal.replay(offset, Receipt { group, announced, began_at, ..Receipt::default() }, "g");
            assert_eq!(Vec::from_iter(journal.open.iter().map(|it| it.producer_id)), expected);
        }
    }
}
