//! The sink for OpenSearch and Elasticsearch. Confluent's and Aiven's classes differ only in their keys, and each works with both servers.

mod action;
mod classes;
mod cluster;
mod document;
mod indexes;
mod naming;
mod occupants;
mod outcome;
mod provenance;
mod rules;
mod sink;
mod successors;
mod treatment;

/// The classes of this crate.
pub static CLASSES: [&connector::Class; 3] =
    [&classes::confluent::CLASS, &classes::aiven::CLASS, &classes::aiven::FORMER_CLASS];
