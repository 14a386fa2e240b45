//! The connectors that need no further library: files, another Kafka cluster, and HTTP.

mod files;
mod http;
mod mirror;

/// The classes of this crate.
pub static CLASSES: [&connector::Class; 7] = [
    &files::source::CLASS,
    &files::sink::CLASS,
    &mirror::CLASS,
    &mirror::checkpoints::CLASS,
    &mirror::heartbeats::CLASS,
    &http::sink::CLASS,
    &http::source::CLASS,
];
