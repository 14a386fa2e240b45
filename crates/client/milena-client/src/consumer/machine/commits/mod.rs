//! Commits offsets, for the application and automatically, and reads committed offsets.

mod committed;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use protocol::messages::offset_commit_response::OffsetCommitResponse;
use tokio::time::Instant;
use types::{ErrorCode, LeaderEpoch, Offset, TopicName, TopicPartition};

use super::coordinator::Coordinator;
use super::effect::CoordinatorCall;
use super::group_member::{GroupMember, NO_GENERATION};
use super::output::Output;
use crate::config::ClientConfig;
use crate::consumer::ConsumerConfig;
use crate::error::{ClientError, error_code};
use crate::network_client::topic_error;

pub(super) use committed::committed_offsets;

/// An offset to commit, from which the group continues.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetAndMetadata {
    /// The offset of the next record to read.
    pub offset: Offset,
    /// The leader epoch of the last record that was read; −1 if it is unknown (KIP-320).
    pub leader_epoch: LeaderEpoch,
    /// Any text to store with the offset. `offset.metadata.max.bytes` of the brokers limits its size.
    pub metadata: String,
}

impl OffsetAndMetadata {
    /// Returns the offset without leader epoch and metadata.
    pub const fn at(offset: Offset) -> Self {
        Self { offset, leader_epoch: LeaderEpoch::NONE, metadata: String::new() }
    }
}

/// Offsets to commit, by partition.
pub(crate) type Offsets = BTreeMap<TopicPartition, OffsetAndMetadata>;

/// The callback for the result of a call of the application.
pub(crate) type Outcome<T> = Box<dyn FnOnce(Result<T, ClientError>) + Send>;

/// A commit that must end before partitions are revoked.
#[derive(Clone, Copy, Debug)]
pub(super) struct AwaitedCommit {
    id: u64,
    until: Instant,
}

/// The commits without a result, and the calls that read committed offsets.
pub(super) struct Commits {
    config: Arc<ConsumerConfig>,
    client: Arc<ClientConfig>,
    last_id: u64,
    pending: BTreeMap<u64, Commit>,
    questions: BTreeMap<u64, Question>,
    /// When the next automatic commit is due, and the id of the last one.
    due: Instant,
    automatic: Option<u64>,
    /// Whether the last automatic commit has failed and should be repeated soon.
    is_to_be_repeated: bool,
}

struct Commit {
    /// The offsets. Partitions are removed once a later commit has succeeded for them, because a retry must
    /// not set them back.
    offsets: Offsets,
    outcome: Option<Outcome<()>>,
    retry: Retry,
    /// The generation and member id of the commit, if the member has left the group since.
    left_as: Option<(i32, String)>,
}

struct Question {
    partitions: Vec<TopicPartition>,
    outcome: Outcome<Offsets>,
    retry: Retry,
}

struct Retry {
    /// When to stop retrying; `None`: no retries.
    until: Option<Instant>,
    failures: u32,
    not_before: Option<Instant>,
    is_under_way: bool,
}

impl Retry {
    const fn until(until: Option<Instant>) -> Self {
        Self { until, failures: 0, not_before: None, is_under_way: false }
    }

    fn is_due(&self, now: Instant) -> bool {
        !self.is_under_way && self.not_before.is_none_or(|at| at <= now)
    }

    /// Schedules a retry. Returns false if the time limit does not allow one.
    fn retries(&mut self, now: Instant, client: &ClientConfig) -> bool {
        self.failures += 1;
        let not_before = now + client.backoff(self.failures);
        if self.until.is_none_or(|until| until <= not_before) {
            return false;
        }
        self.is_under_way = false;
        self.not_before = Some(not_before);
        true
    }
}

impl Commits {
    pub(super) fn new(config: Arc<ConsumerConfig>, client: Arc<ClientConfig>, now: Instant) -> Self {
        Self {
            due: now + config.auto_commit_interval,
            config,
            client,
            last_id: 0,
            pending: BTreeMap::new(),
            questions: BTreeMap::new(),
            automatic: None,
            is_to_be_repeated: false,
        }
    }

    fn id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Commits offsets. The commit is retried until `until`; `None`: it is not retried. Returns its id.
    pub(super) fn commit(
        &mut self,
        offsets: Offsets,
        until: Option<Instant>,
        outcome: Option<Outcome<()>>,
    ) -> u64 {
        let id = self.id();
        let commit = Commit { offsets, outcome, retry: Retry::until(until), left_as: None };
        self.pending.insert(id, commit);
        id
    }

    /// Commits the processed offsets before partitions are revoked. The rebalance waits for the result at most
    /// for `max.poll.interval.ms`.
    pub(super) fn commit_before_revocation(&mut self, processed: Offsets, now: Instant) -> AwaitedCommit {
        let until = now + self.config.max_poll_interval;
        AwaitedCommit { id: self.commit(processed, Some(until), None), until }
    }

    /// Whether the rebalance must still wait for the commit.
    pub(super) fn is_awaited(&self, commit: AwaitedCommit, now: Instant, output: &mut Output) -> bool {
        let is_awaited = self.is_pending(commit.id) && now < commit.until;
        if is_awaited {
            output.wake(commit.until);
        }
        is_awaited
    }

    /// Whether a commit without retries has no result yet.
    pub(super) fn has_single_tries(&self) -> bool {
        self.pending.values().any(|each| each.retry.until.is_none())
    }

    /// Whether this commit has no result yet.
    fn is_pending(&self, id: u64) -> bool {
        self.pending.contains_key(&id)
    }

    /// Stores the identity of a member that leaves in its pending commits, for example if the coordinator is
    /// unknown. An empty group would accept commits without a member id, which could then overwrite newer
    /// offsets.
    pub(super) fn keep_identity(&mut self, member: &GroupMember) {
        for commit in self.pending.values_mut() {
            commit.left_as.get_or_insert_with(|| member.identity());
        }
    }

    /// Starts `auto.commit.interval.ms` again, because partitions were assigned.
    pub(super) fn restart_interval(&mut self, now: Instant) {
        self.due = now + self.config.auto_commit_interval;
    }

    /// Whether `enable.auto.commit` requires a commit now.
    pub(super) fn is_automatic_due(&self, now: Instant) -> bool {
        let is_under_way = self.automatic.is_some_and(|id| self.is_pending(id));
        self.config.commits_automatically() && now >= self.due && !is_under_way
    }

    /// Commits the processed offsets automatically.
    pub(super) fn commit_automatically(&mut self, processed: Offsets, now: Instant, output: &mut Output) {
        self.restart_interval(now);
        if !processed.is_empty() {
            output.note_change();
            self.automatic = Some(self.commit(processed, None, None));
        }
    }

    /// If the last automatic commit has failed, the next one is due after `retry.backoff.ms`.
    pub(super) fn repeat_automatic(&mut self, now: Instant) {
        if std::mem::take(&mut self.is_to_be_repeated) {
            self.due = self.due.min(now + self.client.retry_backoff);
        }
    }

    /// Wakes the consumer's task for the next automatic commit.
    pub(super) fn await_automatic(&self, now: Instant, output: &mut Output) {
        if self.due > now {
            output.wake(self.due);
        }
    }

    /// Sends commits and questions that are due. `member` is `None` if the group does not assign the
    /// partitions.
    pub(super) fn advance(
        &mut self,
        now: Instant,
        member: Option<&GroupMember>,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) {
        let due = self.pending.iter().filter(|(id, each)| self.is_due(**id, each, now));
        let due: Vec<u64> = due.map(|(id, _)| *id).collect();
        let asked = self.questions.iter().filter(|(_, each)| each.retry.is_due(now));
        let asked: Vec<u64> = asked.map(|(id, _)| *id).collect();
        if (!due.is_empty() || !asked.is_empty()) && coordinator.ensure_known() {
            for id in due {
                self.send_commit(id, member, coordinator, output);
            }
            for id in asked {
                self.send_question(id, member, coordinator, output);
            }
        }
        let retries = self.pending.values().map(|each| &each.retry);
        let retries = retries.chain(self.questions.values().map(|each| &each.retry));
        let waiting = retries.filter(|retry| !retry.is_under_way);
        let times = waiting.flat_map(|retry| [retry.not_before.filter(|at| *at > now), retry.until]);
        if let Some(at) = times.flatten().min() {
            output.wake(at.max(now));
        }
        self.expire(now, output);
    }

    /// Whether a commit can be sent now. A retry must wait while a later commit of the same partitions is in
    /// flight.
    fn is_due(&self, id: u64, commit: &Commit, now: Instant) -> bool {
        let overlaps = |later: &Commit| later.offsets.keys().any(|it| commit.offsets.contains_key(it));
        let is_behind = || {
            let mut later = self.pending.range(id + 1..);
            later.any(|(_, later)| later.retry.is_under_way && overlaps(later))
        };
        commit.retry.is_due(now) && (commit.retry.failures == 0 || !is_behind())
    }

    /// Fails commits and questions whose time limit has passed, for example because there is no coordinator.
    fn expire(&mut self, now: Instant, output: &mut Output) {
        let after = self.config.default_api_timeout;
        let is_over = |retry: &Retry| !retry.is_under_way && retry.until.is_some_and(|until| until <= now);
        for (_, commit) in self.pending.extract_if(.., |_, each| is_over(&each.retry)) {
            if let Some(outcome) = commit.outcome {
                let error = ClientError::CallTimeout { what: "a commit", after };
                output.tell(move || outcome(Err(error)));
            }
        }
        for (_, question) in self.questions.extract_if(.., |_, each| is_over(&each.retry)) {
            let error = ClientError::CallTimeout { what: "asking for committed offsets", after };
            output.tell(move || (question.outcome)(Err(error)));
        }
    }

    fn send_commit(
        &mut self,
        id: u64,
        member: Option<&GroupMember>,
        coordinator: &Coordinator,
        output: &mut Output,
    ) {
        let Some(commit) = self.pending.get_mut(&id) else { return };
        if commit.offsets.is_empty() {
            return self.ends(id, Ok(()), output);
        }
        let has_left = commit.left_as.is_some();
        let identity = commit.left_as.clone().or_else(|| member.map(GroupMember::identity));
        if matches!(identity, Some((NO_GENERATION, _))) {
            let code = ErrorCode::UnknownMemberId;
            return self.ends(id, Err(ClientError::CommitFailed { code }), output);
        }
        if !has_left && member.is_some_and(GroupMember::is_changing_generation) {
            let code = ErrorCode::RebalanceInProgress;
            return self.ends(id, Err(ClientError::CommitFailed { code }), output);
        }
        commit.retry.is_under_way = true;
        let mut topics: BTreeMap<TopicName, OffsetCommitRequestTopic> = BTreeMap::new();
        for (partition, offset) in &commit.offsets {
            let topic = topics.entry(partition.topic.clone()).or_default();
            topic.name = partition.topic.to_string();
            topic.partitions.push(OffsetCommitRequestPartition {
                partition_index: partition.partition.0,
                committed_offset: offset.offset.0,
                committed_leader_epoch: offset.leader_epoch.0,
                committed_metadata: Some(offset.metadata.clone()),
                ..OffsetCommitRequestPartition::default()
            });
        }
        let mut request = OffsetCommitRequest {
            group_id: self.config.group_id.clone().unwrap_or_default(),
            topics: topics.into_values().collect(),
            ..OffsetCommitRequest::default()
        };
        if let Some((generation, member_id)) = identity {
            request.member_id = member_id;
            request.generation_id_or_member_epoch = generation;
            request.group_instance_id = self.config.group_instance_id.clone();
        }
        coordinator.call(CoordinatorCall::Commit { id, request }, output);
    }

    /// Handles the response to a commit.
    ///
    /// # Errors
    /// If the commit has failed, and the error may concern the membership or the coordinator. The caller
    /// handles that, and passes the resulting error to [`Self::failed`].
    pub(super) fn handle(
        &mut self,
        id: u64,
        answer: Result<OffsetCommitResponse, ClientError>,
        output: &mut Output,
    ) -> Result<(), ClientError> {
        let mut error = None;
        match answer {
            Err(failed) => error = Some(failed),
            Ok(answer) => {
                let mut refused = BTreeSet::new();
                for topic in answer.topics {
                    for each in topic.partitions {
                        let code = error_code(each.error_code);
                        let partition = TopicPartition::new(&*topic.name, each.partition_index);
                        if code != ErrorCode::None && !self.gives_up(id, &partition, code) {
                            error.get_or_insert(topic_error(&partition.to_string(), code));
                            refused.insert(partition);
                        }
                    }
                }
                self.has_set(id, &refused);
            }
        }
        let Some(error) = error else {
            self.tell_interceptors(id, output);
            self.ends(id, Ok(()), output);
            return Ok(());
        };
        if error.code() == Some(ErrorCode::UnknownTopicId) {
            output.want_metadata();
        }
        let has_left = self.pending.get(&id).is_some_and(|commit| commit.left_as.is_some());
        match error.code() {
            // The error concerns the member that has left, and not the current membership.
            Some(code) if has_left && is_about_member(code) => {
                self.ends(id, Err(ClientError::CommitFailed { code }), output);
                Ok(())
            }
            _ => Err(error),
        }
    }

    /// Retries a commit if its error and its time limit allow that, and otherwise ends it.
    pub(super) fn failed(&mut self, id: u64, error: ClientError, now: Instant, output: &mut Output) {
        let is_over = matches!(error, ClientError::CommitFailed { .. }) || !error.is_retriable();
        let commit = self.pending.get_mut(&id).filter(|_| !is_over);
        if !commit.is_some_and(|commit| commit.retry.retries(now, &self.client)) {
            self.ends(id, Err(error), output);
        }
    }

    /// Removes the partitions that this commit has set from earlier commits, so that their retries do not set
    /// them back. `refused` partitions were not set.
    fn has_set(&mut self, id: u64, refused: &BTreeSet<TopicPartition>) {
        let Some(commit) = self.pending.remove(&id) else { return };
        let is_set = |partition: &TopicPartition| {
            commit.offsets.contains_key(partition) && !refused.contains(partition)
        };
        for earlier in self.pending.range_mut(..id).map(|(_, earlier)| earlier) {
            earlier.offsets.retain(|partition, _| !is_set(partition));
        }
        self.pending.insert(id, commit);
    }

    /// Removes a partition that no longer exists from a commit before a rebalance, so that the rebalance need
    /// not wait. If the application waits for the commit, it gets the error instead.
    fn gives_up(&mut self, id: u64, partition: &TopicPartition, code: ErrorCode) -> bool {
        let is_gone = matches!(code, ErrorCode::UnknownTopicOrPartition | ErrorCode::UnknownTopicId);
        let commit = self.pending.get_mut(&id);
        let Some(commit) = commit.filter(|it| is_gone && it.outcome.is_none() && it.retry.until.is_some())
        else {
            return false;
        };
        tracing::warn!(%partition, %code, "the position was not committed: the partition does not exist");
        commit.offsets.remove(partition);
        true
    }

    fn tell_interceptors(&self, id: u64, output: &mut Output) {
        let Some(commit) = self.pending.get(&id) else { return };
        let interceptors = self.config.interceptors.clone();
        if !interceptors.is_empty() {
            let offsets = commit.offsets.clone();
            output.tell(move || {
                interceptors.iter().for_each(|interceptor| interceptor.on_commit(&offsets));
            });
        }
    }

    fn ends(&mut self, id: u64, outcome: Result<(), ClientError>, output: &mut Output) {
        let Some(commit) = self.pending.remove(&id) else { return };
        if let Err(error) = &outcome
            && self.automatic == Some(id)
        {
            self.is_to_be_repeated = error.is_retriable();
        }
        match (commit.outcome, &outcome) {
            (Some(told), _) => output.tell(move || told(outcome)),
            (None, Err(error)) => tracing::warn!(%error, "positions were not committed"),
            (None, Ok(())) => {}
        }
    }

    /// Fails the commits without retries, because the coordinator was not found.
    pub(super) fn fail_single_tries(&mut self, error: &ClientError, output: &mut Output) {
        let pending = self.pending.iter();
        let single = pending.filter(|(_, each)| each.retry.until.is_none() && !each.retry.is_under_way);
        for id in single.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.ends(id, Err(error.clone()), output);
        }
    }

    /// Fails all commits and questions, because the search for the coordinator failed with an error that is
    /// not retriable.
    pub(super) fn fail_all(&mut self, error: &ClientError, output: &mut Output) {
        for id in self.pending.keys().copied().collect::<Vec<_>>() {
            self.ends(id, Err(error.clone()), output);
        }
        for (_, question) in std::mem::take(&mut self.questions) {
            let error = error.clone();
            output.tell(move || (question.outcome)(Err(error)));
        }
    }
}

/// Whether the error concerns the membership at the time of the commit, and not the commit itself.
/// FENCED_INSTANCE_ID is not included, because a fenced member remains fenced.
const fn is_about_member(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::UnknownMemberId
            | ErrorCode::IllegalGeneration
            | ErrorCode::RebalanceInProgress
            | ErrorCode::StaleMemberEpoch
    )
}

#[cfg(test)]
#[path = "commits_test.rs"]
mod tests;
