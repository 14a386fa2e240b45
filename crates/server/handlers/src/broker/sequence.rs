//! Sequence (key 22001), version 0: another broker has the leader append pointers of diskless topics, or whole batches.
//!
//! Milena's own. The listener for brokers; needs CLUSTER_ACTION. The other broker has authorized the producers and checked their batches. The
//! leader verifies transactions and sequences, with the errors of Produce. After a batch that is not appended, the later ones of its
//! connection and partition are not tried. The answer waits at most 50 ms for the high watermarks; `Awaited` asks again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use broker::TopicKey;
use broker::diskless::{Diskless, Progress, Sequencer};
use broker::partition::{AppendError, Partition, PartitionAppendError, VerificationGuard};
use broker::produce::{AcknowledgementError, ProduceOutcome, Unacknowledged, check_records};
use broker::transaction_verification::ToVerify;
use futures_util::future::join_all;
use net::Request;
use protocol::private_messages::sequence_request::{SequenceRequest, SequencedBatch};
use protocol::private_messages::sequence_response::{AwaitedResult, BatchResult, SequenceResponse};
use types::{ErrorCode, LeaderEpoch, Offset, PartitionIndex, TopicIdPartition, Uuid};
use waits::WaitingClient;

use super::Handlers;
use super::common::errors;
use super::produce::verification;
use crate::exchange::{self, Handled};

const ACKNOWLEDGEMENT_WAIT: Duration = Duration::from_millis(50);
/// The batches of other producers wait meanwhile.
const VERIFICATION_WAIT: Duration = Duration::from_secs(1);

/// The partition of a batch and the guard of its transaction, or its refusal.
type Admitted = Result<(Arc<Partition>, Option<VerificationGuard>), BatchResult>;

pub(crate) async fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let body = exchange::decode(request)?;
    let response = match handlers.diskless_for_broker(request) {
        Ok(_) => handlers.sequence(body).await,
        Err(error) => SequenceResponse { error_code: error.code(), ..Default::default() },
    };
    exchange::answer(&request.header, &response)
}

impl Sequencer for Handlers {
    #[io::boxed]
    async fn sequence(&self, request: SequenceRequest) -> SequenceResponse {
        let diskless = self.broker.diskless().expect("its callers have the service").clone();
        let SequenceRequest { batches, awaited, .. } = request;
        let admit = |batch: &SequencedBatch| {
            self.led(batch.topic_id, batch.partition)
                .map(|it| (it, None))
                .map_err(|error| refused(error, None))
        };
        let mut admitted: Vec<Admitted> = batches.iter().map(admit).collect();
        self.verify(&batches, &mut admitted).await;
        let first_awaited = batches.len();
        let (mut results, mut waits) =
            self.broker.partitions().blocking().run(move || append(&diskless, batches, admitted)).await;

        for it in awaited {
            let wait = self.led(it.topic_id, it.partition).map(|partition| {
                Unacknowledged::again(
                    results.len(),
                    partition,
                    Offset(it.end_offset),
                    LeaderEpoch(it.leader_epoch),
                    it.acks,
                )
            });
            let error_code = wait.as_ref().err().map_or(0, |error| error.code());
            results.push(BatchResult { error_code, ..with_progress(Progress::Appended) });
            waits.extend(wait.ok().flatten());
        }
        let client = WaitingClient { client_id: Some("diskless".to_owned()), client_host: "/".to_owned() };
        for (index, outcome) in self.broker.produce().acknowledge(waits, ACKNOWLEDGEMENT_WAIT, client).await {
            match outcome {
                Ok(()) => {}
                Err(AcknowledgementError::TimedOut) => results[index].progress = Progress::Pending as i8,
                Err(error) => results[index].error_code = errors::acknowledgement_error(&error).code(),
            }
        }
        let brief = |it: BatchResult| AwaitedResult {
            progress: it.progress,
            error_code: it.error_code,
            ..Default::default()
        };
        SequenceResponse {
            awaited: results.drain(first_awaited..).map(brief).collect(),
            batches: results,
            ..Default::default()
        }
    }
}

impl Handlers {
    /// The other broker knows the topic, so the client only has to try again.
    fn led(&self, topic_id: Uuid, index: i32) -> Result<Arc<Partition>, ErrorCode> {
        self.broker
            .partitions()
            .find(&TopicKey::Id(topic_id), PartitionIndex(index))
            .map_err(|_| ErrorCode::NotLeaderOrFollower)
    }

    /// Asks the coordinators once for each transaction, about the first batch of each of its partitions.
    async fn verify(&self, batches: &[SequencedBatch], admitted: &mut [Admitted]) {
        let mut transactions = BTreeMap::<_, (_, BTreeMap<TopicIdPartition, (ToVerify, Vec<usize>)>)>::new();
        for (index, batch) in batches.iter().enumerate() {
            if let (Some(id), Ok((partition, _))) = (&batch.transactional_id, &admitted[index])
                && let Ok(Some(of)) = check_records(&batch.batch, i16::MAX)
            {
                let key = (id, of.producer.id, of.producer.epoch, batch.produce_version);
                let partitions = &mut transactions.entry(key).or_insert((of.producer, BTreeMap::new())).1;
                let first = ToVerify { partition: partition.clone(), sequence: of.sequence };
                partitions.entry(partition.id()).or_insert((first, Vec::new())).1.push(index);
            }
        }
        let mut calls = Vec::new();
        for ((id, .., version), (producer, partitions)) in transactions {
            let (asked, indexes): (Vec<_>, Vec<_>) = partitions.into_values().unzip();
            calls.push(async move {
                let verified = self.broker.transaction_verifier().verify(
                    id,
                    producer,
                    &asked,
                    verification::joining(version),
                );
                (
                    tokio::time::timeout(VERIFICATION_WAIT, verified).await.unwrap_or_default(),
                    indexes,
                    version,
                )
            });
        }
        for (verified, indexes, version) in join_all(calls).await {
            for (place, index) in indexes
                .iter()
                .enumerate()
                .flat_map(|(place, all)| all.iter().map(move |index| (place, *index)))
            {
                admitted[index] = match verified.get(place) {
                    Some(Ok(guard)) => admitted[index].clone().map(|(partition, _)| (partition, *guard)),
                    Some(Err(error)) => Err(verification::unverified(error, version))
                        .map_err(|it| refused(it.error, it.message)),
                    None => Err(refused(
                        ErrorCode::NotEnoughReplicas,
                        Some("the coordinator of the transaction does not respond".to_owned()),
                    )),
                };
            }
        }
    }
}

/// Waits for the disks.
fn append(
    diskless: &Diskless,
    batches: Vec<SequencedBatch>,
    admitted: Vec<Admitted>,
) -> (Vec<BatchResult>, Vec<Unacknowledged>) {
    let (mut results, mut waits, mut stopped, mut first_offsets) =
        (Vec::new(), Vec::new(), BTreeSet::new(), BTreeMap::new());
    for (batch, admitted) in batches.into_iter().zip(admitted) {
        let id = TopicIdPartition { topic_id: batch.topic_id, partition: PartitionIndex(batch.partition) };
        let result = match admitted {
            _ if stopped.contains(&(batch.connection, id)) => with_progress(Progress::NotTried),
            Err(refusal) => refusal,
            Ok((partition, guard)) => {
                let (outcome, mut wait) =
                    diskless.append(partition.clone(), batch.batch.clone(), batch.acks, guard);
                wait.iter_mut().for_each(|wait| wait.index = results.len());
                waits.extend(wait);
                let mut result = result_of(outcome);
                // While an entry hangs, its producer goes on elsewhere. Java would repeat the old batch until its delivery times out.
                if result.error_code == ErrorCode::OutOfOrderSequenceNumber.code()
                    && partition.log().is_old_duplicate(&batch.batch)
                {
                    result.error_code = ErrorCode::DuplicateSequenceNumber.code();
                }
                result
            }
        };
        if result.progress == Progress::Appended as i8 {
            first_offsets.entry(id).or_insert(Offset(result.base_offset));
        } else {
            stopped.insert((batch.connection, id));
        }
        results.push(result);
    }
    first_offsets.into_iter().for_each(|(id, offset)| diskless.fill_ahead(id, offset));
    (results, waits)
}

fn result_of(outcome: ProduceOutcome) -> BatchResult {
    match outcome {
        ProduceOutcome::Appended(appended) => BatchResult {
            base_offset: appended.info.first_offset.0,
            end_offset: appended.info.last_offset.0 + 1,
            leader_epoch: appended.leader_epoch.0,
            log_append_time_ms: appended.info.log_append_time_ms,
            log_start_offset: appended.info.log_start_offset.0,
            ..with_progress(Progress::Appended)
        },
        ProduceOutcome::Refused {
            error: PartitionAppendError::Append(AppendError::PointerRefused), ..
        } => with_progress(Progress::PointerRefused),
        ProduceOutcome::Refused { error, log_start } => {
            let refusal = errors::append_error(&error);
            BatchResult {
                log_start_offset: if refusal.reached_log { log_start.0 } else { -1 },
                ..refused(refusal.error, refusal.message)
            }
        }
        ProduceOutcome::Checked(..) => refused(ErrorCode::UnknownServerError, None),
    }
}

fn with_progress(progress: Progress) -> BatchResult {
    BatchResult { progress: progress as i8, ..Default::default() }
}

fn refused(error: ErrorCode, error_message: Option<String>) -> BatchResult {
    BatchResult { error_code: error.code(), error_message, ..with_progress(Progress::Refused) }
}
