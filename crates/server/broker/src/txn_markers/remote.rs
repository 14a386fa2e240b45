//! Markers on partitions that other brokers lead: WriteTxnMarkers, one request at a time to each broker, with all the markers
//! that have come together since the last.
//!
//! The caller of a write waits for its outcome. A marker whose caller has stopped waiting is not sent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, MutexGuard};

use protocol::messages::write_txn_markers_request::{
    WritableTxnMarker, WritableTxnMarkerTopic, WriteTxnMarkersRequest,
};
use protocol::messages::write_txn_markers_response::WriteTxnMarkersResponse;
use tokio::sync::{Notify, oneshot};
use types::{ErrorCode, Mutex, NodeId, TopicPartition};

use super::TransactionMarkers;
use super::write::{MarkerError, MarkerWrite};
use crate::Peers;
use crate::coordinators::EndOfTransaction;

/// Markers on their way to other brokers.
#[derive(Debug)]
pub(super) struct RemoteMarkers {
    peers: Peers,
    by_broker: Mutex<BTreeMap<NodeId, Queue>>,
    has_new_broker: Notify,
}

/// The markers for one broker.
#[derive(Debug, Default)]
struct Queue {
    waiting: Vec<RemoteMarker>,
    /// A task sends them.
    is_served: bool,
}

/// One marker on one partition.
#[derive(Debug)]
struct RemoteMarker {
    end: EndOfTransaction,
    partition: TopicPartition,
    outcome: oneshot::Sender<Result<(), MarkerError>>,
}

impl RemoteMarkers {
    /// Markers for these brokers. The answers wait for all replicas of every partition.
    pub(super) fn new(peers: &Peers) -> Self {
        Self { peers: peers.apart(), by_broker: Mutex::default(), has_new_broker: Notify::new() }
    }

    /// Adds a marker to the queue. The receiver gets its outcome.
    fn enqueue(
        &self,
        node: NodeId,
        end: EndOfTransaction,
        partition: TopicPartition,
    ) -> oneshot::Receiver<Result<(), MarkerError>> {
        let (outcome, outcomes) = oneshot::channel();
        let mut queues = self.queues();
        let queue = queues.entry(node).or_default();
        queue.waiting.push(RemoteMarker { end, partition, outcome });
        if !queue.is_served {
            self.has_new_broker.notify_one();
        }
        outcomes
    }

    /// Waits for brokers that have markers and no task that sends them; the caller starts one for each.
    pub(super) async fn unserved(&self) -> Vec<NodeId> {
        loop {
            let found: Vec<NodeId> = {
                let mut queues = self.queues();
                let unserved = queues.iter_mut().filter(|(_, queue)| !queue.is_served);
                unserved
                    .map(|(node, queue)| {
                        queue.is_served = true;
                        *node
                    })
                    .collect()
            };
            if !found.is_empty() {
                return found;
            }
            self.has_new_broker.notified().await;
        }
    }

    /// The markers to send next. A broker without any is forgotten.
    fn take(&self, node: NodeId) -> Vec<RemoteMarker> {
        let mut queues = self.queues();
        let Some(queue) = queues.get_mut(&node) else { return Vec::new() };
        let mut waiting = std::mem::take(&mut queue.waiting);
        waiting.retain(|marker| !marker.outcome.is_closed());
        if waiting.is_empty() {
            queues.remove(&node);
        }
        waiting
    }

    fn queues(&self) -> MutexGuard<'_, BTreeMap<NodeId, Queue>> {
        self.by_broker.lock()
    }
}

/// Sends the markers for one broker until there are no more. If this panics, the callers receive the error that nothing was
/// written, and try again.
pub(super) async fn send(markers: Arc<TransactionMarkers>, node: NodeId) {
    let (remote, metadata) = (&markers.remote, &markers.metadata);
    let _served = Served(remote, node);
    loop {
        let markers = remote.take(node);
        if markers.is_empty() {
            return;
        }
        let image = metadata.image();
        match remote.peers.call(&image, node, &request(&markers)).await {
            Ok(response) => complete(markers, &response),
            Err(error) => {
                tracing::debug!(%node, %error, markers = markers.len(), "markers of transactions not written yet");
                for marker in markers {
                    let _ = marker.outcome.send(Err(MarkerError::NotLeader));
                }
            }
        }
    }
}

/// After a panic, the queue needs a new task.
struct Served<'a>(&'a RemoteMarkers, NodeId);

impl Drop for Served<'_> {
    fn drop(&mut self) {
        let Self(markers, node) = self;
        if std::thread::panicking()
            && let Some(queue) = markers.queues().get_mut(node)
        {
            queue.is_served = false;
            markers.has_new_broker.notify_one();
        }
    }
}

/// One marker of the request for all partitions of a transaction that come one after the other.
fn request(markers: &[RemoteMarker]) -> WriteTxnMarkersRequest {
    let mut ends: Vec<(EndOfTransaction, BTreeMap<&str, BTreeSet<i32>>)> = Vec::new();
    for RemoteMarker { end, partition, .. } in markers {
        if ends.last().is_none_or(|(last, _)| last != end) {
            ends.push((*end, BTreeMap::new()));
        }
        if let Some((_, topics)) = ends.last_mut() {
            topics.entry(&*partition.topic).or_default().insert(partition.partition.0);
        }
    }
    let topic = |(name, partitions): (&str, BTreeSet<i32>)| WritableTxnMarkerTopic {
        name: name.to_owned(),
        partition_indexes: partitions.into_iter().collect(),
        ..Default::default()
    };
    let marker = |(end, topics): (EndOfTransaction, BTreeMap<&str, BTreeSet<i32>>)| WritableTxnMarker {
        producer_id: end.producer.0.0,
        producer_epoch: end.producer.1.0,
        transaction_result: end.is_committed,
        topics: topics.into_iter().map(topic).collect(),
        coordinator_epoch: end.coordinator_epoch,
        transaction_version: i8::try_from(end.transaction_version).unwrap_or(i8::MAX),
        ..Default::default()
    };
    WriteTxnMarkersRequest { markers: ends.into_iter().map(marker).collect(), ..Default::default() }
}

/// Sends each caller its outcome. If the response omits a partition, its marker is sent again.
fn complete(markers: Vec<RemoteMarker>, response: &WriteTxnMarkersResponse) {
    let mut codes = BTreeMap::new();
    for marker in &response.markers {
        for topic in &marker.topics {
            for partition in &topic.partitions {
                let key = (marker.producer_id, &*topic.name, partition.partition_index);
                codes.insert(key, partition.error_code);
            }
        }
    }
    for RemoteMarker { end, partition, outcome } in markers {
        let code = codes.get(&(end.producer.0.0, &*partition.topic, partition.partition.0));
        let told = code.map_or(Err(MarkerError::NotLeader), |code| written(*code));
        // Nobody may wait any more.
        let _ = outcome.send(told);
    }
}

fn written(code: i16) -> Result<(), MarkerError> {
    Err(match ErrorCode::from_code(code) {
        // A log whose format has no markers has no transactions either. Kafka ignores this error, too.
        Some(ErrorCode::None | ErrorCode::UnsupportedForMessageFormat) => return Ok(()),
        Some(ErrorCode::InvalidProducerEpoch) => MarkerError::InvalidProducerEpoch,
        Some(ErrorCode::TransactionCoordinatorFenced) => MarkerError::CoordinatorFenced,
        Some(ErrorCode::UnknownTopicOrPartition) => MarkerError::NotHosted,
        Some(ErrorCode::NotEnoughReplicas | ErrorCode::NotEnoughReplicasAfterAppend) => {
            MarkerError::NotEnoughReplicas
        }
        Some(ErrorCode::RequestTimedOut) => MarkerError::TimedOut,
        Some(ErrorCode::KafkaStorageError) => MarkerError::Storage,
        Some(ErrorCode::NotLeaderOrFollower) => MarkerError::NotLeader,
        other => {
            tracing::warn!(code, error = ?other, "a broker refuses the marker of a transaction");
            MarkerError::NotLeader
        }
    })
}

impl TransactionMarkers {
    /// Writes the marker that ends a transaction to a partition, wherever its leader is.
    pub(super) fn write_at_leader(&self, end: EndOfTransaction, partition: &TopicPartition) -> MarkerWrite {
        match self.metadata.leader_of(partition) {
            None => MarkerWrite::Done(Err(MarkerError::NotLeader)),
            Some(leader) if leader == self.node_id => self.write(end, partition),
            Some(leader) => {
                let outcome = self.remote.enqueue(leader, end, partition.clone());
                let (metadata, partition) = (self.metadata.clone(), partition.clone());
                MarkerWrite::Waiting(Box::pin(async move {
                    tokio::select! {
                        biased;
                        outcome = outcome => outcome.unwrap_or(Err(MarkerError::NotLeader)),
                        // A leader that hangs does not answer for long; the next one takes the marker again.
                        () = metadata.until(|| metadata.leader_of(&partition) != Some(leader)) => Err(MarkerError::NotLeader),
                    }
                }))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use net::client::{ApiConnectionSettings, ConnectionSettings, Connector};
    use types::{ProducerEpoch, ProducerId};

    use super::*;

    fn markers() -> RemoteMarkers {
        let settings = ApiConnectionSettings {
            client_id: "broker-1".to_owned(),
            connection: ConnectionSettings::default(),
            connector: Connector::default(),
            login: None,
        };
        RemoteMarkers::new(&Peers::new(settings, "PLAINTEXT".to_owned()))
    }

    fn end(producer: i64, is_committed: bool) -> EndOfTransaction {
        EndOfTransaction {
            producer: (ProducerId(producer), ProducerEpoch(3)),
            is_committed,
            coordinator_epoch: 7,
            transaction_version: 2,
        }
    }

    #[test]
    fn partitions_of_one_transaction_share_a_marker() {
        let markers = markers();
        let outcomes =
            [(1, "a", 0), (1, "a", 1), (1, "b", 0), (2, "a", 0)].map(|(producer, topic, index)| {
                markers.enqueue(NodeId(5), end(producer, producer == 1), TopicPartition::new(topic, index))
            });
        let asked = request(&markers.take(NodeId(5)));
        let [one, two] = &asked.markers[..] else { panic!("{asked:?}") };
        assert_eq!((one.producer_id, one.producer_epoch, one.transaction_result), (1, 3, true));
        assert_eq!((one.coordinator_epoch, one.transaction_version), (7, 2));
        let named = one.topics.iter().map(|topic| (&*topic.name, topic.partition_indexes.len()));
        assert_eq!(named.collect::<Vec<_>>(), [("a", 2), ("b", 1)]);
        assert_eq!((two.producer_id, two.transaction_result, two.topics.len()), (2, false, 1));
        drop(outcomes);
    }

    #[test]
    fn a_marker_that_nobody_waits_for_is_not_sent() {
        let markers = markers();
        let kept = markers.enqueue(NodeId(5), end(1, true), TopicPartition::new("a", 0));
        drop(markers.enqueue(NodeId(5), end(2, true), TopicPartition::new("a", 0)));
        let sent = markers.take(NodeId(5));
        assert_eq!(sent.iter().map(|marker| marker.end.producer.0.0).collect::<Vec<_>>(), [1]);
        drop(kept);
    }

    #[tokio::test]
    async fn a_partition_of_which_the_leader_says_nothing_is_tried_again() {
        let markers = markers();
        let outcome = markers.enqueue(NodeId(5), end(1, true), TopicPartition::new("a", 0));
        complete(markers.take(NodeId(5)), &WriteTxnMarkersResponse::default());
        assert_eq!(outcome.await, Ok(Err(MarkerError::NotLeader)));
    }
}
