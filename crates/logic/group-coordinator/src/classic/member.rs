//! A member of a classic group.

use std::collections::BTreeMap;

use bytes::Bytes;
use coordinator::Token;

use super::{JoinGroup, Protocol};
use crate::timers::{Alarm, MemberId};

/// A member, with its parked requests.
#[derive(Clone, Debug)]
pub(crate) struct Member {
    pub(crate) id: MemberId,
    pub(crate) group_instance_id: Option<String>,
    pub(crate) client_id: String,
    pub(crate) client_host: String,
    pub(crate) metadata: MemberMetadata,
    pub(crate) assignment: Bytes,
    /// Its JoinGroup, while the group waits for other members.
    pub(crate) awaiting_join: Option<Token>,
    /// Its SyncGroup, until the leader has assigned.
    pub(crate) awaiting_sync: Option<Token>,
    /// It has not received its first response, and so cannot send heartbeats.
    pub(crate) is_new: bool,
    pub(crate) session: Alarm,
}

/// What a member sends about itself each time it joins.
#[derive(Clone, Debug)]
pub(crate) struct MemberMetadata {
    pub(crate) rebalance_timeout_ms: i32,
    pub(crate) session_timeout_ms: i32,
    /// In its order of preference.
    pub(crate) protocols: Vec<Protocol>,
}

impl MemberMetadata {
    /// From a request, as copies: this metadata lives long, and must not keep the whole request in memory.
    pub(crate) fn from_request(request: &JoinGroup) -> Self {
        let own = |protocol: &Protocol| Protocol {
            name: protocol.name.clone(),
            metadata: Bytes::copy_from_slice(&protocol.metadata),
        };
        Self {
            rebalance_timeout_ms: request.rebalance_timeout_ms,
            session_timeout_ms: request.session_timeout_ms,
            protocols: request.protocols.iter().map(own).collect(),
        }
    }
}

impl Member {
    /// The member that a JoinGroup creates.
    pub(crate) fn joining(id: MemberId, request: &JoinGroup) -> Self {
        Self {
            id,
            group_instance_id: request.group_instance_id.clone(),
            client_id: request.client_id.clone(),
            client_host: request.client_host.clone(),
            metadata: MemberMetadata::from_request(request),
            assignment: Bytes::new(),
            awaiting_join: None,
            awaiting_sync: None,
            is_new: true,
            session: Alarm::default(),
        }
    }

    /// Its metadata for a protocol; empty if it does not support it.
    pub(crate) fn metadata(&self, protocol_name: &str) -> Bytes {
        let found = self.metadata.protocols.iter().find(|protocol| protocol.name == protocol_name);
        found.map(|protocol| protocol.metadata.clone()).unwrap_or_default()
    }

    /// Its preferred protocol, among those that all `members` support according to `supporters`.
    pub(crate) fn vote(&self, supporters: &BTreeMap<String, usize>, members: usize) -> Option<&str> {
        let names = self.metadata.protocols.iter().map(|protocol| protocol.name.as_str());
        names.into_iter().find(|name| supporters.get(*name) == Some(&members))
    }

    /// Whether it may be silent, because it waits for a response. Not a new member, whose client may be gone.
    pub(crate) fn is_excused(&self) -> bool {
        !self.is_new && (self.awaiting_join.is_some() || self.awaiting_sync.is_some())
    }
}
