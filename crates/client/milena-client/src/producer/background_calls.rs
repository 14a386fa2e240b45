//! The requests of the sender that are not Produce requests: for metadata, for a producer id, and those of
//! transactions. Each runs in a task of its own.

use std::collections::BTreeSet;

use io::TaskSet;
use protocol::Request;
use protocol::messages::init_producer_id_request::InitProducerIdRequest;
use tokio::time::Instant;
use types::{ProducerEpoch, ProducerId, TopicName, TopicPartition};

use crate::background_request::BackgroundRequest;
use crate::config::ClientConfig;
use crate::error::{ClientError, error_code};
use crate::network_client::{AutoCreate, NetworkClient};
use crate::producer::broker_sender::resume_panic;
use crate::producer::transaction::{TransactionAnswer, TransactionCall};

/// The requests in flight, and when they can be sent again.
pub(super) struct BackgroundCalls {
    client: NetworkClient,
    calls: TaskSet<CallResult>,
    producer_id: BackgroundRequest,
    metadata: BackgroundRequest,
    last_error: Option<ClientError>,
}

/// The result of a request.
pub(super) enum CallResult {
    ProducerId(Result<(ProducerId, ProducerEpoch), ClientError>),
    /// The partitions whose leaders were requested.
    Metadata(Result<Vec<TopicPartition>, ClientError>),
    Transaction(TransactionAnswer),
}

impl BackgroundCalls {
    pub(super) fn new(client: NetworkClient) -> Self {
        Self {
            client,
            calls: TaskSet::new(),
            producer_id: BackgroundRequest::default(),
            metadata: BackgroundRequest::default(),
            last_error: None,
        }
    }

    /// The last error of a request for metadata or a producer id.
    pub(super) fn last_error(&self) -> Option<&ClientError> {
        self.last_error.as_ref()
    }

    /// Requests a producer id, unless such a request is in flight. If it must wait after a failure, returns
    /// when it is due.
    pub(super) fn ask_for_producer_id(&mut self, now: Instant) -> Option<Instant> {
        if !self.producer_id.start_if_due(now) {
            return self.producer_id.wake_at();
        }
        let client = self.client.clone();
        self.calls.spawn(async move { CallResult::ProducerId(new_producer_id(&client).await) });
        None
    }

    /// Requests the leaders of these partitions, unless such a request is in flight. If it must wait after
    /// the last one, returns when it is due.
    pub(super) fn ask_for_metadata(
        &mut self,
        partitions: Vec<TopicPartition>,
        now: Instant,
    ) -> Option<Instant> {
        if partitions.is_empty() {
            return None;
        }
        if !self.metadata.start_if_due(now) {
            return self.metadata.wake_at();
        }
        let client = self.client.clone();
        self.calls.spawn(async move {
            let topics: BTreeSet<TopicName> = partitions.iter().map(|it| it.topic.clone()).collect();
            let topics: Vec<TopicName> = topics.into_iter().collect();
            CallResult::Metadata(client.refresh(&topics, AutoCreate::Allowed).await.map(|()| partitions))
        });
        None
    }

    /// Sends a request of a transaction.
    pub(super) fn ask_coordinator(&mut self, call: TransactionCall) {
        let client = self.client.clone();
        self.calls.spawn(async move { CallResult::Transaction(call.carry_out(client).await) });
    }

    /// Waits for the next result. Returns `None` if the runtime ends.
    pub(super) async fn next_done(&mut self) -> Option<CallResult> {
        let Some(ended) = self.calls.join_next().await else { return std::future::pending().await };
        let done = resume_panic(ended)?;
        let (now, config) = (Instant::now(), self.client.config());
        match &done {
            CallResult::ProducerId(Ok(_)) => self.producer_id.succeeded(),
            CallResult::ProducerId(Err(error)) => {
                note_failed(&mut self.producer_id, error, config, now);
                self.last_error = Some(error.clone());
            }
            CallResult::Metadata(Ok(partitions)) => {
                let metadata = self.client.snapshot();
                match partitions.iter().all(|partition| metadata.leader(partition).is_some()) {
                    true => self.metadata.wait_until(now + config.retry_backoff),
                    // An election may take long, so the pauses between the requests increase.
                    false => self.metadata.failed(now, |failures| config.backoff(failures)),
                }
            }
            CallResult::Metadata(Err(error)) => {
                note_failed(&mut self.metadata, error, config, now);
                self.last_error = Some(error.clone());
            }
            CallResult::Transaction(_) => {}
        }
        Some(done)
    }
}

pub(super) async fn new_producer_id(
    client: &NetworkClient,
) -> Result<(ProducerId, ProducerEpoch), ClientError> {
    let request = InitProducerIdRequest {
        transactional_id: None,
        transaction_timeout_ms: i32::MAX,
        ..InitProducerIdRequest::default()
    };
    let answer = client.call_any(&request).await?;
    match answer.error_code {
        0 => Ok((ProducerId(answer.producer_id), ProducerEpoch(answer.producer_epoch))),
        code => Err(ClientError::Server { api: InitProducerIdRequest::API, code: error_code(code) }),
    }
}

fn note_failed(request: &mut BackgroundRequest, error: &ClientError, config: &ClientConfig, now: Instant) {
    if !request.has_failed() && error.is_about_connection() {
        tracing::warn!(%error, "the cluster does not answer, trying again");
    }
    request.failed(now, |failures| config.backoff(failures));
}
