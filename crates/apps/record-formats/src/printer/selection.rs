//! `--pattern` and `--condition`: which records are printed, judged as events.

use std::fmt::Display;

use event_rules::{Condition, Matcher, Pattern, Record, TooCostly};
use record::RecordView;
use terminal::failure::Failure;
use types::TopicPartition;

use crate::filter::check_headers;

/// A pattern, and a condition for the events that match it.
pub struct Selection {
    matcher: Matcher,
    condition: Option<Condition>,
}

impl Selection {
    /// `None` without both.
    pub fn of(pattern: Option<Pattern>, condition: Option<Condition>) -> Option<Self> {
        (pattern.is_some() || condition.is_some())
            .then(|| Self { matcher: Matcher::new([&pattern.unwrap_or_default()]), condition })
    }

    /// Fails for a record that cannot be judged, because the output would look complete without it.
    pub(super) fn wants(&self, place: &TopicPartition, record: &RecordView<'_>) -> Result<bool, Failure> {
        let (topic, partition, offset) = (&*place.topic, place.partition.0, record.offset.0);
        let failed = |reason: &dyn Display| {
            Failure::runtime("rule", reason).about(format!("offset {offset} of {place}"))
        };
        check_headers(partition, record)?;
        let headers = &Vec::from_iter(record.headers.iter().map(|header| (header.key, header.value)));
        let RecordView { timestamp: timestamp_ms, key, value, .. } = *record;
        let record = Record { topic, partition, offset, timestamp_ms, key, value, headers };
        let event = record.event();
        let found = self.matcher.find(&event).map_err(|error| failed(&error))?;
        match &self.condition {
            _ if !found.undecided.is_empty() => Err(failed(&TooCostly)),
            Some(condition) if !found.matched.is_empty() => condition.holds(&event).map_err(|error| {
                failed(&format!("the condition: {error}"))
                    .with("--pattern or has() can leave out such records")
            }),
            _ => Ok(!found.matched.is_empty()),
        }
    }
}
