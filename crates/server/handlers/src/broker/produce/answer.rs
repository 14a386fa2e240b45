//! The answer to a Produce request: at once, or when the in-sync replicas have the records.

use std::mem::take;

use broker::AppliedMetadata;
use broker::partition::PartitionAppendError;
use broker::produce::{AcknowledgementError, Appends, ProduceOutcome};
use broker::teams::Direction;
use net::{Answer, CloseReason, RequestHeader};
use protocol::messages::produce_request::TopicProduceData;
use protocol::messages::produce_response::{BatchIndexAndErrorMessage, LeaderIdAndEpoch, ProduceResponse};
use types::{ErrorCode, LeaderEpoch, NodeId};

use super::admission::Refusal;
use super::{Call, each_once};
use crate::broker::common::{errors, node_endpoints, peer};
use crate::exchange::{self, Handled};

/// First version with the current leader and its endpoint.
const LEADERS_SINCE: i16 = 10;

impl Call<'_> {
    pub(super) fn refuse_one(&mut self, place: (usize, usize), refusal: Refusal) {
        let partition = &mut self.response.responses[place.0].partition_responses[place.1];
        partition.error_code = refusal.error.code();
        partition.error_message = refusal.message;
        if refusal.error == ErrorCode::NotLeaderOrFollower {
            self.tell_leader(place, refusal.leader);
        }
    }

    /// Removes the entries that have a refusal.
    pub(super) fn refuse_entries(&mut self, refusals: Vec<Option<Refusal>>) {
        let entries =
            take(&mut self.entries).into_iter().zip(take(&mut self.places)).zip(take(&mut self.transactions));
        for (((entry, place), transaction), refusal) in entries.zip(refusals) {
            match refusal {
                None => {
                    self.entries.push(entry);
                    self.places.push(place);
                    self.transactions.push(transaction);
                }
                Some(refusal) => self.refuse_one(place, refusal),
            }
        }
    }

    /// Refuses the request as a whole.
    pub(super) fn refuse(mut self, topics: Vec<TopicProduceData>, error: ErrorCode) -> Handled {
        self.response = ProduceResponse::default();
        for topic in each_once(topics).into_iter().filter(|topic| !topic.partition_data.is_empty()) {
            self.begin_topic(&topic.name, topic.topic_id);
            for partition in topic.partition_data {
                let message = (error == ErrorCode::InvalidProducerIdMapping)
                    .then(|| "one request holds records of one transaction".to_owned());
                self.add(partition.index, Err(Refusal { error, message, leader: None }));
            }
        }
        match self.acks {
            0 => Err(refused_unanswered(error)),
            _ => exchange::answer(&self.request.header, &self.response),
        }
    }

    /// Answers at once, or when the in-sync replicas have the records.
    pub(super) fn answer(mut self, Appends { outcomes, unacknowledged }: Appends) -> Handled {
        for (index, outcome) in outcomes.into_iter().enumerate() {
            self.record(index, outcome);
        }
        for ((topic, partition), charge) in &self.charges {
            if self.response.responses[*topic].partition_responses[*partition].error_code == 0 {
                charge.count(Direction::Write);
            }
        }
        let client = || peer::waiting_client(self.request);
        if self.acks == 0 {
            // Nothing waits, but flushes that `flush.messages` requires are started.
            drop(self.produce.acknowledge(unacknowledged, self.timeout, client()));
            return match self.first_error() {
                None => Ok(Answer::Silent),
                Some(error) => Err(refused_unanswered(error)),
            };
        }
        if unacknowledged.is_empty() && self.buffered.is_empty() {
            return exchange::answer(&self.request.header, &self.response);
        }
        let acknowledged = self.produce.acknowledge(unacknowledged, self.timeout, client());
        let header = self.request.header.clone();
        let tells_leaders = self.tells_leaders();
        let (mut response, places, buffered) = (self.response, self.places, self.buffered);
        let (metadata, listener) =
            (self.partitions.metadata().clone(), self.request.connection.listener.clone());
        Ok(Answer::Later(Box::pin(async move {
            for (index, result) in acknowledged.await {
                let Err(error) = result else { continue };
                fail(&mut response, places[index], error);
                if let AcknowledgementError::Leadership(error) = error
                    && tells_leaders
                {
                    let leader = errors::known_leader(&error);
                    tell_leader(&metadata, &listener, &mut response, places[index], leader);
                }
            }
            for (index, sequencing) in buffered {
                let (result, (topic, partition)) = (sequencing.result().await, places[index]);
                let partition = &mut response.responses[topic].partition_responses[partition];
                (partition.error_code, partition.error_message) = (result.error_code, result.error_message);
                (partition.base_offset, partition.log_start_offset) =
                    (result.base_offset, result.log_start_offset);
                partition.log_append_time_ms = result.log_append_time_ms;
            }
            answer_later(&header, &response)
        })))
    }

    /// Adds the outcome for an entry to the response.
    fn record(&mut self, entry: usize, outcome: ProduceOutcome) {
        let place = self.places[entry];
        let partition = &mut self.response.responses[place.0].partition_responses[place.1];
        match outcome {
            ProduceOutcome::Appended(appended) => {
                partition.base_offset = appended.info.first_offset.0;
                partition.log_append_time_ms = appended.info.log_append_time_ms;
                partition.log_start_offset = appended.info.log_start_offset.0;
            }
            ProduceOutcome::Checked(..) => {}
            ProduceOutcome::Refused { error, log_start } => {
                let refused = errors::append_error(&error);
                partition.error_code = refused.error.code();
                partition.error_message = refused.message;
                partition.log_start_offset = if refused.reached_log { log_start.0 } else { -1 };
                partition.record_errors = (refused.record_errors.into_iter())
                    .map(|(batch_index, message)| BatchIndexAndErrorMessage {
                        batch_index,
                        batch_index_error_message: message,
                        ..Default::default()
                    })
                    .collect();
                if let PartitionAppendError::Leadership(error) = error {
                    self.tell_leader(place, errors::known_leader(&error));
                }
            }
        }
    }

    /// Adds the current leader, for clients that sent their request to another node (KIP-951).
    fn tell_leader(&mut self, place: (usize, usize), leader: Option<(NodeId, LeaderEpoch)>) {
        if self.tells_leaders() {
            tell_leader(
                self.partitions.metadata(),
                &self.request.connection.listener,
                &mut self.response,
                place,
                leader,
            );
        }
    }

    /// A client with a zone asks for metadata instead, which may name a follower.
    fn tells_leaders(&self) -> bool {
        self.request.header.api_version >= LEADERS_SINCE && self.zone.is_none()
    }

    fn first_error(&self) -> Option<ErrorCode> {
        let partitions = self.response.responses.iter().flat_map(|topic| &topic.partition_responses);
        let mut codes = partitions.map(|partition| partition.error_code).filter(|code| *code != 0);
        codes.next().map(|code| ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError))
    }
}

fn tell_leader(
    metadata: &AppliedMetadata,
    listener: &str,
    response: &mut ProduceResponse,
    (topic, partition): (usize, usize),
    leader: Option<(NodeId, LeaderEpoch)>,
) {
    let Some((leader, leader_epoch)) = leader else { return };
    response.responses[topic].partition_responses[partition].current_leader =
        LeaderIdAndEpoch { leader_id: leader.0, leader_epoch: leader_epoch.0, ..Default::default() };
    node_endpoints::add_to_produce(metadata, listener, leader, &mut response.node_endpoints);
}

/// An entry was appended and not acknowledged: its offset stays in the answer, as the oracle leaves it there.
fn fail(response: &mut ProduceResponse, (topic, partition): (usize, usize), error: AcknowledgementError) {
    let partition = &mut response.responses[topic].partition_responses[partition];
    partition.error_code = errors::acknowledgement_error(&error).code();
}

fn refused_unanswered(error: ErrorCode) -> CloseReason {
    CloseReason::refused(format!("a Produce request with acks=0 failed: {error}"))
}

/// If a response cannot be encoded, the error is logged, and the client's request times out.
fn answer_later(header: &RequestHeader, response: &ProduceResponse) -> net::Response {
    exchange::respond(header, response, Vec::new()).unwrap_or_else(|error| {
        tracing::error!(code = "program-error", %error, "a Produce response could not be encoded");
        net::Response::default()
    })
}
