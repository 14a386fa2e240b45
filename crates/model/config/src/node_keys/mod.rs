//! Every broker key of Apache Kafka 4.4.0, one table per area: name, type, default, valid values, and whether Milena serves it.

mod coordinators;
mod listeners;
mod log;
mod metadata;
mod node;
mod quotas_and_metrics;
mod replication;
mod security;
mod tiered_storage;

pub(crate) use coordinators::{ALWAYS_OFFLOADED, IN_LINE};
pub use tiered_storage::{AIVEN_PLUG_IN, LOCAL_TIERED_STORAGE};

use crate::node_key::NodeKey;

const AREAS: &[&[NodeKey]] = &[
    node::KEYS,
    listeners::KEYS,
    log::KEYS,
    metadata::KEYS,
    replication::KEYS,
    coordinators::KEYS,
    quotas_and_metrics::KEYS,
    security::KEYS,
    tiered_storage::KEYS,
];

/// Every key, area by area.
pub(crate) fn all() -> impl Iterator<Item = &'static NodeKey> {
    AREAS.iter().copied().flatten()
}
