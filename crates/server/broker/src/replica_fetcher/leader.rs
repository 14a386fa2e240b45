//! The leader as a fetcher reaches it: one connection, opened when it is needed.

use std::sync::Arc;
use std::time::Duration;

use ::replication::follower::{FetchPlan, LeaderRange};
use config::ReplicationConfig;
use net::client::{ApiConnection, CallError};
use protocol::Request;
use protocol::messages::fetch_request::FetchRequest;
use protocol::messages::fetch_response::FetchResponse;
use tokio::time::timeout;
use types::{ErrorCode, NodeId, TopicIdPartition, TopicPartition};

use super::ReplicaFetcherManager;
use super::requests::{self, Asked, EARLIEST, FETCH_VERSION_MIN, LATEST, error_code};

/// How long to wait until the metadata contains the leader's address, before that is logged.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(1);

/// Why a request to the leader has failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum LeaderError {
    /// There was no answer.
    #[error(transparent)]
    Call(#[from] CallError),
    /// It refuses the whole request.
    #[error("it answers {0}")]
    Refused(ErrorCode),
}

/// The range of the leader's log.
pub(super) type Ranged = (TopicIdPartition, Result<LeaderRange, ErrorCode>);

/// A broker that others follow.
#[derive(Debug)]
pub(super) struct Leader {
    manager: Arc<ReplicaFetcherManager>,
    id: NodeId,
    config: ReplicationConfig,
    connection: Option<ApiConnection>,
    /// The last request got no answer.
    is_lost: bool,
}

impl Leader {
    pub(super) fn new(manager: Arc<ReplicaFetcherManager>, id: NodeId, config: ReplicationConfig) -> Self {
        Self { manager, id, config, connection: None, is_lost: false }
    }

    /// Sends a fetch. The leader answers when there are records, or after `replica.fetch.wait.max.ms`. If it refuses the session,
    /// the response contains the error.
    ///
    /// # Errors
    /// See [`LeaderError`].
    pub(super) async fn fetch(&mut self, plan: FetchPlan) -> Result<FetchResponse, LeaderError> {
        let is_in_session = plan.session_epoch != 0;
        let identity = self.manager.identity;
        let request = requests::fetch(plan, identity.node_id, identity.epoch, &self.config);
        let connection = self.connection().await?;
        let version = connection.version::<FetchRequest>(FetchRequest::MAX_VERSION)?;
        if version < FETCH_VERSION_MIN {
            let address = connection.address().to_owned();
            return Err(CallError::UnsupportedApi { address, api: FetchRequest::API }.into());
        }
        let response = connection.call_at(&request.in_version(version), version).await?;
        match error_code(response.error_code) {
            ErrorCode::None => {}
            ErrorCode::FetchSessionIdNotFound | ErrorCode::InvalidFetchSessionEpoch if is_in_session => {}
            error => return Err(LeaderError::Refused(error)),
        }
        self.note_answer();
        Ok(response)
    }

    /// Asks where the logs of partitions begin and end, for those that the leader leads in these epochs.
    ///
    /// # Errors
    /// See [`LeaderError`].
    pub(super) async fn ranges(&mut self, partitions: Vec<Asked>) -> Result<Vec<Ranged>, LeaderError> {
        let node_id = self.manager.identity.node_id;
        let connection = self.connection().await?;
        let ends = connection.call(&requests::list_offsets(&partitions, LATEST, node_id)).await?;
        let starts = connection.call(&requests::list_offsets(&partitions, EARLIEST, node_id)).await?;
        let range = |name: &TopicPartition| {
            let log_end = requests::listed_offset(&ends, name)?;
            Ok(LeaderRange { log_start: requests::listed_offset(&starts, name)?, log_end })
        };
        Ok(partitions.into_iter().map(|asked| (asked.id, range(&asked.name))).collect())
    }

    /// Closes the connection, until it is needed again.
    pub(super) fn disconnect(&mut self) {
        self.connection = None;
    }

    fn note_answer(&mut self) {
        if std::mem::take(&mut self.is_lost) {
            self.manager.lost_leaders.note_answer(self.id);
            tracing::info!(leader = %self.id, "the leader responds again");
        }
    }

    /// Notes why the leader did not answer. The next request opens another connection.
    pub(super) fn note_loss(&mut self, reason: &LeaderError) {
        self.connection = None;
        if !std::mem::replace(&mut self.is_lost, true) {
            self.manager.lost_leaders.note_loss(self.id);
            tracing::warn!(leader = %self.id, %reason, "partitions do not follow their leader until it responds");
        }
    }

    /// host:port. The address of a broker that has just joined comes with the metadata that is being applied now.
    async fn address(&self) -> Result<String, CallError> {
        let (peers, metadata) = (&self.manager.peers, &self.manager.metadata);
        let address = || peers.address(&metadata.image(), self.id);
        if let Some(address) = address() {
            return Ok(address);
        }
        let _ = timeout(ADDRESS_TIMEOUT, metadata.until(|| address().is_some())).await;
        address().ok_or_else(|| CallError::Unreachable {
            address: format!("broker {}", self.id),
            reason: "the metadata names no address of it".to_owned(),
        })
    }

    async fn connection(&mut self) -> Result<&ApiConnection, CallError> {
        let address = self.address().await?;
        let is_usable = |open: &ApiConnection| open.address() == address && !open.is_closed();
        if !self.connection.as_ref().is_some_and(is_usable) {
            let mut settings = self.manager.peers.settings().clone();
            let timeout_ms = self.config.replica_socket_timeout_ms.unsigned_abs();
            settings.connection.request_timeout = Duration::from_millis(timeout_ms.into());
            settings.connection.receive_buffer_bytes =
                usize::try_from(self.config.replica_socket_receive_buffer_bytes).ok();
            self.connection = Some(ApiConnection::open(&address, &settings).await?);
        }
        Ok(self.connection.as_ref().expect("it was opened"))
    }
}
