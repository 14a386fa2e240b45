//! The zone of a client. For a diskless partition, Metadata names the in-sync replica in that zone as the leader. This *stand-in* takes the
//! client's batches, serves its fetches, and relays what only the leader can answer.

use std::sync::Arc;

use bytes::Bytes;
use config::StorageMode;
use metadata::{ConfigResource, DISKLESS_FEATURE, MetadataImage, PartitionImage};
use net::Request;
use protocol::private_messages::relay_request::RelayRequest;
use storage::OffsetQuery;
use types::{NodeId, Offset, PartitionIndex};

use super::Diskless;
use crate::leaders::{Leaders, checked};
use crate::partition::Partition;

const IDLE_PEERS_MAX: usize = 8;
/// Each call to a leader that runs for a client has a connection of its own.
pub(super) const RELAYS_MAX: usize = 64;

/// Where the client of a request is.
#[derive(Clone, Debug)]
pub struct ClientZone {
    zone: String,
    listener: Arc<str>,
    here: NodeId,
    image: Arc<MetadataImage>,
}

impl ClientZone {
    /// The follower that the client takes for the leader of a partition of `topic`; `None` if it uses the true leader.
    pub fn stand_in(&self, image: &MetadataImage, topic: &str, partition: &PartitionImage) -> Option<NodeId> {
        let is_diskless = |_: &NodeId| {
            StorageMode::of(image.configs.of(&ConfigResource::topic(topic))) == StorageMode::Diskless
        };
        diskless::stand_in(image, partition, &self.zone, &self.listener).filter(is_diskless)
    }

    /// The true leader of a partition, if this broker is its stand-in.
    pub fn leader_behind(&self, topic: &str, index: PartitionIndex) -> Option<NodeId> {
        let partition = self.image.topics.by_name(topic)?.partition(index)?;
        partition.leader.filter(|_| self.stand_in(&self.image, topic, partition) == Some(self.here))
    }

    /// Like [`Self::leader_behind`], by the topic's id.
    pub(crate) fn leader_of(&self, id: types::TopicIdPartition) -> Option<NodeId> {
        self.leader_behind(&self.image.topics.by_id(id.topic_id)?.name, id.partition)
    }

    /// Whether this broker is the stand-in for a partition.
    pub fn stands_in(&self, partition: &Partition) -> bool {
        partition.is_diskless()
            && self.leader_behind(&partition.name().topic, partition.id().partition).is_some()
    }
}

impl Diskless {
    /// `None` if the zone of the client is not known, or the cluster has no diskless topics.
    pub fn client_zone(&self, request: &Request) -> Option<ClientZone> {
        let image =
            Some(self.metadata().image()).filter(|image| image.features.level(DISKLESS_FEATURE) > 0)?;
        let zone = self
            .zones
            .zone(
                &image,
                request.header.client_id.as_deref().unwrap_or_default(),
                request.connection.peer_ip(),
            )?
            .to_owned();
        Some(ClientZone {
            zone,
            listener: request.connection.listener.clone(),
            here: self.metadata().node_id(),
            image,
        })
    }

    /// The response of `leader` to a client's request, with its header.
    ///
    /// # Errors
    /// The reason why there is none.
    #[io::boxed]
    pub async fn relay(&self, leader: NodeId, request: &Request) -> Result<Bytes, String> {
        let envelope = controller_channel::pack_envelope(request).map_err(|error| error.to_string())?;
        let relayed = RelayRequest {
            request_data: envelope.request_data,
            request_principal: envelope.request_principal,
            client_host_address: envelope.client_host_address,
            ..Default::default()
        };
        let _permit = self.relays.acquire().await;
        let leaders = self.borrow_leaders();
        let response = leaders.call(leader, 0, &relayed).await?;
        self.give_back(leaders);
        checked(response.error_code).map(|()| response.response_data)
    }

    /// Whether the leader confirms that its committed records end below `offset`. Otherwise this replica may only be behind.
    #[io::boxed]
    pub async fn is_beyond_leader(&self, partition: &Partition, offset: Offset) -> bool {
        let _permit = self.relays.acquire().await;
        let leaders = self.borrow_leaders();
        let end = leaders.offset(partition.id(), OffsetQuery::Latest).await;
        self.give_back(leaders);
        end.is_ok_and(|end| end < offset)
    }

    fn borrow_leaders(&self) -> Leaders {
        let Leaders { partitions, produce, peers, client_id } = &self.leaders;
        let peers = self.idle_peers.lock().pop().unwrap_or_else(|| peers.apart());
        Leaders { partitions: partitions.clone(), produce: produce.clone(), peers, client_id }
    }

    fn give_back(&self, leaders: Leaders) {
        let mut idle = self.idle_peers.lock();
        idle.push(leaders.peers);
        idle.truncate(IDLE_PEERS_MAX);
    }
}
