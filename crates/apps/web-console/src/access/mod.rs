//! Who gets in.
//!
//! | file | content |
//! |---|---|
//! | `door` | the hosts and origins that are the console's own, and its cookie |
//! | `sessions` | who is logged in, and until when |
//! | `throttle` | how often a login may fail |

mod door;
mod sessions;
mod throttle;

use terminal::failure::{Failure, FailureClass};
use types::ErrorCode;

pub(crate) use door::Door;
pub(crate) use sessions::{Session, Sessions};
pub(crate) use throttle::Throttle;

/// Why a request without a login fails.
pub(crate) fn login_needed() -> Failure {
    refused("log in first")
}

/// Why a login fails.
pub(crate) fn refused(reason: &str) -> Failure {
    Failure::new(FailureClass::Denied, ErrorCode::SaslAuthenticationFailed.name(), reason)
}
