//! Which records match a search of the console.

use std::cell::{Cell, OnceCell};
use std::ops::Range;

use cel_filter::{EvaluationError, ParseError};
use event_rules::Condition;
use record::RecordView;
use terminal::failure::Failure;
use types::Offset;

use crate::text_search::TextSearch;

/// Two bytes make a header, and each takes far more in memory.
const HEADERS_MAX: usize = 10_000;

/// Fails for a record whose headers are too many to be copied.
pub fn check_headers(partition: i32, record: &RecordView<'_>) -> Result<(), Failure> {
    let text =
        || format!("partition {partition}, offset {}: more than {HEADERS_MAX} headers", record.offset.0);
    if record.headers.len() > HEADERS_MAX { Err(Failure::unparsed(text())) } else { Ok(()) }
}

/// The conditions of a search, as the user has typed them.
#[derive(Debug)]
pub struct Conditions<'a> {
    /// A text that the key, the value or a header contains, in upper or lower case.
    pub text: Option<&'a str>,
    /// The whole key.
    pub key: Option<&'a str>,
    /// `NAME` or `NAME=VALUE` of a header.
    pub header: Option<&'a str>,
    /// The timestamps, in milliseconds since 1970.
    pub times: Range<i64>,
    /// An expression in CEL about `event`, as in the conditions of commands and rules; or about `record`, as in kafbat's UI.
    pub expression: Option<&'a str>,
    /// The topic of the records, which an event has as its `source` and `type`.
    pub topic: &'a str,
}

#[derive(Debug)]
enum Expression {
    OfRecord(cel_filter::Filter),
    /// With the topic.
    OfEvent(Condition, String),
}

impl Expression {
    fn parse(text: &str, topic: &str) -> Result<Self, ParseError> {
        match (cel_filter::Filter::parse(text), Condition::parse(text)) {
            (Ok(filter), _) => Ok(Self::OfRecord(filter)),
            (Err(error), Err(_)) if !text.contains("event") => Err(error),
            (_, condition) => Ok(Self::OfEvent(condition?, topic.to_owned())),
        }
    }

    fn matches(&self, record: &cel_filter::Record<'_>) -> Result<bool, EvaluationError> {
        let cel_filter::Record { partition, offset, timestamp_ms, key, value, headers } = *record;
        match self {
            Self::OfRecord(filter) => filter.matches(record),
            Self::OfEvent(condition, topic) => condition.holds_for(&event_rules::Record {
                topic,
                partition,
                offset,
                timestamp_ms,
                key,
                value,
                headers,
            }),
        }
    }
}

/// A record matches if it meets all conditions.
#[derive(Debug)]
pub struct Filter {
    text: Option<TextSearch>,
    key: Option<String>,
    header: Option<(String, Option<String>)>,
    /// In milliseconds. The offsets of these times are not enough: timestamps need not rise.
    times: Range<i64>,
    expression: Option<Expression>,
    failed: Tally,
    skipped: Tally,
}

/// A number of records, and the reason why the first one was counted.
#[derive(Debug, Default)]
struct Tally(Cell<u64>, OnceCell<String>);

impl Tally {
    fn add(&self, reason: String) {
        self.0.update(|count| count + 1);
        self.1.get_or_init(|| reason);
    }

    fn get(&self) -> Option<(u64, &str)> {
        self.1.get().map(|reason| (self.0.get(), reason.as_str()))
    }
}

impl Filter {
    /// Compiles the conditions.
    ///
    /// # Errors
    /// If the text is too long, or the expression cannot be parsed.
    pub fn new(conditions: Conditions<'_>) -> Result<Self, Failure> {
        let header = |text: &str| match text.split_once('=') {
            Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
            None => (text.to_owned(), None),
        };
        let expression =
            conditions.expression.map(|text| Expression::parse(text, conditions.topic)).transpose();
        Ok(Self {
            text: conditions.text.map(TextSearch::new).transpose()?,
            key: conditions.key.map(str::to_owned),
            header: conditions.header.map(header),
            times: conditions.times,
            expression: expression.map_err(|error| Failure::unparsed(error).about("the expression"))?,
            failed: Tally::default(),
            skipped: Tally::default(),
        })
    }

    /// Whether a record meets all conditions. A record for which the expression has no result does not: it is counted in
    /// [`Self::failures`] or in [`Self::skipped`].
    pub fn wants(&self, partition: i32, record: &RecordView<'_>) -> bool {
        let headers = || record.headers.iter();
        let has_header = |(name, value): &(String, Option<String>)| {
            let is_value = |found| value.as_ref().is_none_or(|value| found == Some(value.as_bytes()));
            headers().any(|header| header.key == name.as_bytes() && is_value(header.value))
        };
        let has_text = |text: &TextSearch| {
            let of_headers = headers().flat_map(|header| [Some(header.key), header.value]);
            [record.value, record.key].into_iter().chain(of_headers).flatten().any(|bytes| text.is_in(bytes))
        };
        let is_wanted = self.times.contains(&record.timestamp)
            && self.key.as_ref().is_none_or(|key| record.key == Some(key.as_bytes()))
            && self.header.as_ref().is_none_or(has_header)
            && self.text.as_ref().is_none_or(has_text);
        let Some(expression) = self.expression.as_ref().filter(|_| is_wanted) else { return is_wanted };
        let RecordView { offset: Offset(offset), timestamp: timestamp_ms, key, value, .. } = *record;
        let outcome = if record.headers.len() > HEADERS_MAX {
            Err(EvaluationError::TooCostly)
        } else {
            let headers = &headers().map(|header| (header.key, header.value)).collect::<Vec<_>>();
            expression.matches(&cel_filter::Record { partition, offset, timestamp_ms, key, value, headers })
        };
        match outcome {
            Ok(matches) => return matches,
            Err(EvaluationError::Failed(reason)) => self.failed.add(reason),
            Err(error @ EvaluationError::TooCostly) => {
                self.skipped.add(format!("partition {partition}, offset {offset}: {error}"))
            }
        }
        false
    }

    /// The text that is searched for.
    pub fn text(&self) -> Option<&TextSearch> {
        self.text.as_ref()
    }

    /// The number of records for which the expression was too costly, and a sentence that names the first. These records may match, so
    /// the result of the search is incomplete.
    pub fn skipped(&self) -> Option<(u64, &str)> {
        self.skipped.get()
    }

    /// The number of records for which the expression has failed, and the first reason.
    pub fn failures(&self) -> Option<(u64, &str)> {
        self.failed.get()
    }
}
