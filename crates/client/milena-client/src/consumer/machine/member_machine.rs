//! The state machine of a member of a classic group whose members are no consumers. It is used like the
//! consumer's machine, and has the same effects and events.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use protocol::messages::join_group_request::JoinGroupRequestProtocol;
use protocol::messages::join_group_response::JoinGroupResponseMember;
use protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use tokio::time::Instant;

use super::coordinator::Coordinator;
use super::effect::{Effect, Event};
use super::group_member::{GroupMember, GroupRebalanceConfig};
use super::output::Output;
use crate::config::ClientConfig;
use crate::consumer::GroupProtocol;
use crate::error::ClientError;

/// The settings of a member.
#[derive(Clone, Debug)]
pub struct MemberConfig {
    /// The id of the group.
    pub group_id: String,
    /// What the members share, such as `sr` or `connect`.
    pub protocol_type: &'static str,
    /// The time without a heartbeat after which the membership ends. Default: 10 seconds.
    pub session_timeout: Duration,
    /// The time between two heartbeats. Default: 3 seconds.
    pub heartbeat_interval: Duration,
    /// How long the other members wait for this one in a rebalance. Default: 5 minutes.
    pub rebalance_timeout: Duration,
}

impl MemberConfig {
    /// The defaults for a member of this group.
    pub fn new(group_id: impl Into<String>, protocol_type: &'static str) -> Self {
        Self {
            group_id: group_id.into(),
            protocol_type,
            session_timeout: Duration::from_secs(10),
            heartbeat_interval: Duration::from_secs(3),
            rebalance_timeout: Duration::from_secs(300),
        }
    }
}

/// What the members of a group tell each other. The methods run in the member's task, and must not block.
pub trait Protocol: Send {
    /// The names of the supported protocols, the preferred one first, each with this member's metadata. It is
    /// called before each JoinGroup.
    fn metadata(&mut self) -> Vec<(String, Bytes)>;

    /// Takes the metadata of all members for the chosen protocol, and returns their assignments; both are by
    /// member id. Only the group leader is asked.
    fn assign(&mut self, protocol: &str, members: Vec<(String, Bytes)>) -> Vec<(String, Bytes)>;
}

/// The state of a member in its group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Membership {
    /// The member has no assignment: it is new, the group rebalances, or the session may have expired.
    Joining,
    /// Same as `Joining`, after an error that needs an operator, such as a missing right. The member keeps trying.
    Failing(ClientError),
    /// The member has an assignment.
    Assigned {
        /// The generation of the group.
        generation: i32,
        /// The id of this member.
        member_id: String,
        /// What the group leader has assigned to this member.
        assignment: Bytes,
    },
    /// The member has left, or its task has panicked.
    Ended,
}

/// The state machine; see the module.
pub(crate) struct MemberMachine {
    protocol: Box<dyn Protocol>,
    member: GroupMember,
    coordinator: Coordinator,
    output: Output,
    membership: Membership,
    session_timeout: Duration,
    /// When the coordinator last confirmed the assignment. Finding a coordinator confirms nothing.
    confirmed_at: Instant,
}

impl MemberMachine {
    pub(crate) fn new(
        config: MemberConfig,
        client: ClientConfig,
        protocol: Box<dyn Protocol>,
        now: Instant,
    ) -> Self {
        let client = Arc::new(client);
        let of_group = GroupRebalanceConfig {
            group_id: config.group_id.clone(),
            group_instance_id: None,
            group_protocol: GroupProtocol::Classic,
            protocol_type: config.protocol_type,
            session_timeout: config.session_timeout,
            heartbeat_interval: config.heartbeat_interval,
            rebalance_timeout: config.rebalance_timeout,
            rack_id: None,
            server_assignor: None,
        };
        let mut member = GroupMember::new(Arc::new(of_group), Arc::clone(&client), String::new(), now);
        member.prepared();
        Self {
            protocol,
            member,
            coordinator: Coordinator::new(client, Some(config.group_id)),
            output: Output::default(),
            membership: Membership::Joining,
            session_timeout: config.session_timeout,
            confirmed_at: now,
        }
    }

    /// The caller publishes the membership before it carries out effects, so that the assignment is withdrawn
    /// before another member can get it.
    pub(crate) const fn membership(&self) -> &Membership {
        &self.membership
    }

    /// Does everything that is due. Returns when to call it again if nothing happens before.
    pub(crate) fn advance(&mut self, now: Instant) -> Option<Instant> {
        let Self { member, coordinator, output, .. } = self;
        if self.membership == Membership::Ended {
            return None;
        }
        output.forget_wake_at();
        let session_end = self.confirmed_at + self.session_timeout;
        if member.is_settled() && now >= session_end {
            let why = "no heartbeat was confirmed within the session timeout";
            coordinator.lose(&why);
            member.want_rejoin(why);
        }
        if member.is_to_join() {
            self.membership = Membership::Joining;
            member.prepared();
        }
        while let Some((_, error)) = output.next_error() {
            if !member.is_settled() {
                self.membership = Membership::Failing(error);
            }
        }
        if member.is_settled() {
            output.wake(session_end);
        } else if member.starts_joining(now, coordinator, output) {
            let protocol =
                |(name, metadata)| JoinGroupRequestProtocol { name, metadata, ..Default::default() };
            member.join(self.protocol.metadata().into_iter().map(protocol).collect(), coordinator, output);
        }
        member.beat(now, coordinator, output);
        coordinator.advance(now, output);
        output.wake_at()
    }

    /// The next request to send: FindCoordinator, or a request to the coordinator.
    pub(crate) fn poll_effect(&mut self) -> Option<Effect> {
        self.output.next_effect()
    }

    /// Handles the result of an effect.
    pub(crate) fn handle(&mut self, event: Event, now: Instant) {
        let Self { member, coordinator, output, .. } = self;
        match event {
            Event::Coordinator(answer) => match coordinator.handle(answer, now) {
                Ok(()) => member.coordinator_found(now),
                Err(error) if error.is_retriable() => {}
                Err(error) => output.report(error),
            },
            Event::Joined { attempt, answer } => {
                match member.handle_joined(attempt, answer, now, coordinator, output) {
                    Ok(Some(members)) => self.assign(attempt, members),
                    Ok(None) => {}
                    Err(error) => member.join_failed(error, now, coordinator, output),
                }
            }
            Event::Synced { attempt, answer } => match member.handle_synced(attempt, answer, now) {
                Ok(Some(assignment)) => {
                    member.taken();
                    let (generation, member_id) = member.identity();
                    self.membership = Membership::Assigned { generation, member_id, assignment };
                    self.confirmed_at = now;
                }
                Ok(None) => {}
                Err(error) => member.join_failed(error, now, coordinator, output),
            },
            Event::Heartbeat { attempt, answer } => {
                if answer.as_ref().is_ok_and(|answer| answer.error_code == 0) {
                    self.confirmed_at = now;
                }
                member.handle_heartbeat(attempt, answer, now, coordinator);
            }
            Event::Left => member.left(),
            other => unreachable!("only consumers ask for {other:?}"),
        }
    }

    fn assign(&mut self, attempt: u64, members: Vec<JoinGroupResponseMember>) {
        let name = self.member.assigning(attempt).and_then(|joined| joined.protocol_name.as_deref());
        let members = members.into_iter().map(|member| (member.member_id, member.metadata)).collect();
        let assignments = self.protocol.assign(name.unwrap_or_default(), members).into_iter();
        let of_member = |(member_id, assignment)| SyncGroupRequestAssignment {
            member_id,
            assignment,
            ..Default::default()
        };
        self.member.assign(assignments.map(of_member).collect(), &mut self.coordinator, &mut self.output);
    }

    pub(crate) fn rejoin(&mut self) {
        self.member.want_rejoin("the application asked for it");
    }

    pub(crate) fn leave(&mut self) {
        self.membership = Membership::Ended;
        self.member.begin_leaving();
        self.member.leave("the member was closed", &mut self.coordinator, &mut self.output);
    }

    /// Whether [`Self::leave`] was called, and its request waits for no response.
    pub(crate) fn has_left(&self) -> bool {
        self.membership == Membership::Ended && self.member.has_left()
    }
}
