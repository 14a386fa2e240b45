//! Requests and replies of the classic protocol, as domain types.

use std::collections::BTreeSet;

use bytes::Bytes;

use crate::GroupError;

/// An assignment protocol that a member supports, with its metadata (for consumers: the subscription).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Protocol {
    /// Its name, such as `range`.
    pub name: String,
    /// Only the leader reads it.
    pub metadata: Bytes,
}

impl Protocol {
    /// Their names, each once.
    pub(crate) fn names(protocols: &[Self]) -> BTreeSet<&str> {
        protocols.iter().map(|protocol| protocol.name.as_str()).collect()
    }
}

/// JoinGroup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinGroup {
    /// The group; never empty.
    pub group_id: String,
    /// Empty for a new member.
    pub member_id: String,
    /// `group.instance.id` of a static member (KIP-345).
    pub group_instance_id: Option<String>,
    /// The client's id, as its request header says.
    pub client_id: String,
    /// The client's address, in Kafka's form `/127.0.0.1`.
    pub client_host: String,
    /// Milliseconds that members may take to join again; the session timeout if the request has none (v0).
    pub rebalance_timeout_ms: i32,
    /// Milliseconds without a heartbeat after which the member is removed.
    pub session_timeout_ms: i32,
    /// `consumer` for consumers.
    pub protocol_type: String,
    /// In the member's order of preference.
    pub protocols: Vec<Protocol>,
    /// A new dynamic member first receives its id, and joins again with it (v4+, KIP-394).
    pub needs_known_member_id: bool,
    /// The client supports leaders that do not have to assign (v9+, KIP-814).
    pub knows_skip_assignment: bool,
    /// Why it joins, as free text (v8+, KIP-800); for the log.
    pub reason: Option<String>,
    /// The unique part of the id of a new member.
    pub fresh_id: types::Uuid,
}

/// The response to JoinGroup. Refusals contain the member id, too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Joined {
    /// The error of a refusal.
    pub error: Option<GroupError>,
    /// −1 in refusals.
    pub generation: i32,
    /// That of the group.
    pub protocol_type: Option<String>,
    /// The selected protocol.
    pub protocol_name: Option<String>,
    /// Member id of the leader.
    pub leader: String,
    /// The leader does not assign again (KIP-814).
    pub skip_assignment: bool,
    /// The member's id: a fresh one for MEMBER_ID_REQUIRED.
    pub member_id: String,
    /// All members, only for the leader.
    pub members: Vec<JoinedMember>,
}

/// A member, in the response to the leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinedMember {
    /// Its id.
    pub member_id: String,
    /// Its `group.instance.id`.
    pub group_instance_id: Option<String>,
    /// Its metadata for the selected protocol.
    pub metadata: Bytes,
}

/// SyncGroup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyncGroup {
    /// The group.
    pub group_id: String,
    /// The generation that the member joined.
    pub generation: i32,
    /// The member.
    pub member_id: String,
    /// Its `group.instance.id`.
    pub group_instance_id: Option<String>,
    /// The protocol type that it expects (v5+).
    pub protocol_type: Option<String>,
    /// The protocol that it expects (v5+).
    pub protocol_name: Option<String>,
    /// From the leader, the assignments by member id; else empty.
    pub assignments: Vec<(String, Bytes)>,
}

/// The response to SyncGroup: a member's assignment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Synced {
    /// That of the group.
    pub protocol_type: Option<String>,
    /// The selected protocol.
    pub protocol_name: Option<String>,
    /// As the leader wrote it.
    pub assignment: Bytes,
}

/// Heartbeat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    /// The group.
    pub group_id: String,
    /// The generation that the member is in.
    pub generation: i32,
    /// The member.
    pub member_id: String,
    /// Its `group.instance.id`.
    pub group_instance_id: Option<String>,
}

/// LeaveGroup, of one member or several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaveGroup {
    /// The group.
    pub group_id: String,
    /// The leaving members.
    pub members: Vec<LeavingMember>,
}

/// A member that leaves, or that an operator removes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeavingMember {
    /// Its id; may be empty if there is an instance id.
    pub member_id: String,
    /// Its `group.instance.id`.
    pub group_instance_id: Option<String>,
    /// The reason, as free text (KIP-800); for the log.
    pub reason: Option<String>,
}

/// The result for a leaving member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberLeft {
    /// As in the request.
    pub member_id: String,
    /// As in the request.
    pub group_instance_id: Option<String>,
    /// Why it did not leave.
    pub error: Option<GroupError>,
}

/// A group in the response of DescribeGroups.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClassicGroupDescription {
    /// `PreparingRebalance`, `Stable`, …
    pub state: &'static str,
    /// `consumer`, …
    pub protocol_type: String,
    /// The selected protocol, in state Stable; else empty.
    pub protocol_name: String,
    /// Its members.
    pub members: Vec<MemberDescription>,
}

/// A member in the response of DescribeGroups.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "named as in the other types here")]
pub struct MemberDescription {
    pub member_id: String,
    pub group_instance_id: Option<String>,
    pub client_id: String,
    pub client_host: String,
    /// Its metadata for the selected protocol; empty unless the group is stable.
    pub metadata: Bytes,
    /// Its assignment, in any state; empty before its leader has assigned.
    pub assignment: Bytes,
}
