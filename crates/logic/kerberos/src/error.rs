//! Why a login fails, as one line for the log.

use security::der::DerError;

/// The result of a step.
pub type Result<T> = std::result::Result<T, Error>;

/// A failure. Its text is one line of bounded length, whatever a stranger has sent.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{cause}: {detail}")]
pub struct Error {
    cause: Cause,
    detail: String,
}

/// The kinds of failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the texts say it")]
pub enum Cause {
    #[error("malformed Kerberos data")]
    Malformed,
    #[error("clock skew")]
    ClockSkew,
    #[error("expired")]
    Expired,
    #[error("not yet valid")]
    NotYetValid,
    #[error("unknown principal")]
    UnknownPrincipal,
    #[error("wrong key version")]
    KeyVersion,
    #[error("unusable encryption type")]
    Enctype,
    #[error("bad checksum")]
    Checksum,
    #[error("mismatch")]
    Mismatch,
    #[error("replay")]
    Replay,
    #[error("refused")]
    Policy,
    #[error("unavailable")]
    Unavailable,
    #[error("Kerberos configuration")]
    Configuration,
}

impl Cause {
    /// An error of this kind.
    pub fn error(self, detail: &str) -> Error {
        Error { cause: self, detail: printable(detail, 800) }
    }

    pub(crate) fn unless(self, holds: bool, detail: &str) -> Result<()> {
        if holds { Ok(()) } else { Err(self.error(detail)) }
    }
}

impl Error {
    /// Its kind.
    pub fn cause(&self) -> Cause {
        self.cause
    }

    /// Whether a later login can succeed although nobody changes anything.
    pub fn is_transient(&self) -> bool {
        matches!(self.cause, Cause::Unavailable | Cause::Replay | Cause::NotYetValid)
    }

    /// The same error, which also names its file or its client.
    pub fn about(self, subject: &str) -> Self {
        self.cause.error(&format!("{} ({subject})", self.detail))
    }
}

impl From<DerError> for Error {
    fn from(_: DerError) -> Self {
        Cause::Malformed.error("a field is missing, cut off or of another type")
    }
}

pub(crate) fn printable(text: &str, bytes_max: usize) -> String {
    let mut result = String::new();
    for letter in text.chars() {
        match letter {
            _ if result.len() >= bytes_max => return result + "...",
            ' '..='~' => result.push(letter),
            _ => result.extend(letter.escape_debug()),
        }
    }
    result
}
