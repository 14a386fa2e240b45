//! Who may use a server.
//!
//! | file | content |
//! |---|---|
//! | `credentials` | the header `Authorization`, and why a login fails |
//! | `hosts` | the names under which a server may be reached |
//! | `throttle` | the rate limits on failed logins |

mod credentials;
mod hosts;
mod throttle;

pub use credentials::{Credentials, LoginError};
pub use hosts::OwnHosts;
pub use throttle::{Attempt, Throttle};
