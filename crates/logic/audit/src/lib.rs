//! The rules of the audit trail: events, their lines of JSON, sums of repeats, and what waits for a destination.
//!
//! *Invariant:* memory is limited in bytes, whatever clients send. An event that is dropped is counted, and a line says so.

mod commit_series;
mod event;
mod journal;
#[cfg(test)]
mod journal_test;
mod kind;
mod line;
mod outbox;
mod settings;

pub use commit_series::CommitSeries;
pub use event::{Event, Outcome};
pub use journal::{Destination, Journal};
pub use kind::{Kind, Kinds};
pub use line::{Entry, Seen, Stamp, escaped};
pub use outbox::Counters;
pub use settings::{DEFAULT_TOPIC, SettingError, Settings};
