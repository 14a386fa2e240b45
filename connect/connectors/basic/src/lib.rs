//! The connectors that need no further library: files, another Kafka cluster, and HTTP.

mod files;
mod http;
mod mirror;

/// The classes of this crate.
pub static CLASSES: [&connector::Class; 5] =
    [&files::source::CLASS, &files::sink::CLASS, &mirror::CLASS, &http::sink::CLASS, &http::source::CLASS];
