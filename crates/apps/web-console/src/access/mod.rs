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

pub(crate) use door::Door;
pub(crate) use sessions::{Session, Sessions};
pub(crate) use throttle::Throttle;
