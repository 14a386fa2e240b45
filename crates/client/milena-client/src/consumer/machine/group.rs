//! How the parts of the state machine take part in the group: the membership, the search for the coordinator,
//! and committed offsets.

use protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use protocol::messages::offset_commit_response::OffsetCommitResponse;
use protocol::messages::offset_fetch_response::OffsetFetchResponse;
use tokio::time::Instant;

use super::ConsumerMachine;
use super::commits::committed_offsets;
use super::effect::Asked;
use super::membership::ClassicMembership;
use super::reconciliation::ConsumerMembership;
use super::subscription::Subscription;
use crate::consumer::GroupProtocol;
use crate::error::ClientError;
use crate::metadata::ClusterMetadata;

impl ConsumerMachine {
    /// Joins, rebalances and sends heartbeats, as the protocol of the group requires.
    pub(super) fn advance_membership(&mut self, now: Instant, metadata: &ClusterMetadata) {
        if !self.subscription.is_of_group() || self.member.fatal().is_some() {
            return;
        }
        self.watch_polls(now);
        match self.config.group_protocol {
            GroupProtocol::Classic => self.classic_membership().advance(now, metadata),
            GroupProtocol::Consumer => self.consumer_membership().advance(now, metadata),
        }
    }

    /// Leaves the group if the application has not called `poll` again, or has not completed a callback,
    /// within `max.poll.interval.ms`.
    fn watch_polls(&mut self, now: Instant) {
        if !self.member.has_generation() {
            return;
        }
        let until = self.application.must_poll_until(now);
        if now < until {
            return self.output.wake(until);
        }
        tracing::warn!("left the group: no poll within max.poll.interval.ms");
        self.application.was_too_slow();
        self.member.drop_out(&mut self.coordinator, &mut self.output);
    }

    pub(super) fn classic_membership(&mut self) -> ClassicMembership<'_> {
        ClassicMembership {
            config: &self.config,
            subscription: &self.subscription,
            metadata_requests: &self.metadata,
            rebalance: &mut self.rebalance,
            member: &mut self.member,
            coordinator: &mut self.coordinator,
            positions: &mut self.positions,
            commits: &mut self.commits,
            application: &mut self.application,
            output: &mut self.output,
        }
    }

    pub(super) fn consumer_membership(&mut self) -> ConsumerMembership<'_> {
        ConsumerMembership {
            config: &self.config,
            subscription: &self.subscription,
            reconciliation: &mut self.reconciliation,
            member: &mut self.member,
            coordinator: &mut self.coordinator,
            positions: &mut self.positions,
            commits: &mut self.commits,
            application: &mut self.application,
            output: &mut self.output,
        }
    }

    pub(super) fn handle_coordinator(
        &mut self,
        answer: Result<FindCoordinatorResponse, ClientError>,
        now: Instant,
    ) {
        match self.coordinator.handle(answer, now) {
            Ok(()) => self.member.coordinator_found(now),
            Err(error) if error.is_retriable() => {
                self.commits.fail_single_tries(&error, &mut self.output);
            }
            Err(error) => {
                // For example, the user has no access to the group. The search continues, in case this
                // changes.
                self.commits.fail_all(&error, &mut self.output);
                self.output.report(error);
            }
        }
    }

    /// Handles an error of a request to the coordinator. Returns the error for the application.
    fn group_error(&mut self, error: ClientError) -> ClientError {
        self.member.handle_error(error, self.subscription.is_of_group(), &mut self.coordinator)
    }

    pub(super) fn handle_committed(
        &mut self,
        id: u64,
        answer: Result<OffsetCommitResponse, ClientError>,
        now: Instant,
    ) {
        if let Err(error) = self.commits.handle(id, answer, &mut self.output) {
            let error = self.group_error(error);
            self.commits.failed(id, error, now, &mut self.output);
        }
    }

    /// Handles committed offsets, for a call of the application (`id`) or for partitions without a position.
    pub(super) fn handle_committed_offsets(
        &mut self,
        id: Option<u64>,
        asked: &Asked,
        answer: Result<OffsetFetchResponse, ClientError>,
        now: Instant,
    ) {
        let found = answer.and_then(committed_offsets).map_err(|error| self.group_error(error));
        match id {
            Some(id) => self.commits.handle_read(id, found, now, &mut self.output),
            None => self.positions.handle_committed(asked, found, now, &mut self.output),
        }
    }

    /// Commits the processed offsets, if an automatic commit is due and no rebalance is in progress.
    pub(super) fn commit_automatically(&mut self, now: Instant) {
        let may_commit = matches!(self.subscription, Subscription::Partitions) || self.member.is_settled();
        if may_commit && self.commits.is_automatic_due(now) {
            self.commits.commit_automatically(self.positions.processed(), now, &mut self.output);
        }
    }

    /// Sends commits and reads of committed offsets that are due.
    pub(super) fn advance_commits(&mut self, now: Instant) {
        self.commits.repeat_automatic(now);
        // Offsets are also committed while a poll waits for records.
        if self.application.is_polling() && self.config.commits_automatically() {
            self.commit_automatically(now);
            self.commits.await_automatic(now, &mut self.output);
        }
        let member = self.subscription.is_of_group().then_some(&self.member);
        self.commits.advance(now, member, &mut self.coordinator, &mut self.output);
    }

    /// Requests the committed offsets of partitions that have no position.
    pub(super) fn read_committed(&mut self, now: Instant) {
        if self.config.group_id.is_none()
            || !self.positions.lack_committed()
            || !self.coordinator.ensure_known()
        {
            return;
        }
        let asked = self.positions.begin_reading_committed(now, &mut self.output);
        if !asked.is_empty() {
            let member = self.subscription.is_of_group().then_some(&self.member);
            self.commits.read_for_positions(asked, member, &self.coordinator, &mut self.output);
        }
    }
}
