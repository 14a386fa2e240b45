//! The server-side assignors: compared with the results of Kafka's for the same groups, and with their invariants.

mod golden;
mod properties;
