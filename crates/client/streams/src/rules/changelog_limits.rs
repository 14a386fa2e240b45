//! What brokers have refused in changelogs. A task cannot take back a row, so it has to know the limit when it repeats its work.
//!
//! The limits are learnt, because reading them needs another right, and they depend on compression and on the clock of the broker.

use std::ops::RangeInclusive;
use std::time::Duration;

use client::ClientError;
use tokio::time::Instant;
use types::{ErrorCode, TopicName};

/// A time stops being too far ahead, and an operator can raise a limit.
const LIFETIME: Duration = Duration::from_secs(60);

/// What a broker checks of a record.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Measures {
    pub bytes: usize,
    pub timestamp: i64,
}

#[derive(Debug, Default)]
pub(crate) struct ChangelogLimits(Vec<Limit>);

/// The records with at least `bytes_min` and one of `times` are refused.
#[derive(Debug)]
struct Limit {
    topic: TopicName,
    bytes_min: usize,
    times: RangeInclusive<i64>,
    error: ClientError,
    until: Instant,
}

impl ChangelogLimits {
    /// The error that a broker would answer. The clock is read only if a limit fits.
    pub fn objection(
        &self,
        topic: &str,
        record: Measures,
        now: impl Fn() -> Instant,
    ) -> Option<&ClientError> {
        let fits = |it: &&Limit| {
            record.bytes >= it.bytes_min && it.times.contains(&record.timestamp) && *it.topic == *topic
        };
        self.0.iter().filter(fits).find(|limit| now() < limit.until).map(|limit| &limit.error)
    }

    /// A broker has refused this record alone. Returns whether that shows a new limit.
    pub fn learn(
        &mut self,
        topic: &str,
        record: Measures,
        error: &ClientError,
        now: Instant,
        now_ms: i64,
    ) -> bool {
        let (bytes_min, times) = match error.code() {
            _ if self.objection(topic, record, || now).is_some() => return false,
            Some(ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge) => (record.bytes, 0..=i64::MAX),
            Some(ErrorCode::InvalidTimestamp) if record.timestamp > now_ms => {
                (0, record.timestamp..=i64::MAX)
            }
            Some(ErrorCode::InvalidTimestamp) => (0, 0..=record.timestamp),
            _ => return false,
        };
        self.0.retain(|limit| now < limit.until);
        self.0.push(Limit {
            topic: topic.into(),
            bytes_min,
            times,
            error: error.clone(),
            until: now + LIFETIME,
        });
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_holds_for_worse_records_of_its_topic_and_then_ends() {
        let now = Instant::now();
        let record = |(bytes, timestamp)| Measures { bytes, timestamp };
        for (code, [better, refused, worse]) in [
            (ErrorCode::MessageTooLarge, [(8, 50), (9, 50), (10, 1)]),
            (ErrorCode::InvalidTimestamp, [(9, 89), (9, 90), (1, 91)]),
            (ErrorCode::InvalidTimestamp, [(9, 11), (9, 10), (1, 9)]),
        ] {
            let mut limits = ChangelogLimits::default();
            let error = ClientError::server("Produce", code);
            assert_eq!(
                [refused, worse].map(|it| limits.learn("a", record(it), &error, now, 50)),
                [true, false]
            );
            let cases =
                [("a", refused, now), ("a", better, now), ("b", worse, now), ("a", worse, now + LIFETIME)];
            let found = cases.map(|(topic, it, now)| limits.objection(topic, record(it), || now).is_some());
            assert_eq!(found, [true, false, false, false]);
        }
    }
}
