//! What is sent for a dead letter, or why nothing is.

use super::letter::Letter;
use operations::log_reader::Record;

/// Why a letter is not sent back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("its headers name no record")]
    Malformed,
    #[error("the topic or the partition no longer exists")]
    NoPartition,
    #[error("retention or a user has deleted the original")]
    Deleted,
    #[error("compaction has removed the original, or its transaction was aborted")]
    Removed,
    #[error("the original is in or after an open transaction")]
    Undecided,
    #[error("the log ends before the original: the topic was recreated, or has lost records")]
    AfterEnd,
    #[error("the partition has other records than when the letter was written: the topic was recreated")]
    Replaced,
    #[error("the group has no offset in the partition")]
    NotRead,
    #[error("the topic is compacted, and the record might replace a newer value of its key")]
    Compacted,
    #[error("the topic may be compacted: this user cannot see its settings")]
    UnknownPolicy,
    #[error("an interrupted run may have sent it; --again sends it anyway")]
    Unconfirmed,
}

/// What is known about the partition that a letter names.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Source {
    /// Whether the group has an offset there.
    pub(super) is_read: bool,
    /// `None` if the cluster does not say.
    pub(super) is_compacted: Option<bool>,
    /// The time of its first record.
    pub(super) first_ms: Option<i64>,
}

/// What is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Content {
    Original(Record),
    /// The key and the value of the letter.
    Copy,
}

/// The options that matter.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Rules {
    /// `--force`.
    pub(super) is_forced: bool,
    /// `--to` names another topic.
    pub(super) is_redirected: bool,
}

impl Rules {
    /// `found` is the record at the offset that the letter names.
    pub(super) fn decide(
        self,
        letter: &Letter,
        source: Source,
        found: Result<Record, Obstacle>,
    ) -> Result<Content, Obstacle> {
        let content = match found.and_then(|record| self.identify(letter, source, record)) {
            Ok(record) => Content::Original(record),
            Err(obstacle) if !letter.has_copy() => return Err(obstacle),
            Err(obstacle @ Obstacle::NoPartition) if !self.is_redirected => return Err(obstacle),
            // The copy would revive a record that was overwritten, or never committed.
            Err(obstacle @ (Obstacle::Removed | Obstacle::Undecided)) if !self.is_forced => {
                return Err(obstacle);
            }
            Err(_) => Content::Copy,
        };
        match content {
            _ if self.is_forced => Ok(content),
            Content::Copy if self.is_redirected => Ok(content),
            // Otherwise a writer of letters could read and write any topic with the rights of this user.
            _ if !source.is_read => Err(Obstacle::NotRead),
            _ if self.is_redirected => Ok(content),
            _ if source.is_compacted.ok_or(Obstacle::UnknownPolicy)? => Err(Obstacle::Compacted),
            _ => Ok(content),
        }
    }

    /// A letter has no id of the topic, so its copy or its time has to show that the topic is still the same. The clock of a producer
    /// may be ahead of the broker's: a record that is newer than its letter counts if the partition is older.
    fn identify(self, letter: &Letter, source: Source, record: Record) -> Result<Record, Obstacle> {
        let is_same = match letter.has_copy() {
            true => (&record.key, &record.value) == (&letter.record.key, &letter.record.value),
            false => {
                self.is_forced
                    || record.timestamp_ms.min(source.first_ms.unwrap_or(i64::MAX))
                        <= letter.record.timestamp_ms
            }
        };
        if is_same { Ok(record) } else { Err(Obstacle::Replaced) }
    }
}

#[cfg(test)]
mod tests {
    use super::Obstacle::*;
    use super::*;
    use crate::group::dead_letters::letter::Writer;

    const SOURCE: Source = Source { is_read: true, is_compacted: Some(false), first_ms: Some(0) };
    const ORIGINAL: Result<&str, Obstacle> = Ok("original");
    const COPY: Result<&str, Obstacle> = Ok("copy");

    /// For a letter of the time 10 and a record `a` of the time `found`: without options, with `--to`, and with `--force`.
    fn verdicts(
        copy: Option<&str>,
        source: Source,
        found: Result<i64, Obstacle>,
    ) -> [Result<&'static str, Obstacle>; 3] {
        let record = |timestamp_ms, value: Option<&str>| Record {
            timestamp_ms,
            value: value.map(Vec::from),
            ..Record::default()
        };
        let letter = Letter { partition: 0, writer: Writer::Broker, record: record(10, copy) };
        [(false, false), (true, false), (false, true)].map(|(is_redirected, is_forced)| {
            let content = Rules { is_forced, is_redirected }.decide(
                &letter,
                source,
                found.map(|ms| record(ms, Some("a"))),
            )?;
            if content == Content::Copy { COPY } else { ORIGINAL }
        })
    }

    #[test]
    fn the_copy_stands_in_for_an_original_that_is_gone_but_not_for_one_that_was_withdrawn() {
        assert_eq!(verdicts(Some("a"), SOURCE, Ok(5)), [ORIGINAL; 3]);
        for gone in [Deleted, AfterEnd] {
            assert_eq!(verdicts(None, SOURCE, Err(gone)), [Err(gone); 3]);
            assert_eq!(verdicts(Some("a"), SOURCE, Err(gone)), [COPY; 3]);
        }
        for withdrawn in [Removed, Undecided] {
            assert_eq!(verdicts(Some("a"), SOURCE, Err(withdrawn)), [Err(withdrawn), Err(withdrawn), COPY]);
        }
        assert_eq!(
            verdicts(Some("a"), Source::default(), Err(NoPartition)),
            [Err(NoPartition), COPY, Err(NoPartition)]
        );
    }

    #[test]
    fn a_record_of_a_later_topic_is_not_the_original() {
        assert_eq!(verdicts(None, SOURCE, Ok(12)), [ORIGINAL; 3], "the clock of its producer is ahead");
        assert_eq!(
            verdicts(None, Source { first_ms: Some(11), ..SOURCE }, Ok(12)),
            [Err(Replaced), Err(Replaced), ORIGINAL]
        );
        assert_eq!(verdicts(Some("b"), SOURCE, Ok(5)), [COPY; 3]);
    }

    #[test]
    fn foreign_and_compacted_topics_need_force() {
        let foreign = Source { is_read: false, ..SOURCE };
        assert_eq!(verdicts(None, foreign, Ok(5)), [Err(NotRead), Err(NotRead), ORIGINAL]);
        assert_eq!(verdicts(Some("b"), foreign, Ok(5)), [Err(NotRead), COPY, COPY]);
        for (is_compacted, obstacle) in [(Some(true), Compacted), (None, UnknownPolicy)] {
            assert_eq!(
                verdicts(None, Source { is_compacted, ..SOURCE }, Ok(5)),
                [Err(obstacle), ORIGINAL, ORIGINAL]
            );
        }
    }
}
