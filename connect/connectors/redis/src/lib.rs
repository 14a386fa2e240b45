//! The sinks for Redis, and dedupe by a unique id as an option of every sink.
//!
//! [`Ledger`] is public, so that a plain consumer can skip repeated ids in the same way: see `examples/payments.rs`.

mod dedupe;
mod id;
mod server;
mod sink;

pub use dedupe::DEDUPE;
pub use dedupe::entries::Claim;
pub use dedupe::ledger::Ledger;
pub use server::Server;
pub use sink::classes::CLASSES;
