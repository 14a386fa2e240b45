//! Metadata (key 3), versions 0–13: brokers, topics, and the leaders of partitions.
//!
//! v0: an empty list means all topics; v1 null does, and an empty one means none; v4 (KIP-4) automatic creation;
//! v5 offline replicas; v6 LISTENER_NOT_FOUND; v7 (KIP-320) leader epochs; v8–10 (KIP-430) authorized operations; v9
//! flexible; v10 (KIP-516) topic ids in answers, v12 in requests; v13 (KIP-1102) an error of the whole answer. Broker
//! listeners. Needs DESCRIBE on a topic, CREATE to make one.
//!
//! A topic that does not exist is created if the request and `auto.create.topics.enable` allow it. Brokers are listed by their
//! endpoint on the listener of the request.
//!
//! For a diskless partition, a client with a zone is told that the in-sync replica in its zone leads (`broker::diskless::ClientZone`).
//!
//! If the leader of a requested partition has just died, the answer waits up to 300 ms for the next one. It still lists the
//! dead broker: librdkafka would end its connection to it, and forget the new leader of the partitions it had there until it
//! asks again a second later.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use broker::diskless::ClientZone;
use broker::replica_fetcher::LostLeaders;
use broker::{AppliedMetadata, TopicCreation};
use metadata::{BrokerRegistration, MetadataImage, TopicImage};
use net::{CloseReason, Request};
use protocol::messages::metadata_request::MetadataRequest;
use protocol::messages::metadata_response::{
    MetadataResponse, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use types::{ErrorCode, NodeId, Uuid};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::auto_create_topics;
use crate::common::partition_view::PartitionView;
use crate::common::{internal_topics, topic_names};
use crate::exchange::{self, Handled};

/// First version that distinguishes a missing listener from a missing leader.
const LISTENER_NOT_FOUND_SINCE: i16 = 6;
/// First version whose requests can contain topic ids.
const TOPIC_IDS_SINCE: i16 = 12;

/// Answers from the broker's own image, after missing topics have been created if the request allows it.
pub(crate) async fn handle(
    metadata: &AppliedMetadata,
    creation: &TopicCreation,
    lost_leaders: &LostLeaders,
    zone: Option<ClientZone>,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: MetadataRequest = exchange::decode(request)?;
    let version = request.header.api_version;
    if version < TOPIC_IDS_SINCE && names_by_id(&body) {
        return exchange::answer(&request.header, &refuse_all(&body));
    }
    let requested = RequestedTopics::of(&body, version)?;
    let mut refused = BTreeMap::new();
    if let RequestedTopics::ByName(names) = &requested
        && body.allow_auto_topic_creation
        && creation.is_automatic()
    {
        let image = metadata.image();
        let may_know =
            |name: &&String| authorizer.allows(request, Operation::Describe, Resource::Topic(name));
        let missing = names.iter().filter(|name| image.topics.by_name(name).is_none()).filter(may_know);
        let missing = missing.cloned().collect();
        refused = auto_create_topics::create(creation, authorizer, request, missing).await;
    }
    lost_leaders.elections(metadata, |image, node| requested.has_leader(image, node)).await;
    let image = metadata.image();
    let names_topics = !matches!(requested, RequestedTopics::All);
    if !names_topics {
        authorizer.note_list(request);
    }
    let is_listed =
        |broker: &BrokerRegistration| !broker.fenced || names_topics && metadata.is_fenced_lately(broker.id);
    let mut call = Call { image: &image, zone, authorizer, request, body: &body, topics: Vec::new() };
    match requested {
        RequestedTopics::All => {
            image.topics.iter().for_each(|topic| call.add_topic(topic, DeniedTopic::Omit))
        }
        RequestedTopics::ByName(names) => {
            for name in names {
                match image.topics.by_name(&name) {
                    Some(topic) => call.add_topic(topic, DeniedTopic::ShowName),
                    None if call.is_denied(&name) => call.add_denied(&name, false),
                    None => match refused.get(&name) {
                        Some(ErrorCode::TopicAuthorizationFailed) => {
                            call.add_denied(&name, internal_topics::is_internal(&name));
                        }
                        Some(error) => call.add_error(&name, *error),
                        None => call.add_error(&name, topic_names::unknown_topic_error(&name)),
                    },
                }
            }
        }
        RequestedTopics::ById(ids) => {
            for id in ids {
                match image.topics.by_id(id) {
                    Some(topic) => call.add_topic(topic, DeniedTopic::ShowId),
                    None => call.add_unknown_id(id),
                }
            }
        }
    }
    let topics = call.topics;
    let response = MetadataResponse {
        brokers: brokers(&image, &request.connection.listener, is_listed),
        cluster_id: Some(metadata.cluster_id().to_owned()),
        controller_id: metadata.some_broker(&image, &request.connection.listener).map_or(-1, |id| id.0),
        topics,
        cluster_authorized_operations: cluster_operations(authorizer, request, &body),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}

/// Versions 10 and 11 have a field for the id, and no meaning for it.
fn names_by_id(body: &MetadataRequest) -> bool {
    body.topics.iter().flatten().any(|topic| !topic.topic_id.is_zero() || topic.name.is_none())
}

/// INVALID_REQUEST for every requested topic.
fn refuse_all(body: &MetadataRequest) -> MetadataResponse {
    let refused = body.topics.iter().flatten().map(|topic| MetadataResponseTopic {
        error_code: ErrorCode::InvalidRequest.code(),
        name: Some(topic.name.clone().unwrap_or_default()),
        topic_id: topic.topic_id,
        ..Default::default()
    });
    MetadataResponse { topics: refused.collect(), ..Default::default() }
}

/// The requested topics.
enum RequestedTopics {
    All,
    ByName(BTreeSet<String>),
    ById(BTreeSet<Uuid>),
}

impl RequestedTopics {
    fn of(body: &MetadataRequest, version: i16) -> Result<Self, CloseReason> {
        let topics = match &body.topics {
            None => return Ok(Self::All),
            Some(topics) if topics.is_empty() && version == 0 => return Ok(Self::All),
            Some(topics) => topics,
        };
        let invalid =
            |what| Err(CloseReason::refused(format!("Metadata v{version} cannot name a topic by {what}")));
        let mut names = BTreeSet::new();
        let mut ids = BTreeSet::new();
        for topic in topics {
            let has_id = !topic.topic_id.is_zero();
            if has_id && version < TOPIC_IDS_SINCE {
                return invalid("id");
            }
            match &topic.name {
                None if version < TOPIC_IDS_SINCE => return invalid("nothing"),
                Some(name) if !has_id => drop(names.insert(name.clone())),
                _ if has_id => drop(ids.insert(topic.topic_id)),
                _ => {}
            }
        }
        // A request that names any topic by id is taken by its ids, as the oracle takes it.
        Ok(if ids.is_empty() { Self::ByName(names) } else { Self::ById(ids) })
    }

    /// Whether the node leads a partition of the topics that are requested one by one.
    fn has_leader(&self, image: &MetadataImage, node: NodeId) -> bool {
        let is_led = |topic: &Arc<TopicImage>| topic.partitions.values().any(|it| it.leader == Some(node));
        match self {
            Self::All => false,
            Self::ByName(names) => names.iter().filter_map(|name| image.topics.by_name(name)).any(is_led),
            Self::ById(ids) => ids.iter().filter_map(|id| image.topics.by_id(*id)).any(is_led),
        }
    }
}

/// What the response contains for a topic that the client may not describe.
#[derive(Clone, Copy, PartialEq, Eq)]
enum DeniedTopic {
    /// The name it knows already, with an error.
    ShowName,
    /// Nothing at all.
    Omit,
    /// The id it knows already, with an error.
    ShowId,
}

struct Call<'a> {
    image: &'a MetadataImage,
    zone: Option<ClientZone>,
    authorizer: &'a Authorizer,
    request: &'a Request,
    body: &'a MetadataRequest,
    topics: Vec<MetadataResponseTopic>,
}

impl Call<'_> {
    fn is_denied(&self, name: &str) -> bool {
        !self.authorizer.allows(self.request, Operation::Describe, Resource::Topic(name))
    }

    /// Whether a client that has asked for all topics gets this one.
    fn is_seen(&self, name: &str) -> bool {
        self.authorizer.would_allow(&self.request.connection, Operation::Describe, Resource::Topic(name))
    }

    fn add_topic(&mut self, topic: &TopicImage, if_denied: DeniedTopic) {
        let is_denied = match if_denied {
            DeniedTopic::Omit => !self.is_seen(&topic.name),
            DeniedTopic::ShowName | DeniedTopic::ShowId => self.is_denied(&topic.name),
        };
        if is_denied {
            match if_denied {
                DeniedTopic::ShowName => self.add_denied(&topic.name, false),
                DeniedTopic::Omit => {}
                DeniedTopic::ShowId => self.topics.push(MetadataResponseTopic {
                    error_code: ErrorCode::TopicAuthorizationFailed.code(),
                    topic_id: topic.id,
                    name: None,
                    ..Default::default()
                }),
            }
            return;
        }
        let version = self.request.header.api_version;
        let listener = &self.request.connection.listener;
        let partitions = topic.partitions.iter().map(|(index, partition)| {
            let view = PartitionView::new(self.image, listener, partition);
            // v0 has no field for offline replicas: they are omitted, and the partition has an error.
            let (replica_nodes, isr_nodes) = match version {
                0 => (view.reachable(&partition.replicas), view.reachable(&partition.isr)),
                _ => (view.replicas(), view.isr()),
            };
            let is_incomplete =
                replica_nodes.len() < partition.replicas.len() || isr_nodes.len() < partition.isr.len();
            let error = match view.leader_error(version >= LISTENER_NOT_FOUND_SINCE) {
                ErrorCode::None if is_incomplete => ErrorCode::ReplicaNotAvailable,
                error => error,
            };
            let stand_in =
                self.zone.as_ref().and_then(|zone| zone.stand_in(self.image, &topic.name, partition));
            MetadataResponsePartition {
                error_code: error.code(),
                partition_index: index.0,
                leader_id: view.leader().map_or(-1, |leader| stand_in.unwrap_or(leader).0),
                leader_epoch: partition.leader_epoch.0,
                replica_nodes,
                isr_nodes,
                offline_replicas: view.offline_replicas(),
                ..Default::default()
            }
        });
        self.topics.push(MetadataResponseTopic {
            name: Some(topic.name.to_string()),
            topic_id: topic.id,
            is_internal: topic.is_internal(),
            partitions: partitions.collect(),
            topic_authorized_operations: self.topic_operations(&topic.name),
            ..Default::default()
        });
    }

    fn add_error(&mut self, name: &str, error: ErrorCode) {
        self.topics.push(MetadataResponseTopic {
            error_code: error.code(),
            name: Some(name.to_owned()),
            is_internal: internal_topics::is_internal(name),
            topic_authorized_operations: self.topic_operations(name),
            ..Default::default()
        });
    }

    /// Clients that may not describe or create a topic learn nothing about it, not even the authorized operations.
    fn add_denied(&mut self, name: &str, is_internal: bool) {
        self.topics.push(MetadataResponseTopic {
            error_code: ErrorCode::TopicAuthorizationFailed.code(),
            name: Some(name.to_owned()),
            is_internal,
            ..Default::default()
        });
    }

    fn add_unknown_id(&mut self, topic_id: Uuid) {
        self.topics.push(MetadataResponseTopic {
            error_code: ErrorCode::UnknownTopicId.code(),
            topic_id,
            name: None,
            ..Default::default()
        });
    }

    fn topic_operations(&self, name: &str) -> i32 {
        match self.body.include_topic_authorized_operations {
            true => self.authorizer.allowed_operations(&self.request.connection, Resource::Topic(name)),
            false => i32::MIN,
        }
    }
}

fn cluster_operations(authorizer: &Authorizer, request: &Request, body: &MetadataRequest) -> i32 {
    if !body.include_cluster_authorized_operations {
        return i32::MIN;
    }
    if !authorizer.would_allow(&request.connection, Operation::Describe, Resource::Cluster) {
        return 0;
    }
    authorizer.allowed_operations(&request.connection, Resource::Cluster)
}

fn brokers(
    image: &MetadataImage,
    listener: &str,
    is_listed: impl Fn(&BrokerRegistration) -> bool,
) -> Vec<MetadataResponseBroker> {
    let listed = image.cluster.brokers().filter(|broker| is_listed(broker));
    let reachable = listed.filter_map(|broker| {
        let endpoint = broker.listeners.get(listener)?;
        Some(MetadataResponseBroker {
            node_id: broker.id.0,
            host: endpoint.host.clone(),
            port: i32::from(endpoint.port),
            rack: broker.rack.clone(),
            ..Default::default()
        })
    });
    reachable.collect()
}
