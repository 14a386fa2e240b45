//! A member of a group: how it joins, sends heartbeats, and leaves, in the classic and the consumer protocol.
//!
//! It does not know what the members of a classic group share. The caller passes the metadata of the member's
//! protocols as bytes, and gets the assignment as bytes. When the group rebalances, the caller gives up what
//! it cannot keep, and calls [`GroupMember::prepared`]; then the member joins. When the stage is
//! [`Stage::Taking`], the caller changes to the new assignment, and calls [`GroupMember::taken`].

mod classic_heartbeat;
mod consumer_heartbeat;
mod joining;

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use types::ErrorCode;

use super::coordinator::Coordinator;
use crate::background_request::BackgroundRequest;
use crate::config::ClientConfig;
use crate::consumer::GroupProtocol;
use crate::error::ClientError;

pub(super) use consumer_heartbeat::{HeartbeatFields, PartitionsById};
pub(super) use joining::Joined;

/// The generation of a consumer that is not a member.
pub(super) const NO_GENERATION: i32 = -1;

/// The settings of a member.
pub(super) struct GroupRebalanceConfig {
    pub(super) group_id: String,
    /// `group.instance.id` of a static member (KIP-345).
    pub(super) group_instance_id: Option<String>,
    pub(super) group_protocol: GroupProtocol,
    /// What the members of a classic group share, such as `consumer` or `connect`.
    pub(super) protocol_type: &'static str,
    pub(super) session_timeout: Duration,
    /// The heartbeat interval in a classic group. In the consumer protocol, the coordinator sends it.
    pub(super) heartbeat_interval: Duration,
    /// How long the other members wait for this one in a rebalance.
    pub(super) rebalance_timeout: Duration,
    /// `client.rack`, for the consumer protocol.
    pub(super) rack_id: Option<String>,
    /// `group.remote.assignor`, for the consumer protocol.
    pub(super) server_assignor: Option<String>,
}

/// The stage of a rebalance in a classic group. In the consumer protocol, it is `Settled` or `Leaving`.
#[derive(Clone, Debug)]
pub(super) enum Stage {
    /// No rebalance is in progress. The caller is a stable member, must join again, or is not a member.
    Settled,
    /// The caller gives up what it cannot keep during the rebalance.
    Preparing,
    /// JoinGroup can be sent.
    Prepared,
    Joining,
    /// This member is the group leader, and the caller computes the assignment.
    Assigning(Joined),
    Syncing,
    /// The caller changes to the new assignment.
    Taking,
    /// The application has called `unsubscribe` or `close`. Only heartbeats are still sent.
    Leaving,
}

/// A member of a group; see the module.
pub(super) struct GroupMember {
    config: Arc<GroupRebalanceConfig>,
    client: Arc<ClientConfig>,
    /// The member id that the consumer created, for the consumer protocol; empty in a classic group.
    own_id: String,
    member_id: String,
    /// The generation; in the consumer protocol, the member epoch.
    generation: i32,
    /// The generation and member id of the last assignment, even if the membership has ended since.
    assigned_as: Option<(i32, String)>,
    stage: Stage,
    /// Why the member must join (again); `None` if it need not.
    rejoin: Option<String>,
    /// The number of attempts to join. Responses to earlier attempts are ignored.
    attempt: u64,
    join: BackgroundRequest,
    /// When the last heartbeat was sent.
    beat_at: Instant,
    is_beating: bool,
    /// When the coordinator last confirmed the membership.
    heard_at: Instant,
    /// The fields of the last heartbeat in the consumer protocol. `None` means that the next one must contain
    /// all fields.
    told: Option<HeartbeatFields>,
    /// The heartbeat interval that the coordinator requires in the consumer protocol.
    interval: Duration,
    /// The error after which the consumer cannot be a member again.
    fatal: Option<ClientError>,
    /// Whether a request to leave the group has no response yet.
    leave_is_under_way: bool,
}

impl GroupMember {
    /// `own_id` is the member id in the consumer protocol; it is empty in a classic group.
    pub(super) fn new(
        config: Arc<GroupRebalanceConfig>,
        client: Arc<ClientConfig>,
        own_id: String,
        now: Instant,
    ) -> Self {
        Self {
            config,
            client,
            member_id: own_id.clone(),
            own_id,
            generation: NO_GENERATION,
            assigned_as: None,
            stage: Stage::Settled,
            rejoin: None,
            attempt: 0,
            join: BackgroundRequest::default(),
            beat_at: now,
            is_beating: false,
            heard_at: now,
            told: None,
            interval: Duration::ZERO,
            fatal: None,
            leave_is_under_way: false,
        }
    }

    /// Returns to the initial state after the member has left, except that a fenced static member must not
    /// join again.
    pub(super) fn reset(&mut self, now: Instant) {
        let (config, client) = (Arc::clone(&self.config), Arc::clone(&self.client));
        *self = Self {
            assigned_as: self.assigned_as.take(),
            attempt: self.attempt + 1,
            fatal: self.fatal.take(),
            leave_is_under_way: self.leave_is_under_way,
            ..Self::new(config, client, self.own_id.clone(), now)
        };
    }

    /// The generation; in the consumer protocol, the member epoch.
    pub(super) const fn generation(&self) -> i32 {
        self.generation
    }

    pub(super) const fn has_generation(&self) -> bool {
        self.generation != NO_GENERATION
    }

    /// The generation and the member id; −1 and an empty id if the consumer is not a member.
    pub(super) fn identity(&self) -> (i32, String) {
        match self.has_generation() {
            true => (self.generation, self.member_id.clone()),
            false => (NO_GENERATION, String::new()),
        }
    }

    /// Same as [`Self::identity`], but for the last assignment, even if the membership has ended since. In a
    /// transaction, the coordinator rejects offsets with such an identity, but would accept offsets without a
    /// member id (KIP-447).
    pub(super) fn assigned_as(&self) -> (i32, String) {
        self.assigned_as.clone().unwrap_or((NO_GENERATION, String::new()))
    }

    /// Stores the identity with which the current assignment was made.
    fn note_assigned(&mut self) {
        self.assigned_as = Some((self.generation, self.member_id.clone()));
    }

    pub(super) const fn stage(&self) -> &Stage {
        &self.stage
    }

    /// Whether the caller is a member and no rebalance is in progress or required.
    pub(super) const fn is_settled(&self) -> bool {
        matches!(self.stage, Stage::Settled) && self.rejoin.is_none() && self.has_generation()
    }

    /// Whether the member must join (again) and has not started to.
    pub(super) const fn is_to_join(&self) -> bool {
        matches!(self.stage, Stage::Settled) && self.rejoin.is_some()
    }

    /// Whether the member must join (again).
    pub(super) const fn wants_rejoin(&self) -> bool {
        self.rejoin.is_some()
    }

    /// Whether the member is joining. The coordinator would handle a commit after the join, and reject it
    /// because of its old generation.
    pub(super) const fn is_changing_generation(&self) -> bool {
        matches!(self.stage, Stage::Joining | Stage::Assigning(_) | Stage::Syncing)
    }

    /// The error after which the caller cannot be a member again.
    pub(super) const fn fatal(&self) -> Option<&ClientError> {
        self.fatal.as_ref()
    }

    /// Ends the membership forever.
    pub(super) fn fail(&mut self, error: ClientError) {
        self.fatal = Some(error);
    }

    /// The caller begins to give up what it cannot keep during the rebalance.
    pub(super) fn prepare(&mut self) {
        self.stage = Stage::Preparing;
    }

    /// The caller has given up what it cannot keep during the rebalance.
    pub(super) fn prepared(&mut self) {
        self.stage = Stage::Prepared;
    }

    /// The caller has changed to the new assignment.
    pub(super) fn taken(&mut self) {
        self.note_assigned();
        self.stage = Stage::Settled;
    }

    pub(super) fn want_rejoin(&mut self, why: impl Into<String>) {
        if self.rejoin.is_none() {
            let why = why.into();
            tracing::info!(%why, "the group rebalances");
            self.rejoin = Some(why);
        }
    }

    pub(super) fn coordinator_found(&mut self, now: Instant) {
        // The session timeout starts again with the new coordinator.
        self.heard_at = now;
        // The old coordinator may never answer the last heartbeat, so the next one has all fields.
        if std::mem::take(&mut self.is_beating) {
            self.told = None;
        }
    }

    /// Resets the membership, because the coordinator does not know the member or its generation.
    fn forget_generation(&mut self, why: &str) {
        self.generation = NO_GENERATION;
        self.member_id.clone_from(&self.own_id);
        self.told = None;
        self.is_beating = false;
        self.attempt += 1;
        if matches!(self.stage, Stage::Assigning(_) | Stage::Syncing | Stage::Taking) {
            self.stage = Stage::Settled;
        }
        self.want_rejoin(why);
    }

    /// Changes the state as an error of the coordinator requires, also of requests that the member did not
    /// send. `is_member` is false if the caller uses the group only for its committed offsets. Returns the
    /// error for the application.
    pub(super) fn handle_error(
        &mut self,
        error: ClientError,
        is_member: bool,
        coordinator: &mut Coordinator,
    ) -> ClientError {
        if error.is_about_connection() {
            coordinator.lose(&error);
            return error;
        }
        let Some(code) = error.code() else { return error };
        let is_classic = self.config.group_protocol == GroupProtocol::Classic;
        match code {
            ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable | ErrorCode::RequestTimedOut => {
                coordinator.lose(&code);
            }
            // In the consumer protocol, the response to the next heartbeat decides about the membership.
            ErrorCode::UnknownMemberId | ErrorCode::FencedInstanceId | ErrorCode::FencedMemberEpoch
                if !is_classic =>
            {
                return ClientError::CommitFailed { code };
            }
            ErrorCode::FencedInstanceId => {
                self.fatal.get_or_insert(error.clone());
            }
            ErrorCode::UnknownMemberId | ErrorCode::IllegalGeneration if is_member => {
                // If the member is joining, the response to JoinGroup decides about the membership.
                if !matches!(self.stage, Stage::Prepared | Stage::Joining) {
                    self.forget_generation(code.name());
                }
                return ClientError::CommitFailed { code };
            }
            ErrorCode::RebalanceInProgress if is_member => {
                if matches!(self.stage, Stage::Settled) {
                    self.want_rejoin(code.name());
                }
                return ClientError::CommitFailed { code };
            }
            _ => {}
        }
        error
    }
}

#[cfg(test)]
#[path = "group_member_test.rs"]
mod tests;
