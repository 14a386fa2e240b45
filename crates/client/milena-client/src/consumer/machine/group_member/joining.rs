//! Joins a classic group: JoinGroup, and SyncGroup for the assignment.

use std::time::Duration;

use bytes::Bytes;
use protocol::messages::join_group_request::{JoinGroupRequest, JoinGroupRequestProtocol};
use protocol::messages::join_group_response::{JoinGroupResponse, JoinGroupResponseMember};
use protocol::messages::sync_group_request::{SyncGroupRequest, SyncGroupRequestAssignment};
use protocol::messages::sync_group_response::SyncGroupResponse;
use tokio::time::Instant;
use types::ErrorCode;

use super::{GroupMember, Stage};
use crate::consumer::machine::coordinator::Coordinator;
use crate::consumer::machine::effect::CoordinatorCall;
use crate::consumer::machine::output::Output;
use crate::error::{ClientError, error_code};

/// The additional time for a response to JoinGroup, after the rebalance timeout.
const JOIN_SLACK: Duration = Duration::from_secs(5);

/// The fields of the JoinGroup response that the assignment needs.
#[derive(Clone, Debug)]
pub(in crate::consumer::machine) struct Joined {
    protocol_type: Option<String>,
    /// The protocol that all members support.
    pub(in crate::consumer::machine) protocol_name: Option<String>,
    /// A static group leader has returned, and the assignment remains valid (KIP-814).
    pub(in crate::consumer::machine) skips_assignment: bool,
}

impl GroupMember {
    /// Whether the caller must call [`Self::join`] now.
    pub(in crate::consumer::machine) fn starts_joining(
        &mut self,
        now: Instant,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) -> bool {
        if !matches!(self.stage, Stage::Prepared) || !coordinator.ensure_known() {
            return false;
        }
        let starts = self.join.start_if_due(now);
        if let Some(at) = self.join.wake_at() {
            output.wake(at);
        }
        starts
    }

    /// Sends JoinGroup with the protocols that the caller supports, in the order of its preference.
    pub(in crate::consumer::machine) fn join(
        &mut self,
        protocols: Vec<JoinGroupRequestProtocol>,
        coordinator: &Coordinator,
        output: &mut Output,
    ) {
        let millis = |time: Duration| i32::try_from(time.as_millis()).unwrap_or(i32::MAX);
        let request = JoinGroupRequest {
            group_id: self.config.group_id.clone(),
            session_timeout_ms: millis(self.config.session_timeout),
            rebalance_timeout_ms: millis(self.config.rebalance_timeout),
            member_id: self.member_id.clone(),
            group_instance_id: self.config.group_instance_id.clone(),
            protocol_type: self.config.protocol_type.to_owned(),
            protocols,
            reason: self.rejoin.take(),
            ..JoinGroupRequest::default()
        };
        self.attempt += 1;
        self.stage = Stage::Joining;
        let (attempt, time_limit) = (self.attempt, self.config.rebalance_timeout + JOIN_SLACK);
        coordinator.call(CoordinatorCall::Join { attempt, request, time_limit }, output);
    }

    /// Handles the response to JoinGroup. If this member is the group leader, returns all members with their
    /// metadata: the caller computes the assignment, and calls [`Self::assign`].
    ///
    /// # Errors
    /// If the member has not joined. The caller passes the error to [`Self::join_failed`].
    pub(in crate::consumer::machine) fn handle_joined(
        &mut self,
        attempt: u64,
        answer: Result<JoinGroupResponse, ClientError>,
        now: Instant,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) -> Result<Option<Vec<JoinGroupResponseMember>>, ClientError> {
        if attempt != self.attempt || !matches!(self.stage, Stage::Joining) {
            self.join.succeeded();
            return Ok(None);
        }
        let answer = answer?;
        match error_code(answer.error_code) {
            ErrorCode::None => {}
            // The first response only contains the member id. The member joins again with it (KIP-394).
            ErrorCode::MemberIdRequired => {
                self.join.succeeded();
                self.member_id = answer.member_id;
                self.stage = Stage::Prepared;
                return Ok(None);
            }
            code => return Err(ClientError::Server { api: "JoinGroup", code }),
        }
        self.join.succeeded();
        self.member_id = answer.member_id;
        self.generation = answer.generation_id;
        self.heard_at = now;
        tracing::debug!(member = %self.member_id, generation = self.generation, "joined");
        let joined = Joined {
            protocol_type: answer.protocol_type,
            protocol_name: answer.protocol_name,
            skips_assignment: answer.skip_assignment,
        };
        if answer.leader != self.member_id {
            self.sync(joined, Vec::new(), coordinator, output);
            return Ok(None);
        }
        self.stage = Stage::Assigning(joined);
        Ok(Some(answer.members))
    }

    /// The response to JoinGroup, if this member is the group leader and the caller still has to compute the
    /// assignment of this attempt.
    pub(in crate::consumer::machine) fn assigning(&self, attempt: u64) -> Option<&Joined> {
        match &self.stage {
            Stage::Assigning(joined) if attempt == self.attempt => Some(joined),
            _ => None,
        }
    }

    /// Sends the assignment of all members as the group leader.
    pub(in crate::consumer::machine) fn assign(
        &mut self,
        assignments: Vec<SyncGroupRequestAssignment>,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) {
        if let Stage::Assigning(joined) = &self.stage {
            self.sync(joined.clone(), assignments, coordinator, output);
        }
    }

    fn sync(
        &mut self,
        joined: Joined,
        assignments: Vec<SyncGroupRequestAssignment>,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) {
        let request = SyncGroupRequest {
            group_id: self.config.group_id.clone(),
            generation_id: self.generation,
            member_id: self.member_id.clone(),
            group_instance_id: self.config.group_instance_id.clone(),
            protocol_type: joined.protocol_type,
            protocol_name: joined.protocol_name,
            assignments,
            ..SyncGroupRequest::default()
        };
        let (attempt, time_limit) = (self.attempt, self.config.rebalance_timeout + JOIN_SLACK);
        if coordinator.ensure_known() {
            self.stage = Stage::Syncing;
            coordinator.call(CoordinatorCall::Sync { attempt, request, time_limit }, output);
        } else {
            // The coordinator was lost meanwhile. The member joins again with the next one.
            self.stage = Stage::Prepared;
        }
    }

    /// Handles the response to SyncGroup. Returns the assignment of this member, to which the caller changes;
    /// `None` if the response is outdated.
    ///
    /// # Errors
    /// If there is no assignment. The caller passes the error to [`Self::join_failed`].
    pub(in crate::consumer::machine) fn handle_synced(
        &mut self,
        attempt: u64,
        answer: Result<SyncGroupResponse, ClientError>,
        now: Instant,
    ) -> Result<Option<Bytes>, ClientError> {
        if attempt != self.attempt || !matches!(self.stage, Stage::Syncing) {
            return Ok(None);
        }
        let answer = answer?;
        if answer.error_code != 0 {
            return Err(ClientError::Server { api: "SyncGroup", code: error_code(answer.error_code) });
        }
        self.heard_at = now;
        self.stage = Stage::Taking;
        Ok(Some(answer.assignment))
    }

    /// Retries JoinGroup after an error. Errors that are not retriable are also reported to the application.
    pub(in crate::consumer::machine) fn join_failed(
        &mut self,
        error: ClientError,
        now: Instant,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) {
        let code = error.code();
        // The next attempt after these errors can succeed at once. A pause would only delay the rebalance.
        let at_once = matches!(
            code,
            Some(ErrorCode::UnknownMemberId | ErrorCode::IllegalGeneration | ErrorCode::RebalanceInProgress)
        );
        match at_once {
            true => self.join.succeeded(),
            false => self.join.failed(now, |failures| self.client.backoff(failures)),
        }
        tracing::debug!(%error, "joining the group failed");
        self.stage = Stage::Prepared;
        if matches!(code, Some(ErrorCode::UnknownMemberId | ErrorCode::IllegalGeneration)) {
            self.forget_generation("the coordinator does not know the member");
        }
        let error = self.handle_error(error, true, coordinator);
        if self.fatal.is_none() && !at_once && !error.is_retriable() {
            output.report(error);
        }
    }
}
