//! The header `Idempotency-Key`. A service does nothing for a key that it knows, so other records must get another key, also if they
//! have the same offsets: in a topic that was created again, or after Kafka has lost records.

use connector::Origin;
use connector::reuse::fingerprint;
use types::Uuid;

/// `TOPIC-PARTITION-OFFSET-ID-CHECKSUM`, with `-LAST` after the offset for several records of a partition.
pub(super) fn key(records: &[&Origin], topic_id: Uuid) -> String {
    let mut key = format!("{}-{}", records[0].partition, records[0].offset);
    if let [_, .., last] = records {
        key += &format!("-{}", last.offset);
    }
    let fingerprints = Vec::from_iter(records.iter().flat_map(|each| fingerprint(each).to_be_bytes()));
    format!("{key}-{topic_id}-{:08x}", types::murmur2(&fingerprints))
}

#[cfg(test)]
mod tests {
    use types::{Offset, TopicPartition};

    use super::*;

    #[test]
    fn only_the_same_records_of_the_same_topic_have_the_same_key() {
        let record = |offset, value: &'static str| Origin {
            partition: TopicPartition::new("payments", 2),
            offset: Offset(offset),
            timestamp_ms: None,
            key: None,
            value: Some(value.into()),
            headers: Vec::new(),
        };
        let key = |id, last| key(&[&record(7, "a"), &record(9, last)], id);
        let id = Uuid::from_halves(1, 1);
        assert_eq!(key(id, "b"), key(id, "b"));
        assert_ne!(key(id, "b"), key(id, "c"));
        assert_ne!(key(id, "b"), key(Uuid::from_halves(2, 2), "b"));
        assert!(key(id, "b").starts_with(&format!("payments-2-7-9-{id}-")));
    }
}
