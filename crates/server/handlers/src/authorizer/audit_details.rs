//! What a change is about, in words. Values of settings, salts and hashes are never included.

use net::{CloseReason, Request};
use protocol::api;
use protocol::messages::add_raft_voter_request::AddRaftVoterRequest;
use protocol::messages::alter_client_quotas_request::AlterClientQuotasRequest;
use protocol::messages::alter_partition_reassignments_request::AlterPartitionReassignmentsRequest;
use protocol::messages::alter_user_scram_credentials_request::AlterUserScramCredentialsRequest;
use protocol::messages::create_acls_request::CreateAclsRequest;
use protocol::messages::delete_acls_request::DeleteAclsRequest;
use protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest;
use protocol::messages::unregister_broker_request::UnregisterBrokerRequest;
use protocol::messages::unregister_controller_request::UnregisterControllerRequest;
use protocol::messages::update_features_request::UpdateFeaturesRequest;
use protocol::messages::write_txn_markers_request::WriteTxnMarkersRequest;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::restore_codes::Action;
use security::acl::Acl;

use crate::controller::{create_acls, delete_acls};
use crate::exchange::decode;

/// Such as `ALLOW User:ann READ on TOPIC LITERAL orders from *`.
pub(super) fn of_acl(acl: &Acl) -> String {
    let Acl { permission_type, principal, operation, resource_type, pattern_type, resource_name, host } = acl;
    format!(
        "{permission_type} {principal} {operation} on {resource_type} {pattern_type} {resource_name} from {host}"
    )
}

/// The parts of one change.
pub(crate) fn joined(validate_only: bool, mut parts: Vec<String>) -> String {
    if validate_only {
        parts.insert(0, "validate only".to_owned());
    }
    parts.join(", ")
}

/// Each change in a request that is authorized as a whole, on the cluster.
pub(super) fn of_request(request: &Request) -> Result<Vec<String>, CloseReason> {
    let mut details = Vec::new();
    match request.header.api_key {
        api::CREATE_ACLS => {
            for creation in decode::<CreateAclsRequest>(request)?.creations {
                details.push(of_acl(&create_acls::acl(creation)));
            }
        }
        api::DELETE_ACLS => {
            let or_any = |text: Option<String>| text.unwrap_or_else(|| "(any)".to_owned());
            for filter in decode::<DeleteAclsRequest>(request)?.filters {
                let filter = delete_acls::filter(filter);
                details.push(of_acl(&Acl {
                    resource_type: filter.resource_type,
                    pattern_type: filter.pattern_type,
                    resource_name: or_any(filter.resource_name),
                    principal: or_any(filter.principal),
                    host: or_any(filter.host),
                    operation: filter.operation,
                    permission_type: filter.permission_type,
                }));
            }
        }
        api::ALTER_USER_SCRAM_CREDENTIALS => {
            let body: AlterUserScramCredentialsRequest = decode(request)?;
            let mut add = |verb: &str, mechanism: i8, user: &str| {
                let mechanism = match mechanism {
                    1 => "SCRAM-SHA-256",
                    2 => "SCRAM-SHA-512",
                    _ => "UNKNOWN",
                };
                details.push(format!("{verb} {mechanism} of {user}"));
            };
            body.deletions.iter().for_each(|it| add("delete", it.mechanism, &it.name));
            body.upsertions.iter().for_each(|it| add("set", it.mechanism, &it.name));
        }
        api::ALTER_CLIENT_QUOTAS => {
            let body: AlterClientQuotasRequest = decode(request)?;
            for entry in &body.entries {
                let mut parts = Vec::new();
                for part in &entry.entity {
                    parts.push(format!(
                        "{} {}",
                        part.entity_type,
                        part.entity_name.as_deref().unwrap_or("(default)")
                    ));
                }
                for change in &entry.ops {
                    parts.push(format!("{} {}", if change.remove { "delete" } else { "set" }, change.key));
                }
                details.push(joined(body.validate_only, parts));
            }
        }
        api::ALTER_PARTITION_REASSIGNMENTS => {
            for topic in decode::<AlterPartitionReassignmentsRequest>(request)?.topics {
                details.push(format!("topic {}", topic.name));
            }
        }
        api::UPDATE_FEATURES => {
            let body: UpdateFeaturesRequest = decode(request)?;
            for update in &body.feature_updates {
                details.push(joined(
                    body.validate_only,
                    vec![format!("{}={}", update.feature, update.max_version_level)],
                ));
            }
        }
        api::WRITE_TXN_MARKERS => {
            for marker in decode::<WriteTxnMarkersRequest>(request)?.markers {
                let verb = if marker.transaction_result { "commit" } else { "abort" };
                for topic in &marker.topics {
                    details
                        .push(format!("{verb} for producer {} in topic {}", marker.producer_id, topic.name));
                }
            }
        }
        api::private::BACKUP => details.push("write the catalog".to_owned()),
        api::private::RESTORE => {
            let body: RestoreRequest = decode(request)?;
            let action = Action::from_code(body.action).map(|action| match action {
                Action::Restore => "restore",
                Action::Check => "check",
                Action::Verify => "verify",
                Action::Erase => "erase",
                Action::TakeOver => "take over",
            });
            let source = (!body.source_id.is_zero()).then(|| format!("of source {}", body.source_id));
            let words =
                [action, body.topic.as_deref(), source.as_deref(), body.is_dry_run.then_some("(dry run)")];
            details.push(words.into_iter().flatten().collect::<Vec<_>>().join(" "));
        }
        api::ADD_RAFT_VOTER => details.push(node(decode::<AddRaftVoterRequest>(request)?.voter_id)),
        api::REMOVE_RAFT_VOTER => details.push(node(decode::<RemoveRaftVoterRequest>(request)?.voter_id)),
        api::UNREGISTER_BROKER => details.push(node(decode::<UnregisterBrokerRequest>(request)?.broker_id)),
        api::UNREGISTER_CONTROLLER => {
            details.push(node(decode::<UnregisterControllerRequest>(request)?.controller_id))
        }
        _ => {}
    }
    Ok(details)
}

fn node(id: i32) -> String {
    format!("node {id}")
}
