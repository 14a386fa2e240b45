//! The Produce requests in flight, and the queue and task of each broker, which sends them.

use std::collections::BTreeMap;

use io::TaskSet;
use tokio::sync::mpsc;
use tokio::time::{Duration, Instant};
use types::{NodeId, TopicPartition};

use crate::error::ClientError;
use crate::network_client::NetworkClient;
use crate::producer::batch::ProducerBatch;
use crate::producer::broker_sender::{self, ProduceOrder, Produced, resume_panic};
use crate::producer::in_flight::InFlightRequests;
use crate::producer::produce_call::{Answers, Terms};

/// The requests to all brokers.
pub(super) struct ProduceRequests {
    client: NetworkClient,
    in_flight: InFlightRequests,
    queues: BTreeMap<NodeId, BrokerQueue>,
    /// The task of each broker.
    tasks: TaskSet<()>,
    answers: mpsc::UnboundedReceiver<Produced>,
    /// The sender of `answers`, which the task of each broker gets a copy of.
    answered: mpsc::UnboundedSender<Produced>,
}

/// The requests to one broker.
pub(super) struct BrokerQueue {
    orders: mpsc::UnboundedSender<ProduceOrder>,
    /// The number of requests in flight.
    pub(super) in_flight: usize,
    /// The partition whose batch had no room in the last request. The next request begins with it.
    pub(super) first: Option<TopicPartition>,
}

/// A request that has a response, or has failed.
pub(super) struct EndedRequest {
    pub(super) node: NodeId,
    /// The batches that have not expired.
    pub(super) batches: Vec<ProducerBatch>,
    /// `None` with `acks=0`, which has no response.
    pub(super) answer: Result<Option<Answers>, ClientError>,
}

impl ProduceRequests {
    pub(super) fn new(client: NetworkClient) -> Self {
        let (answered, answers) = mpsc::unbounded_channel();
        Self {
            client,
            in_flight: InFlightRequests::default(),
            queues: BTreeMap::new(),
            tasks: TaskSet::new(),
            answers,
            answered,
        }
    }

    /// The queue of this broker. It is created on first use.
    pub(super) fn queue(&mut self, node: NodeId) -> &mut BrokerQueue {
        self.queues.entry(node).or_insert_with(|| {
            let (orders, received) = mpsc::unbounded_channel();
            let (client, answered) = (self.client.clone(), self.answered.clone());
            self.tasks.spawn(broker_sender::run(client, node, received, answered));
            BrokerQueue { orders, in_flight: 0, first: None }
        })
    }

    /// Sends sealed batches in one request.
    pub(super) fn send(&mut self, node: NodeId, mut batches: Vec<ProducerBatch>, terms: Terms, now: Instant) {
        for batch in &mut batches {
            batch.attempts += 1;
            tracing::trace!(partition = %batch.partition, records = batch.count(), age = ?now - batch.created_at, "sending");
        }
        let (id, batches) = self.in_flight.add(batches);
        let queue = self.queue(node);
        queue.in_flight += 1;
        // The task of a broker runs as long as the task of the sender, so that the channel is open.
        let _ = queue.orders.send(ProduceOrder { id, batches, terms });
    }

    /// Waits until a request has ended. Returns `None` if the runtime ends.
    pub(super) async fn next_ended(&mut self) -> Option<EndedRequest> {
        tokio::select! {
            biased;
            Some(Produced { node, id, answer }) = self.answers.recv() => {
                self.queue(node).in_flight -= 1;
                Some(EndedRequest { node, batches: self.in_flight.remove(id), answer })
            }
            Some(ended) = self.tasks.join_next() => {
                resume_panic(ended);
                // The task of a broker ends only with the runtime or with the task of the sender.
                None
            }
        }
    }

    /// Removes and returns the batches in flight that are older than `timeout`, and returns when the next one
    /// expires.
    pub(super) fn expire(
        &mut self,
        now: Instant,
        timeout: Duration,
    ) -> (Vec<ProducerBatch>, Option<Instant>) {
        self.in_flight.expire(now, timeout)
    }
}
