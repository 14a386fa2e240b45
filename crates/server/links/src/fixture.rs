//! A mirror with one partition, and the reports of its replicas, for tests.

use metadata::MetadataImage;
use protocol::link_codes::LinkState;
use protocol::private_messages::link_replicas_response::MirrorReplica;
use protocol::private_messages::mirror_record::MirrorRecord;
use protocol::records::partition_record::PartitionRecord;
use protocol::records::topic_record::TopicRecord;
use types::{NodeId, Uuid};

use crate::mirror::Mirror;
use crate::replicas::Reports;

const TOPIC_ID: Uuid = Uuid::from_halves(7, 7);

/// The topic `t` on the brokers 1 and 2. Broker 1 leads it, in partition epoch 9.
pub(crate) struct Fixture(MetadataImage, MirrorRecord);

impl Fixture {
    pub(crate) fn new() -> Self {
        let (topic_id, mut image) = (TOPIC_ID, MetadataImage::default());
        let partition = PartitionRecord {
            topic_id,
            partition_id: 0,
            replicas: vec![1, 2],
            isr: vec![1, 2],
            directories: vec![Uuid::ZERO; 2],
            leader: 1,
            partition_epoch: 9,
            ..Default::default()
        };
        let topic = TopicRecord { name: "t".into(), topic_id, ..Default::default() };
        image.replay(&topic.into()).expect("a new topic");
        image.replay(&partition.into()).expect("a partition of that topic");
        Self(image, MirrorRecord::default())
    }

    pub(crate) fn mirror(&self, state: LinkState) -> Mirror<'_> {
        Mirror { topic: self.0.topics.by_id(TOPIC_ID).expect("it was created"), record: &self.1, state }
    }
}

/// The reports of these brokers about the partition.
pub(crate) fn reports<const N: usize>(replicas: [(i32, MirrorReplica); N]) -> Reports {
    let of_partition = |it| MirrorReplica { topic_id: TOPIC_ID, partition: 0, ..it };
    replicas.into_iter().map(|(node, it)| (NodeId(node), of_partition(it))).collect()
}
