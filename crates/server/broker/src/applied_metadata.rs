//! The metadata that this broker has applied: handlers answer from it.
//!
//! Committed metadata arrives first and is applied afterwards (`metadata_applier`). A request that depends on a change waits
//! here until it is applied.

use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use controller_channel::ControllerChannel;
use io::Entropy;
use metadata::MetadataImage;
use protocol::messages::describe_quorum_request::{DescribeQuorumRequest, PartitionData, TopicData};
use tokio::sync::watch;
use tokio::time::timeout;
use types::{NodeId, Offset, PartitionIndex, TopicName, TopicPartition, Uuid};

use crate::fenced_lately::FencedLately;

/// How long the answer to a change waits until this broker has applied it: longer than new logs take, and shorter than clients wait.
const ARRIVAL_MAX: Duration = Duration::from_secs(5);
/// The topic of the metadata log.
const METADATA_TOPIC: &str = "__cluster_metadata";

/// The cluster as this broker knows it.
#[derive(Debug)]
pub struct AppliedMetadata {
    node_id: NodeId,
    cluster_id: String,
    /// The newest committed metadata.
    committed: watch::Receiver<Arc<MetadataImage>>,
    /// The last record whose ACLs and users count here.
    secured: watch::Receiver<Offset>,
    /// The metadata that the partitions of this broker agree with.
    image: Arc<ArcSwap<MetadataImage>>,
    /// Offset of the image, sent after every service has applied it.
    applied: watch::Sender<Offset>,
    fenced_lately: FencedLately,
    entropy: Entropy,
}

/// The address of a node on one listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeEndpoint {
    /// Host name or address.
    pub host: String,
    /// Port.
    pub port: i32,
    /// Rack of the node.
    pub rack: Option<String>,
}

/// How a request names a topic: by id from Fetch v13 on, by name before.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum TopicKey {
    /// By id.
    Id(Uuid),
    /// By name.
    Name(TopicName),
}

impl AppliedMetadata {
    pub(crate) fn new(
        node_id: NodeId,
        cluster_id: String,
        (committed, secured): (watch::Receiver<Arc<MetadataImage>>, watch::Receiver<Offset>),
        entropy: Entropy,
    ) -> Self {
        Self {
            node_id,
            cluster_id,
            committed,
            secured,
            image: Arc::default(),
            applied: watch::Sender::new(Offset(-1)),
            fenced_lately: FencedLately::default(),
            entropy,
        }
    }

    /// `node.id` of this broker.
    pub fn node_id(&self) -> NodeId {
        self.node_id
    }

    /// The id of the cluster.
    pub fn cluster_id(&self) -> &str {
        &self.cluster_id
    }

    /// The applied metadata.
    pub fn image(&self) -> Arc<MetadataImage> {
        self.image.load_full()
    }

    /// The newest committed metadata, which may not be applied yet.
    pub fn committed(&self) -> watch::Receiver<Arc<MetadataImage>> {
        self.committed.clone()
    }

    /// The applied metadata, for partitions, which read it with every append.
    pub(crate) fn shared_image(&self) -> &Arc<ArcSwap<MetadataImage>> {
        &self.image
    }

    /// Waits until the metadata up to `offset` is applied.
    pub async fn applied(&self, offset: Offset) {
        let mut applied = self.applied.subscribe();
        // Cannot fail: `self` owns the sender.
        let _ = applied.wait_for(|reached| *reached >= offset).await;
    }

    /// Waits until this broker has applied everything that the controller has acknowledged by now, so that a client finds here what it
    /// was told. If the metadata do not arrive in time, the change is valid nevertheless.
    pub async fn applied_acknowledged(&self, controller: &ControllerChannel) {
        let applied = async {
            let newest = || self.committed.borrow().provenance.offset;
            let last = last_committed(controller).await.unwrap_or_else(newest);
            self.applied(last).await;
            // Fails only if the node stops.
            let _ = self.secured.clone().wait_for(|secured| *secured >= last).await;
        };
        if timeout(ARRIVAL_MAX, applied).await.is_err() {
            tracing::warn!("a change of the metadata is acknowledged before this broker has applied it");
        }
    }

    /// Whether this broker has applied all that the controller has committed by now; false if that is not known within seconds.
    pub async fn catch_up(&self, controller: &ControllerChannel) -> bool {
        let Some(last) = last_committed(controller).await else { return false };
        timeout(ARRIVAL_MAX, self.applied(last)).await.is_ok()
    }

    /// Waits until `condition` holds. It is evaluated each time metadata has been applied.
    pub async fn until(&self, condition: impl Fn() -> bool) {
        let mut applied = self.applied.subscribe();
        // Cannot fail: `self` owns the sender.
        let _ = applied.wait_for(|_| condition()).await;
    }

    pub(crate) fn set_image(&self, image: Arc<MetadataImage>) {
        let before = self.image.swap(image.clone());
        self.fenced_lately.update(&before, &image);
    }

    /// Whether the broker was in service a second ago, and is fenced now.
    pub fn is_fenced_lately(&self, node: NodeId) -> bool {
        self.fenced_lately.contains(node)
    }

    /// Wakes the requests that wait for the current image: every service has applied it.
    pub(crate) fn notify_applied(&self) {
        self.applied.send_replace(self.image.load().provenance.offset);
    }

    /// The name of a topic that exists.
    pub fn topic_name(&self, topic: &TopicKey) -> Option<TopicName> {
        let image = self.image();
        match topic {
            TopicKey::Id(id) => image.topics.by_id(*id).map(|topic| topic.name.clone()),
            TopicKey::Name(name) => image.topics.by_name(name).map(|topic| topic.name.clone()),
        }
    }

    /// The address of a node on the listener of this name; `None` if the node is fenced or has no such listener.
    pub fn endpoint(&self, node: NodeId, listener: &str) -> Option<NodeEndpoint> {
        let image = self.image();
        let broker = image.cluster.broker(node).filter(|broker| !broker.fenced)?;
        let endpoint = broker.listeners.get(listener)?;
        Some(NodeEndpoint {
            host: endpoint.host.clone(),
            port: i32::from(endpoint.port),
            rack: broker.rack.clone(),
        })
    }

    /// Whom clients of this listener take for the controller: any broker that is alive, which passes on what they ask for. Each call
    /// chooses anew, so that administration goes on if one hangs (as in Kafka).
    pub fn some_broker(&self, image: &MetadataImage, listener: &str) -> Option<NodeId> {
        let reached = || image.cluster.unfenced_brokers().filter(|it| it.listeners.contains_key(listener));
        let chosen = self.entropy.below(reached().count() as u64);
        reached().nth(usize::try_from(chosen).ok()?).map(|broker| broker.id)
    }

    /// The leader of a partition.
    pub(crate) fn leader_of(&self, partition: &TopicPartition) -> Option<NodeId> {
        self.image().topics.by_name(&partition.topic)?.partition(partition.partition)?.leader
    }

    /// Whether `image` names this broker as the leader of a partition. Its log may not be open yet.
    pub(crate) fn is_led_here(&self, image: &MetadataImage, topic: &str, index: PartitionIndex) -> bool {
        let partition = image.topics.by_name(topic).and_then(|topic| topic.partition(index));
        partition.is_some_and(|partition| partition.leader == Some(self.node_id))
    }
}

/// The last committed record of the metadata log; `None` if no controller tells it.
async fn last_committed(controller: &ControllerChannel) -> Option<Offset> {
    let partition = PartitionData { partition_index: 0, ..Default::default() };
    let topic = TopicData {
        topic_name: METADATA_TOPIC.to_owned(),
        partitions: vec![partition],
        ..Default::default()
    };
    let request = DescribeQuorumRequest { topics: vec![topic], ..Default::default() };
    let quorum = controller.call(&request, ARRIVAL_MAX).await.ok()?;
    let high_watermark = quorum.topics.first()?.partitions.first()?.high_watermark;
    (high_watermark > 0).then(|| Offset(high_watermark - 1))
}
