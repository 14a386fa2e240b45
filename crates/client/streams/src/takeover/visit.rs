//! Removes the topology from an empty streams group, and leaves its offsets where they are.
//!
//! When a member of the classic protocol joins such a group, the coordinator replaces it with a classic group in one step
//! (KIP-1071). The next streams member replaces that in the same way. Deleting the group and committing its offsets again would
//! leave a time without offsets, in which a crash or a starting instance loses the position.

use bytes::Bytes;
use client::ClientError;
use client::group::{Member, MemberConfig, Membership, Protocol};
use tokio::time::timeout;

use super::Takeover;

/// No instance can share a group with this protocol type. With `consumer`, the offsets of unsubscribed topics could expire.
const PROTOCOL: &str = "streams-migration";

struct Visitor;

impl Protocol for Visitor {
    fn metadata(&mut self) -> Vec<(String, Bytes)> {
        vec![(PROTOCOL.into(), Bytes::new())]
    }

    fn assign(&mut self, _: &str, members: Vec<(String, Bytes)>) -> Vec<(String, Bytes)> {
        members
    }
}

/// Joins the group and leaves it. The coordinator refuses that if an instance has joined first.
pub(super) async fn as_classic_member(takeover: &Takeover) -> Result<(), ClientError> {
    let consumer = &takeover.settings.clients.consumer.1;
    let config = MemberConfig {
        session_timeout: consumer.session_timeout,
        ..MemberConfig::new(takeover.group(), PROTOCOL)
    };
    let member = Member::join(takeover.admin.client(), config, Box::new(Visitor));
    let mut membership = member.membership();
    let answered = membership.wait_for(|state| *state != Membership::Joining);
    let state =
        timeout(consumer.default_api_timeout, answered).await.ok().and_then(|it| Some(it.ok()?.clone()));
    member.leave().await;
    match state {
        Some(Membership::Assigned { .. }) => Ok(()),
        Some(Membership::Failing(error)) => Err(error),
        _ => Err(ClientError::call_timeout("joining the group", consumer.default_api_timeout)),
    }
}
