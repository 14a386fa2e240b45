//! The API of Amazon EventBridge, on top of [`bus::Session`]. docs/eventbridge.md is its manual.
//!
//! | module | content |
//! |---|---|
//! | `operations`, `shape` | what is served, and the check of a request against the members of its operation |
//! | `call`, `json`, `login`, `failure` | ARNs, pages, credentials, and the names of errors |
//! | `events`, `buses`, `rules`, `targets`, `tags`, `tagging`, `replays` | operations on what the bus has itself |
//! | `objects`, `connections`, `destinations`, `archives` | what only this API has, and who owns it |
//! | `webhook`, `uses` | the webhook for an API destination, and how it follows updates |
//!
//! Requests and answers are JSON values. A table of shapes generates much less code than a type for each would.
//!
//! *Invariant:* the login of a connection is copied only into a rule that its owner saves.
//! *Invariant:* the notes of a rule give no right, because its author can write any.

mod archives;
mod buses;
mod call;
mod connections;
mod destinations;
mod events;
mod failure;
mod json;
mod login;
mod objects;
mod operations;
mod replays;
mod rules;
mod shape;
mod tagging;
mod tags;
mod targets;
mod uses;
mod webhook;

pub use failure::Failure;
pub use login::credentials;
pub use operations::{Operation, is_addressed};
