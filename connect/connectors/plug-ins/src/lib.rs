//! Connectors in any language. Each task is a child process that answers lines of JSON; docs/connect-plug-ins.md has the protocol.
//!
//! - *Invariant:* only programs that were found in `plugin.path` at the start run. Settings choose a class, never a path.
//! - *Invariant:* a process owes nothing between two requests, so it can be killed at any time. Every fault ends it.

mod class;
mod discovery;
mod json;
mod messages;
mod output;
mod process;
mod records;
mod sink;
mod source;
mod spec;
#[cfg(test)]
#[path = "../../../../crates/model/json-reader/tests/reader/unusual.rs"]
mod unusual;

pub use discovery::discover;
pub use spec::KEYS;
