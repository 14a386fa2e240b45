//! What the coordinator of a group needs for its lag from partitions without a replica here: their ends, and when the records that
//! wait were written. Their leaders know both.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use metadata::MetadataImage;
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use protocol::messages::list_offsets_response::ListOffsetsPartitionResponse;
use types::{NodeId, Offset, PartitionIndex, TopicPartition};

use crate::{Broker, Peers, record_times};

/// How long another broker may take for each of its two answers. Partitions without an answer have no lag on the page.
const CALL_TIMEOUT: Duration = Duration::from_secs(2);

/// The request names the end of a log by this timestamp.
const LATEST: i64 = -1;

/// Partitions, and the offsets in them that groups have committed.
type Committed = BTreeMap<TopicPartition, BTreeSet<Offset>>;

/// What the leaders of partitions say.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct RemoteOffsets {
    high_watermarks: BTreeMap<TopicPartition, Offset>,
    /// When the first record at or after an offset was written.
    written_ms: BTreeMap<(TopicPartition, Offset), i64>,
}

impl RemoteOffsets {
    /// Asks the leaders of those partitions with `offsets` of groups that have no replica here.
    pub(super) async fn ask(
        broker: &Broker,
        peers: &Arc<Peers>,
        offsets: Vec<(&TopicPartition, Offset)>,
    ) -> Self {
        let image = broker.metadata().image();
        let mut asked: BTreeMap<NodeId, Committed> = BTreeMap::new();
        for (partition, offset) in offsets {
            let topic = image.topics.by_name(&partition.topic);
            let state = topic.and_then(|topic| topic.partition(partition.partition));
            let leader = state.and_then(|state| state.leader);
            let is_here = state.is_some_and(|state| state.replicas.contains(&broker.identity().node_id));
            if let Some(leader) = leader.filter(|_| !is_here) {
                asked.entry(leader).or_default().entry(partition.clone()).or_default().insert(offset);
            }
        }
        // All at the same time: one that does not answer must not hold up the others.
        let mut answers = io::TaskSet::new();
        for (leader, committed) in asked {
            let (peers, image) = (peers.clone(), image.clone());
            answers.spawn(async move { Self::ask_leader(&peers, &image, leader, committed).await });
        }
        let mut all = Self::default();
        while let Some(answer) = answers.join_next().await {
            let Ok(answer) = answer else { continue };
            all.high_watermarks.extend(answer.high_watermarks);
            all.written_ms.extend(answer.written_ms);
        }
        all
    }

    /// First the ends, which the leader has in memory. The times are on its disk, and only those of records that wait are
    /// needed.
    async fn ask_leader(
        peers: &Peers,
        image: &MetadataImage,
        leader: NodeId,
        mut committed: Committed,
    ) -> Self {
        let mut found = Self::default();
        let no_offsets = BTreeSet::new();
        let ends = request(committed.keys().map(|partition| (partition, &no_offsets)));
        for (name, answer) in call(peers, image, leader, &ends).await {
            found.high_watermarks.insert(name, Offset(answer.offset));
        }
        committed.retain(|partition, offsets| {
            let end = found.high_watermarks.get(partition);
            offsets.retain(|offset| end.is_some_and(|end| offset < end));
            !offsets.is_empty()
        });
        if committed.is_empty() {
            return found;
        }
        for (name, answer) in call(peers, image, leader, &request(committed.iter())).await {
            let offsets = committed.get(&name).into_iter().flatten();
            for (offset, written_ms) in offsets.zip(record_times::answered(&answer.unknown_tagged_fields)) {
                if let Some(written_ms) = written_ms {
                    found.written_ms.insert((name.clone(), *offset), written_ms);
                }
            }
        }
        found
    }

    /// The offset up to which consumers can read.
    pub(super) fn high_watermark(&self, partition: &TopicPartition) -> Option<Offset> {
        self.high_watermarks.get(partition).copied()
    }

    /// When the first record at or after this offset was written. `None` if its leader does not say, as Apache Kafka.
    pub(super) fn written_ms(&self, partition: &TopicPartition, offset: Offset) -> Option<i64> {
        self.written_ms.get(&(partition.clone(), offset)).copied()
    }
}

/// Asks for the ends of these partitions, and when the records at these offsets were written.
fn request<'a>(
    partitions: impl Iterator<Item = (&'a TopicPartition, &'a BTreeSet<Offset>)>,
) -> ListOffsetsRequest {
    let mut topics: Vec<ListOffsetsTopic> = Vec::new();
    for (TopicPartition { topic, partition }, offsets) in partitions {
        let asked = ListOffsetsPartition {
            partition_index: partition.0,
            current_leader_epoch: -1,
            timestamp: LATEST,
            unknown_tagged_fields: record_times::question(offsets.iter().copied()),
        };
        match topics.last_mut().filter(|last| last.name == **topic) {
            Some(last) => last.partitions.push(asked),
            None => topics.push(ListOffsetsTopic {
                name: topic.to_string(),
                partitions: vec![asked],
                ..Default::default()
            }),
        }
    }
    ListOffsetsRequest { replica_id: -1, topics, ..Default::default() }
}

/// The partitions that the leader answers for; none if it does not answer in time.
async fn call(
    peers: &Peers,
    image: &MetadataImage,
    leader: NodeId,
    request: &ListOffsetsRequest,
) -> Vec<(TopicPartition, ListOffsetsPartitionResponse)> {
    let response = match tokio::time::timeout(CALL_TIMEOUT, peers.call(image, leader, request)).await {
        Ok(Ok(response)) => response,
        Ok(Err(error)) => {
            tracing::debug!(%leader, %error, "the page of metrics has no lag for the partitions of this node");
            return Vec::new();
        }
        Err(_) => return Vec::new(),
    };
    let answers = response.topics.into_iter().flat_map(|topic| {
        let name = topic.name;
        topic.partitions.into_iter().map(move |answer| {
            (TopicPartition::new(name.as_str(), PartitionIndex(answer.partition_index)), answer)
        })
    });
    answers.filter(|(_, answer)| answer.error_code == 0).collect()
}
