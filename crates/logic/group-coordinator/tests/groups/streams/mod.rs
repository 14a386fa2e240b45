//! Streams groups: seeded runs with named invariants, and the rules that Kafka does not have. The conformance suite `streams-groups`
//! compares all others with Kafka.

mod application;
mod random;
mod rules;
mod thread;
