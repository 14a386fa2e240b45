//! What a pattern cannot say: a comparison of two fields, a sum, a regular expression.

use cel_filter::{EvaluationError, Filter, ParseError, Record};

use crate::event;

/// An expression in CEL about the variable `event`, such as `event.data.paid < event.data.total`.
#[derive(Debug)]
pub struct Condition {
    filter: Filter,
    reads_only_data: bool,
    data_fields: Option<Vec<String>>,
}

impl Condition {
    /// Reads a condition.
    ///
    /// # Errors
    /// As [`Filter::parse`].
    pub fn parse(text: &str) -> Result<Self, ParseError> {
        let filter = Filter::parse_about("event", text)?;
        let reads_only_data = filter.fields_read(&[]).is_some_and(|names| names == ["data"]);
        Ok(Self { reads_only_data, data_fields: filter.fields_read(&["data"]), filter })
    }

    /// The fields of `event.data` that the result depends on; `None` if it depends on the whole.
    pub fn data_fields(&self) -> Option<&[String]> {
        self.data_fields.as_deref()
    }

    /// [`Self::holds`] for the event of a record.
    ///
    /// # Errors
    /// As [`Self::holds`].
    pub fn holds_for(&self, record: &event::Record<'_>) -> Result<bool, EvaluationError> {
        self.holds(&record.event_with(!self.reads_only_data))
    }

    /// Whether the condition is true for an event, which is a JSON object.
    ///
    /// # Errors
    /// As [`Filter::matches`]: a field is missing, types do not fit, or the budget is used up.
    pub fn holds(&self, event: &str) -> Result<bool, EvaluationError> {
        let value = Some(event.as_bytes());
        self.filter.matches(&Record {
            partition: 0,
            offset: 0,
            timestamp_ms: 0,
            key: None,
            value,
            headers: &[],
        })
    }
}
