//! The new offset of a group: pure arithmetic.

use std::collections::BTreeMap;

use operations::arguments::topic_partition;
use types::{PartitionIndex, TopicPartition};

use super::plan::Plan;

/// The target that the options describe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Earliest,
    Latest,
    Offset(i64),
    /// Relative to the committed offset; back if negative.
    Shift(i64),
    /// The first record at or after this time, in milliseconds since 1970.
    Time(i64),
    /// The committed offset: corrects offsets that are out of range, and creates a plan for `--from-file`.
    Current,
    Listed(Plan),
}

/// The offsets of a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Known {
    pub(super) committed: Option<i64>,
    pub(super) earliest: i64,
    pub(super) latest: i64,
    /// The offset for [`Target::Time`]; `None` if every record is older.
    pub(super) at_time: Option<i64>,
}

impl Target {
    /// The same offsets for each of the groups.
    pub(super) fn for_each(groups: &[String], offsets: &BTreeMap<TopicPartition, i64>) -> Self {
        Self::Listed(groups.iter().map(|group| (group.clone(), offsets.clone())).collect())
    }

    /// The offset to commit, within the range of the log; `None` if the partition does not change.
    pub(super) fn offset(&self, group: &str, partition: &TopicPartition, known: Known) -> Option<i64> {
        let wanted = match self {
            Self::Earliest => known.earliest,
            Self::Latest => known.latest,
            Self::Offset(offset) => *offset,
            Self::Shift(by) => known.committed?.saturating_add(*by),
            Self::Time(_) => known.at_time.unwrap_or(known.latest),
            // As in Kafka's tool: a group without a committed offset is at the end.
            Self::Current => known.committed.unwrap_or(known.latest),
            Self::Listed(plan) => *plan.get(group)?.get(partition)?,
        };
        Some(wanted.clamp(known.earliest, known.latest.max(known.earliest)))
    }
}

/// `topic` or `topic:0,1`: a topic, and its partitions if not all are meant.
///
/// # Errors
/// Describes the expected form.
pub(super) fn topic_and_partitions(text: &str) -> Result<(String, Option<Vec<PartitionIndex>>), String> {
    let Some((topic, numbers)) = text.split_once(':') else { return Ok((text.to_owned(), None)) };
    let numbers: Result<Vec<PartitionIndex>, _> =
        numbers.split(',').map(|number| number.trim().parse().map(PartitionIndex)).collect();
    match numbers {
        Ok(numbers) if !topic.is_empty() => Ok((topic.to_owned(), Some(numbers))),
        _ => Err("expected TOPIC or TOPIC:PARTITION,PARTITION".to_owned()),
    }
}

/// Parses the value of `--to-offset`.
pub(super) fn offset(text: &str) -> Result<i64, &'static str> {
    text.trim().parse().ok().filter(|it| *it >= 0).ok_or("expected an offset, which is 0 or more")
}

/// Parses the value of `--set`.
pub(super) fn partition_and_offset(text: &str) -> Result<(TopicPartition, i64), String> {
    let parse = || {
        let (partition, offset) = text.split_once('=')?;
        Some((topic_partition::parse(partition.trim()).ok()?, self::offset(offset).ok()?))
    };
    parse().ok_or_else(|| "expected a partition and its offset, such as orders-0=42".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn partition() -> TopicPartition {
        TopicPartition::new("t", PartitionIndex(1))
    }

    #[test]
    fn targets_stay_within_the_log() {
        let known = Known { committed: Some(50), earliest: 10, latest: 100, at_time: Some(70) };
        let check = |target: Target, expected| {
            assert_eq!(target.offset("g", &partition(), known), expected, "{target:?}");
        };
        check(Target::Earliest, Some(10));
        check(Target::Latest, Some(100));
        check(Target::Offset(42), Some(42));
        check(Target::Offset(5), Some(10));
        check(Target::Offset(500), Some(100));
        check(Target::Shift(-20), Some(30));
        check(Target::Shift(-1000), Some(10));
        check(Target::Shift(i64::MAX), Some(100));
        check(Target::Time(0), Some(70));
        check(Target::Current, Some(50));
        let listed = |group: &str| Plan::from([(group.to_owned(), BTreeMap::from([(partition(), 60)]))]);
        check(Target::Listed(listed("g")), Some(60));
        check(Target::Listed(listed("another")), None);
    }

    #[test]
    fn an_offset_that_was_never_committed_is_not_shifted() {
        let known = Known { committed: None, earliest: 10, latest: 100, at_time: None };
        assert_eq!(Target::Shift(1).offset("g", &partition(), known), None);
        assert_eq!(Target::Current.offset("g", &partition(), known), Some(100));
        assert_eq!(Target::Time(0).offset("g", &partition(), known), Some(100), "every record is older");
    }

    #[test]
    fn a_partition_is_named_with_its_offset() {
        assert_eq!(partition_and_offset("t-1 = 7"), Ok((partition(), 7)));
        for typed in ["t-1", "t=7", "t-1=", "t-1=-7", "t-1=7=8"] {
            assert!(partition_and_offset(typed).is_err(), "{typed}");
        }
    }

    #[test]
    fn topics_are_named_whole_or_by_partition() {
        assert_eq!(topic_and_partitions("t"), Ok(("t".to_owned(), None)));
        let some = Some(vec![PartitionIndex(0), PartitionIndex(2)]);
        assert_eq!(topic_and_partitions("t:0,2"), Ok(("t".to_owned(), some)));
        for typed in [":0", "t:", "t:x"] {
            assert!(topic_and_partitions(typed).is_err(), "{typed}");
        }
    }
}
