//! A controller of Apache Kafka has no audit trail, so the broker records the changes that it forwards to one.
//!
//! It asks its own copy of the ACLs what the controller will ask. The answers are only recorded: the controller still decides.

use std::sync::Arc;

use broker::Broker;
use metadata::{GROUP_ACLS, MetadataImage};
use net::{CloseReason, Request};
use protocol::api;
use protocol::messages::alter_configs_request::AlterConfigsRequest;
use protocol::messages::create_partitions_request::CreatePartitionsRequest;
use protocol::messages::create_topics_request::CreateTopicsRequest;
use protocol::messages::incremental_alter_configs_request::IncrementalAlterConfigsRequest;

use crate::authorizer::{Audited, Authorizer, Operation, Resource, audit_details};
use crate::broker::create_acls;
use crate::common::altered_resources::AlteredResources;
use crate::controller::{alter_configs, create_topics, delete_topics, incremental_alter_configs};
use crate::exchange::decode;

/// Asks the authorizer what the controller asks for one API.
type Rule = fn(&Authorizer, &MetadataImage, &Request) -> Asked;
/// An error for a malformed request.
type Asked = Result<(), CloseReason>;

/// Records a request if it is a change for such a controller. During an election, any controller may get it.
pub(crate) fn record(broker: &Broker, audited: &Audited, request: &Request) {
    let Some(ask) = rule(request.header.api_key) else { return };
    let (image, leader) = (broker.metadata().image(), broker.controller().quorum().leader_id);
    // The trail is as old as ACLs for groups.
    let is_unaudited = image
        .cluster
        .controllers()
        .any(|it| leader.is_none_or(|id| id == it.id) && !it.supported_features.contains_key(GROUP_ACLS));
    if is_unaudited {
        // A malformed request changes nothing.
        let _ = ask(&Authorizer::Audited(Arc::new(audited.standing_in())), &image, request);
    }
}

/// `None` for an API that is not forwarded.
fn rule(api_key: i16) -> Option<Rule> {
    Some(match api_key {
        api::CREATE_TOPICS => ask_to_create_topics,
        api::DELETE_TOPICS => ask_to_delete_topics,
        api::CREATE_PARTITIONS => ask_to_create_partitions,
        api::ALTER_CONFIGS => ask_to_replace_settings,
        api::INCREMENTAL_ALTER_CONFIGS => ask_to_change_settings,
        api::ALTER_CLIENT_QUOTAS => {
            |authorizer, _, request| ask_for_cluster(authorizer, request, Operation::AlterConfigs)
        }
        api::CREATE_ACLS => ask_to_create_acls,
        api::DELETE_ACLS
        | api::ELECT_LEADERS
        | api::ALTER_PARTITION_REASSIGNMENTS
        | api::ALTER_USER_SCRAM_CREDENTIALS
        | api::UPDATE_FEATURES
        | api::ADD_RAFT_VOTER
        | api::REMOVE_RAFT_VOTER
        | api::UNREGISTER_BROKER
        | api::UNREGISTER_CONTROLLER => {
            |authorizer, _, request| ask_for_cluster(authorizer, request, Operation::Alter)
        }
        // These only read, or come from nodes.
        api::DESCRIBE_QUORUM | api::LIST_PARTITION_REASSIGNMENTS | api::ALLOCATE_PRODUCER_IDS => {
            |_, _, _| Ok(())
        }
        // ACLs alone do not decide on tokens.
        api::CREATE_DELEGATION_TOKEN | api::RENEW_DELEGATION_TOKEN | api::EXPIRE_DELEGATION_TOKEN => {
            |_, _, _| Ok(())
        }
        _ => return None,
    })
}

fn ask_to_create_topics(authorizer: &Authorizer, _: &MetadataImage, request: &Request) -> Asked {
    let body: CreateTopicsRequest = decode(request)?;
    for topic in &body.topics {
        create_topics::may_create(authorizer, request, &topic.name, body.validate_only);
    }
    Ok(())
}

fn ask_to_delete_topics(authorizer: &Authorizer, image: &MetadataImage, request: &Request) -> Asked {
    for topic in &delete_topics::topics(decode(request)?, request.header.api_version) {
        let by_id = image.topics.by_id(topic.id).map(|it| &*it.name);
        if let Some(name) = topic.name.as_deref().or(by_id) {
            delete_topics::access(authorizer, request, name);
        }
    }
    Ok(())
}

fn ask_to_create_partitions(authorizer: &Authorizer, _: &MetadataImage, request: &Request) -> Asked {
    let body: CreatePartitionsRequest = decode(request)?;
    let detail = || audit_details::joined(body.validate_only, Vec::new());
    for topic in &body.topics {
        authorizer.allows_change(request, Operation::Alter, Resource::Topic(&topic.name), &detail);
    }
    Ok(())
}

fn ask_to_replace_settings(authorizer: &Authorizer, _: &MetadataImage, request: &Request) -> Asked {
    let body: AlterConfigsRequest = decode(request)?;
    for it in &body.resources {
        let changes = || alter_configs::audited(&it.configs, body.validate_only);
        ask_for_settings(authorizer, request, it.resource_type, &it.resource_name, &changes);
    }
    Ok(())
}

fn ask_to_change_settings(authorizer: &Authorizer, _: &MetadataImage, request: &Request) -> Asked {
    let body: IncrementalAlterConfigsRequest = decode(request)?;
    for it in &body.resources {
        let changes = || incremental_alter_configs::audited(&it.configs, body.validate_only);
        ask_for_settings(authorizer, request, it.resource_type, &it.resource_name, &changes);
    }
    Ok(())
}

fn ask_to_create_acls(authorizer: &Authorizer, _: &MetadataImage, request: &Request) -> Asked {
    // The broker refuses such a request itself, and records that.
    if create_acls::is_denied_here(authorizer, request) {
        return Ok(());
    }
    ask_for_cluster(authorizer, request, Operation::Alter)
}

fn ask_for_cluster(authorizer: &Authorizer, request: &Request, operation: Operation) -> Asked {
    authorizer.allows(request, operation, Resource::Cluster);
    Ok(())
}

fn ask_for_settings(
    authorizer: &Authorizer,
    request: &Request,
    resource_type: i8,
    name: &str,
    changes: &dyn Fn() -> String,
) {
    let altered = AlteredResources::new(vec![(resource_type, name.to_owned())]);
    // Loggers are not forwarded.
    if !altered.is_log(0) {
        let _ = altered.check(0, authorizer, request, changes);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_the_forwarded_apis_have_a_rule() {
        for api in api::APIS.iter() {
            assert_eq!(rule(api.key).is_some(), api.forwarded, "{}", api.name);
        }
    }
}
