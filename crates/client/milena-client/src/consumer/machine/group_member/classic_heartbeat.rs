//! The heartbeats of a member of a classic group, and how members leave.

use protocol::messages::heartbeat_request::HeartbeatRequest;
use protocol::messages::heartbeat_response::HeartbeatResponse;
use protocol::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use tokio::time::Instant;
use types::ErrorCode;

use super::{GroupMember, Stage};
use crate::consumer::GroupProtocol;
use crate::consumer::machine::coordinator::Coordinator;
use crate::consumer::machine::effect::CoordinatorCall;
use crate::consumer::machine::output::Output;
use crate::error::{ClientError, error_code};

impl GroupMember {
    /// Sends heartbeats. None is sent while the member joins, because the coordinator would answer it only
    /// after the rebalance.
    pub(in crate::consumer::machine) fn beat(
        &mut self,
        now: Instant,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) {
        if !self.has_generation() || matches!(self.stage, Stage::Prepared | Stage::Joining) {
            return;
        }
        let ends = self.heard_at + self.config.session_timeout;
        if now >= ends {
            coordinator.lose(&"no heartbeat was acknowledged within session.timeout.ms");
            self.heard_at = now;
        }
        let due = self.beat_at + self.config.heartbeat_interval;
        if self.is_beating || now < due {
            return output.wake(if self.is_beating { ends } else { due.min(ends) });
        }
        if !coordinator.ensure_known() {
            return;
        }
        self.beat_at = now;
        self.is_beating = true;
        output.wake(now + self.config.heartbeat_interval);
        let request = HeartbeatRequest {
            group_id: self.config.group_id.clone(),
            generation_id: self.generation,
            member_id: self.member_id.clone(),
            group_instance_id: self.config.group_instance_id.clone(),
            ..HeartbeatRequest::default()
        };
        coordinator.call(CoordinatorCall::Heartbeat { attempt: self.attempt, request }, output);
    }

    pub(in crate::consumer::machine) fn handle_heartbeat(
        &mut self,
        attempt: u64,
        answer: Result<HeartbeatResponse, ClientError>,
        now: Instant,
        coordinator: &mut Coordinator,
    ) {
        self.is_beating = false;
        if attempt != self.attempt {
            return;
        }
        let error = match answer {
            Ok(answer) if answer.error_code == 0 => {
                self.heard_at = now;
                return;
            }
            Ok(answer) => {
                let code = error_code(answer.error_code);
                if code == ErrorCode::RebalanceInProgress {
                    self.heard_at = now;
                }
                ClientError::Server { api: "Heartbeat", code }
            }
            Err(error) => error,
        };
        let error = self.handle_error(error, true, coordinator);
        tracing::debug!(%error, "a heartbeat was rejected");
    }

    /// The application has called `unsubscribe` or `close`. Until [`Self::leave`], only heartbeats are sent.
    pub(in crate::consumer::machine) fn begin_leaving(&mut self) {
        self.stage = Stage::Leaving;
        self.attempt += 1;
        self.is_beating = false;
    }

    /// Sends the request to leave the group. Static members of a classic group do not send it, because they
    /// can return within the session timeout (KIP-345).
    pub(in crate::consumer::machine) fn leave(
        &mut self,
        why: &str,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) {
        if self.config.group_protocol == GroupProtocol::Consumer {
            return self.leave_with_heartbeat(coordinator, output);
        }
        let is_static = self.config.group_instance_id.is_some();
        if self.member_id.is_empty() || is_static || self.fatal.is_some() || !coordinator.ensure_known() {
            return;
        }
        let identity = MemberIdentity {
            member_id: self.member_id.clone(),
            reason: Some(why.to_owned()),
            ..MemberIdentity::default()
        };
        let request = LeaveGroupRequest {
            group_id: self.config.group_id.clone(),
            member_id: self.member_id.clone(),
            members: vec![identity],
            ..LeaveGroupRequest::default()
        };
        self.leave_is_under_way = true;
        coordinator.call(CoordinatorCall::Leave(request), output);
    }

    /// Leaves the group, because the application does not poll. It joins again when the application is back.
    pub(in crate::consumer::machine) fn drop_out(
        &mut self,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) {
        self.leave("the application did not poll within max.poll.interval.ms", coordinator, output);
        self.forget_generation("left, because the application did not poll");
        self.stage = Stage::Settled;
    }

    /// The coordinator has confirmed that the member left, or could not be reached.
    pub(in crate::consumer::machine) fn left(&mut self) {
        self.leave_is_under_way = false;
    }

    /// Whether no request to leave the group waits for its response.
    pub(in crate::consumer::machine) const fn has_left(&self) -> bool {
        !self.leave_is_under_way
    }
}
