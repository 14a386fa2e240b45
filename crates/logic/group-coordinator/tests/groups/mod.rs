//! Tests of the public interface of groups: scenarios with results of Kafka's coordinator, and random runs with
//! invariants.

mod client;
pub(crate) mod cluster;
mod fixture;
mod golden_log;
mod invariants;
mod random;
mod scenario;
mod scenario_consumer;
mod scenarios;
mod streams;
mod words;
