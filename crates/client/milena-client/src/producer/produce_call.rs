//! Sends batches of several partitions in one Produce request, and splits the response by partition.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use protocol::messages::produce_response::ProduceResponse;
use types::{ErrorCode, NodeId, TopicName, TopicPartition, Uuid};

use crate::error::{ClientError, error_code};
use crate::leader_hints::LeaderHints;
use crate::network_client::NetworkClient;
use crate::producer::in_flight::SealedBatch;
use crate::producer::transaction::Transactions;
use crate::producer::{Acks, ProducerConfig};

/// The last version with topic names. Later versions have topic ids.
const LAST_VERSION_WITH_NAMES: i16 = 12;

/// The last version that does not add partitions to a transaction (KIP-890).
const LAST_VERSION_BEFORE_VERSION_2: i16 = 11;

/// The fields of a Produce request that are not batches.
#[derive(Clone, Debug)]
pub(crate) struct Terms {
    pub(crate) acks: Acks,
    pub(crate) transactional_id: Option<String>,
    /// The newest API version that may be used.
    pub(crate) newest: i16,
}

impl Terms {
    pub(super) fn new(config: &ProducerConfig, transactions: Option<&Arc<Transactions>>) -> Self {
        let adds_beforehand = transactions.is_some_and(|it| !it.look(|machine| machine.is_version_2()));
        Self {
            acks: config.acks,
            transactional_id: config.transactional_id.clone(),
            newest: if adds_beforehand { LAST_VERSION_BEFORE_VERSION_2 } else { ProduceRequest::MAX_VERSION },
        }
    }
}

/// The response for one partition.
pub(crate) struct PartitionAnswer {
    pub(crate) code: ErrorCode,
    pub(crate) message: Option<String>,
    pub(crate) base_offset: i64,
}

/// The responses by partition.
pub(crate) type Answers = BTreeMap<TopicPartition, PartitionAnswer>;

/// Writes sealed batches, at most one for each partition, to the leader of these partitions. Returns a future
/// for the response; `None` with `acks=0`, which has no response.
pub(crate) async fn begin(
    client: &NetworkClient,
    node: NodeId,
    terms: &Terms,
    batches: Vec<SealedBatch>,
) -> Result<Option<impl Future<Output = Result<Answers, ClientError>> + Send + use<>>, ClientError> {
    let connection = client.node(node).await.map_err(unsent)?;
    let mut topics: BTreeMap<TopicName, TopicProduceData> = BTreeMap::new();
    for (partition, batch) in batches {
        let topic = topics.entry(partition.topic).or_insert_with_key(|name| TopicProduceData {
            name: name.to_string(),
            topic_id: client.known_topic(name).map_or(Uuid::ZERO, |topic| topic.id),
            ..TopicProduceData::default()
        });
        topic.partition_data.push(PartitionProduceData {
            index: partition.partition.0,
            records: Some(batch),
            ..PartitionProduceData::default()
        });
    }
    let has_ids = topics.values().all(|topic| !topic.topic_id.is_zero());
    let names = topics.iter().map(|(name, topic)| (topic.topic_id, name.clone())).collect();
    let newest = if has_ids { terms.newest } else { terms.newest.min(LAST_VERSION_WITH_NAMES) };
    let request = ProduceRequest {
        transactional_id: terms.transactional_id.clone(),
        acks: terms.acks.number(),
        timeout_ms: i32::try_from(client.config().request_timeout.as_millis()).unwrap_or(i32::MAX),
        topic_data: topics.into_values().collect(),
        ..ProduceRequest::default()
    };
    if terms.acks == Acks::None {
        connection.send_unanswered::<ProduceRequest>(&request, newest).await?;
        return Ok(None);
    }
    let begun = connection.begin(&request, newest, client.config().request_timeout).await?;
    let client = client.clone();
    Ok(Some(async move {
        let response = begun.await?;
        let mut hints = LeaderHints::default();
        hints.of_produce(&response.node_endpoints);
        let answers = answers(response, &names, &mut hints);
        client.learn_leaders(hints);
        Ok(answers)
    }))
}

/// If a connection fails before it is ready, no batch was sent, even if another request (such as ApiVersions)
/// was.
fn unsent(error: ClientError) -> ClientError {
    match error {
        ClientError::Disconnected { address, reason, .. } => ClientError::unreachable(address, reason),
        ClientError::Timeout { address, api, after } => {
            let reason = format!("{api} was not answered within {} ms", after.as_millis());
            ClientError::unreachable(address, reason)
        }
        error => error,
    }
}

/// Splits the response by partition. For versions with topic ids, `names` maps them to the names in the
/// request, because a topic with the same name may have been created again since then.
fn answers(response: ProduceResponse, names: &BTreeMap<Uuid, TopicName>, hints: &mut LeaderHints) -> Answers {
    let mut answers = BTreeMap::new();
    for topic in response.responses {
        let name = match topic.name.is_empty() {
            true => names.get(&topic.topic_id).cloned(),
            false => Some(topic.name.into()),
        };
        let Some(name) = name else { continue };
        for partition in topic.partition_responses {
            let answer = PartitionAnswer {
                code: error_code(partition.error_code),
                message: partition.error_message,
                base_offset: partition.base_offset,
            };
            let (leader, index) = (partition.current_leader, partition.index);
            let partition = TopicPartition::new(name.clone(), index);
            hints.leads(&partition, leader.leader_id, leader.leader_epoch);
            answers.insert(partition, answer);
        }
    }
    answers
}
