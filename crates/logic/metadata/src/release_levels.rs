//! The finalized features of a new cluster, and the dependencies between features.

use std::collections::BTreeMap;

use crate::MetadataVersion;

/// Features that a new cluster finalizes in addition to the metadata version: name, the level that Kafka's `format` chooses,
/// and the first metadata version with which it does. Later rows override earlier ones. Levels that are not supported yet are
/// finalized, too: Apache Kafka may take over the directory, and the features that clients may use are in the response of
/// ApiVersions.
const DEFAULT_LEVELS: &[(&str, i16, i16)] = &[
    ("eligible.leader.replicas.version", 1, 26),
    ("group.version", 1, 22),
    ("share.version", 1, 28),
    ("share.version", 2, 31),
    ("streams.version", 1, 29),
    ("transaction.version", 2, 24),
];

/// The feature that enables eligible leader replicas.
pub const ELIGIBLE_LEADER_REPLICAS: &str = "eligible.leader.replicas.version";

/// Dependencies between features: name and level, required name and level.
pub const FEATURE_DEPENDENCIES: &[(&str, i16, &str, i16)] = &[
    (ELIGIBLE_LEADER_REPLICAS, 1, MetadataVersion::FEATURE, 23),
    (crate::DISKLESS_FEATURE, 1, crate::TIERING_FEATURE, 1),
];

/// The levels of a release, except `kraft.version`; 0 for the features that it does not have.
pub fn release_levels(version: MetadataVersion) -> BTreeMap<String, i16> {
    let mut levels = BTreeMap::from([(MetadataVersion::FEATURE.to_owned(), version.level())]);
    for (name, level, since) in DEFAULT_LEVELS {
        let of_release = levels.entry((*name).to_owned()).or_insert(0);
        if *since <= version.level() {
            *of_release = *level;
        }
    }
    levels
}

/// The features that a level of a feature requires, each with its lowest level.
pub fn feature_dependencies(feature: &str, level: i16) -> impl Iterator<Item = (&'static str, i16)> {
    let rules =
        FEATURE_DEPENDENCIES.iter().filter(move |(name, since, ..)| *name == feature && level >= *since);
    rules.map(|(.., needed, needed_level)| (*needed, *needed_level))
}
