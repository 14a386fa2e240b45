//! Why a call fails, and whether the registry or one record is at fault.

use std::time::Duration;

use schemas::payload::{PayloadError, SchemaId};
use schemas::{DataError, SchemaError};
use web::client::header::{HeaderMap, RETRY_AFTER};
use web::client::{StatusCode, Verdict, retry_after};

use crate::naming::id_text;

/// Why a call fails. No message contains a password or a token.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RegistryError {
    /// A setting cannot be used. The text begins with its key.
    #[error("{0}")]
    Setting(String),
    /// No node has received the request. The text has the addresses and the reasons.
    #[error("no connection to the schema registry at {0}")]
    Unreachable(String),
    /// A node may have carried out the request.
    #[error("no answer from the schema registry at {0}")]
    Unanswered(String),
    /// The answer is not that of a schema registry.
    #[error("unexpected answer from the schema registry: {0}")]
    Malformed(String),
    /// There is no token or password to send.
    #[error("no login for the schema registry: {0}")]
    Login(String),
    /// The registry has answered with an error.
    #[error("{message}{} (error {code} of the schema registry)", pause_text(*retry_after))]
    #[non_exhaustive]
    Refused {
        /// The status of HTTP.
        status: u16,
        /// The `error_code`, such as 40401; without one, the status.
        code: i32,
        /// The registry's message.
        message: String,
        /// The delay in `Retry-After`, if the response has that header and can be retried.
        retry_after: Option<Duration>,
    },
    /// The key or value has no schema id.
    #[error(transparent)]
    NoId(#[from] PayloadError),
    /// The registry lacks the schema of a record, or hides the schema from this user.
    #[error("the registry has no schema with the id {}", id_text(*.0))]
    UnknownId(SchemaId),
    /// The registry was not asked for the schema of a record. A later call asks again.
    #[error("the schema id {} was not looked up, because too many ids before it were unknown", id_text(*.0))]
    NotAsked(SchemaId),
    /// A schema is invalid, or does not suit the call.
    #[error("the schema cannot be used: {0}")]
    Schema(String),
    /// The data does not fit its schema.
    #[error(transparent)]
    Data(#[from] DataError),
}

impl RegistryError {
    /// Whether the error concerns one record or its schema, so that a reader can go on. Any other error would hit the next record, too.
    pub fn is_about_record(&self) -> bool {
        matches!(
            self,
            Self::NoId(_) | Self::UnknownId(_) | Self::NotAsked(_) | Self::Schema(_) | Self::Data(_)
        )
    }

    /// Whether the same call can succeed later, without a change of settings or schemas.
    pub fn is_passing(&self) -> bool {
        let is_temporary = |status| Verdict::of(status, &HeaderMap::new()) == Verdict::Again;
        match self {
            Self::Refused { status, retry_after, .. } => {
                retry_after.is_some() || StatusCode::from_u16(*status).is_ok_and(is_temporary)
            }
            _ => matches!(self, Self::Unreachable(_) | Self::Unanswered(_) | Self::NotAsked(_)),
        }
    }

    /// The pause that the registry asks for with `Retry-After`; at most an hour.
    pub fn retry_after(&self) -> Option<Duration> {
        let Self::Refused { retry_after, .. } = self else { return None };
        retry_after.filter(|pause| !pause.is_zero())
    }

    /// Whether the registry lacks the subject, version, schema or setting. A plain 404 means a wrong URL instead.
    pub fn is_not_found(&self) -> bool {
        matches!(self, Self::Refused { code: 40401..=40499, .. })
    }

    pub(crate) fn refused(status: StatusCode, headers: &HeaderMap, code: i32, words: &str) -> Self {
        // The message goes to terminals and logs.
        let message = words.trim_end_matches('.').replace(char::is_control, " ");
        let retry_after = (headers.contains_key(RETRY_AFTER)
            && Verdict::of(status, headers) == Verdict::Again)
            .then(|| retry_after(headers, io::Clock::System.now_ms()).unwrap_or_default());
        Self::Refused { status: status.as_u16(), code, message, retry_after }
    }

    pub(crate) fn setting(key: &str, reason: &dyn std::fmt::Display) -> Self {
        Self::Setting(format!("{key}: {reason}"))
    }
}

fn pause_text(pause: Option<Duration>) -> String {
    pause.map_or_else(String::new, |pause| format!("; it asks for a pause of {} ms", pause.as_millis()))
}

impl From<SchemaError> for RegistryError {
    fn from(error: SchemaError) -> Self {
        Self::Schema(error.to_string())
    }
}

pub(crate) type Outcome<T> = Result<T, RegistryError>;
