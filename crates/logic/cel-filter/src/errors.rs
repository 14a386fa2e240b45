//! Why a text is not a filter, and why a filter has no result for a record.

/// A text is not a valid filter.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("column {column}: {reason}")]
pub struct ParseError {
    /// In characters since the start of the text, from 1.
    column: usize,
    reason: String,
}

impl ParseError {
    /// An error at byte `position` of `text`.
    pub(crate) fn new(text: &str, position: usize, reason: &str) -> Self {
        let column = text.char_indices().take_while(|(at, _)| *at < position).count() + 1;
        Self { column, reason: reason.to_owned() }
    }
}

/// A filter is neither true nor false for a record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EvaluationError {
    /// The budget of steps or memory is used up. No operator or macro absorbs this error.
    #[error("the filter needs too much time or memory for this record")]
    TooCostly,
    /// A missing field, wrong types, an overflow, a result that is not a bool, and the like.
    #[error("{0}")]
    Failed(String),
}

pub(crate) type Outcome<T> = Result<T, EvaluationError>;

pub(crate) fn failed(reason: &str) -> EvaluationError {
    EvaluationError::Failed(reason.to_owned())
}
