//! All topics and partitions that ever occurred in the metadata, collected without an image.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use metadata::{MetadataRecord, decode_record};
use types::{TopicPartition, Uuid};

/// Created topics with their partitions, and ids of deleted topics: their creation may be older than the log.
#[derive(Clone, Debug, Default)]
pub(crate) struct KnownTopics {
    /// The newest topic with each name.
    names: BTreeMap<String, Uuid>,
    partitions: BTreeMap<Uuid, BTreeSet<i32>>,
    deleted: BTreeSet<Uuid>,
}

/// The types of TopicRecord, PartitionRecord and RemoveTopicRecord, which are the second byte of a value: few others
/// have to be decoded.
const TYPES: [u8; 3] = [2, 3, 9];

impl KnownTopics {
    /// The value of a metadata record.
    pub(crate) fn add(&mut self, value: &Bytes) {
        if !value.get(1).is_some_and(|record_type| TYPES.contains(record_type)) {
            return;
        }
        // The replay will refuse records that cannot be decoded.
        match decode_record(value.clone()) {
            Ok(MetadataRecord::Topic(topic)) => {
                self.partitions.entry(topic.topic_id).or_default();
                self.names.insert(topic.name, topic.topic_id);
            }
            Ok(MetadataRecord::Partition(partition)) => {
                self.partitions.entry(partition.topic_id).or_default().insert(partition.partition_id);
            }
            Ok(MetadataRecord::RemoveTopic(topic)) => drop(self.deleted.insert(topic.topic_id)),
            _ => {}
        }
    }

    /// Whether the newest topic with the name has this partition.
    pub(super) fn has(&self, partition: &TopicPartition) -> bool {
        let id = self.names.get(&*partition.topic);
        id.is_some_and(|id| self.partitions[id].contains(&partition.partition.0))
    }

    /// Whether a partition of the topic with this id, which is on disk, proves that records are missing. An older topic
    /// of the same name proves nothing.
    pub(super) fn lacks(&self, partition: &TopicPartition, id: Uuid) -> bool {
        let is_known = match self.partitions.get(&id) {
            Some(partitions) => partitions.contains(&partition.partition.0),
            None => self.names.contains_key(&*partition.topic),
        };
        !is_known && !self.was_deleted(id)
    }

    pub(crate) fn was_deleted(&self, id: Uuid) -> bool {
        self.deleted.contains(&id)
    }
}

#[cfg(test)]
mod tests {
    use metadata::{MetadataVersion, encode_record};
    use protocol::records::partition_record::PartitionRecord;
    use protocol::records::remove_topic_record::RemoveTopicRecord;
    use protocol::records::topic_record::TopicRecord;

    use super::*;

    #[test]
    fn topics_are_known_by_their_creation_or_their_end() {
        let (created, deleted) = (Uuid::from_halves(1, 1), Uuid::from_halves(2, 2));
        let records: [MetadataRecord; 3] = [
            TopicRecord { name: "t".to_owned(), topic_id: created, ..Default::default() }.into(),
            PartitionRecord { topic_id: created, partition_id: 0, ..Default::default() }.into(),
            RemoveTopicRecord { topic_id: deleted, ..Default::default() }.into(),
        ];
        let mut known = KnownTopics::default();
        for record in &records {
            known.add(&encode_record(record, MetadataVersion::LATEST_PRODUCTION).expect("it has a form"));
        }
        let partition = |topic, index| TopicPartition::new(topic, index);
        assert!(
            known.has(&partition("t", 0)) && !known.has(&partition("t", 1)) && !known.has(&partition("u", 0))
        );
        assert!(known.lacks(&partition("t", 1), created), "it was added, and that is lost");
        assert!(!known.lacks(&partition("t", 1), Uuid::from_halves(3, 3)), "of an older topic of the name");
        assert!(known.lacks(&partition("u", 0), Uuid::from_halves(3, 3)));
        assert!(!known.lacks(&partition("u", 0), deleted) && !known.was_deleted(created));
    }
}
