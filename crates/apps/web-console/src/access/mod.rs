//! Who may use the console.
//!
//! | file | content |
//! |---|---|
//! | `address` | the host names and origins of the console, and its cookie |
//! | `sessions` | who is logged in, and until when |
//! | `throttle` | how often a login may fail |

mod address;
mod sessions;
mod throttle;

use terminal::failure::{Failure, FailureClass};
use types::ErrorCode;

pub(crate) use address::ConsoleAddress;
pub(crate) use sessions::{Session, Sessions};
pub(crate) use throttle::Throttle;

/// The failure of a request without a login.
pub(crate) fn login_needed() -> Failure {
    refused("log in first")
}

/// The failure of a login that is refused.
pub(crate) fn refused(reason: &str) -> Failure {
    Failure::new(FailureClass::Denied, ErrorCode::SaslAuthenticationFailed.name(), reason)
}
