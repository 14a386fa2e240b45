//! Topics whose old records are in remote storage (KIP-405): on this disk, their history has no beginning. Who serves their logs forgets
//! where it is.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use bytes::Bytes;
use io::Disk;
use metadata::{ConfigResourceType, MetadataRecord, decode_record};
use storage::checkpoint::{OffsetCheckpoint, OffsetCheckpointKind};
use storage::log_dirs::has_remote_start;

use super::known_topics::KnownTopics;
use super::partitions;

/// The types of TopicRecord and ConfigRecord, which are the second byte of a value: few others have to be decoded.
const TYPES: [u8; 2] = [2, 4];

/// By the names of topics: whether the newest one has `remote.storage.enable=true`.
#[derive(Clone, Debug, Default)]
pub(super) struct RemoteTopics(BTreeMap<String, bool>);

impl RemoteTopics {
    /// The value of the next metadata record.
    pub(super) fn add(&mut self, value: &Bytes) {
        if !value.get(1).is_some_and(|record_type| TYPES.contains(record_type)) {
            return;
        }
        match decode_record(value.clone()) {
            // A new topic with the name of a deleted one has settings of its own.
            Ok(MetadataRecord::Topic(topic)) => drop(self.0.insert(topic.name, false)),
            Ok(MetadataRecord::Config(config))
                if config.resource_type == ConfigResourceType::Topic.id()
                    && config.name == "remote.storage.enable" =>
            {
                let is_on = config.value.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"));
                let has_effect = !::config::INTERNAL_TOPICS.contains(&config.resource_name.as_str());
                self.0.insert(config.resource_name, is_on && has_effect);
            }
            _ => {}
        }
    }

    /// What a snapshot says about topics that the log after it does not mention.
    pub(super) fn add_older(&mut self, older: Self) {
        for (topic, is_remote) in older.0 {
            self.0.entry(topic).or_insert(is_remote);
        }
    }

    /// Those that have a log in a data directory whose first records may be elsewhere.
    ///
    /// # Errors
    /// If the directory cannot be read.
    pub(super) fn in_directory(
        &self,
        disk: &Disk,
        data_directory: &Path,
        known: &KnownTopics,
    ) -> std::io::Result<BTreeSet<String>> {
        let mut found = partitions::in_use(disk, data_directory)?;
        let starts =
            OffsetCheckpoint::new(disk.clone(), data_directory, OffsetCheckpointKind::LogStart).read();
        found.retain(|(path, partition)| {
            self.0.get(&*partition.topic) == Some(&true)
                && starts.as_ref().map_or(true, |starts| {
                    has_remote_start(disk, path, starts.get(partition).copied()).unwrap_or(true)
                        || partitions::has_pointers(disk, path)
                })
                && !partitions::topic_id(disk, path).is_some_and(|id| known.was_deleted(id))
        });
        Ok(found.into_iter().map(|(_, partition)| partition.topic.to_string()).collect())
    }
}

#[cfg(test)]
mod tests {
    use metadata::{MetadataVersion, encode_record};
    use protocol::records::config_record::ConfigRecord;
    use protocol::records::topic_record::TopicRecord;

    use super::*;

    fn of(records: &[(&str, Option<&str>)]) -> RemoteTopics {
        let mut topics = RemoteTopics::default();
        for (topic, value) in records {
            let record: MetadataRecord = match value {
                None => TopicRecord { name: (*topic).to_owned(), ..Default::default() }.into(),
                Some(value) => ConfigRecord {
                    resource_type: ConfigResourceType::Topic.id(),
                    resource_name: (*topic).to_owned(),
                    name: "remote.storage.enable".to_owned(),
                    value: Some((*value).to_owned()),
                    ..Default::default()
                }
                .into(),
            };
            topics.add(&encode_record(&record, MetadataVersion::LATEST_PRODUCTION).expect("it has a form"));
        }
        topics
    }

    #[test]
    fn the_newest_record_about_a_topic_counts() {
        let mut topics =
            of(&[("switched off", Some("false")), ("made anew", None), ("switched on", Some(" True"))]);
        let older = ["kept", "switched off", "made anew"].map(|topic| [(topic, None), (topic, Some("true"))]);
        topics.add_older(of(older.as_flattened()));
        let remote: Vec<_> =
            topics.0.iter().filter(|(_, is_on)| **is_on).map(|(topic, _)| &**topic).collect();
        assert_eq!(remote, ["kept", "switched on"]);
    }
}
