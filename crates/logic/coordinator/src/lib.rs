//! The common part of the coordinators: a shard is the state of one partition of an internal topic, rebuilt by
//! replaying it.
//!
//! A coordinator (of groups, of transactions) is a set of [`Shard`]s, one for each partition of its topic that this
//! broker leads. A shard is a pure state machine: its input is requests and time, its output a [`Step`]. A
//! [`runtime::Runtime`] surrounds each shard: it decides when the shard may handle requests and when its replies may be
//! sent.
//!
//! [`pattern`] compiles the regular expressions that clients send to coordinators, compatible with Kafka's engine.
//!
//! *Invariant:* the state after a step already includes its records (replay at append, answer at commit): the driver of
//! a shard appends the records of its steps in order, and holds every reply until all that was appended before it is
//! committed.
//! *Invariant:* if an append fails, its step is undone ([`Uncommitted`]) and its callers must retry; other requests are
//! not affected. A shard is loaded once, when its broker becomes leader.
//!
//! Read-only requests are answered from the committed state, without waiting.

mod ask;
mod batch_size;
pub mod pattern;
mod record;
pub mod runtime;
mod shard;
mod uncommitted;

pub use ask::Ask;
pub use batch_size::fit_into_batch;
pub use record::{CoordinatorRecord, MalformedRecord, Written};
pub use runtime::Unavailable;
pub use shard::{Now, Shard, Step, Token};
pub use uncommitted::Uncommitted;
