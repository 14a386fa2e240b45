//! Who may use a server.
//!
//! | file | content |
//! |---|---|
//! | `credentials` | the header `Authorization`, and why a login fails |
//! | `hosts` | the names under which a server may be reached |
//! | `proxies` | the address of a client behind proxies |
//! | `throttle` | the rate limits on failed logins |

mod credentials;
mod hosts;
mod proxies;
mod throttle;

pub use credentials::{Credentials, LoginError};
pub use hosts::OwnHosts;
pub use proxies::{TrustedProxy, client_address};
pub use throttle::{Attempt, Throttle};
