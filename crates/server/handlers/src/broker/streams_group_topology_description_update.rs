//! StreamsGroupTopologyDescriptionUpdate (key 93), version 0: a member sends the processors and stores of its topology (KIP-1331).
//!
//! Broker listeners. Needs READ on the group. Errors: UNSUPPORTED_VERSION (where the protocol is off), INVALID_REQUEST,
//! GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID, STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE,
//! COORDINATOR_LOAD_IN_PROGRESS, GROUP_AUTHORIZATION_FAILED.

use std::sync::Arc;

use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::streams::UpdateTopologyDescription;
use net::Request;
use protocol::messages::streams_group_topology_description_update_request::StreamsGroupTopologyDescriptionUpdateRequest;
use protocol::messages::streams_group_topology_description_update_response::StreamsGroupTopologyDescriptionUpdateResponse;
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::group_replies::{self, streams_reply};
use crate::broker::common::peer::is_blank;
use crate::broker::common::topology_descriptions;
use crate::exchange::{self, Handled};

/// Gives the group the body of the request to keep.
pub(crate) fn handle(groups: &Arc<GroupCoordinator>, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: StreamsGroupTopologyDescriptionUpdateRequest = exchange::decode(request)?;
    let refuse = |error, words: Option<&str>| {
        exchange::answer(&request.header, &refused((error, words.map(str::to_owned))))
    };
    if !groups.serves_streams_groups() {
        return refuse(ErrorCode::UnsupportedVersion, None);
    }
    if !authorizer.allows(request, Operation::Read, Resource::Group(&body.group_id)) {
        return refuse(ErrorCode::GroupAuthorizationFailed, None);
    }
    if is_blank(&body.group_id) || is_blank(&body.member_id) {
        return refuse(ErrorCode::InvalidRequest, Some("the id of the group or the member is empty"));
    }
    if !topology_descriptions::is_valid(&body.topology_description) {
        return refuse(ErrorCode::InvalidRequest, Some("a node of the topology has a wrong type"));
    }
    let update = UpdateTopologyDescription {
        group_id: body.group_id.clone(),
        member_id: body.member_id,
        topology_epoch: body.topology_epoch,
        description: request.body.clone(),
    };
    group_replies::answer(&request.header, groups.ask(&body.group_id, update), |reply| {
        streams_reply(reply).err().map(refused).unwrap_or_default()
    })
}

fn refused((error, words): (ErrorCode, Option<String>)) -> StreamsGroupTopologyDescriptionUpdateResponse {
    StreamsGroupTopologyDescriptionUpdateResponse {
        error_code: error.code(),
        error_message: words,
        ..Default::default()
    }
}
