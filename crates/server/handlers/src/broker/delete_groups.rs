//! DeleteGroups (key 42), versions 0–3: deletes groups without members, and their offsets (KIP-229).
//!
//! v2 flexible; v3 (KIP-1331) a message for each group, which Kafka only has for GROUP_DELETION_FAILED of streams groups. Broker
//! listeners. Needs DELETE on each group. A group that is named twice is deleted once.
//!
//! Errors of each group: GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE,
//! GROUP_AUTHORIZATION_FAILED.

use std::collections::BTreeSet;
use std::sync::Arc;

use broker::share_groups::ShareGroups;
use net::Request;
use protocol::messages::delete_groups_request::DeleteGroupsRequest;
use protocol::messages::delete_groups_response::{DeletableGroupResult, DeleteGroupsResponse};
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::{errors, shard_replies};
use crate::exchange::{self, Handled};

/// Asks each group. The offsets of a share group are deleted in the share coordinator.
pub(crate) fn handle(share_groups: &Arc<ShareGroups>, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: DeleteGroupsRequest = exchange::decode(request)?;
    let mut seen = BTreeSet::new();
    let named = body.groups_names.into_iter().filter(|group| seen.insert(group.clone()));
    let may_delete = |group: &String| authorizer.allows(request, Operation::Delete, Resource::Group(group));
    let (allowed, denied): (Vec<_>, Vec<_>) = named.partition(may_delete);
    let deleting: Vec<_> =
        allowed.into_iter().map(|group| (share_groups.delete_group(group.clone()), group)).collect();
    shard_replies::answer_later(&request.header, async move {
        let mut asked = Vec::with_capacity(deleting.len());
        for (deleted, group) in deleting {
            asked.push((
                group,
                deleted.await.err().map_or(0, |error| errors::share_offsets_error(&error).code()),
            ));
        }
        let denied = denied.into_iter().map(|group| (group, ErrorCode::GroupAuthorizationFailed.code()));
        let results = asked.into_iter().chain(denied).map(|(group_id, error_code)| DeletableGroupResult {
            group_id,
            error_code,
            ..Default::default()
        });
        DeleteGroupsResponse { results: results.collect(), ..Default::default() }
    })
}
