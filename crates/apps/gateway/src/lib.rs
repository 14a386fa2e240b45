//! The HTTP API: Milena's own routes for records, and versions 2 and 3 of Confluent's REST Proxy.
//!
//! | file | content |
//! |---|---|
//! | `server`, `settings` | the start, the way of a request to its handler, and the keys of the file |
//! | `routes`, `openapi` | the table of all routes, and the description that is made from it |
//! | `messages`, `v2`, `v3` | the handlers |
//! | `call`, `error`, `json`, `fields` | what a handler gets, and how it reads and answers |
//! | `user`, `lease`, `registry` | what belongs to a login: its consumers, and its client of the schema registry |
//! | `outlet`, `upload`, `format` | writing: the producer, streams of records, and embedded data |
//! | `polled`, `lookup` | reading: records, topics and offsets |
//!
//! *Boundary:* it is a client like any other, with the identity of the user who asks, and never with that of the node.
//! *Invariant:* no reader skips a record without being told, and a stream that fails never looks complete.

mod call;
mod error;
mod fields;
mod format;
mod json;
mod lease;
mod lookup;
mod messages;
mod openapi;
mod outlet;
mod polled;
mod registry;
mod routes;
mod server;
mod settings;
#[cfg(test)]
mod tests;
mod upload;
mod user;
mod v2;
mod v3;

pub use server::{Setup, serve};
pub use settings::Settings;
