//! What one shard of the coordinator wants done.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use io::TaskSet;
use tokio::task::JoinError;
use tokio::time::Instant;
use transaction_coordinator::{
    AbortTimedOut, Decision, DueMarkers, MarkersWritten, TimedOut, TransactionReply, TransactionRequest,
};
use types::{PartitionIndex, TopicPartition};

use super::TransactionMarkers;
use super::write::{MarkerError, MarkerWrite, Outcome};
use crate::TRANSACTIONS_TOPIC;
use crate::coordinators::{EndOfTransaction, ShardCall};

/// The first pause before a marker is tried again; it doubles up to the longest.
const BACK_OFF: Duration = Duration::from_millis(20);
const BACK_OFF_MAX: Duration = Duration::from_secs(1);
/// How long a partition may know a newer coordinator than this one before its marker is given up. Until then this broker learns that it
/// no longer coordinates, or that it does so again, in a newer epoch.
const FENCED: Duration = Duration::from_secs(10);

/// Serves one shard until it does not answer any more.
pub(super) async fn serve(writer: Arc<TransactionMarkers>, shard: PartitionIndex) -> PartitionIndex {
    // What cannot be done at once; it ends with this future.
    let mut begun = TaskSet::new();
    let mut is_anew = true;
    loop {
        let called = writer.transactions.shards().call(shard, TransactionRequest::AwaitDue { is_anew });
        is_anew = false;
        let mut reply = std::pin::pin!(called.reply());
        let reply = loop {
            tokio::select! {
                biased;
                Some(ended) = begun.join_next(), if !begun.is_empty() => pass_on(ended),
                reply = &mut reply => break reply,
            }
        };
        let due = match reply {
            Ok(TransactionReply::AwaitDue(due)) => due,
            Ok(other) => {
                tracing::error!(
                    code = "program-error",
                    ?other,
                    "a transaction shard replied to something else than it was asked"
                );
                begun.shutdown().await;
                return shard;
            }
            Err(_unavailable) => {
                begun.shutdown().await;
                return shard;
            }
        };
        if due.is_anew {
            // What is under way comes again: a marker that it wrote late could end the producer's next transaction.
            begun.shutdown().await;
        }
        for markers in due.markers {
            let (mut ending, partitions) = Ending::new(&writer, shard, markers);
            ending.write(partitions);
            ending.report();
            if !ending.is_complete() {
                begun.spawn(ending.complete());
            }
        }
        for timed_out in due.timed_out {
            begun.spawn(abort(writer.clone(), timed_out));
        }
        // There may be more at once, again and again; others live on this thread, too.
        tokio::task::yield_now().await;
    }
}

/// A panic in a spawned task ends the task that spawned it. The shard then returns the unfinished work again, to the next task
/// that serves it.
fn pass_on(ended: Result<(), JoinError>) {
    if let Err(error) = ended
        && error.is_panic()
    {
        std::panic::resume_unwind(error.into_panic());
    }
}

/// A decided transaction on its way to its partitions.
struct Ending {
    writer: Arc<TransactionMarkers>,
    shard: PartitionIndex,
    end: EndOfTransaction,
    report: MarkersWritten,
    is_reported: bool,
    begun_at: Instant,
    /// Written, and not committed yet.
    waiting: Vec<(TopicPartition, Outcome)>,
    /// To be tried again.
    again: Vec<TopicPartition>,
}

impl Ending {
    fn new(
        writer: &Arc<TransactionMarkers>,
        shard: PartitionIndex,
        markers: DueMarkers,
    ) -> (Self, Vec<TopicPartition>) {
        let end = EndOfTransaction {
            producer: (markers.producer.id, markers.producer.epoch),
            is_committed: markers.decision == Decision::Commit,
            coordinator_epoch: markers.coordinator_epoch.0,
            transaction_version: markers.version.level(),
        };
        let report = MarkersWritten {
            transactional_id: markers.transactional_id,
            handed_out: markers.handed_out,
            partitions: Vec::with_capacity(markers.partitions.len()),
            server_version: writer.transactions.version(),
        };
        let writer = writer.clone();
        let (begun_at, waiting, again) = (Instant::now(), Vec::new(), Vec::new());
        (
            Self { writer, shard, end, report, is_reported: false, begun_at, waiting, again },
            markers.partitions,
        )
    }

    fn write(&mut self, partitions: Vec<TopicPartition>) {
        for partition in partitions {
            if self.is_gone(&partition) {
                self.report.partitions.push(partition);
                continue;
            }
            match self.writer.write_at_leader(self.end, &partition) {
                MarkerWrite::Done(outcome) => self.note(partition, outcome),
                MarkerWrite::Waiting(outcome) => self.waiting.push((partition, outcome)),
            }
        }
    }

    /// If the topic has been deleted, no marker is needed.
    fn is_gone(&self, partition: &TopicPartition) -> bool {
        let image = self.writer.metadata.image();
        let topic = image.topics.by_name(&partition.topic);
        topic.and_then(|topic| topic.partition(partition.partition)).is_none()
    }

    fn note(&mut self, partition: TopicPartition, outcome: Result<(), MarkerError>) {
        match outcome {
            Ok(()) => self.report.partitions.push(partition),
            Err(MarkerError::CoordinatorFenced) if self.begun_at.elapsed() < FENCED => {
                self.end.coordinator_epoch = self.led_epoch().max(self.end.coordinator_epoch);
                self.again.push(partition);
            }
            // Somebody newer has decided there: this marker will never be taken.
            Err(error @ (MarkerError::InvalidProducerEpoch | MarkerError::CoordinatorFenced)) => {
                let id = &self.report.transactional_id;
                tracing::warn!(%partition, transactional_id = id, %error, "the marker of a transaction is not accepted");
                self.report.partitions.push(partition);
            }
            Err(_) => self.again.push(partition),
        }
    }

    /// The epoch in which this broker coordinates the transaction, as far as it knows; −1 if another one does.
    fn led_epoch(&self) -> i32 {
        let image = self.writer.metadata.image();
        let topic = image.topics.by_name(TRANSACTIONS_TOPIC);
        let partition = topic.and_then(|topic| topic.partition(self.shard));
        let led = partition.filter(|partition| partition.leader == Some(self.writer.metadata.node_id()));
        led.map_or(-1, |partition| partition.leader_epoch.0)
    }

    fn is_complete(&self) -> bool {
        self.waiting.is_empty() && self.again.is_empty()
    }

    /// Reports the written markers to the shard. If its log refuses the report, the shard tries again.
    fn report(&mut self) {
        let partitions = std::mem::take(&mut self.report.partitions);
        if partitions.is_empty() && (self.is_reported || !self.is_complete()) {
            return;
        }
        self.is_reported = true;
        let report = MarkersWritten { partitions, ..self.report.clone() };
        let called =
            self.writer.transactions.shards().call(self.shard, TransactionRequest::MarkersWritten(report));
        if let ShardCall::Replied(Ok(TransactionReply::MarkersWritten(Err(error)))) = called {
            let id = &self.report.transactional_id;
            tracing::error!(code = "transaction-stuck", transactional_id = id, %error, "a transaction is not completed");
        }
    }

    /// Waits and tries again until every partition has its marker. No partition waits for another.
    async fn complete(mut self) {
        let mut back_off = BACK_OFF;
        let mut again_at = Instant::now() + back_off;
        while !self.is_complete() {
            let has_again = !self.again.is_empty();
            tokio::select! {
                biased;
                (partition, outcome) = first_outcome(&mut self.waiting), if !self.waiting.is_empty() => {
                    self.note(partition, outcome);
                    if !has_again {
                        again_at = Instant::now() + back_off;
                    }
                }
                () = tokio::time::sleep_until(again_at), if has_again => {
                    back_off = (2 * back_off).min(BACK_OFF_MAX);
                    again_at = Instant::now() + back_off;
                    let again = std::mem::take(&mut self.again);
                    self.write(again);
                }
            }
            self.report();
        }
    }
}

/// The first outcome among several markers.
async fn first_outcome(
    waiting: &mut Vec<(TopicPartition, Outcome)>,
) -> (TopicPartition, Result<(), MarkerError>) {
    poll_fn(|context| {
        for at in 0..waiting.len() {
            if let Poll::Ready(outcome) = waiting[at].1.as_mut().poll(context) {
                return Poll::Ready((waiting.swap_remove(at).0, outcome));
            }
        }
        Poll::Pending
    })
    .await
}

/// Aborts a transaction that has timed out. If that fails, the shard returns it again.
async fn abort(writer: Arc<TransactionMarkers>, timed_out: TimedOut) {
    let TimedOut { transactional_id, producer } = timed_out;
    let server_version = writer.transactions.version();
    let request = |fresh_producer_id| {
        TransactionRequest::AbortTimedOut(AbortTimedOut {
            transactional_id: transactional_id.clone(),
            producer,
            fresh_producer_id,
            server_version,
        })
    };
    match writer.transactions.call_with_producer_id(&transactional_id, request).await {
        Ok(TransactionReply::AbortTimedOut(Ok(()))) => {
            tracing::info!(transactional_id, "a transaction took too long and is aborted");
        }
        Ok(other) => {
            tracing::debug!(transactional_id, ?other, "a transaction that took too long is not aborted now")
        }
        Err(error) => {
            tracing::debug!(transactional_id, %error, "a transaction that took too long is not aborted now")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn no_partition_waits_for_another() {
        let partition = |number| TopicPartition::new("t", number);
        let mut waiting: Vec<(TopicPartition, Outcome)> = vec![
            (partition(0), Box::pin(std::future::pending())),
            (partition(1), Box::pin(std::future::ready(Err(MarkerError::NotLeader)))),
        ];
        let first = first_outcome(&mut waiting).await;
        assert_eq!(first, (partition(1), Err(MarkerError::NotLeader)));
        assert_eq!(waiting.len(), 1);
    }

    #[tokio::test]
    async fn work_that_panics_takes_its_task_with_it() {
        let serving = tokio::spawn(async {
            let mut begun = TaskSet::new();
            begun.spawn(async { panic!("as the test wants it") });
            while let Some(ended) = begun.join_next().await {
                pass_on(ended);
            }
        });
        assert!(serving.await.expect_err("it panicked").is_panic());
    }
}
