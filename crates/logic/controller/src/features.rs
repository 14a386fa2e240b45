//! The finalized features of a new cluster, and the dependencies between features.

/// Features that a new cluster finalizes in addition to the metadata version: name, the level that Kafka's `format` chooses,
/// and the first metadata version with which it does. Later rows override earlier ones. Levels that are not supported yet are
/// finalized, too: Apache Kafka may take over the directory, and the features that clients may use are in the response of
/// ApiVersions.
pub(crate) const DEFAULT_LEVELS: &[(&str, i16, i16)] = &[
    ("eligible.leader.replicas.version", 1, 26),
    ("group.version", 1, 22),
    ("share.version", 1, 28),
    ("share.version", 2, 31),
    ("streams.version", 1, 29),
    ("transaction.version", 2, 24),
];

/// The feature that enables eligible leader replicas.
pub(crate) const ELIGIBLE_LEADER_REPLICAS: &str = "eligible.leader.replicas.version";

/// Dependencies between features: name and level, required name and level.
pub(crate) const DEPENDENCIES: &[(&str, i16, &str, i16)] =
    &[(ELIGIBLE_LEADER_REPLICAS, 1, metadata::MetadataVersion::FEATURE, 23)];
