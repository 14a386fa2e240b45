//! Why data is not encoded or decoded, and in which field.

use crate::json::{Json, JsonError, excerpt, quoted};

/// The most names and indexes in the path of an error. A longer path loses its middle.
const PATH_STEPS_MAX: usize = 32;

/// Why the data of a record is not encoded or decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DataError {
    /// The text is not JSON.
    #[error(transparent)]
    Syntax(#[from] JsonError),
    /// The data does not fit the schema.
    #[error("{reason}{}", place(path))]
    Invalid {
        /// The names and indexes that lead to the value, such as `/lines/0/price`. Empty for the whole record.
        path: String,
        /// What is wrong there.
        reason: String,
    },
    /// The data may fit, but exceeds a limit or needs a part of the schema that cannot be applied.
    #[error("{reason}{}", place(path))]
    Unsupported {
        /// As in [`Self::Invalid`].
        path: String,
        /// The limit, or the part of the schema.
        reason: String,
    },
}

fn place(path: &str) -> String {
    if path.is_empty() { String::new() } else { format!(" (at {path})") }
}

pub(crate) type Checked<T = ()> = Result<T, Fault>;

/// An error that collects its path on the way out, so that valid data needs no paths. The box keeps stack frames small.
#[derive(Debug)]
pub struct Fault(Box<Details>);

#[derive(Debug)]
struct Details {
    cause: Cause,
    reason: String,
    /// The innermost step comes first.
    steps: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    Mismatch,
    Limit,
    Source,
}

impl Fault {
    /// The failure of a [`crate::Source`] itself. It becomes [`DataError::Invalid`] without a path, because a source has its own
    /// way to name a place.
    pub fn of_source(reason: impl ToString) -> Self {
        Self::new(Cause::Source, reason.to_string())
    }

    /// Changes the reason, if this is a [`Self::of_source`].
    #[must_use]
    pub fn reworded(mut self, change: impl FnOnce(&str) -> String) -> Self {
        if self.0.cause == Cause::Source {
            self.0.reason = change(&self.0.reason);
        }
        self
    }

    /// Whether the schema rejects the value itself, and not a part of it.
    pub fn rejects_whole(&self) -> bool {
        self.is_mismatch() && self.depth() == 0
    }

    #[cold]
    fn new(cause: Cause, reason: String) -> Self {
        Self(Box::new(Details { cause, reason, steps: Vec::new() }))
    }

    pub(crate) fn invalid(reason: impl Into<String>) -> Self {
        Self::new(Cause::Mismatch, reason.into())
    }

    pub(crate) fn unsupported(reason: impl Into<String>) -> Self {
        Self::new(Cause::Limit, reason.into())
    }

    pub(crate) fn expected(wanted: &str, found: &Json) -> Self {
        let found = match found {
            Json::Array(_) => "an array".to_owned(),
            Json::Object(_) => "an object".to_owned(),
            Json::String(text) => quoted(text),
            Json::Number(digits) => excerpt(digits),
            Json::Null | Json::Bool(_) => found.to_string(),
        };
        Self::invalid(format!("expected {wanted}, found {found}"))
    }

    pub(crate) fn in_member(self, name: &str) -> Self {
        // The name comes from the data, and the message may go to a terminal or a log.
        self.inside(excerpt(name).replace(char::is_control, "\u{fffd}"))
    }

    pub(crate) fn in_item(self, index: usize) -> Self {
        self.inside(index.to_string())
    }

    /// Puts a step before the path.
    pub(crate) fn inside(mut self, step: impl Into<String>) -> Self {
        if self.0.cause != Cause::Source {
            self.0.steps.push(step.into());
        }
        self
    }

    /// The steps of the path, the innermost one first, and the reason.
    pub(crate) fn into_parts(self) -> (Vec<String>, String) {
        (self.0.steps, self.0.reason)
    }

    /// Puts `context` before the reason, once.
    pub(crate) fn after(mut self, context: &str) -> Self {
        if !self.0.reason.contains(context) {
            self.0.reason.insert_str(0, context);
        }
        self
    }

    /// Of the faults of two alternatives, the one that is deeper in the value: its alternative was probably meant.
    pub(crate) fn or_deeper(self, earlier: Option<Self>) -> Self {
        earlier.filter(|earlier| earlier.depth() >= self.depth()).unwrap_or(self)
    }

    pub(crate) fn depth(&self) -> usize {
        self.0.steps.len()
    }

    pub(crate) fn is_mismatch(&self) -> bool {
        self.0.cause == Cause::Mismatch
    }
}

impl From<Fault> for DataError {
    fn from(fault: Fault) -> Self {
        let Details { cause, reason, mut steps } = *fault.0;
        if steps.len() > PATH_STEPS_MAX {
            steps.drain(PATH_STEPS_MAX / 2..steps.len() - PATH_STEPS_MAX / 2);
            steps[PATH_STEPS_MAX / 2] = "…".to_owned();
        }
        let path = steps.iter().rev().flat_map(|step| ["/", step]).collect();
        if cause == Cause::Limit {
            Self::Unsupported { path, reason }
        } else {
            Self::Invalid { path, reason }
        }
    }
}
