//! Keeps the records of diskless topics in their zones. The zone of a broker is its `broker.rack`.

use core::net::IpAddr;

use metadata::{BrokerRegistration, MetadataImage, PartitionImage};
use security::acl::AddressRange;
use types::{NodeId, murmur2};

/// Milena's spelling, and those that clients already have for Inkless, AutoMQ and WarpStream.
const KEYS: [&str; 4] = ["milena_zone=", "diskless_az=", "automq_az=", "ws_az="];

/// The zones of clients by their addresses.
#[derive(Clone, Debug)]
pub struct ZoneRules(Vec<(String, AddressRange)>);

impl ZoneRules {
    /// Of zones, each with a valid range in CIDR notation.
    pub fn new(rules: &[(String, String)]) -> Self {
        Self(
            rules
                .iter()
                .filter_map(|(zone, range)| Some((zone.clone(), AddressRange::parse(range)?)))
                .collect(),
        )
    }

    /// The zone of a client. One that names a zone without brokers, such as `milena_zone=none`, has none.
    pub fn zone<'a>(
        &'a self,
        image: &'a MetadataImage,
        client_id: &str,
        address: Option<IpAddr>,
    ) -> Option<&'a str> {
        zone_in_client_id(image, client_id).unwrap_or_else(|| {
            let address = address?.to_canonical();
            self.0.iter().find(|(_, range)| range.contains(address)).map(|(zone, _)| zone.as_str())
        })
    }
}

/// The zone that a client names in its `client.id`. `None` if it names none, and `Some(None)` if no broker is in that zone.
///
/// Kafka Streams and Connect add suffixes to the id, so the longest rack counts with which the text after the key begins.
fn zone_in_client_id<'a>(image: &'a MetadataImage, client_id: &str) -> Option<Option<&'a str>> {
    let (_, named) = KEYS.iter().find_map(|key| client_id.split_once(key))?;
    let is_named =
        |rack: &&str| named.strip_prefix(rack).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric));
    let racks = image.cluster.brokers().filter_map(|broker| broker.rack.as_deref());
    Some(racks.filter(is_named).max_by_key(|rack| rack.len()))
}

/// The follower that clients in `zone` take for the leader of a diskless partition: an in-sync replica in that zone. `None` if they use the
/// true leader.
pub fn stand_in(
    image: &MetadataImage,
    partition: &PartitionImage,
    zone: &str,
    listener: &str,
) -> Option<NodeId> {
    let in_zone = |id: NodeId| image.cluster.broker(id).filter(|broker| broker.rack.as_deref() == Some(zone));
    if in_zone(partition.leader?).is_some() {
        return None;
    }
    let serves = |id: &NodeId| {
        in_zone(*id).is_some_and(|broker| is_active(broker) && broker.listeners.contains_key(listener))
    };
    partition.replicas.iter().copied().filter(|id| partition.isr.contains(id)).find(serves)
}

/// The broker from which `reader` gets a new object: the object's `writer` if both are in one zone. Otherwise the brokers of the reader's zone
/// agree on one of them, by a rendezvous hash of the object's `id`.
pub fn holder(image: &MetadataImage, reader: NodeId, writer: NodeId, id: &[u8]) -> NodeId {
    let zone = image.cluster.broker(reader).map(|broker| &broker.rack);
    let can_hold =
        |it: &&BrokerRegistration| is_active(it) && Some(&it.rack) == zone && !it.lacks_remote_storage();
    let rank = |node: &NodeId| (*node == writer, murmur2(&[&node.0.to_be_bytes(), id].concat()));
    image
        .cluster
        .brokers()
        .map(AsRef::as_ref)
        .filter(can_hold)
        .map(|broker| broker.id)
        .max_by_key(rank)
        .unwrap_or(reader)
}

fn is_active(broker: &BrokerRegistration) -> bool {
    !broker.fenced && !broker.in_controlled_shutdown
}
