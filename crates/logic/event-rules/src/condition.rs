//! What a pattern cannot say: a comparison of two fields, a sum, a regular expression.

use cel_filter::{EvaluationError, Filter, ParseError, Record};

/// An expression in CEL about the variable `event`, such as `event.data.paid < event.data.total`.
#[derive(Debug)]
pub struct Condition(Filter);

impl Condition {
    /// Reads a condition.
    ///
    /// # Errors
    /// As [`Filter::parse`].
    pub fn parse(text: &str) -> Result<Self, ParseError> {
        Filter::parse_about("event", text).map(Self)
    }

    /// Whether the condition is true for an event, which is a JSON object.
    ///
    /// # Errors
    /// As [`Filter::matches`]: a field is missing, types do not fit, or the budget is used up.
    pub fn holds(&self, event: &str) -> Result<bool, EvaluationError> {
        let value = Some(event.as_bytes());
        self.0.matches(&Record { partition: 0, offset: 0, timestamp_ms: 0, key: None, value, headers: &[] })
    }
}
