//! The error about a single record.

/// Why a record cannot be converted or transformed. Another attempt gives the same error.
///
/// Messages name fields and types, but no values, because they reach logs and the status of a task.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct DataError(Box<str>);

pub(crate) type Outcome<T> = Result<T, DataError>;

impl DataError {
    /// An error with this message.
    #[cold]
    pub fn new(message: impl Into<Box<str>>) -> Self {
        Self(message.into())
    }

    /// The same error, as one about the field `name`.
    #[cold]
    pub fn in_field(self, name: &str) -> Self {
        Self::new(format!("field {name:.200}: {self}"))
    }
}

pub(crate) fn fail<T>(message: impl Into<Box<str>>) -> Outcome<T> {
    Err(DataError::new(message))
}
