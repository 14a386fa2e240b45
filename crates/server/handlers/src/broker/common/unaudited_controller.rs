//! A controller of Apache Kafka has no audit trail, so the broker records the changes that it forwards to one.
//!
//! It asks its own copy of the ACLs what the controller will ask. The answers are only recorded: the controller still decides.

use std::sync::Arc;

use broker::Broker;
use metadata::{GROUP_ACLS, MetadataImage};
use net::{CloseReason, Request};
use protocol::api::{self, Api};
use protocol::messages::alter_configs_request::AlterConfigsRequest;
use protocol::messages::create_partitions_request::CreatePartitionsRequest;
use protocol::messages::create_topics_request::CreateTopicsRequest;
use protocol::messages::incremental_alter_configs_request::IncrementalAlterConfigsRequest;

use crate::authorizer::{Audited, Authorizer, Operation, Resource, audit_details};
use crate::broker::create_acls;
use crate::common::altered_resources::AlteredResources;
use crate::controller::{alter_configs, create_topics, delete_topics, incremental_alter_configs};
use crate::exchange::decode;

const NO_RULE: &str = "not a forwarded API";

/// Records a request if it is a change for such a controller. During an election, any controller may get it.
pub(crate) fn record(broker: &Broker, audited: &Audited, request: &Request) {
    if !Api::by_key(request.header.api_key).is_some_and(|api| api.forwarded) {
        return;
    }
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

/// Fails for a malformed request, and for an API without a rule here.
#[cold]
fn ask(authorizer: &Authorizer, image: &MetadataImage, request: &Request) -> Result<(), CloseReason> {
    match request.header.api_key {
        api::CREATE_TOPICS => {
            let body: CreateTopicsRequest = decode(request)?;
            for topic in &body.topics {
                create_topics::may_create(authorizer, request, &topic.name, body.validate_only);
            }
        }
        api::DELETE_TOPICS => {
            for topic in &delete_topics::topics(decode(request)?, request.header.api_version) {
                let by_id = image.topics.by_id(topic.id).map(|it| &*it.name);
                if let Some(name) = topic.name.as_deref().or(by_id) {
                    delete_topics::access(authorizer, request, name);
                }
            }
        }
        api::CREATE_PARTITIONS => {
            let body: CreatePartitionsRequest = decode(request)?;
            let detail = || audit_details::joined(body.validate_only, Vec::new());
            for topic in &body.topics {
                authorizer.allows_change(request, Operation::Alter, Resource::Topic(&topic.name), &detail);
            }
        }
        api::ALTER_CONFIGS => {
            let body: AlterConfigsRequest = decode(request)?;
            for it in &body.resources {
                let changes = || alter_configs::audited(&it.configs, body.validate_only);
                ask_for_settings(authorizer, request, it.resource_type, &it.resource_name, &changes);
            }
        }
        api::INCREMENTAL_ALTER_CONFIGS => {
            let body: IncrementalAlterConfigsRequest = decode(request)?;
            for it in &body.resources {
                let changes = || incremental_alter_configs::audited(&it.configs, body.validate_only);
                ask_for_settings(authorizer, request, it.resource_type, &it.resource_name, &changes);
            }
        }
        api::ALTER_CLIENT_QUOTAS => {
            _ = authorizer.allows(request, Operation::AlterConfigs, Resource::Cluster)
        }
        // The broker refuses such a request itself, and records that.
        api::CREATE_ACLS if create_acls::is_denied_here(authorizer, request) => {}
        api::CREATE_ACLS
        | api::DELETE_ACLS
        | api::ELECT_LEADERS
        | api::ALTER_PARTITION_REASSIGNMENTS
        | api::ALTER_USER_SCRAM_CREDENTIALS
        | api::UPDATE_FEATURES
        | api::ADD_RAFT_VOTER
        | api::REMOVE_RAFT_VOTER
        | api::UNREGISTER_BROKER
        | api::UNREGISTER_CONTROLLER => _ = authorizer.allows(request, Operation::Alter, Resource::Cluster),
        // These only read, or come from nodes.
        api::DESCRIBE_QUORUM | api::LIST_PARTITION_REASSIGNMENTS | api::ALLOCATE_PRODUCER_IDS => {}
        // ACLs alone do not decide on tokens.
        api::CREATE_DELEGATION_TOKEN | api::RENEW_DELEGATION_TOKEN | api::EXPIRE_DELEGATION_TOKEN => {}
        _ => return Err(CloseReason::refused(NO_RULE)),
    }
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
    use net::{ConnectionContext, RequestHeader};

    use super::*;
    use crate::routes::{Side, advertised};

    #[test]
    fn exactly_the_forwarded_apis_have_a_rule() {
        for (api, api_version) in advertised(Side::Broker) {
            let request = Request {
                header: RequestHeader { api_key: api.key, api_version, correlation_id: 0, client_id: None },
                body: Default::default(),
                connection: Arc::new(ConnectionContext::new(0, "CLIENTS".into(), None, None)),
                received_at: tokio::time::Instant::now(),
            };
            // A rule that reads the empty body fails, too.
            let asked = ask(&Authorizer::AllowAll, &MetadataImage::default(), &request);
            let has_rule = !asked.is_err_and(|error| error.to_string() == NO_RULE);
            assert_eq!(has_rule, api.forwarded, "{}", api.name);
        }
    }
}
