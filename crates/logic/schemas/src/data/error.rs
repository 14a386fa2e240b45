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
pub(crate) struct Fault(Box<Details>);

#[derive(Debug)]
struct Details {
    is_mismatch: bool,
    reason: String,
    /// The innermost step comes first.
    steps: Vec<String>,
}

impl Fault {
    pub fn invalid(reason: impl Into<String>) -> Self {
        Self(Box::new(Details { is_mismatch: true, reason: reason.into(), steps: Vec::new() }))
    }

    pub fn unsupported(reason: impl Into<String>) -> Self {
        Self(Box::new(Details { is_mismatch: false, reason: reason.into(), steps: Vec::new() }))
    }

    pub fn expected(wanted: &str, found: &Json) -> Self {
        let found = match found {
            Json::Array(_) => "an array".to_owned(),
            Json::Object(_) => "an object".to_owned(),
            Json::String(text) => quoted(text),
            Json::Number(digits) => excerpt(digits),
            Json::Null | Json::Bool(_) => found.to_string(),
        };
        Self::invalid(format!("expected {wanted}, found {found}"))
    }

    pub fn in_member(mut self, name: &str) -> Self {
        // The name comes from the data, and the message may go to a terminal or a log.
        self.0.steps.push(excerpt(name).replace(char::is_control, "\u{fffd}"));
        self
    }

    pub fn in_item(mut self, index: usize) -> Self {
        self.0.steps.push(index.to_string());
        self
    }

    /// Puts `context` before the reason, once.
    pub fn after(mut self, context: &str) -> Self {
        if !self.0.reason.contains(context) {
            self.0.reason.insert_str(0, context);
        }
        self
    }

    /// Of the faults of two alternatives, the one that is deeper in the value: its alternative was probably meant.
    pub fn or_deeper(self, earlier: Option<Self>) -> Self {
        earlier.filter(|earlier| earlier.depth() >= self.depth()).unwrap_or(self)
    }

    pub fn depth(&self) -> usize {
        self.0.steps.len()
    }

    pub fn is_mismatch(&self) -> bool {
        self.0.is_mismatch
    }
}

impl From<Fault> for DataError {
    fn from(fault: Fault) -> Self {
        let Details { is_mismatch, reason, mut steps } = *fault.0;
        if steps.len() > PATH_STEPS_MAX {
            steps.drain(PATH_STEPS_MAX / 2..steps.len() - PATH_STEPS_MAX / 2);
            steps[PATH_STEPS_MAX / 2] = "…".to_owned();
        }
        let path = steps.iter().rev().flat_map(|step| ["/", step]).collect();
        if is_mismatch { Self::Invalid { path, reason } } else { Self::Unsupported { path, reason } }
    }
}
