//! Produce (key 0), versions 3–13: appends record batches.
//!
//! v3 (KIP-98) transactional id and batches of magic 2; v5 log start offset; v7 zstd (KIP-110); v8 record errors (KIP-467); v9
//! flexible; v10 current leader (KIP-951); v11 TRANSACTION_ABORTABLE (before: INVALID_TXN_STATE); v12 partitions join the
//! transaction by being written to (KIP-890); v13 topic ids (KIP-516). Versions 0–2 are advertised and refused (KAFKA-18659).
//! Broker listeners. Needs WRITE on the topic, and, for transactional batches, on the transactional id.
//!
//! Each partition takes exactly one batch of magic 2. acks is −1 (all in-sync replicas), 1 or 0; with 0 nothing is
//! answered, and an error closes the connection. The decisions are `broker::produce`'s and the log's; per partition the
//! errors are UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, NOT_LEADER_OR_FOLLOWER, TOPIC_AUTHORIZATION_FAILED,
//! INVALID_REQUIRED_ACKS, INVALID_RECORD, INVALID_TIMESTAMP, UNSUPPORTED_COMPRESSION_TYPE, MESSAGE_TOO_LARGE,
//! CORRUPT_MESSAGE, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND, REQUEST_TIMED_OUT, KAFKA_STORAGE_ERROR and the idempotence errors; of all
//! TRANSACTIONAL_ID_AUTHORIZATION_FAILED and INVALID_PRODUCER_ID_MAPPING (batches of several transactions).
//!
//! A transactional batch is appended after the coordinator of transactions has confirmed that its partition is in the transaction
//! (`broker::transaction_verification`); later requests of the connection wait, because they must not be processed first. Errors:
//! INVALID_TXN_STATE, TRANSACTION_ABORTABLE, INVALID_PRODUCER_EPOCH, INVALID_PRODUCER_ID_MAPPING, CONCURRENT_TRANSACTIONS, and
//! NOT_ENOUGH_REPLICAS if the coordinator cannot answer, because every client repeats the request after this error.
//!
//! Unlike in Kafka, a topic can require schema ids (`broker::schema_validation`). Errors: INVALID_RECORD with the indexes of the records,
//! and NOT_ENOUGH_REPLICAS if the ids cannot be looked up.
//!
//! Unlike in Kafka, a team has a rate and a storage limit (`broker::teams`). Errors: POLICY_VIOLATION at the storage limit, and
//! NOT_ENOUGH_REPLICAS if the controller does not say in time whether there is room.
//!
//! The batch of a diskless topic is only checked here, also at a follower in the client's zone. It reaches the leader after its upload
//! (`broker::diskless`, and the handler `sequence`).

mod admission;
mod answer;
mod limits;
pub(super) mod verification;

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use broker::diskless::{ClientZone, Diskless, ProduceTerms, Sequencing};
use broker::produce::{Appending, InTransaction, ProduceEntry, ProduceOutcome, ProduceService};
use broker::teams::{Charge, TeamLimits};
use broker::transaction_verification::TransactionVerifier;
use broker::{Partitions, TopicKey};
use net::Request;
use protocol::messages::produce_request::{ProduceRequest, TopicProduceData};
use protocol::messages::produce_response::{PartitionProduceResponse, ProduceResponse, TopicProduceResponse};
use smallvec::SmallVec;
use types::{ErrorCode, PartitionIndex};

use self::admission::{Admitted, Refusal};
use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::doubled;
use crate::common::delayed;
use crate::exchange::{self, Handled};

/// First version that names topics by id.
const TOPIC_IDS_SINCE: i16 = 13;

/// How far a request is.
pub(crate) enum Handling<'a> {
    /// Its records are appended, or refused.
    Done(Handled),
    /// Its team is at a limit, its transaction has to be verified first, its partition is crowded, or another thread appends its records.
    Pending(Pin<Box<dyn Future<Output = Handled> + Send + 'a>>),
}

/// Appends, then answers at once or when the in-sync replicas have it.
pub(crate) fn handle<'a>(
    (partitions, produce, limits): (&'a Arc<Partitions>, &'a Arc<ProduceService>, &'a TeamLimits),
    verifier: &'a TransactionVerifier,
    diskless: Option<&'a Arc<Diskless>>,
    authorizer: &Authorizer,
    request: &'a Request,
) -> Handling<'a> {
    let body: ProduceRequest = match exchange::decode(request) {
        Ok(body) => body,
        Err(reason) => return Handling::Done(Err(reason)),
    };
    let mut call = Call {
        partitions,
        produce,
        request,
        has_buffer: diskless.is_some(),
        zone: diskless.and_then(|diskless| diskless.client_zone(request)),
        buffered: Vec::new(),
        acks: body.acks,
        timeout: Duration::from_millis(u64::try_from(body.timeout_ms).unwrap_or(0)),
        places: Vec::new(),
        entries: Vec::new(),
        transactions: Vec::new(),
        charges: SmallVec::new(),
        response: ProduceResponse::default(),
    };
    let transactional_id = match transactional_id(authorizer, request, &body) {
        Ok(transactional_id) => transactional_id,
        Err(error) => return Handling::Done(call.refuse(body.topic_data, error)),
    };
    let are_of_two_producers = |call: &Call<'_>| {
        let mut producers = call.transactions.iter().flatten().map(|one| one.producer);
        let first = producers.next();
        producers.any(|producer| Some(producer) != first)
    };
    let topics = each_once(body.topic_data);
    for topic in topics.iter().filter(|topic| !topic.partition_data.is_empty()) {
        call.begin_topic(&topic.name, topic.topic_id);
        let key = if request.header.api_version >= TOPIC_IDS_SINCE {
            TopicKey::Id(topic.topic_id)
        } else {
            TopicKey::Name(topic.name.as_str().into())
        };
        let of_topic = call.admit_topic(authorizer, &key);
        for partition in &topic.partition_data {
            let admitted = match of_topic {
                Ok(()) => call.admit(&key, PartitionIndex(partition.index), partition.records.as_ref()),
                Err(error) => Err(error.into()),
            };
            call.add(partition.index, admitted);
        }
    }
    if are_of_two_producers(&call) {
        return Handling::Done(call.refuse(topics, ErrorCode::InvalidProducerIdMapping));
    }
    for (entry, place) in call.entries.iter().zip(&call.places) {
        // A batch that is sent to the wrong broker uses up nothing.
        let is_taken = entry.is_buffered || entry.partition.led_epoch().is_some();
        let bytes = if is_taken { entry.records.len() } else { 0 };
        call.charges.push((*place, limits.charge(&request.connection, &entry.partition, bytes)));
    }
    match call.pass_limits(limits) {
        Ok(Duration::ZERO) => write(call, verifier, diskless, transactional_id),
        passed => Handling::Pending(Box::pin(async move {
            let pause = match passed {
                Ok(pause) => pause,
                Err(held) => call.await_limits(limits, held).await,
            };
            let answer = match write(call, verifier, diskless, transactional_id) {
                Handling::Done(handled) => handled,
                Handling::Pending(handled) => handled.await,
            };
            Ok(delayed::answer(request.connection.clone(), answer?, pause))
        })),
    }
}

/// Appends or buffers the entries that have passed all checks of the request.
fn write<'a>(
    mut call: Call<'a>,
    verifier: &'a TransactionVerifier,
    diskless: Option<&'a Arc<Diskless>>,
    transactional_id: Option<String>,
) -> Handling<'a> {
    let producer = call.transactions.iter().flatten().next().map(|one| one.producer);
    if let Some(diskless) = diskless.filter(|_| call.entries.iter().any(|entry| entry.is_buffered)) {
        return Handling::Pending(Box::pin(async move {
            for entry in call.entries.iter_mut().filter(|entry| entry.is_buffered) {
                entry.is_buffered = entry.partition.stays_buffered().await;
            }
            if let Some((transactional_id, producer)) = transactional_id.as_ref().zip(producer) {
                call.verify(verifier, transactional_id, producer).await;
            }
            let appends = call.append().finished().await;
            call.buffer(diskless, &appends.outcomes, transactional_id).await;
            call.answer(appends)
        }));
    }
    match transactional_id.zip(producer) {
        None => match call.append() {
            Appending::Done(appends) => Handling::Done(call.answer(appends)),
            Appending::UnderWay(appends) => {
                Handling::Pending(Box::pin(async move { call.answer(appends.await) }))
            }
        },
        Some((transactional_id, producer)) => Handling::Pending(Box::pin(async move {
            call.verify(verifier, &transactional_id, producer).await;
            let appends = call.append().finished().await;
            call.answer(appends)
        })),
    }
}

/// The transactional id, if the request contains transactional records.
fn transactional_id(
    authorizer: &Authorizer,
    request: &Request,
    body: &ProduceRequest,
) -> Result<Option<String>, ErrorCode> {
    let mut records = (body.topic_data.iter())
        .flat_map(|topic| &topic.partition_data)
        .filter_map(|partition| partition.records.as_ref());
    if !records.any(|records| broker::produce::is_transactional(records)) {
        return Ok(None);
    }
    let id = body
        .transactional_id
        .as_ref()
        .filter(|id| authorizer.allows(request, Operation::Write, Resource::TransactionalId(id)));
    id.cloned().map(Some).ok_or(ErrorCode::TransactionalIdAuthorizationFailed)
}

/// Of what is sent for one partition, the last is taken, as the oracle does.
fn each_once(topics: Vec<TopicProduceData>) -> Vec<TopicProduceData> {
    let mut topics = doubled::merge(
        topics,
        |topic| (topic.name.clone(), topic.topic_id),
        |topic, later| topic.partition_data.extend(later.partition_data),
    );
    for topic in &mut topics {
        let partitions = std::mem::take(&mut topic.partition_data);
        topic.partition_data = doubled::last_of_each(partitions, |partition| partition.index);
    }
    topics
}

/// A request on its way, and its answer as it grows.
struct Call<'a> {
    partitions: &'a Arc<Partitions>,
    produce: &'a Arc<ProduceService>,
    request: &'a Request,
    acks: i16,
    timeout: Duration,
    response: ProduceResponse,
    /// For each entry: its topic's and its partition's place in the response.
    places: Vec<(usize, usize)>,
    entries: Vec<ProduceEntry>,
    /// For each entry: the transaction of its records.
    transactions: Vec<Option<InTransaction>>,
    /// For each admitted batch: its place in the response, and whom it counts for.
    charges: SmallVec<((usize, usize), Charge), 2>,
    /// Whether this broker has a store. Without one, it appends whole batches to a diskless topic, too.
    has_buffer: bool,
    zone: Option<ClientZone>,
    /// The entries that are on their way through remote storage.
    buffered: Vec<(usize, Sequencing)>,
}

impl Call<'_> {
    fn begin_topic(&mut self, name: &str, topic_id: types::Uuid) {
        let name = name.to_owned();
        self.response.responses.push(TopicProduceResponse { name, topic_id, ..Default::default() });
    }

    fn add(&mut self, index: i32, admitted: Result<Admitted, Refusal>) {
        let topic = self.response.responses.len() - 1;
        let partitions = &mut self.response.responses[topic].partition_responses;
        partitions.push(PartitionProduceResponse { index, base_offset: -1, ..Default::default() });
        let place = (topic, partitions.len() - 1);
        match admitted {
            Ok(admitted) => {
                self.entries.push(admitted.entry);
                self.transactions.push(admitted.transaction);
                self.places.push(place);
            }
            Err(refusal) => self.refuse_one(place, refusal),
        }
    }

    /// Passes on the checked batches of diskless partitions.
    async fn buffer(
        &mut self,
        diskless: &Diskless,
        outcomes: &[ProduceOutcome],
        transactional_id: Option<String>,
    ) {
        let (connection, version) = (self.request.connection.clone(), self.request.header.api_version);
        let terms = Arc::new(ProduceTerms {
            connection,
            version,
            acks: self.acks,
            transactional_id,
            timeout: self.timeout,
        });
        for (entry, outcome) in outcomes.iter().enumerate() {
            if let ProduceOutcome::Checked(partition, batch) = outcome {
                self.buffered
                    .push((entry, diskless.buffer(partition.clone(), batch.clone(), terms.clone()).await));
            }
        }
    }

    fn append(&mut self) -> Appending {
        self.produce.append_in_turn(self.request.connection.id, std::mem::take(&mut self.entries), self.acks)
    }
}
