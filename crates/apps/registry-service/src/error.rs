//! Why a request fails, and the response that says so.

use client::ClientError;
use registry::{Malformed, RegistryError, object};
use web_api::{Refusal, Response, StatusCode};

/// Why a request fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Error {
    Registry(RegistryError),
    Http(Refusal),
    /// The user lacks this right.
    Denied(String),
    /// No election can give a leader, for this reason.
    Leaderless(String),
}

impl Error {
    /// The `error_code` of the response. Its first three digits are the status.
    pub(crate) fn code(&self) -> u16 {
        match self {
            Self::Registry(error) => error.error_code(),
            Self::Http(refusal) => refusal.status().as_u16(),
            Self::Denied(_) => 40301,
            Self::Leaderless(_) => RegistryError::NoLeader.error_code(),
        }
    }

    /// Whether a record that this node has not read yet could be the cause.
    pub(crate) fn may_be_outdated(&self) -> bool {
        // A schema is also invalid if one of its references is unknown.
        matches!(self.code(), 40400..40500 | 42201)
    }

    pub(crate) fn response(&self, content_type: &'static str) -> Response {
        let body =
            object(&[("error_code", &i32::from(self.code())), ("message", &self.to_string())]).to_string();
        let status = match self {
            Self::Http(refusal) => return refusal.response(content_type, body),
            Self::Registry(error) => {
                StatusCode::from_u16(error.http_status()).expect("a status has three digits")
            }
            Self::Denied(_) => StatusCode::FORBIDDEN,
            Self::Leaderless(_) => StatusCode::INTERNAL_SERVER_ERROR,
        };
        Response::new(status, content_type, body)
    }
}

impl std::fmt::Display for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Registry(error) => error.fmt(f),
            Self::Http(refusal) => refusal.fmt(f),
            Self::Denied(right) => write!(f, "This user lacks {right}"),
            Self::Leaderless(reason) => write!(f, "The registry has no leader: {reason}"),
        }
    }
}

impl From<RegistryError> for Error {
    fn from(error: RegistryError) -> Self {
        Self::Registry(error)
    }
}

impl From<Malformed> for Error {
    fn from(error: Malformed) -> Self {
        Self::Registry(error.into())
    }
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        Self::Http(refusal)
    }
}

impl From<ClientError> for Error {
    fn from(error: ClientError) -> Self {
        unavailable(&error.to_string())
    }
}

/// The error 50001.
pub(crate) fn unavailable(reason: &str) -> Error {
    RegistryError::Store(reason.to_owned()).into()
}
