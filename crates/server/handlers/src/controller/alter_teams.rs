//! AlterTeams (key 22015, our own), version 0: creates, changes and deletes teams and default limits, all of a request or none.
//!
//! Never advertised. Broker and controller listeners; the controller decides. Needs ALTER on the cluster. A member may instead share
//! its team's topics, if it has ALTER on the topic and the access that it grants. Errors: CLUSTER_AUTHORIZATION_FAILED, RESOURCE_NOT_FOUND,
//! DUPLICATE_RESOURCE, INVALID_REQUEST, POLICY_VIOLATION (too many records), UNSUPPORTED_VERSION; SECURITY_DISABLED for members without an
//! authorizer.

use controller_node::ControllerHandle;
use net::{ConnectionContext, Request};
use protocol::private_messages::alter_teams_request::AlterTeamsRequest;
use protocol::private_messages::alter_teams_response::AlterTeamsResponse;
use teams::{Access, Action, Change, Key, Teams};
use types::ErrorCode;

use crate::authorizer::{Authorizer, CLUSTER_DENIED, Operation, Resource};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// Answers when the changes are committed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: AlterTeamsRequest = exchange::decode(request)?;
    let decided = async {
        let changes = teams::wire::decode(&body.changes);
        authorize(&controller.image().teams, changes.as_deref().unwrap_or_default(), authorizer, request)?;
        let changes =
            changes.ok_or((ErrorCode::InvalidRequest, "the changes cannot be decoded".to_owned()))?;
        let mut keys = changes.iter().flat_map(|it| &it.settings).filter(|(_, value)| value.is_some());
        if !authorizer.keeps_acls() && keys.any(|(key, _)| matches!(Key::parse(key), Some(Key::Member(_)))) {
            let reason = "members need an authorizer, or every client could use the team's topics; set authorizer.class.name";
            return Err((ErrorCode::SecurityDisabled, reason.to_owned()));
        }
        controller.alter_teams(changes, body.validate_only).await.map_err(controlled::refusal)
    };
    match decided.await {
        Ok(violations) => {
            exchange::answer(&request.header, &AlterTeamsResponse { violations, ..Default::default() })
        }
        Err(refusal) => refuse(request, refusal),
    }
}

/// The response that rejects all of it.
pub(super) fn refuse(request: &Request, (error, message): Refusal) -> Handled {
    let response =
        AlterTeamsResponse { error_code: error.code(), error_message: Some(message), ..Default::default() };
    exchange::answer(&request.header, &response)
}

fn authorize(
    teams: &Teams,
    changes: &[Change],
    authorizer: &Authorizer,
    request: &Request,
) -> Result<(), Refusal> {
    let detail = || Vec::from_iter(changes.iter().take(10).map(in_words)).join("; ");
    let topics = changes.iter().map(|it| shared_by_member(teams, it, authorizer, &request.connection));
    let is_allowed = match topics.collect::<Option<Vec<_>>>().map(|topics| topics.concat()) {
        Some(topics) if !topics.is_empty() => topics.into_iter().all(|topic| {
            authorizer.allows_change(request, Operation::Alter, Resource::Topic(topic), &detail)
        }),
        _ => authorizer.allows_change(request, Operation::Alter, Resource::Cluster, &detail),
    };
    if is_allowed { Ok(()) } else { Err((ErrorCode::ClusterAuthorizationFailed, CLUSTER_DENIED.to_owned())) }
}

/// The topics of a change, if it only changes their sharing and the client may do that as a member.
fn shared_by_member<'a>(
    teams: &Teams,
    change: &'a Change,
    authorizer: &Authorizer,
    client: &ConnectionContext,
) -> Option<Vec<&'a str>> {
    let team = teams.get(&change.team).filter(|_| change.action == Action::Update)?;
    let topic = |(key, _): &'a (String, Option<String>)| {
        let Some(Key::Share(share)) = Key::parse(key) else { return None };
        let granted = if share.access == Access::Read { Operation::Read } else { Operation::Write };
        let has = |operation| authorizer.would_allow(client, operation, Resource::Topic(share.topic));
        (has(granted) && has(Operation::Alter)).then_some(share.topic)
    };
    team.has_any(&Teams::principals(&client.identity()))
        .then(|| change.settings.iter().map(topic).collect())?
}

/// For the audit trail.
fn in_words(Change { team, action, settings }: &Change) -> String {
    let setting = |(key, value): &(String, Option<String>)| match value.as_deref() {
        None => format!(" -{key}"),
        Some("") => format!(" +{key}"),
        Some(value) => format!(" {key}={value}"),
    };
    format!(
        "{action:?} {}:{}",
        teams::subject(team),
        String::from_iter(settings.iter().take(50).map(setting))
    )
}
