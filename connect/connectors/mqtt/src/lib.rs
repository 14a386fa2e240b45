//! A source and a sink for MQTT 3.1.1, with the classes and keys of Confluent's connectors.
//!
//! The broker of MQTT is called the *server* here, as in the standard.
//!
//! - *Invariant:* the source acknowledges a message only when Kafka has it, or when its settings skip it.
//! - *Invariant:* the sink takes a record only when the server has confirmed it.

mod classes;
mod connection;
mod decoder;
mod names;
mod server;
mod sink;
mod source;

/// The source and the sink.
pub static CLASSES: [&connector::Class; 2] = [&classes::SOURCE, &classes::SINK];
