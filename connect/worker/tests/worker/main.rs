//! Real workers on an embedded node, with connectors that the tests step. Each invariant of connect/README.md has its module.

mod cluster;
mod patience;
mod scripted;
mod worker;

mod fencing;
mod handover;
mod masks;
mod notices;
mod panics;
mod refusals;
mod secrets;
mod sink_offsets;
mod source_offsets;
mod table_topics;
