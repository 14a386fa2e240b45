//! Transactions as a whole: scenarios with results of Kafka, and seeded random runs.

mod client;
mod fixture;
mod history;
mod random;
mod scenario;
mod scenarios;
