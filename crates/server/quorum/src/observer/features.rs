//! Whether this version supports the features that the cluster has finalized.

use bytes::Bytes;
use metadata::{MetadataRecord, MetadataVersion, VersionRange, decode_record, supported_features};
use types::Offset;

use super::ObserverError;

/// The type of FeatureLevelRecord, which is the second byte of a value: no other record has to be decoded for this.
const TYPE: u8 = 12;
/// This level is finalized in control records; some logs have it here by mistake (KAFKA-18979).
const KRAFT_VERSION: &str = "kraft.version";

/// Refuses the record at `offset` if it finalizes a level that this version does not support.
pub(crate) fn check(value: &Bytes, offset: Offset) -> Result<(), ObserverError> {
    if value.get(1) != Some(&TYPE) {
        return Ok(());
    }
    // The replay will refuse records that cannot be decoded.
    let Ok(MetadataRecord::FeatureLevel(feature)) = decode_record(value.clone()) else { return Ok(()) };
    let level = feature.feature_level;
    let served = supported_features().get(&feature.name).copied();
    let VersionRange { min, max } = served.unwrap_or(VersionRange { min: 0, max: 0 });
    let is_removed = level == 0 && feature.name != MetadataVersion::FEATURE;
    if is_removed || feature.name == KRAFT_VERSION || (min..=max).contains(&level) {
        return Ok(());
    }
    Err(ObserverError::Feature { name: feature.name, level, min, max, offset })
}

#[cfg(test)]
mod tests {
    use metadata::encode_record;
    use protocol::records::feature_level_record::FeatureLevelRecord;

    use super::*;

    fn check_level(name: &str, feature_level: i16) -> Result<(), ObserverError> {
        let record = FeatureLevelRecord { name: name.to_owned(), feature_level, ..Default::default() };
        let value = encode_record(&record.into(), MetadataVersion::LATEST_PRODUCTION).expect("it has a form");
        check(&value, Offset(7))
    }

    #[test]
    fn every_metadata_version_from_3_3_on_is_followed() {
        for served in 7..=MetadataVersion::LATEST_PRODUCTION.level() {
            assert!(check_level("metadata.version", served).is_ok(), "{served}");
        }
        assert!(check_level("group.version", 0).is_ok() && check_level("of.the.future", 0).is_ok());
        assert!(check_level("kraft.version", 9).is_ok(), "a control record tells it");
    }

    #[test]
    fn a_level_that_is_too_new_is_refused_in_clear_words() {
        let newer = MetadataVersion::LATEST_PRODUCTION.level() + 1;
        let told = check_level("metadata.version", newer).expect_err("too new").to_string();
        assert!(told.contains("metadata.version at level 34") && told.contains("7 to 33"), "{told}");
        let told = check_level("of.the.future", 1).expect_err("not known").to_string();
        assert!(told.contains("of.the.future at level 1") && told.contains("0 to 0"), "{told}");
    }
}
