//! Errors of commands: `error[code]: what failed, the value and the solution` on standard error.

use std::process::ExitCode;
use std::{fmt, io};

use tracing::Level;

use crate::log_format::{JsonLine, LogFormat};

/// The error of a command.
#[derive(Clone, Debug)]
pub struct Failure {
    /// The code, which does not change between versions.
    code: &'static str,
    message: String,
    class: FailureClass,
    /// Further errors of the same command.
    others: Vec<Failure>,
    /// How it is printed.
    format: LogFormat,
}

/// The kind of error, which sets the exit code of the process. docs/commands.md describes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureClass {
    /// Not an error: nothing reads the output any more.
    ReaderGone = 0,
    /// An error of this machine, or any other error.
    Failed = 1,
    /// The command line or the settings must change.
    Usage = 2,
    /// Something that the command names does not exist.
    NotFound = 3,
    /// The cluster refused the request.
    Refused = 4,
    /// The cluster does not allow the request to this principal.
    Denied = 5,
    /// The cluster was not reached, so nothing was done.
    Unreachable = 6,
    /// There was no answer, so it is not known whether the request was done.
    Unanswered = 7,
    /// The cluster does not support the request.
    Unsupported = 8,
}

impl Failure {
    /// Creates an error. `code` does not change between versions; docs/errors.md explains it.
    pub fn new(class: FailureClass, code: &'static str, message: impl fmt::Display) -> Self {
        Self { code, message: message.to_string(), class, others: Vec::new(), format: LogFormat::Text }
    }

    /// The command line or a setting must change.
    pub fn usage(code: &'static str, message: impl fmt::Display) -> Self {
        Self::new(FailureClass::Usage, code, message)
    }

    /// The command line cannot be parsed.
    pub fn unparsed(message: impl fmt::Display) -> Self {
        Self::new(FailureClass::Usage, "usage", message)
    }

    /// An error of this machine, or any other.
    pub fn runtime(code: &'static str, message: impl fmt::Display) -> Self {
        Self::new(FailureClass::Failed, code, message)
    }

    /// Something that the command names does not exist.
    pub fn not_found(code: &'static str, message: impl fmt::Display) -> Self {
        Self::new(FailureClass::NotFound, code, message)
    }

    /// A dry run has found differences. The exit code is 9, so that a script can tell them from errors.
    pub fn drift(message: impl fmt::Display) -> Self {
        Self::new(FailureClass::Failed, "drift", message)
    }

    /// A file that the command line names could not be read.
    pub fn unreadable(code: &'static str, error: &io::Error) -> Self {
        let class = match error.kind() {
            io::ErrorKind::NotFound => FailureClass::NotFound,
            _ => FailureClass::Failed,
        };
        Self::new(class, code, error)
    }

    /// The output could not be written.
    pub fn output(error: &io::Error) -> Self {
        let class = match error.kind() {
            io::ErrorKind::BrokenPipe => FailureClass::ReaderGone,
            _ => FailureClass::Failed,
        };
        Self::new(class, "output", format!("cannot write the output: {error}"))
    }

    /// Adds the subject before the message.
    pub fn about(self, subject: impl fmt::Display) -> Self {
        Self { message: format!("{subject}: {}", self.message), ..self }
    }

    /// Adds what was done before the error.
    pub fn with(self, done: impl fmt::Display) -> Self {
        Self { message: format!("{}; {done}", self.message), ..self }
    }

    /// One error for all of these, with the class of the first; `Ok` if there are none.
    pub fn of_all(failures: impl IntoIterator<Item = Failure>) -> Result<(), Self> {
        let mut failures = failures.into_iter();
        match failures.next() {
            None => Ok(()),
            Some(mut first) => {
                first.others.extend(failures);
                Err(first)
            }
        }
    }

    /// The same as a line of the log in this format.
    pub fn in_format(self, format: LogFormat) -> Self {
        Self { format, ..self }
    }

    /// The kind of error.
    pub fn class(&self) -> FailureClass {
        self.class
    }

    /// The code of the first error.
    pub fn code(&self) -> &'static str {
        self.code
    }

    /// The code and the message of this error, and of the further ones.
    pub fn each(&self) -> Vec<(&'static str, &str)> {
        let others = self.others.iter().flat_map(Self::each);
        [(self.code, self.message.as_str())].into_iter().chain(others).collect()
    }

    /// Whether something does not exist.
    pub fn is_not_found(&self) -> bool {
        self.class == FailureClass::NotFound
    }

    /// Whether this principal lacks a right or a valid login. A failure of TLS has the same exit code, but concerns no principal.
    pub fn is_denied(&self) -> bool {
        self.class == FailureClass::Denied && self.code != "tls"
    }

    /// Whether the cluster does not support the request.
    pub fn is_unsupported(&self) -> bool {
        self.class == FailureClass::Unsupported
    }

    /// Whether the cluster was not reached, so that nothing was done.
    pub fn is_unreachable(&self) -> bool {
        self.class == FailureClass::Unreachable
    }

    /// Whether the cluster was not reached or did not answer: further requests would only take more time.
    pub fn is_of_silent_cluster(&self) -> bool {
        matches!(self.class, FailureClass::Unreachable | FailureClass::Unanswered)
    }

    /// Whether nothing reads the output any more, which is no error.
    pub fn is_of_gone_reader(&self) -> bool {
        self.class == FailureClass::ReaderGone
    }

    /// The exit code of the process.
    pub fn exit_code(&self) -> ExitCode {
        ExitCode::from(if self.code == "drift" { 9 } else { self.class as u8 })
    }
}

/// The error, its solution, and the command that explains it.
pub fn with_help(code: &str, error: &impl fmt::Display, help: &str) -> String {
    format!("{error}\n  help: {help}\n  more: milena explain {code}")
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.format {
            LogFormat::Text => write!(f, "error[{}]: {}", self.code, self.message)?,
            LogFormat::Json => {
                let mut line = JsonLine::new(Level::ERROR, &self.message);
                line.field("code", self.code);
                f.write_str(&line.finish())?;
            }
        }
        self.others.iter().try_for_each(|other| write!(f, "\n{other}"))
    }
}
