//! ListGroups (key 16), versions 0–5: the groups that this broker coordinates.
//!
//! v1 throttle time; v3 flexible; v4 (KIP-518) filter by state; v5 (KIP-848) filter by type. Broker listeners. Who may
//! DESCRIBE the cluster sees all groups, others those they may DESCRIBE. Error of the whole:
//! COORDINATOR_LOAD_IN_PROGRESS, as long as one partition of `__consumer_offsets` is being loaded. The groups of one that
//! cannot be read are left out.

use broker::coordinators::Unavailable;
use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::GroupFilter;
use net::Request;
use protocol::messages::list_groups_request::ListGroupsRequest;
use protocol::messages::list_groups_response::{ListGroupsResponse, ListedGroup};
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::{errors, group_replies};
use crate::exchange::{self, Handled};

/// Asks every shard.
pub(crate) fn handle(groups: &GroupCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: ListGroupsRequest = exchange::decode(request)?;
    let sees_all = authorizer.would_allow(&request.connection, Operation::Describe, Resource::Cluster);
    let filter = GroupFilter::new(&body.states_filter, &body.types_filter);
    let called = groups.list(&filter);
    authorizer.note_list(request);
    let (authorizer, connection) = (authorizer.clone(), request.connection.clone());
    group_replies::answer_all(&request.header, called, move |replies| match collect(replies) {
        Ok(mut groups) => {
            groups.retain(|group| {
                sees_all
                    || authorizer.would_allow(
                        &connection,
                        Operation::Describe,
                        Resource::Group(&group.group_id),
                    )
            });
            ListGroupsResponse { groups, ..Default::default() }
        }
        Err(error) => ListGroupsResponse { error_code: error.code(), ..Default::default() },
    })
}

fn collect(
    replies: Vec<Result<Vec<group_coordinator::ListedGroup>, Unavailable>>,
) -> Result<Vec<ListedGroup>, ErrorCode> {
    let mut groups = Vec::new();
    for reply in replies {
        match reply {
            Ok(listed) => groups.extend(listed.into_iter().map(|group| ListedGroup {
                group_id: group.group_id,
                protocol_type: group.protocol_type,
                group_state: group.state.to_owned(),
                group_type: group.group_type.to_owned(),
                ..Default::default()
            })),
            // Another broker lists the groups of this partition.
            Err(Unavailable::NotCoordinator) => {}
            Err(error) => return Err(errors::unavailable(&error)),
        }
    }
    Ok(groups)
}
