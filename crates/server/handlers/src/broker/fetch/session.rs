//! The partitions of a Fetch request: those that it names, and those of its session (KIP-227).

use broker::fetch::FetchService;
use broker::fetch_sessions::{FetchContext, FetchPartition, PartitionKey, SessionRequest, Watching};
use broker::partition::PartitionRequest;
use broker::{AppliedMetadata, TopicKey};
use protocol::messages::fetch_request::FetchRequest;
use types::{LeaderEpoch, Offset, PartitionIndex, Uuid};

use crate::broker::common::doubled;

/// First version that names topics by id.
const TOPIC_IDS_SINCE: i16 = 13;

pub(super) fn begin(
    metadata: &AppliedMetadata,
    fetch: &FetchService,
    body: FetchRequest,
    version: i16,
    is_follower: bool,
    watching: Option<Watching>,
) -> FetchContext {
    let uses_topic_ids = version >= TOPIC_IDS_SINCE;
    let topic_key = |name: &str, id: Uuid| {
        if uses_topic_ids { TopicKey::Id(id) } else { TopicKey::Name(name.into()) }
    };
    let mut partitions = Vec::new();
    for topic in body.topics {
        let key = topic_key(&topic.topic, topic.topic_id);
        let name = metadata.topic_name(&key);
        partitions.extend(topic.partitions.into_iter().map(|partition| FetchPartition {
            key: PartitionKey { topic: key.clone(), partition: PartitionIndex(partition.partition) },
            request: PartitionRequest {
                fetch_offset: Offset(partition.fetch_offset),
                log_start_offset: Offset(partition.log_start_offset),
                max_bytes: partition.partition_max_bytes,
                current_leader_epoch: known_epoch(partition.current_leader_epoch),
                last_fetched_epoch: known_epoch(partition.last_fetched_epoch),
            },
            topic: name.clone(),
        }));
    }
    // A partition named twice is read once, at its first place and as it was named last.
    let partitions = doubled::last_of_each(partitions, |partition| partition.key.clone());
    let forgotten = body.forgotten_topics_data.into_iter().flat_map(|topic| {
        let key = topic_key(&topic.topic, topic.topic_id);
        let keyed = move |index| PartitionKey { topic: key.clone(), partition: PartitionIndex(index) };
        topic.partitions.into_iter().map(keyed)
    });
    let session = SessionRequest {
        session_id: if version >= 7 { body.session_id } else { 0 },
        epoch: if version >= 7 { body.session_epoch } else { -1 },
        is_follower,
        uses_topic_ids,
        partitions,
        forgotten: forgotten.collect(),
        watching,
    };
    fetch.sessions().begin(session, |id| metadata.topic_name(&TopicKey::Id(*id)), fetch.uptime_ms())
}

fn known_epoch(epoch: i32) -> Option<LeaderEpoch> {
    (epoch >= 0).then_some(LeaderEpoch(epoch))
}
