//! What a controller's listeners serve, and brokers have it decide: a file for each API, and which request goes to which handler.

pub(crate) mod add_raft_voter;
pub(crate) mod allocate_producer_ids;
pub(crate) mod alter_client_quotas;
pub(crate) mod alter_configs;
pub(crate) mod alter_partition;
pub(crate) mod alter_partition_reassignments;
mod alter_teams;
pub(crate) mod alter_user_scram_credentials;
pub(crate) mod assign_replicas_to_dirs;
mod begin_quorum_epoch;
pub(crate) mod broker_heartbeat;
pub(crate) mod broker_registration;
pub(crate) mod common;
pub(crate) mod controller_registration;
pub(crate) mod create_acls;
pub(crate) mod create_delegation_token;
pub(crate) mod create_partitions;
pub(crate) mod create_topics;
pub(crate) mod delete_acls;
pub(crate) mod delete_topics;
pub(crate) mod describe_cluster;
pub(crate) mod describe_quorum;
pub(crate) mod elect_leaders;
mod end_quorum_epoch;
pub(crate) mod envelope;
mod expire_delegation_token;
pub(crate) mod fetch;
pub(crate) mod fetch_snapshot;
mod finish_switch;
#[cfg(test)]
mod following_test;
pub(crate) mod incremental_alter_configs;
mod lease_limits;
mod link_metadata;
pub(crate) mod list_partition_reassignments;
#[cfg(test)]
mod quorum_test;
pub(crate) mod remove_raft_voter;
mod renew_delegation_token;
mod restore_metadata;
pub(crate) mod unregister_broker;
pub(crate) mod unregister_controller;
pub(crate) mod update_features;
pub(crate) mod update_raft_voter;
mod vote;

use std::sync::Arc;

use broker::loggers::{self, Loggers};
use controller_node::ControllerHandle;
use io::BoxFuture;
use net::{Answer, Request, Service};
use protocol::api;

use crate::common::described_settings::DescribedSettings;
use crate::exchange::Handled;
use crate::routes::{self, Side};
use crate::{Authorizer, SaslListeners, sasl};

/// Serves the requests of a controller's listeners, and those that the broker of the same process has for it.
#[derive(Clone, Debug)]
pub struct ControllerHandlers {
    /// The controller.
    pub controller: ControllerHandle,
    /// Who may do what.
    pub authorizer: Authorizer,
    /// How clients say who they are.
    pub sasl: SaslListeners,
    /// The program's log; `None` where it has none that can be set.
    pub loggers: Option<Arc<dyn Loggers>>,
}

impl Service for ControllerHandlers {
    fn call(&self, request: Request) -> BoxFuture<'_, Answer> {
        Box::pin(common::request_quota::dispatch(self, request))
    }

    fn tls_ended(
        &self,
        connection: &net::ConnectionContext,
        outcome: Result<(), &net::tls::TlsHandshakeError>,
    ) {
        self.authorizer.record_handshake(connection, outcome);
    }

    fn tells_state(&self, api_key: i16) -> bool {
        crate::routes::tells_state(api_key)
    }
}

/// Sends a request to its handler.
#[allow(clippy::result_large_err, reason = "an answer that takes the place of the handler's is moved once")]
pub(super) async fn dispatch(handlers: &ControllerHandlers, request: Request) -> Answer {
    let checked = routes::check(Side::Controller, &request)
        .and_then(|()| sasl::check(&handlers.sasl, &request).map_err(Err));
    routes::answered(match checked {
        Ok(()) => route(handlers, &request).await,
        Err(instead) => instead,
    })
}

/// Handlers that wait are boxed: the future of a call is as large as the largest future in it.
async fn route(handlers: &ControllerHandlers, request: &Request) -> Handled {
    let ControllerHandlers { controller, authorizer, sasl: listeners, loggers } = handlers;
    match request.header.api_key {
        api::FETCH => fetch::handle(controller, authorizer, request),
        api::SASL_HANDSHAKE => Box::pin(crate::sasl_handshake::handle(listeners, authorizer, request)).await,
        api::SASL_AUTHENTICATE => {
            Box::pin(crate::sasl_authenticate::handle(listeners, authorizer, request)).await
        }
        api::API_VERSIONS => {
            let kraft_version = controller.quorum().kraft_version;
            crate::api_versions::handle(None, &controller.image(), kraft_version, request)
        }
        api::CREATE_TOPICS => Box::pin(create_topics::handle(controller, authorizer, request)).await,
        api::DELETE_TOPICS => Box::pin(delete_topics::handle(controller, authorizer, request)).await,
        api::DESCRIBE_ACLS => crate::describe_acls::handle(&controller.image(), authorizer, request),
        api::CREATE_ACLS => Box::pin(create_acls::handle(controller, authorizer, request)).await,
        api::DELETE_ACLS => Box::pin(delete_acls::handle(controller, authorizer, request)).await,
        api::DESCRIBE_CONFIGS => {
            let settings = DescribedSettings {
                node_id: controller.settings().node_id,
                properties: &controller.settings().properties,
                image: &controller.image(),
                loggers: &|| loggers::describe(loggers.as_deref()),
            };
            crate::describe_configs::handle(&settings, authorizer, request)
        }
        api::ALTER_CONFIGS => Box::pin(alter_configs::handle(controller, authorizer, request)).await,
        api::CREATE_PARTITIONS => Box::pin(create_partitions::handle(controller, authorizer, request)).await,
        api::CREATE_DELEGATION_TOKEN => {
            Box::pin(create_delegation_token::handle(controller, authorizer, request)).await
        }
        api::RENEW_DELEGATION_TOKEN => {
            Box::pin(renew_delegation_token::handle(controller, authorizer, request)).await
        }
        api::EXPIRE_DELEGATION_TOKEN => {
            Box::pin(expire_delegation_token::handle(controller, authorizer, request)).await
        }
        api::DESCRIBE_DELEGATION_TOKEN => {
            let (image, properties) = (controller.image(), &controller.settings().properties);
            crate::describe_delegation_token::handle(
                &image,
                properties,
                Side::Controller,
                authorizer,
                request,
            )
        }
        api::ELECT_LEADERS => Box::pin(elect_leaders::handle(controller, authorizer, request)).await,
        api::INCREMENTAL_ALTER_CONFIGS => {
            let loggers = loggers.as_deref();
            Box::pin(incremental_alter_configs::handle(controller, authorizer, loggers, request)).await
        }
        api::ALTER_PARTITION_REASSIGNMENTS => {
            Box::pin(alter_partition_reassignments::handle(controller, authorizer, request)).await
        }
        api::LIST_PARTITION_REASSIGNMENTS => {
            list_partition_reassignments::handle(controller, authorizer, request)
        }
        api::ALTER_CLIENT_QUOTAS => {
            Box::pin(alter_client_quotas::handle(controller, authorizer, request)).await
        }
        api::DESCRIBE_USER_SCRAM_CREDENTIALS => {
            crate::describe_user_scram_credentials::handle(&controller.image(), authorizer, request)
        }
        api::ALTER_USER_SCRAM_CREDENTIALS => {
            Box::pin(alter_user_scram_credentials::handle(controller, authorizer, request)).await
        }
        api::VOTE => Box::pin(vote::handle(controller, authorizer, request)).await,
        api::BEGIN_QUORUM_EPOCH => {
            Box::pin(begin_quorum_epoch::handle(controller, authorizer, request)).await
        }
        api::END_QUORUM_EPOCH => Box::pin(end_quorum_epoch::handle(controller, authorizer, request)).await,
        api::DESCRIBE_QUORUM => describe_quorum::handle(controller, authorizer, request),
        api::ALTER_PARTITION => Box::pin(alter_partition::handle(controller, authorizer, request)).await,
        api::UPDATE_FEATURES => Box::pin(update_features::handle(controller, authorizer, request)).await,
        api::ENVELOPE => Box::pin(envelope::handle(handlers, request)).await,
        api::FETCH_SNAPSHOT => Box::pin(fetch_snapshot::handle(controller, authorizer, request)).await,
        api::DESCRIBE_CLUSTER => describe_cluster::handle(controller, authorizer, request),
        api::BROKER_REGISTRATION => {
            Box::pin(broker_registration::handle(controller, authorizer, request)).await
        }
        api::BROKER_HEARTBEAT => Box::pin(broker_heartbeat::handle(controller, authorizer, request)).await,
        api::UNREGISTER_BROKER => Box::pin(unregister_broker::handle(controller, authorizer, request)).await,
        api::ALLOCATE_PRODUCER_IDS => {
            Box::pin(allocate_producer_ids::handle(controller, authorizer, request)).await
        }
        api::private::ALTER_TEAMS => Box::pin(alter_teams::handle(controller, authorizer, request)).await,
        api::private::LEASE_LIMITS => Box::pin(lease_limits::handle(controller, authorizer, request)).await,
        api::private::LINK_METADATA => Box::pin(link_metadata::handle(controller, authorizer, request)).await,
        api::private::RESTORE_METADATA => {
            Box::pin(restore_metadata::handle(controller, authorizer, request)).await
        }
        api::private::FINISH_SWITCH => Box::pin(finish_switch::handle(controller, authorizer, request)).await,
        api::CONTROLLER_REGISTRATION => {
            Box::pin(controller_registration::handle(controller, authorizer, request)).await
        }
        api::ASSIGN_REPLICAS_TO_DIRS => {
            Box::pin(assign_replicas_to_dirs::handle(controller, authorizer, request)).await
        }
        api::ADD_RAFT_VOTER => Box::pin(add_raft_voter::handle(controller, authorizer, request)).await,
        api::REMOVE_RAFT_VOTER => Box::pin(remove_raft_voter::handle(controller, authorizer, request)).await,
        api::UPDATE_RAFT_VOTER => Box::pin(update_raft_voter::handle(controller, authorizer, request)).await,
        api::UNREGISTER_CONTROLLER => {
            Box::pin(unregister_controller::handle(controller, authorizer, request)).await
        }
        key => Err(routes::unserved(key)),
    }
}
