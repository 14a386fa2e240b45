//! Why a connector or a task cannot go on.

use std::fmt::{self, Display};
use std::pin::Pin;
use std::time::Duration;

use connect_model::settings::Problems;

/// The future of a connector's method.
pub type Step<'a, T = ()> = Pin<Box<dyn Future<Output = Result<T, Fault>> + Send + 'a>>;

/// A cause and a remedy. Both appear in the log and in the status, so they contain neither passwords nor the content of records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// What has happened, and where.
    pub cause: String,
    /// What a person has to do; `None` if the fault can pass by itself.
    pub remedy: Option<String>,
    /// The server's code for the error, such as an SQLSTATE. Connectors decide by the code, never by the words of the cause.
    pub code: Option<Box<str>>,
    /// The least time before the next attempt; see [`Self::after`].
    pub pause: Option<Duration>,
    /// The topic that does not take a record, if that is the cause.
    pub topic: Option<Box<str>>,
}

impl Fault {
    /// A fault without a code, which is temporary unless it has a remedy.
    pub fn new(cause: String, remedy: Option<String>) -> Self {
        Self { cause, remedy, code: None, pause: None, topic: None }
    }

    /// A fault that needs a person. The state becomes FAILED.
    pub fn lasting(cause: impl Display, remedy: impl Display) -> Self {
        Self::new(cause.to_string(), Some(remedy.to_string()))
    }

    /// A fault that can pass, such as a server that is down. The worker tries again without end, and shows the cause meanwhile.
    pub fn temporary(cause: impl Display) -> Self {
        Self::new(cause.to_string(), None)
    }

    /// The fault for a task of the runtime that has panicked.
    pub fn panicked(panic: impl Display) -> Self {
        Self::lasting(panic, "this is a bug: report the log of the worker, and restart")
    }

    /// Whether the worker tries again.
    pub fn is_temporary(&self) -> bool {
        self.remedy.is_none()
    }

    /// Adds the server's code for the error.
    pub fn with_code(self, code: &str) -> Self {
        Self { code: Some(code.into()), ..self }
    }

    /// Asks for at least this pause before the next attempt, as a server does with `Retry-After`. The longest of several pauses
    /// holds. The worker waits a day at most.
    pub fn after(self, pause: Option<Duration>) -> Self {
        Self { pause: self.pause.max(pause), ..self }
    }

    /// Whether the server has sent this code.
    pub fn has_code(&self, code: &str) -> bool {
        self.code.as_deref() == Some(code)
    }

    /// Puts the subject before the cause.
    pub fn about(self, subject: impl Display) -> Self {
        Self { cause: format!("{subject}: {}", self.cause), ..self }
    }
}

impl Display for Fault {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}\nhelp: {}", self.cause, self.remedy.as_deref().unwrap_or("the worker keeps trying"))
    }
}

impl std::error::Error for Fault {}

impl From<Problems> for Fault {
    fn from(problems: Problems) -> Self {
        Self::lasting(problems, "correct the settings of the connector")
    }
}

/// The step of a method that has nothing to do.
pub(crate) fn done<'a>() -> Step<'a> {
    Box::pin(async { Ok(()) })
}
