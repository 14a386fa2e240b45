//! The records and bytes that cuts take from logs.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::OffsetSpec;
use terminal::output::words;
use types::{Offset, TopicPartition};

use crate::extent::Extent;

/// The number of topics that a warning names.
const TOPICS_NAMED_MAX: usize = 5;

/// The part at the beginning of a log that is deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cut {
    All,
    Before(Offset),
    /// The records before the offset that ListOffsets finds; all records if it finds none.
    BeforeListed(OffsetSpec),
    /// The oldest records, until the log has this size in bytes.
    ToSize(i64),
}

/// The log of a partition.
#[derive(Clone, Copy, Debug)]
pub(super) struct Log {
    pub(super) extent: Extent,
    /// The size of one replica, with its part in remote storage; `None` if it is not known.
    pub(super) bytes: Option<i64>,
}

/// The sum of the losses of some partitions.
#[derive(Debug, Default)]
pub(super) struct Amount {
    /// The offsets that are deleted in each measured partition.
    pub(super) deleted: BTreeMap<TopicPartition, Extent>,
    topics: BTreeSet<String>,
    records: i64,
    bytes: i64,
    lacks_sizes: bool,
    unmeasured_partitions: usize,
}

impl Log {
    /// Whether `cut` takes a part of the log, and leaves another.
    pub(super) fn is_split_by(self, cut: Cut) -> bool {
        let is_part = |records: i64| records < self.extent.records() || matches!(cut, Cut::ToSize(1..));
        self.records_in(cut).is_some_and(|records| records > 0 && is_part(records))
    }

    /// The number of records that `cut` takes; `None` if it is not known.
    fn records_in(self, cut: Cut) -> Option<i64> {
        let all = self.extent.records();
        Some(match cut {
            _ if all == 0 => 0,
            Cut::All => all,
            // Brokers refuse an offset after the end.
            Cut::Before(end) if end > self.extent.end => 0,
            Cut::Before(end) => Extent { end, ..self.extent }.records(),
            Cut::ToSize(kept) if self.bytes? <= kept => 0,
            Cut::ToSize(kept) => all - scaled(all, kept, self.bytes?),
            Cut::BeforeListed(_) => return None,
        })
    }
}

impl Amount {
    /// Adds the loss of a partition. `log` is `None` if the leader has not answered.
    pub(super) fn add(&mut self, partition: &TopicPartition, log: Option<Log>, cut: Cut) {
        match log.and_then(|log| Some((log, log.records_in(cut)?))) {
            Some((_, 0)) => return,
            Some((log, records)) => {
                let deleted = Extent { end: log.extent.begin.plus(records), ..log.extent };
                self.deleted.insert(partition.clone(), deleted);
                self.records = self.records.saturating_add(records);
                // Brokers report only the size of a whole log, so all records count as equally large.
                self.bytes =
                    self.bytes.saturating_add(scaled(log.bytes.unwrap_or(0), records, log.extent.records()));
                self.lacks_sizes |= log.bytes.is_none();
            }
            None => self.unmeasured_partitions += 1,
        }
        self.topics.insert(partition.topic.to_string());
    }

    /// `3 records (about 85 B) of topic orders`; `None` if nothing is lost.
    pub(super) fn in_words(&self) -> Option<String> {
        let named = Vec::from_iter(self.topics.iter().take(TOPICS_NAMED_MAX).map(String::as_str)).join(", ");
        let topics = match self.topics.len() {
            0 => return None,
            1 => format!("topic {named}"),
            2..=TOPICS_NAMED_MAX => format!("the topics {named}"),
            count => format!("the topics {named} and {} more", count - TOPICS_NAMED_MAX),
        };
        let size = if self.lacks_sizes {
            "size unknown".to_owned()
        } else {
            format!("about {}", words::bytes(self.bytes))
        };
        let known = format!("{} ({size})", words::counted(self.records, "record"));
        let unknown = format!(
            "an unknown number of records in {}",
            words::counted(self.unmeasured_partitions, "partition")
        );
        Some(match (self.records, self.unmeasured_partitions) {
            (_, 0) => format!("{known} of {topics}"),
            (0, _) => format!("{unknown} of {topics}"),
            _ => format!("{known} and {unknown} of {topics}"),
        })
    }
}

/// `value * part / whole`, without an overflow.
pub(super) fn scaled(value: i64, part: i64, whole: i64) -> i64 {
    i64::try_from(i128::from(value) * i128::from(part) / i128::from(whole.max(1))).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(bytes: Option<i64>) -> Option<Log> {
        Some(Log { extent: Extent { begin: Offset(10), end: Offset(20) }, bytes })
    }

    fn told(logs: &[Option<Log>], cut: Cut) -> String {
        let mut amount = Amount::default();
        logs.iter().for_each(|log| amount.add(&TopicPartition::new("t", 0), *log, cut));
        amount.in_words().unwrap_or_default()
    }

    #[test]
    fn a_cut_takes_its_share_of_the_bytes() {
        let logs = [log(Some(400)); 2];
        assert_eq!(told(&logs, Cut::All), "20 records (about 800 B) of topic t");
        assert_eq!(told(&logs, Cut::Before(Offset(11))), "2 records (about 80 B) of topic t");
        assert_eq!(told(&logs, Cut::ToSize(120)), "14 records (about 560 B) of topic t");
        for harmless in [Cut::Before(Offset(3)), Cut::Before(Offset(21)), Cut::ToSize(400)] {
            assert_eq!(told(&logs, harmless), "");
        }
    }

    #[test]
    fn what_is_not_known_does_not_count_as_nothing() {
        let unknown = "an unknown number of records in 1 partition of topic t";
        assert_eq!(told(&[log(None)], Cut::ToSize(1)), unknown);
        assert_eq!(told(&[log(None), None], Cut::All), format!("10 records (size unknown) and {unknown}"));
    }
}
