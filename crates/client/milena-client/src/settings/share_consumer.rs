//! Settings of a share consumer.

use super::values::Values;
use super::{ClientKind, SettingError};
use crate::config::ClientConfig;
use crate::share_consumer::{AcknowledgementMode, AcquireMode, ShareConsumerConfig};

const OF_GROUP: &str = "a share group has this setting itself, with share. before its name";
const OF_CONSUMERS: &str = "share consumers do not have this setting";

/// Settings of consumers that Kafka's share consumer refuses, too.
const REFUSED: [(&str, &str); 9] = [
    ("auto.offset.reset", OF_GROUP),
    ("isolation.level", OF_GROUP),
    ("session.timeout.ms", OF_GROUP),
    ("heartbeat.interval.ms", OF_GROUP),
    ("enable.auto.commit", OF_CONSUMERS),
    ("group.instance.id", OF_CONSUMERS),
    ("group.protocol", OF_CONSUMERS),
    ("group.remote.assignor", OF_CONSUMERS),
    ("partition.assignment.strategy", OF_CONSUMERS),
];

impl ShareConsumerConfig {
    /// The settings that other consumers do not have.
    pub const OWN_KEYS: [&str; 2] = ["share.acknowledgement.mode", "share.acquire.mode"];

    /// Creates the configuration of a share consumer from settings with Kafka's names.
    ///
    /// # Errors
    /// If a setting is unknown, missing (`group.id`), invalid, or one of other consumers; see [`SettingError`].
    pub fn from_settings<'a>(
        settings: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<(ClientConfig, Self), SettingError> {
        let values = Values::with_own(ClientKind::Consumer, &Self::OWN_KEYS, settings)?;
        if let Some((key, reason)) = REFUSED.iter().find(|(key, _)| values.is_given(key)) {
            return Err(values.invalid(key, reason));
        }
        let [acknowledgement_mode, acquire_mode] = Self::OWN_KEYS;
        let client = ClientConfig {
            metadata_timeout: values.millis("default.api.timeout.ms")?,
            ..ClientConfig::of(&values)?
        };
        let config = Self {
            group_id: values.text_if_any("group.id").ok_or(SettingError::Missing { key: "group.id" })?,
            acknowledgement_mode: values.one_of(
                acknowledgement_mode,
                &[("implicit", AcknowledgementMode::Implicit), ("explicit", AcknowledgementMode::Explicit)],
            )?,
            acquire_mode: values.one_of(
                acquire_mode,
                &[
                    ("batch_optimized", AcquireMode::BatchOptimized),
                    ("record_limit", AcquireMode::RecordLimit),
                ],
            )?,
            max_poll_records: values.number("max.poll.records", 1)?,
            fetch_min_bytes: values.number("fetch.min.bytes", 0)?,
            fetch_max_bytes: values.number("fetch.max.bytes", 0)?,
            fetch_max_wait: values.millis("fetch.max.wait.ms")?,
            check_crcs: values.boolean("check.crcs")?,
            allow_auto_create_topics: values.boolean("allow.auto.create.topics")?,
            client_rack: values.text_if_any("client.rack"),
        };
        Ok((client, config))
    }
}
