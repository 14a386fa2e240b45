//! The first records: those of a new cluster's log, and those that a new leader writes when it takes over.
//!
//! A new cluster's features are those that it was formatted with, or the defaults. The first leader writes them
//! into the empty log inside a transaction, so that a crash in between leaves no partial state (KIP-868).

use std::collections::BTreeMap;

use metadata::{
    ConfigResource, ELIGIBLE_LEADER_REPLICAS, FEATURE_DEPENDENCIES, MetadataRecord, MetadataVersion,
    VersionRange, release_levels, supported_features,
};
use protocol::records::abort_transaction_record::AbortTransactionRecord;
use protocol::records::begin_transaction_record::BeginTransactionRecord;
use protocol::records::config_record::ConfigRecord;
use protocol::records::end_transaction_record::EndTransactionRecord;
use protocol::records::feature_level_record::FeatureLevelRecord;

use crate::{Controller, Decision};

/// The setting that brokers must agree on if there are eligible leader replicas.
pub(crate) const MIN_INSYNC_REPLICAS: &str = "min.insync.replicas";

/// Why a new cluster cannot have these features.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FeatureChoiceError {
    /// An unknown feature.
    #[error("there is no feature {name}; there are {}", .known.join(", "))]
    Unknown {
        /// As specified.
        name: String,
        /// The known features.
        known: Vec<String>,
    },
    /// An unsupported level of the feature.
    #[error("{name} has levels {} to {}, not {level}", .range.min, .range.max)]
    Level {
        /// The feature.
        name: String,
        /// As specified.
        level: i16,
        /// The supported levels.
        range: VersionRange,
    },
    /// A level that requires a higher level of another feature.
    #[error("{name} at {level} needs {needed} at {needed_level} at least")]
    Dependency {
        /// The feature.
        name: String,
        /// Its level.
        level: i16,
        /// The required feature.
        needed: String,
        /// Its minimum level.
        needed_level: i16,
    },
}

/// The first records of a new cluster: the features that Kafka's `format` finalizes.
pub fn default_records() -> Vec<MetadataRecord> {
    records_at(MetadataVersion::LATEST_PRODUCTION, &BTreeMap::new())
        .expect("the levels of a release fit together")
}

/// [`default_records`] for a cluster at another metadata version, with these levels instead of its defaults; 0 omits a feature.
/// `kraft.version` has no record here: it is in the voters' snapshot.
///
/// # Errors
/// If a feature or level is unknown, or requires a higher level of another feature.
pub fn records_at(
    version: MetadataVersion,
    chosen: &BTreeMap<String, i16>,
) -> Result<Vec<MetadataRecord>, FeatureChoiceError> {
    let known = supported_features();
    let of_its_own = [MetadataVersion::FEATURE, "kraft.version"];
    for (name, level) in chosen {
        let Some(range) = known.get(name) else {
            return Err(FeatureChoiceError::Unknown {
                name: name.clone(),
                known: known.keys().cloned().collect(),
            });
        };
        if !(range.min..=range.max).contains(level) {
            return Err(FeatureChoiceError::Level { name: name.clone(), level: *level, range: *range });
        }
    }
    let mut levels = release_levels(version);
    levels.extend(chosen.clone());
    levels.retain(|name, level| *level > 0 && !of_its_own.contains(&name.as_str()));
    for (name, level, needed, needed_level) in FEATURE_DEPENDENCIES {
        let has = if *needed == MetadataVersion::FEATURE {
            version.level()
        } else {
            levels.get(*needed).copied().unwrap_or(0)
        };
        if levels.get(*name).is_some_and(|chosen| chosen >= level) && has < *needed_level {
            return Err(FeatureChoiceError::Dependency {
                name: (*name).to_owned(),
                level: *level,
                needed: (*needed).to_owned(),
                needed_level: *needed_level,
            });
        }
    }
    Ok(level_records(version, levels))
}

fn level_records(
    version: MetadataVersion,
    levels: impl IntoIterator<Item = (String, i16)>,
) -> Vec<MetadataRecord> {
    std::iter::once((MetadataVersion::FEATURE.to_owned(), version.level()))
        .chain(levels)
        .map(|(name, feature_level)| FeatureLevelRecord { name, feature_level, ..Default::default() }.into())
        .collect()
}

impl Controller {
    /// The first records of a new leader: the bootstrap records into an empty log, and the end of a transaction that an
    /// earlier leader left open.
    pub fn decide_activation(&self, bootstrap: &[MetadataRecord]) -> Decision<()> {
        let abort = || -> MetadataRecord {
            let reason = Some("Controller failover".to_owned());
            AbortTransactionRecord { reason, ..Default::default() }.into()
        };
        let left_open = self.transaction_began_at().map(|_| abort());
        let mut records: Vec<_> = left_open.into_iter().collect();
        // Within the open transaction a version may already be set; it will be aborted.
        let is_empty = self.image_to_publish().features.metadata_version().is_none();
        if !is_empty {
            records.extend(self.recalled_growth());
            return Decision::atomic(records, ());
        }
        let version = level(bootstrap, MetadataVersion::FEATURE).and_then(MetadataVersion::from_level);
        let in_transaction = version.is_some_and(MetadataVersion::has_transactions);
        if in_transaction {
            let name = Some("Bootstrap records".to_owned());
            records.push(BeginTransactionRecord { name, ..Default::default() }.into());
        }
        records.extend(bootstrap.iter().cloned());
        if level(bootstrap, ELIGIBLE_LEADER_REPLICAS).unwrap_or(0) > 0 {
            records.push(self.cluster_wide_min_insync_replicas());
        }
        if in_transaction {
            records.push(EndTransactionRecord::default().into());
        }
        Decision { records, response: (), atomic: !in_transaction }
    }

    /// With eligible leader replicas, `min.insync.replicas` decides which replicas may become leader, so that all
    /// brokers must agree on it: the controller's own value becomes the cluster's (KIP-966).
    pub(crate) fn cluster_wide_min_insync_replicas(&self) -> MetadataRecord {
        let resource = ConfigResource::broker_defaults();
        ConfigRecord {
            resource_type: resource.resource_type.id(),
            resource_name: resource.name,
            name: MIN_INSYNC_REPLICAS.to_owned(),
            value: Some(self.settings.properties.get(MIN_INSYNC_REPLICAS).map_or("1", str::trim).to_owned()),
            ..Default::default()
        }
        .into()
    }
}

/// The level in the last record of a feature.
fn level(records: &[MetadataRecord], feature: &str) -> Option<i16> {
    records.iter().rev().find_map(|record| match record {
        MetadataRecord::FeatureLevel(record) if record.name == feature => Some(record.feature_level),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `kafka-storage version-mapping` of Apache Kafka 4.4.0 for every release.
    const MAPPING: &str = include_str!("../testdata/version-mapping.txt");

    fn levels(records: &[MetadataRecord]) -> BTreeMap<String, i16> {
        let level = |record: &MetadataRecord| match record {
            MetadataRecord::FeatureLevel(record) => (record.name.clone(), record.feature_level),
            other => panic!("{other:?} is no level"),
        };
        records.iter().map(level).collect()
    }

    #[test]
    fn a_release_has_the_levels_that_kafka_gives_it() {
        let mut checked = 0;
        for release in MAPPING.split("\n\n").filter(|release| !release.trim().is_empty()) {
            let mut expected = BTreeMap::new();
            for line in release.lines() {
                let (name, level) = line.split_once('=').expect("a level");
                let level = level.split(' ').next().expect("a number").parse::<i16>().expect("a number");
                // Neither 0 nor kraft.version is a record.
                if level > 0 && name != "kraft.version" {
                    expected.insert(name.to_owned(), level);
                }
            }
            let version = MetadataVersion::from_level(expected[MetadataVersion::FEATURE]).expect("known");
            let records = records_at(version, &BTreeMap::new()).expect("a release fits together");
            assert_eq!(levels(&records), expected, "{release}");
            let mut of_release = release_levels(version);
            of_release.retain(|_, level| *level > 0);
            assert_eq!(of_release, expected, "{release}");
            if version == MetadataVersion::LATEST_PRODUCTION {
                assert_eq!(records, default_records());
            }
            checked += 1;
        }
        assert!(checked > 10, "{checked} releases");
    }

    #[test]
    fn features_are_chosen_within_what_there_is() {
        let chosen = |name: &str, level| BTreeMap::from([(name.to_owned(), level)]);
        let latest = MetadataVersion::LATEST_PRODUCTION;
        let without = records_at(latest, &chosen("group.version", 0)).expect("fine");
        assert!(!levels(&without).contains_key("group.version") && without.len() == 5);
        assert_eq!(records_at(latest, &chosen("kraft.version", 1)).expect("fine"), default_records());
        assert!(matches!(records_at(latest, &chosen("x", 1)), Err(FeatureChoiceError::Unknown { .. })));
        assert!(matches!(
            records_at(latest, &chosen("group.version", 9)),
            Err(FeatureChoiceError::Level { .. })
        ));
        let old = MetadataVersion::from_name("3.9").expect("a release");
        let refused = records_at(old, &chosen(ELIGIBLE_LEADER_REPLICAS, 1));
        assert!(
            matches!(refused, Err(FeatureChoiceError::Dependency { needed_level: 23, .. })),
            "{refused:?}"
        );
    }
}
