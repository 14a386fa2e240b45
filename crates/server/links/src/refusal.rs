//! Why something was not done.

use net::client::CallError;
use types::ErrorCode;

/// A code for programs, and a reason for people.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub(crate) struct Refusal {
    pub(crate) code: ErrorCode,
    pub(crate) reason: String,
}

impl Refusal {
    pub(crate) fn new(code: ErrorCode, reason: impl ToString) -> Self {
        Self { code, reason: reason.to_string() }
    }

    /// `Ok` for the code of no error.
    pub(crate) fn check(code: i16) -> Result<(), Self> {
        match ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError) {
            ErrorCode::None => Ok(()),
            code => Err(Self::new(code, code)),
        }
    }

    /// A source that cannot be used now.
    pub(crate) fn unavailable(reason: impl ToString) -> Self {
        Self::new(ErrorCode::BrokerNotAvailable, reason)
    }
}

impl From<CallError> for Refusal {
    fn from(error: CallError) -> Self {
        match error {
            // Not the code of a failed login: that is for the caller's own.
            CallError::NotAuthenticated { .. } | CallError::MechanismRefused { .. } => {
                Self::new(ErrorCode::InvalidConfig, error)
            }
            _ => Self::unavailable(error),
        }
    }
}

impl From<linking::settings::SettingError> for Refusal {
    fn from(error: linking::settings::SettingError) -> Self {
        Self::new(ErrorCode::InvalidConfig, error)
    }
}
