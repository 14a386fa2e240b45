//! The requests of a member of a classic group that keeps its work during a rebalance, and so decides itself when it
//! joins. They have the protocol type `consumer`: tools then show the member's partitions, and the coordinator keeps
//! the offsets of its topics.

use std::time::Duration;

use bytes::Bytes;
use protocol::messages::heartbeat_request::HeartbeatRequest;
use protocol::messages::join_group_request::{JoinGroupRequest, JoinGroupRequestProtocol};
use protocol::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use protocol::messages::sync_group_request::{SyncGroupRequest, SyncGroupRequestAssignment};
use types::{ErrorCode, Mutex, NodeId, TopicName, TopicPartition};

use crate::admin::{Admin, outcome};
use crate::call::Call;
use crate::consumer::assignor::MemberSubscription;
use crate::consumer::consumer_protocol::{self, PROTOCOL_TYPE};
use crate::consumer::{ConsumerConfig, ConsumerGroupMetadata, Offsets};
use crate::error::ClientError;
use crate::error_subject::ErrorSubject;
use crate::network_client::{AutoCreate, NetworkClient};

/// The coordinator of one member. The requests of a rebalance and heartbeats are sent once, and fail with its error.
pub struct Coordinator {
    admin: Admin,
    /// JoinGroup can take minutes, and would delay commits on a shared connection.
    joining: NetworkClient,
    node: Mutex<Option<NodeId>>,
    protocol: String,
    session_timeout: Duration,
    rebalance_timeout: Duration,
}

/// The result of JoinGroup.
pub struct Joined {
    /// The new generation.
    pub generation: i32,
    /// Whether this member is the group leader.
    pub is_leader: bool,
    /// The id and the user data of each member, if this member has to assign. Unreadable user data is empty.
    pub members: Vec<(String, Bytes)>,
}

impl Coordinator {
    /// `protocol` is the name of the assignor. The timeouts are those of `config`.
    pub fn new(client: &NetworkClient, protocol: String, config: &ConsumerConfig) -> Self {
        Self {
            admin: Admin::new(client.with_own_connections()),
            joining: client.with_own_connections(),
            node: Mutex::default(),
            protocol,
            session_timeout: config.session_timeout,
            rebalance_timeout: config.max_poll_interval,
        }
    }

    /// Waits until all members have joined. Sets the id in `member`, also if it fails with MEMBER_ID_REQUIRED (KIP-394).
    #[io::boxed]
    pub async fn join(
        &self,
        member: &mut ConsumerGroupMetadata,
        topics: Vec<TopicName>,
        user_data: Bytes,
    ) -> Result<Joined, ClientError> {
        let millis = |time: Duration| i32::try_from(time.as_millis()).unwrap_or(i32::MAX);
        let metadata = consumer_protocol::encode_subscription(&MemberSubscription {
            topics: topics.into_iter().collect(),
            user_data: Some(user_data.to_vec()),
            ..Default::default()
        });
        let request = JoinGroupRequest {
            group_id: member.group_id.clone(),
            session_timeout_ms: millis(self.session_timeout),
            rebalance_timeout_ms: millis(self.rebalance_timeout),
            member_id: member.member_id.clone(),
            group_instance_id: member.group_instance_id.clone(),
            protocol_type: PROTOCOL_TYPE.to_owned(),
            protocols: vec![JoinGroupRequestProtocol {
                name: self.protocol.clone(),
                metadata,
                ..Default::default()
            }],
            ..Default::default()
        };
        let answer = self.ask(&request.group_id, &request, self.rebalance_timeout).await?;
        if [0, ErrorCode::MemberIdRequired.code()].contains(&answer.error_code) {
            member.member_id = answer.member_id;
        }
        self.check(member, answer.error_code)?;
        let members = answer.members.into_iter().filter(|_| !answer.skip_assignment).map(|other| {
            let subscription = consumer_protocol::decode_subscription(other.metadata).ok();
            (other.member_id, Bytes::from(subscription.and_then(|it| it.user_data).unwrap_or_default()))
        });
        let is_leader = answer.leader == member.member_id;
        Ok(Joined { generation: answer.generation_id, is_leader, members: members.collect() })
    }

    /// Sends the partitions and the user data for each member id. Returns the user data for this member.
    #[io::boxed]
    pub async fn sync(
        &self,
        member: &ConsumerGroupMetadata,
        assignments: Vec<(String, Vec<TopicPartition>, Bytes)>,
    ) -> Result<Option<Bytes>, ClientError> {
        let assignments = assignments.into_iter().map(|(member_id, partitions, user_data)| {
            let assignment = consumer_protocol::encode_assignment_with(&partitions, Some(user_data));
            SyncGroupRequestAssignment { member_id, assignment, ..Default::default() }
        });
        let request = SyncGroupRequest {
            group_id: member.group_id.clone(),
            generation_id: member.generation_id,
            member_id: member.member_id.clone(),
            group_instance_id: member.group_instance_id.clone(),
            protocol_type: Some(PROTOCOL_TYPE.to_owned()),
            protocol_name: Some(self.protocol.clone()),
            assignments: assignments.collect(),
            ..Default::default()
        };
        let answer = self.ask(&member.group_id, &request, self.rebalance_timeout).await?;
        self.check(member, answer.error_code)?;
        Ok(consumer_protocol::assignment_message(answer.assignment).ok().and_then(|it| it.user_data))
    }

    /// Fails with REBALANCE_IN_PROGRESS if the member has to join again.
    #[io::boxed]
    pub async fn heartbeat(&self, member: &ConsumerGroupMetadata) -> Result<(), ClientError> {
        let request = HeartbeatRequest {
            group_id: member.group_id.clone(),
            generation_id: member.generation_id,
            member_id: member.member_id.clone(),
            group_instance_id: member.group_instance_id.clone(),
            ..Default::default()
        };
        let answer = self.ask(&member.group_id, &request, Duration::ZERO).await?;
        self.check(member, answer.error_code)
    }

    /// Commits offsets without a transaction.
    #[io::boxed]
    pub async fn commit(&self, member: &ConsumerGroupMetadata, offsets: Offsets) -> Result<(), ClientError> {
        let offsets = super::to_commit(offsets);
        let outcomes = self.admin.commit_offsets_as(member, &offsets).await?;
        outcomes.into_values().collect()
    }

    /// Leaves the group. Takes at most 5 seconds; without a response, the membership ends with the session.
    #[io::boxed]
    pub async fn leave(&self, member: &ConsumerGroupMetadata) {
        let request = LeaveGroupRequest {
            group_id: member.group_id.clone(),
            member_id: member.member_id.clone(),
            members: vec![MemberIdentity { member_id: member.member_id.clone(), ..Default::default() }],
            ..Default::default()
        };
        let left = self.admin.ask_coordinator(&member.group_id, &request, |answer| answer.error_code);
        drop(tokio::time::timeout(super::LEAVE_TIMEOUT, left).await);
    }

    /// `wait` is how long the coordinator may hold the response back.
    async fn ask<R: Call>(
        &self,
        group: &str,
        request: &R,
        wait: Duration,
    ) -> Result<R::Response, ClientError> {
        let node = self.take_node(group).await?;
        let limit = wait + self.joining.config().request_timeout;
        let connection = self.joining.node(node).await?;
        let answer = connection.begin(request, R::MAX_VERSION, limit).await?;
        let answer = answer.await?;
        *self.node.lock() = Some(node);
        Ok(answer)
    }

    #[io::boxed]
    async fn take_node(&self, group: &str) -> Result<NodeId, ClientError> {
        let known = self.node.lock().take();
        if let Some(node) = known {
            return Ok(node);
        }
        // The coordinator may have a new address.
        self.admin.client().refresh(&[], AutoCreate::Forbidden).await?;
        self.admin.group_coordinator(group).await
    }

    fn check(&self, member: &ConsumerGroupMetadata, code: i16) -> Result<(), ClientError> {
        let result = outcome(&ErrorSubject::Group(&member.group_id).to_string(), code, None, "READ");
        self.node.lock().take_if(|_| result.as_ref().is_err_and(ClientError::is_retriable));
        result
    }
}
