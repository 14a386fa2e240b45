//! The requests that need both the group coordinator and the share coordinator. Once begun, a change of a group's offsets continues even if
//! the client disconnects.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::{StreamExt, stream};
use group_coordinator::share::{
    AlterShareOffsets, DeleteShareOffsets, Partitions, ShareHeartbeat, ShareHeartbeatAnswer, StateChanged,
    StateInitialization,
};
use group_coordinator::{DeleteGroup, GroupError};
use share_coordinator::{DeleteState, InitializeState, ReadSummary, SharePartitionKey, ShareState};
use storage::OffsetQuery;
use types::{ErrorCode, LeaderEpoch, Offset, TopicIdPartition, Uuid};

use super::ShareGroups;
use super::persister::StateCall;
use crate::SHARE_STATE_TOPIC;
use crate::coordinators::{Asked, Unavailable};

/// The maximum number of concurrent calls that one request makes to share coordinators or to partition leaders.
const CALLS_MAX: usize = 256;

/// The result for each partition.
type Results<T> = BTreeMap<TopicIdPartition, Result<T, ErrorCode>>;

/// Why a whole request is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShareOffsetsError {
    /// The group has refused the request.
    #[error(transparent)]
    Group(#[from] GroupError),
    /// The coordinator of the group does not answer.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
    /// The share coordinator has not deleted the offsets.
    #[error("the share coordinator has not deleted the offsets: {0}")]
    State(ErrorCode),
}

/// The progress of a share group in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShareOffset {
    /// The offset below which all records are acknowledged or archived; −1 if the group has not read the partition.
    pub start_offset: Offset,
    /// The leader epoch of the partition leader that has most recently read the share partition's state.
    pub leader_epoch: LeaderEpoch,
    /// The number of records that are neither acknowledged nor archived (KIP-1226); `None` if the number is not known.
    pub lag: Option<i64>,
}

impl ShareGroups {
    /// Handles ShareGroupHeartbeat. The state of new share partitions is initialized in the background, and the response does not wait for
    /// the initialization. A later heartbeat assigns the new partitions.
    pub fn heartbeat(
        self: &Arc<Self>,
        request: ShareHeartbeat,
    ) -> Asked<Result<ShareHeartbeatAnswer, GroupError>> {
        let service = self.clone();
        let group_id = request.group_id.clone();
        let asked = self.parts.groups.ask(&group_id, request);
        let begin_job = move |mut answer: Result<ShareHeartbeatAnswer, GroupError>| {
            if let Some(initialization) = answer.as_mut().ok().and_then(|answer| answer.initialize.take()) {
                let initializing = service.clone();
                service.spawn(async move {
                    let results = initializing.initialize(&group_id, initialization).await;
                    if let Some(error) = results.map_or(None, |results| results.into_values().find_map(Result::err)) {
                        tracing::warn!(group_id, %error, "partitions of a share group are not assigned: their state is not initialized");
                    }
                });
            }
            answer
        };
        match asked {
            Asked::Now(answer) => Asked::Now(answer.map(begin_job)),
            Asked::Later(answer) => {
                let answer = self.detached(async move { answer.await.map(begin_job) });
                Asked::Later(Box::pin(
                    async move { answer.await.unwrap_or(Err(Unavailable::NotCoordinator)) },
                ))
            }
        }
    }

    /// AlterShareGroupOffsets.
    ///
    /// # Errors
    /// See [`ShareOffsetsError`].
    pub fn alter_offsets(
        self: &Arc<Self>,
        request: AlterShareOffsets,
    ) -> impl Future<Output = Result<Results<()>, ShareOffsetsError>> + use<> {
        let service = self.clone();
        let group_id = request.group_id.clone();
        let asked = self.parts.groups.ask(&group_id, request);
        or_stopped(self.detached(async move { service.initialize(&group_id, asked.answer().await??).await }))
    }

    /// DeleteShareGroupOffsets. Returns the result for each topic in which the group had offsets.
    ///
    /// # Errors
    /// See [`ShareOffsetsError`].
    pub fn delete_offsets(
        self: &Arc<Self>,
        request: DeleteShareOffsets,
    ) -> impl Future<Output = Result<BTreeMap<Uuid, Result<(), ErrorCode>>, ShareOffsetsError>> + use<> {
        let service = self.clone();
        let group_id = request.group_id.clone();
        let asked = self.parts.groups.ask(&group_id, request);
        or_stopped(self.detached(async move {
            let calls =
                asked.answer().await??.into_iter().map(|partition| (partition, DeleteState)).collect();
            let mut topics = BTreeMap::new();
            for (partition, result) in service.persist_all(&group_id, calls).await {
                let of_topic = topics.entry(partition.topic_id).or_insert(Ok(()));
                *of_topic = of_topic.and(result);
            }
            let deleted: BTreeSet<Uuid> =
                topics.iter().filter(|(_, result)| result.is_ok()).map(|(id, _)| *id).collect();
            let changed = StateChanged { group_id: group_id.clone(), deleted, ..StateChanged::default() };
            service.parts.groups.ask(&group_id, changed).answer().await??;
            Ok(topics)
        }))
    }

    /// Handles DeleteGroups for a group of any kind. For a share group, deletes the offsets first and then the group.
    ///
    /// # Errors
    /// See [`ShareOffsetsError`].
    pub fn delete_group(
        self: &Arc<Self>,
        group_id: String,
    ) -> impl Future<Output = Result<(), ShareOffsetsError>> + use<> {
        let service = self.clone();
        let asked = self.parts.groups.ask(&group_id, DeleteGroup(group_id.clone()));
        async move {
            match asked.answer().await? {
                Err(GroupError::HasShareState) => {}
                deleted => return Ok(deleted?),
            }
            let topics = service
                .delete_offsets(DeleteShareOffsets { group_id: group_id.clone(), topics: None })
                .await?;
            topics.into_values().try_for_each(|result| result.map_err(ShareOffsetsError::State))?;
            Ok(service.parts.groups.ask(&group_id, DeleteGroup(group_id.clone())).answer().await??)
        }
    }

    /// Handles DescribeShareGroupOffsets. The caller passes only partitions that exist.
    #[io::boxed]
    pub async fn describe_offsets(&self, group_id: &str, partitions: Partitions) -> Results<ShareOffset> {
        let states = match self.parts.leaders.partitions.metadata().image().topics.by_name(SHARE_STATE_TOPIC)
        {
            Some(_) => {
                self.persist_all(group_id, partitions.into_iter().map(|it| (it, ReadSummary)).collect()).await
            }
            None => partitions.into_iter().map(|it| (it, Ok(ShareState::NONE))).collect(),
        };
        let describe = |(partition, state)| async move { (partition, self.with_lag(partition, state).await) };
        stream::iter(states.into_iter().map(describe).collect::<Vec<_>>())
            .buffer_unordered(CALLS_MAX)
            .collect()
            .await
    }

    async fn with_lag(
        &self,
        partition: TopicIdPartition,
        state: Result<ShareState, ErrorCode>,
    ) -> Result<ShareOffset, ErrorCode> {
        let state = state?;
        let mut offset =
            ShareOffset { start_offset: state.start_offset, leader_epoch: state.leader_epoch, lag: None };
        if state.start_offset.0 >= 0 {
            let end = self.parts.leaders.offset(partition, OffsetQuery::Latest).await;
            offset.lag = state.lag(end.map_err(|_| ErrorCode::LeaderNotAvailable)?);
        }
        Ok(offset)
    }

    async fn initialize(
        &self,
        group_id: &str,
        initialization: StateInitialization,
    ) -> Result<Results<()>, ShareOffsetsError> {
        let StateInitialization { state_epoch, start_offsets } = initialization;
        let calls = start_offsets
            .into_iter()
            .map(|(it, start_offset)| (it, InitializeState { state_epoch, start_offset }));
        let results = self.persist_all(group_id, calls.collect()).await;
        let initialized =
            results.iter().filter(|(_, result)| result.is_ok()).map(|(partition, _)| *partition).collect();
        let changed = StateChanged { group_id: group_id.to_owned(), initialized, ..StateChanged::default() };
        self.parts.groups.ask(group_id, changed).answer().await??;
        Ok(results)
    }

    async fn persist_all<R: StateCall + Send>(
        &self,
        group_id: &str,
        calls: Vec<(TopicIdPartition, R)>,
    ) -> Results<R::Answer> {
        if !calls.is_empty()
            && let Err(error) = self.ensure_coordinator().await
        {
            return calls.into_iter().map(|(partition, _)| (partition, Err(error))).collect();
        }
        let group_id = Arc::<str>::from(group_id);
        let call = |(partition, request): (TopicIdPartition, R)| {
            let key = SharePartitionKey { group_id: group_id.clone(), partition };
            async move { (partition, self.persist(&key, &request).await) }
        };
        stream::iter(calls.into_iter().map(call).collect::<Vec<_>>())
            .buffer_unordered(CALLS_MAX)
            .collect()
            .await
    }
}

async fn or_stopped<T>(
    job: impl Future<Output = Option<Result<T, ShareOffsetsError>>>,
) -> Result<T, ShareOffsetsError> {
    job.await.unwrap_or(Err(Unavailable::NotCoordinator.into()))
}
