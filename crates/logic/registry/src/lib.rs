//! The schema registry as a record machine, with the records and the behaviour of Confluent's registry.
//!
//! [`Registry`] holds what the topic `_schemas` says. Only [`Registry::replay`] changes it. Each write of the API is a
//! method `decide_*`, which returns a [`Decision`]: the records to append, and the response to send once they are
//! replayed. The other methods answer the reads. Requests are read by `from_json`, and responses written by `to_json`.
//!
//! *Invariant:* the registry never chooses an id twice; every prefix of a decision's records leaves a valid state;
//! compaction changes no answer while [`Registry::decide_repair`] has nothing to write and
//! [`Registry::conflicts`] is empty.
//! *Boundary:* no IO, no clock, no routes, no authorization. The driver decides one write at a time, and checks that
//! the records get the offsets that it expects.

mod decisions;
mod entities;
mod error;
mod json;
pub mod leader;
mod queries;
mod state;
pub mod validation;

#[cfg(test)]
mod tests;

pub use decisions::{Checks, Decision, Deletion, Reach};
pub use entities::*;
pub use error::RegistryError;
pub use json::{Malformed, ToJson, object, parse_json};
pub use queries::{Fallback, ListedSchema, Normalize, Page, Presentation, SchemaSearch};
pub use state::{Anomaly, Record, Registry, RegistrySettings};
