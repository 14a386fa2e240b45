//! How commands reach a cluster. Milena's commands, Kafka's commands, kcat and the console share this crate.
//!
//! | module | content |
//! |---|---|
//! | [`broker_address`] | the address of a broker on a command line |
//! | [`client_settings`] | a file with settings of Kafka's clients, and the settings in it that a client gets |
//! | [`librdkafka`] | the table of librdkafka's settings, and their translation for Kafka's clients |
//! | [`logins`] | connections to a cluster as the user of an HTTP request |
//! | [`secrets`] | what commands, the console and workers hide in the settings of connectors and rules |
//! | [`services`] | how registries, HTTP APIs and workers announce themselves to a cluster, and are found |
//! | [`audited`], [`own_trail`] | an HTTP request as an event of the audit trail, and the trail of a server that runs alone |
//! | `runtime`, `randomness` | the threads and the random numbers that a client needs |
//! | [`hanging`] | the search for hanging transactions, for `milena txn` and `kafka-transactions` |
//! | [`retention`] | the settings with which a topic deletes unread records, for the AMQP server and `milena doctor` |
//! | [`worker_refusals`] | the messages of Connect's workers by which commands decide |
//!
//! *Boundary:* this crate parses no command line, and knows no command.

// `eprintln!` panics when standard error is closed or full; `log_output::print` does not.
#![warn(clippy::print_stderr)]

pub mod audited;
pub mod broker_address;
pub mod client_settings;
pub mod hanging;
pub mod librdkafka;
pub mod logins;
pub mod own_trail;
mod randomness;
pub mod retention;
mod runtime;
pub mod secrets;
pub mod services;
pub mod source_settings;
pub mod worker_refusals;

pub use net::client::connect_tcp;
pub use randomness::{entropy, secret};
pub use runtime::{block_in, block_on, no_threads, runtime};
