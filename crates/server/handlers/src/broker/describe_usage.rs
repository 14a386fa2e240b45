//! DescribeUsage (key 22017, our own), version 0: the sizes of topics, and the bytes written and read in a period.
//!
//! Never advertised. Broker listeners. With DESCRIBE on the cluster, a client sees everything. Any other client sees its own usage and
//! that of its teams and their topics, without the names of other teams' users. One broker asks the others, which needs CLUSTER_ACTION.
//! Errors: CLUSTER_AUTHORIZATION_FAILED, LEADER_NOT_AVAILABLE (the history cannot be read).

use std::collections::BTreeSet;

use net::Request;
use protocol::private_messages::describe_usage_request::DescribeUsageRequest;
use protocol::private_messages::describe_usage_response::DescribeUsageResponse;
use teams::Teams;
use types::{ErrorCode, USAGE_TOPIC};

use super::Handlers;
use super::common::shard_replies;
use crate::authorizer::{Operation, Resource};
use crate::exchange::{self, Handled};

/// Answers when the other brokers have, and the history is read.
pub(crate) fn handle(Handlers { broker, authorizer, .. }: &Handlers, request: &Request) -> Handled {
    let body: DescribeUsageRequest = exchange::decode(request)?;
    let (since_ms, usage) = ((body.since_ms >= 0).then_some(body.since_ms), broker.usage().clone());
    if body.is_of_one_broker {
        let response = match authorizer.allows(request, Operation::ClusterAction, Resource::Cluster) {
            true => usage.describe_own(since_ms),
            false => refused(ErrorCode::ClusterAuthorizationFailed, None),
        };
        return exchange::answer(&request.header, &response);
    }
    let sees_all = authorizer.suffices(request, Operation::Describe, Resource::Cluster);
    let (teams, client) = (broker.metadata().image().teams.clone(), request.connection.clone());
    shard_replies::answer_later(&request.header, async move {
        match usage.describe(since_ms).await {
            Ok(response) if sees_all => response,
            Ok(response) => own_part(response, &teams, &client.identity()),
            Err(reason) => refused(
                ErrorCode::LeaderNotAvailable,
                Some(format!("{USAGE_TOPIC} cannot be read: {reason}")),
            ),
        }
    })
}

fn own_part(
    mut response: DescribeUsageResponse,
    teams: &Teams,
    client: &security::Identity,
) -> DescribeUsageResponse {
    let principals = Teams::principals(client);
    let own =
        BTreeSet::from_iter(teams.iter().filter(|team| team.has_any(&principals)).map(|team| team.name()));
    response.topics.retain(|topic| own.contains(&*topic.team));
    response.accounts.retain_mut(|account| {
        let is_own = own.contains(&*account.team) || account.user == client.principal.name();
        if !is_own {
            account.user.clear();
        }
        is_own || teams.holder_of(&account.topic).is_some_and(|owner| own.contains(owner))
    });
    response
}

fn refused(error: ErrorCode, error_message: Option<String>) -> DescribeUsageResponse {
    DescribeUsageResponse { error_code: error.code(), error_message, ..Default::default() }
}
