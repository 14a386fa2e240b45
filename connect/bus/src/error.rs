//! Why a request about a bus is not carried out.

use client::{ClientError, ErrorCode};
use connector::Fault;
use connector::clients::is_about_record;
use serde_json::{Value, json};

/// The result of a request.
pub type Outcome<T = ()> = Result<T, Error>;

/// Each text is meant for the user, and contains no secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The request can never succeed.
    #[error("{0}")]
    Invalid(String),
    /// With the line and the column.
    #[error("the pattern: {0}")]
    Pattern(String),
    /// A limit on the number of things is reached.
    #[error("{0}")]
    Limit(String),
    /// The user lacks a right, or a signature is wrong.
    #[error("{0}")]
    Forbidden(String),
    /// With the thing, such as `the bus shop`.
    #[error("{0} does not exist")]
    NotFound(String),
    /// With the thing.
    #[error("{0} exists already")]
    Exists(String),
    /// The present state does not allow the change.
    #[error("{0}")]
    Conflict(String),
    /// The API of the request cannot express the rule, and leaves it alone.
    #[error("{0}")]
    Managed(String),
    /// Nothing was changed, and the request can be repeated.
    #[error("another request has made a change at the same time: retry")]
    Raced,
    /// The cluster refuses the worker, or does not answer. A change may still take effect.
    #[error("{0}")]
    Unavailable(String),
}

impl Error {
    /// An [`Error::Invalid`].
    pub fn invalid(reason: impl ToString) -> Self {
        Self::Invalid(reason.to_string())
    }

    /// The status of HTTP.
    pub fn status(&self) -> u16 {
        match self {
            Self::Invalid(_) | Self::Pattern(_) | Self::Limit(_) => 400,
            Self::Forbidden(_) => 403,
            Self::NotFound(_) => 404,
            Self::Exists(_) | Self::Conflict(_) | Self::Managed(_) | Self::Raced => 409,
            Self::Unavailable(_) => 503,
        }
    }

    /// The answer of the own routes. Programs decide by its `kind`, so a kind keeps its name.
    pub fn body(&self) -> Value {
        let kind = match self {
            Self::Invalid(_) | Self::Pattern(_) => "invalid",
            Self::Limit(_) => "limit",
            Self::Forbidden(_) => "forbidden",
            Self::NotFound(_) => "not-found",
            Self::Exists(_) => "exists",
            Self::Conflict(_) | Self::Managed(_) => "conflict",
            Self::Raced => "raced",
            Self::Unavailable(_) => "unavailable",
        };
        json!({ "error_code": self.status(), "kind": kind, "message": self.to_string() })
    }

    /// For an error of the user's own client.
    pub(crate) fn of_user(error: ClientError) -> Self {
        use ErrorCode::*;
        match error.code() {
            Some(TopicAuthorizationFailed | ClusterAuthorizationFailed) => Self::Forbidden(error.to_string()),
            Some(
                InvalidRecord | InvalidConfig | InvalidPartitions | InvalidTopicException | PolicyViolation,
            ) => Self::invalid(error),
            _ if is_about_record(&error) => Self::invalid(error),
            _ => Self::Unavailable(error.to_string()),
        }
    }
}

impl From<Fault> for Error {
    fn from(fault: Fault) -> Self {
        Self::Unavailable(if fault.is_temporary() {
            fault.cause
        } else {
            fault.to_string().replace('\n', "; ")
        })
    }
}

impl From<ClientError> for Error {
    fn from(error: ClientError) -> Self {
        Fault::from(error).into()
    }
}
