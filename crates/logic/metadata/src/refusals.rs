//! Refusals of a controller that have no error code of their own, so that only the message tells their cause.
//!
//! Each message is written and read here. Released nodes and commands look for the words in the constants; all other words may change.

use crate::supported_features::OWN_FEATURES;

/// Apache Kafka's controller has these words, too.
const REGISTERED: &str = "are registered";
/// Stands before the name of a feature, because names of settings begin like those of features.
const FEATURE: &str = "feature ";

/// The reason for INVALID_REPLICATION_FACTOR if the factor is above the number of `brokers`, fenced ones included.
pub fn too_few_brokers(brokers: usize) -> String {
    format!("only {brokers} brokers {REGISTERED} and take new replicas")
}

/// Whether the message of INVALID_REPLICATION_FACTOR has the reason [`too_few_brokers`].
pub fn means_too_few_brokers(message: &str) -> bool {
    message.contains(REGISTERED)
}

/// The reason for INVALID_CONFIG if the topic setting `key` needs one of [`OWN_FEATURES`], which is off.
pub fn feature_off(key: &str, feature: &str) -> String {
    format!("{key} needs the {FEATURE}{feature}; `milena topic storage` says how to enable it")
}

/// Whether the message of INVALID_CONFIG asks for one of [`OWN_FEATURES`], as [`feature_off`] does.
pub fn means_feature_off(message: &str) -> bool {
    OWN_FEATURES.iter().any(|feature| message.contains(&format!("{FEATURE}{feature}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn too_few_brokers_are_told_from_fenced_ones() {
        let released = "only 2 brokers are registered and take new replicas";
        let kafka_4_4 = "The target replication factor of 3 cannot be reached because only 2 broker(s) are registered or some \
                         brokers have all their log directories cordoned.";
        assert_eq!([&too_few_brokers(2), released, kafka_4_4].map(means_too_few_brokers), [true; 3]);

        let released = "every broker is fenced, or has all its log directories cordoned";
        let kafka_4_4 = "All brokers are currently fenced, or have all their log directories cordoned.";
        assert_eq!([released, kafka_4_4].map(means_too_few_brokers), [false; 2]);
    }

    #[test]
    fn a_feature_is_told_from_a_setting() {
        let released = "k needs the feature milena.diskless; `milena topic storage` says how to enable it";
        assert!(means_feature_off(released));
        assert!(OWN_FEATURES.iter().all(|feature| means_feature_off(&feature_off("k", feature))));
        assert!(!means_feature_off("milena.diskless.enable needs remote.storage.enable=true"));
    }
}
