//! Scripted failures: a list of rules between the network and the node's handlers.
//!
//! | file | what |
//! |---|---|
//! | `rule` | the rules: which request, and which failure |
//! | `api` | the requests for which there can be rules |
//! | `service` | applies the rules, around the handlers |
//! | `error_answer` | the response of a node that refuses a whole request |
//! | `fences` | producers whose epoch is too old |
//! | `short_fetch` | fetches that do not wait for a stopped clock |

mod api;
mod error_answer;
mod fences;
mod rule;
mod service;
mod short_fetch;

pub use api::Api;
pub use rule::{Held, Script, Scripted};

pub(crate) use rule::Rules;
pub(crate) use service::ScriptedService;
