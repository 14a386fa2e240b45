//! This broker's calls to the share coordinator, which may run on this broker or on another broker. The calls fail with Kafka's error
//! codes, because most errors arrive as codes in a response from another broker.

use std::time::Duration;

use protocol::Request;
use protocol::messages::write_share_group_state_request::StateBatch;
use protocol::messages::{
    delete_share_group_state_request as delete, initialize_share_group_state_request as initialize,
    read_share_group_state_request as read, read_share_group_state_summary_request as summary,
    write_share_group_state_request as write,
};
use share_coordinator::{
    DeleteState, InitializeState, ReadState, ReadSummary, SharePartitionKey, ShareState, StateError,
    WriteState, state_batches,
};
use tokio::time::{Instant, sleep, timeout_at};
use types::{Backoff, ErrorCode, LeaderEpoch, Offset};

use super::ShareGroups;
use crate::CoordinatorTopic;
use crate::coordinators::share::ShareCoordinator;
use crate::coordinators::{Asked, Unavailable};

/// How long a call to the share coordinator is retried. The time is longer than a failover of the coordinator (`broker.session.timeout.ms`,
/// 9 s by default), and shorter than the request timeout of clients (30 s), so that a request about a group's offsets gets the
/// coordinator's error. After each timeout, the driver task of a share partition checks whether it is still needed, and calls again.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);

/// The delays between attempts.
const BACKOFF: Backoff = Backoff::from_millis(10, 1_000);

/// Whether a call that has failed with `error` may succeed when retried.
pub(super) fn is_temporary(error: ErrorCode) -> bool {
    use ErrorCode::{CoordinatorLoadInProgress, CoordinatorNotAvailable, NotCoordinator, RequestTimedOut};
    matches!(error, CoordinatorLoadInProgress | CoordinatorNotAvailable | NotCoordinator | RequestTimedOut)
}

/// A request to the share coordinator. The request is a direct call if the coordinator is on this broker, and a protocol message otherwise.
pub(super) trait StateCall: Sync {
    type Answer: Send;
    type Message: Request<Response: Send> + Send + Sync;

    fn ask_here(
        &self,
        coordinator: &ShareCoordinator,
        key: &SharePartitionKey,
    ) -> Asked<Result<Self::Answer, StateError>>;

    fn message(&self, key: &SharePartitionKey) -> Self::Message;

    /// The error code and the answer for the only partition in the response.
    fn answer(response: <Self::Message as Request>::Response) -> Option<(i16, Self::Answer)>;
}

/// Implements [`StateCall`] for one request type. One macro fits all request types, because their messages differ only in the per-partition
/// fields.
macro_rules! state_call {
    ($call:ty => $answer:ty, $module:ident::$message:ident, $topic:ident, |$this:pat_param| { $($fields:tt)* }, |$result:ident| $read:expr) => {
        impl StateCall for $call {
            type Answer = $answer;
            type Message = $module::$message;

            fn ask_here(&self, coordinator: &ShareCoordinator, key: &SharePartitionKey) -> Asked<Result<$answer, StateError>> {
                coordinator.ask(key, Clone::clone(self))
            }

            fn message(&self, key: &SharePartitionKey) -> Self::Message {
                let $this = self;
                let partition = $module::PartitionData { partition: key.partition.partition.0, $($fields)* ..Default::default() };
                let topic = $module::$topic { topic_id: key.partition.topic_id, partitions: vec![partition], ..Default::default() };
                $module::$message { group_id: key.group_id.to_string(), topics: vec![topic], ..Default::default() }
            }

            fn answer(response: <Self::Message as Request>::Response) -> Option<(i16, $answer)> {
                let $result = response.results.into_iter().flat_map(|topic| topic.partitions).next()?;
                Some(($result.error_code, $read))
            }
        }
    };
}

state_call!(InitializeState => (), initialize::InitializeShareGroupStateRequest, InitializeStateData,
    |call| { state_epoch: call.state_epoch, start_offset: call.start_offset.0, },
    |result| ()
);

state_call!(ReadState => ShareState, read::ReadShareGroupStateRequest, ReadStateData,
    |ReadState(epoch)| { leader_epoch: epoch.0, },
    |result| ShareState {
        state_epoch: result.state_epoch,
        start_offset: Offset(result.start_offset),
        batches: state_batches!(result.state_batches),
        ..ShareState::NONE
    }
);

state_call!(WriteState => (), write::WriteShareGroupStateRequest, WriteStateData,
    |WriteState(change)| {
        state_epoch: change.state_epoch,
        leader_epoch: change.leader_epoch.0,
        start_offset: change.start_offset.0,
        delivery_complete_count: change.delivery_complete_count,
        state_batches: state_batches!(change.batches => StateBatch),
    },
    |result| ()
);

state_call!(DeleteState => (), delete::DeleteShareGroupStateRequest, DeleteStateData, |_| {}, |result| ());

state_call!(ReadSummary => ShareState, summary::ReadShareGroupStateSummaryRequest, ReadStateSummaryData,
    |_| {},
    |result| ShareState {
        state_epoch: result.state_epoch,
        leader_epoch: LeaderEpoch(result.leader_epoch),
        start_offset: Offset(result.start_offset),
        delivery_complete_count: result.delivery_complete_count,
        batches: Vec::new(),
    }
);

impl ShareGroups {
    /// Calls the coordinator of a share partition. While the coordinator moves or loads, the call is repeated for up to [`RETRY_TIMEOUT`].
    ///
    /// # Errors
    /// The coordinator's error. After a temporary error, the request may still take effect.
    pub(super) async fn persist<R: StateCall>(
        &self,
        key: &SharePartitionKey,
        request: &R,
    ) -> Result<R::Answer, ErrorCode> {
        let deadline = Instant::now() + RETRY_TIMEOUT;
        let mut pause = BACKOFF.first;
        loop {
            match timeout_at(deadline, self.attempt(key, request)).await {
                Ok(Err(error)) if is_temporary(error) && Instant::now() + pause < deadline => {
                    sleep(pause).await
                }
                answer => return answer.unwrap_or(Err(ErrorCode::CoordinatorNotAvailable)),
            }
            pause = BACKOFF.after(pause);
        }
    }

    /// Creates `__share_group_state` if the topic does not exist.
    pub(super) async fn ensure_coordinator(&self) -> Result<(), ErrorCode> {
        self.parts
            .creation
            .ensure(CoordinatorTopic::ShareState)
            .await
            .then_some(())
            .ok_or(ErrorCode::CoordinatorNotAvailable)
    }

    async fn attempt<R: StateCall>(
        &self,
        key: &SharePartitionKey,
        request: &R,
    ) -> Result<R::Answer, ErrorCode> {
        let coordinator = &self.parts.coordinator;
        let leaders = &self.parts.leaders;
        let node = coordinator.node_of(key).ok_or(ErrorCode::CoordinatorNotAvailable)?;
        if node == leaders.partitions.metadata().node_id() {
            return match request.ask_here(coordinator, key).answer().await {
                Ok(answer) => answer.map_err(StateError::code),
                Err(Unavailable::TooLarge) => Err(ErrorCode::UnknownServerError),
                Err(_) => Err(ErrorCode::CoordinatorNotAvailable),
            };
        }
        let response = leaders.call(node, 0, &request.message(key)).await.map_err(|error| {
            tracing::debug!(share_partition = %key, %node, error, "the share coordinator does not respond");
            ErrorCode::CoordinatorNotAvailable
        })?;
        match R::answer(response) {
            Some((0, answer)) => Ok(answer),
            other => Err(other
                .and_then(|(code, _)| ErrorCode::from_code(code))
                .unwrap_or(ErrorCode::UnknownServerError)),
        }
    }
}
