//! The feature levels that this program supports.

use std::collections::BTreeMap;

use crate::{MetadataImage, VersionRange};

/// Allows compaction in remote storage, the recall of topics from there, and the deletion of the ledger's head.
pub const TIERING_FEATURE: &str = "milena.tiering";
/// Allows diskless topics. Needs [`TIERING_FEATURE`].
pub const DISKLESS_FEATURE: &str = "milena.diskless";
pub use protocol::link_codes::LINKING_FEATURE;
/// The features that diskless topics need.
pub const STORAGE_FEATURES: [&str; 2] = [TIERING_FEATURE, DISKLESS_FEATURE];
/// The features that Apache Kafka does not have. They are off until an operator finalizes them; then no node of Kafka can join.
pub const OWN_FEATURES: [&str; 3] = [TIERING_FEATURE, DISKLESS_FEATURE, LINKING_FEATURE];

/// By feature.
const SUPPORTED: &[(&str, VersionRange)] = &[
    ("eligible.leader.replicas.version", VersionRange { min: 0, max: 1 }),
    ("group.version", VersionRange { min: 0, max: 1 }),
    ("kraft.version", VersionRange { min: 0, max: 1 }),
    ("metadata.version", VersionRange { min: 7, max: 33 }),
    (DISKLESS_FEATURE, VersionRange { min: 0, max: 1 }),
    (LINKING_FEATURE, VersionRange { min: 0, max: 1 }),
    (TIERING_FEATURE, VersionRange { min: 0, max: 1 }),
    ("share.version", VersionRange { min: 0, max: 2 }),
    ("streams.version", VersionRange { min: 0, max: 1 }),
    ("transaction.version", VersionRange { min: 0, max: 2 }),
];

/// The levels that a node of this program registers with.
pub fn supported_features() -> BTreeMap<String, VersionRange> {
    SUPPORTED.iter().map(|(name, range)| ((*name).to_owned(), *range)).collect()
}

/// The feature by which a broker's registration says that the broker has no remote storage. Its only level is 0, which every controller
/// accepts and stores. It marks the lack, because the registrations of Apache Kafka's brokers say nothing in either case.
pub const NO_REMOTE_STORAGE: &str = "milena.no.remote.storage";

/// The feature by which a broker's registration says that the broker can validate schema ids. Its only level is 0, too.
pub const SCHEMA_VALIDATION: &str = "milena.schema.validation";

/// The feature by which a node's registration says that the node enforces the limits of teams. Its only level is 0, too.
pub const TEAMS: &str = "milena.teams";

/// The ids of the registered brokers that lack [`SCHEMA_VALIDATION`], as a list for messages; `None` if there are none.
pub fn brokers_without_schema_validation(image: &MetadataImage) -> Option<String> {
    let lacking = image.cluster.brokers().filter(|it| !it.supported_features.contains_key(SCHEMA_VALIDATION));
    let ids: Vec<_> = lacking.map(|broker| broker.id.to_string()).collect();
    (!ids.is_empty()).then(|| ids.join(", "))
}
