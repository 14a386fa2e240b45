//! The parameters of the route that reads.

use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::time::Duration;

use client::consumer::IsolationLevel;
use record_formats::{datetime, duration};
use types::{Offset, PartitionIndex};

use super::cursor::Cursor;
use crate::call::Call;
use crate::error::{ApiError, Code, Result};

/// A longer time is a mistake, and could overflow a deadline.
const WAIT_MAX: Duration = Duration::from_secs(86_400);

/// Where reading begins in each partition.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Start {
    Earliest,
    Latest,
    At(Offset),
    /// This many offsets before the end.
    Last(i64),
    /// Milliseconds since 1970.
    Time(i64),
    After(Cursor),
}

/// When a response ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wait {
    /// After the records that exist. If there are none, the first ones are awaited for this time.
    UpTo(Duration),
    Forever,
}

pub(super) struct Options {
    pub(super) start: Start,
    /// Empty means all, also those that are added later.
    pub(super) partitions: BTreeSet<PartitionIndex>,
    pub(super) isolation: IsolationLevel,
    pub(super) limit: Option<usize>,
    pub(super) wait: Wait,
}

impl Options {
    pub(super) fn read(call: &Call, default_wait: Wait) -> Result<Self> {
        let query = &call.query;
        // A browser repeats its first URL after a break, so the header wins.
        let start =
            match call.request.header("last-event-id").filter(|id| !id.is_empty()).or(query.get("after")) {
                Some(id) => Start::After(
                    Cursor::parse(id)
                        .ok_or_else(|| expected("after or Last-Event-ID", "a cursor of this API"))?,
                ),
                None => Start::parse(query.get("from").unwrap_or("earliest"), io::Clock::System.now_ms())
                    .ok_or_else(|| {
                        expected(
                            "from",
                            "earliest, latest, an offset, -COUNT, an age such as -10m, or a time",
                        )
                    })?,
            };
        let indexes = query.all("partition").flat_map(|list| list.split(','));
        let partitions: Result<_, _> = indexes.map(|index| index.parse().map(PartitionIndex)).collect();
        Ok(Self {
            start,
            partitions: partitions.map_err(|_| expected("partition", "numbers"))?,
            isolation: match query.get("isolation") {
                None => call.user.settings().consumer.isolation_level,
                Some("read_committed") => IsolationLevel::ReadCommitted,
                Some("read_uncommitted") => IsolationLevel::ReadUncommitted,
                Some(_) => return Err(expected("isolation", "read_committed or read_uncommitted")),
            },
            limit: query.parsed("limit")?.map(NonZeroUsize::get),
            wait: match query.get("wait") {
                None => default_wait,
                Some("forever") => Wait::Forever,
                Some(text) => match duration::parse(text) {
                    Ok(time) if time <= WAIT_MAX => Wait::UpTo(time),
                    _ => return Err(expected("wait", "forever, or a duration such as 30s of at most a day")),
                },
            },
        })
    }
}

impl Start {
    fn parse(text: &str, now_ms: i64) -> Option<Self> {
        Some(match (text, text.parse::<i64>(), text.strip_prefix('-')) {
            ("earliest" | "beginning", ..) => Self::Earliest,
            ("latest" | "end", ..) => Self::Latest,
            (_, Ok(offset), None) => Self::At(Offset(offset)),
            (_, Ok(count), Some(_)) => Self::Last(count.saturating_neg()),
            (_, _, Some(age)) => {
                Self::Time((now_ms - i64::try_from(duration::parse(age).ok()?.as_millis()).ok()?).max(0))
            }
            // Brokers take negative times for special offsets.
            _ => Self::Time(datetime::parse_ms(text.trim_start_matches('@')).ok()?.max(0)),
        })
    }
}

pub(super) fn expected(name: &str, form: &str) -> ApiError {
    Code::BadRequest.because(format!("{name}: expected {form}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_is_an_offset_a_count_an_age_or_a_time() {
        let parsed =
            ["7", "-7", "-1m", "-9w", "1970-01-02", "soon", "-"].map(|text| Start::parse(text, 100_000));
        let starts = [
            Start::At(Offset(7)),
            Start::Last(7),
            Start::Time(40_000),
            Start::Time(0),
            Start::Time(86_400_000),
        ];
        assert_eq!((&parsed[..5], &parsed[5..]), (&starts.map(Some)[..], &[None, None][..]));
    }
}
