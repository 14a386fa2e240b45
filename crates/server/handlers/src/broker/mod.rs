//! What a broker's listeners serve: a file for each API, and which request goes to which handler. What the controller decides is passed on to it.

pub(crate) mod add_offsets_to_txn;
pub(crate) mod add_partitions_to_txn;
pub(crate) mod alter_configs;
pub(crate) mod alter_replica_log_dirs;
pub(crate) mod alter_share_group_offsets;
pub(crate) mod backup;
pub(crate) mod common;
pub(crate) mod consumer_group_describe;
pub(crate) mod consumer_group_heartbeat;
mod create_acls;
pub(crate) mod delete_groups;
pub(crate) mod delete_records;
pub(crate) mod delete_share_group_offsets;
pub(crate) mod delete_share_group_state;
pub(crate) mod describe_client_quotas;
pub(crate) mod describe_cluster;
pub(crate) mod describe_groups;
pub(crate) mod describe_log_dirs;
pub(crate) mod describe_producers;
pub(crate) mod describe_replicas;
pub(crate) mod describe_share_group_offsets;
pub(crate) mod describe_topic_partitions;
pub(crate) mod describe_transactions;
pub(crate) mod describe_usage;
pub(crate) mod end_connections;
pub(crate) mod end_txn;
pub(crate) mod fetch;
pub(crate) mod find_coordinator;
pub(crate) mod get_telemetry_subscriptions;
pub(crate) mod heartbeat;
pub(crate) mod incremental_alter_configs;
pub(crate) mod init_producer_id;
pub(crate) mod initialize_share_group_state;
pub(crate) mod join_group;
pub(crate) mod leave_group;
pub(crate) mod link;
pub(crate) mod link_replicas;
pub(crate) mod list_config_resources;
pub(crate) mod list_groups;
pub(crate) mod list_offsets;
pub(crate) mod list_transactions;
pub(crate) mod metadata;
pub(crate) mod offset_commit;
pub(crate) mod offset_delete;
pub(crate) mod offset_fetch;
pub(crate) mod offset_for_leader_epoch;
pub(crate) mod produce;
pub(crate) mod push_telemetry;
pub(crate) mod read_object;
pub(crate) mod read_share_group_state;
pub(crate) mod read_share_group_state_summary;
pub(crate) mod relay;
pub(crate) mod restore;
pub(crate) mod restore_replicas;
pub(crate) mod sequence;
pub(crate) mod share_acknowledge;
pub(crate) mod share_fetch;
pub(crate) mod share_group_describe;
pub(crate) mod share_group_heartbeat;
pub(crate) mod share_locks;
pub(crate) mod streams_group_describe;
pub(crate) mod streams_group_heartbeat;
pub(crate) mod streams_group_topology_description_update;
pub(crate) mod sync_group;
pub(crate) mod txn_offset_commit;
pub(crate) mod why;
pub(crate) mod write_share_group_state;
pub(crate) mod write_txn_markers;

use std::collections::BTreeMap;
use std::sync::Arc;

use backup_service::BackupService;
use broker::diskless::Diskless;
use broker::{Broker, loggers};
use io::BoxFuture;
use net::server::Connections;
use net::tls::ServerTls;
use net::{Answer, Request, Service};
use protocol::api::{self, Api};
use teams::Teams;
use types::ErrorCode;

use self::common::share_members::ShareCall;
use self::produce::Handling;
use crate::authorizer::{Operation, Resource};
use crate::common::described_settings::DescribedSettings;
use crate::exchange::Handled;
use crate::routes::{self, Side};
use crate::{Authorizer, SaslListeners, ServiceDirectory, sasl};

/// Serves the requests of a broker's listeners.
#[derive(Clone, Debug)]
pub struct Handlers {
    /// The broker.
    pub broker: Arc<Broker>,
    /// Who may do what.
    pub authorizer: Authorizer,
    /// How clients say who they are.
    pub sasl: SaslListeners,
    /// The listeners that have TLS, by name.
    pub tls: BTreeMap<String, ServerTls>,
    /// The connections of the listeners.
    pub connections: Connections,
    /// The services of the cluster.
    pub services: Arc<ServiceDirectory>,
    /// The links to other clusters.
    pub links: Arc<links::Links>,
    /// Backups and restores; `None` without remote storage.
    pub backup: Option<Arc<BackupService>>,
}

impl Service for Handlers {
    fn call(&self, request: Request) -> BoxFuture<'_, Answer> {
        Box::pin(common::throttling::dispatch(self, request))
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

impl Handlers {
    fn is_from_broker(&self, request: &Request) -> bool {
        self.authorizer.allows(request, Operation::ClusterAction, Resource::Cluster)
            && *request.connection.listener == *self.broker.peers().listener()
    }

    /// The teams that the client may see, and whether these are all.
    fn visible_teams(&self, request: &Request) -> (Teams, bool) {
        let (image, client) = (self.broker.metadata().image(), &request.connection);
        match self.authorizer.would_allow(client, Operation::Describe, Resource::Cluster) {
            true => (image.teams.clone(), true),
            false => (image.teams.visible_to(&Teams::principals(&client.identity())), false),
        }
    }

    /// The backup service for an operator's request, or the refusal.
    fn backup_if(&self, is_allowed: bool) -> Result<Arc<BackupService>, (ErrorCode, Option<String>)> {
        if !is_allowed {
            return Err((ErrorCode::ClusterAuthorizationFailed, None));
        }
        let reason = "the broker has no remote storage (remote.log.storage.system.enable)";
        self.backup.clone().ok_or_else(|| (ErrorCode::InvalidConfig, Some(reason.to_owned())))
    }

    /// The service of diskless topics, if another broker has sent the request.
    fn diskless_for_broker(&self, request: &Request) -> Result<&Arc<Diskless>, ErrorCode> {
        if !self.is_from_broker(request) {
            return Err(ErrorCode::ClusterAuthorizationFailed);
        }
        let is_on = self.broker.metadata().image().features.level(::metadata::TIERING_FEATURE) > 0;
        self.broker.diskless().filter(|_| is_on).ok_or(ErrorCode::UnsupportedVersion)
    }
}

/// Sends a request to its handler.
#[allow(clippy::result_large_err, reason = "an answer that takes the place of the handler's is moved once")]
pub(crate) async fn dispatch(handlers: &Handlers, request: Request) -> Answer {
    let checked = routes::check(Side::Broker, &request)
        .and_then(|()| sasl::check(&handlers.sasl, &request).map_err(Err));
    let answer = routes::answered(match checked {
        Ok(()) => route(handlers, &request).await,
        Err(instead) => instead,
    });
    match handlers.broker.diskless() {
        Some(diskless) => common::stand_in::completed(diskless, request, answer),
        None => answer,
    }
}

/// Handlers that wait are boxed: the future of a call is as large as the largest future in it, and most calls do not wait.
async fn route(handlers: &Handlers, request: &Request) -> Handled {
    let Handlers { broker, authorizer, sasl: listeners, .. } = handlers;
    let (controller, config, metadata) = (broker.controller(), broker.config(), broker.metadata());
    let (partitions, groups, transactions) = (broker.partitions(), broker.groups(), broker.transactions());
    let (share_groups, share_coordinator) = (broker.share_groups(), broker.share_coordinator());
    let share_call = ShareCall { partitions, diskless: broker.diskless(), share_groups, authorizer, request };
    if let Authorizer::Audited(audited) = authorizer {
        common::unaudited_controller::record(broker, audited, request);
    }
    match request.header.api_key {
        api::PRODUCE => match produce::handle(
            (partitions, broker.produce(), broker.team_limits()),
            broker.transaction_verifier(),
            broker.diskless(),
            authorizer,
            request,
        ) {
            Handling::Done(handled) => handled,
            Handling::Pending(handled) => handled.await,
        },
        api::FETCH => fetch::handle(
            partitions,
            broker.fetch(),
            (broker.client_quotas(), broker.team_limits()),
            broker.diskless(),
            authorizer,
            request,
        ),
        api::LIST_OFFSETS => list_offsets::handle(partitions, broker.tiered_storage(), authorizer, request),
        api::METADATA => {
            let (creation, lost) = (broker.topic_creation(), broker.replica_fetchers().lost_leaders());
            let zone = broker.diskless().and_then(|diskless| diskless.client_zone(request));
            Box::pin(metadata::handle(metadata, creation, lost, zone, authorizer, request)).await
        }
        api::OFFSET_COMMIT => offset_commit::handle(metadata, groups, authorizer, request),
        api::OFFSET_FETCH => offset_fetch::handle(metadata, groups, authorizer, request),
        api::FIND_COORDINATOR => {
            Box::pin(find_coordinator::handle(
                metadata,
                broker.topic_creation(),
                broker.coordinators(),
                authorizer,
                request,
            ))
            .await
        }
        api::JOIN_GROUP => join_group::handle(groups, authorizer, request),
        api::HEARTBEAT => heartbeat::handle(groups, authorizer, request),
        api::LEAVE_GROUP => leave_group::handle(groups, authorizer, request),
        api::SYNC_GROUP => sync_group::handle(groups, authorizer, request),
        api::DESCRIBE_GROUPS => describe_groups::handle(groups, authorizer, request),
        api::LIST_GROUPS => list_groups::handle(groups, authorizer, request),
        api::SASL_HANDSHAKE => Box::pin(crate::sasl_handshake::handle(listeners, authorizer, request)).await,
        api::SASL_AUTHENTICATE => {
            Box::pin(crate::sasl_authenticate::handle(listeners, authorizer, request)).await
        }
        api::API_VERSIONS => {
            let kraft_version = controller.kraft_version();
            let own = crate::api_versions::OfBroker {
                identity: (metadata.cluster_id(), config.node_id()),
                controller,
            };
            crate::api_versions::handle(Some(own), &metadata.image(), kraft_version, request)
        }
        api::DELETE_RECORDS => Box::pin(delete_records::handle(partitions, authorizer, request)).await,
        api::INIT_PRODUCER_ID => Box::pin(init_producer_id::handle(transactions, authorizer, request)).await,
        api::OFFSET_FOR_LEADER_EPOCH => offset_for_leader_epoch::handle(partitions, authorizer, request),
        api::ADD_PARTITIONS_TO_TXN => {
            add_partitions_to_txn::handle(metadata, transactions, authorizer, request)
        }
        api::ADD_OFFSETS_TO_TXN => add_offsets_to_txn::handle(groups, transactions, authorizer, request),
        api::END_TXN => Box::pin(end_txn::handle(transactions, authorizer, request)).await,
        api::WRITE_TXN_MARKERS => {
            write_txn_markers::handle(broker.transaction_markers(), authorizer, request)
        }
        api::TXN_OFFSET_COMMIT => {
            Box::pin(txn_offset_commit::handle(
                metadata,
                groups,
                broker.transaction_verifier(),
                authorizer,
                request,
            ))
            .await
        }
        api::DESCRIBE_ACLS => crate::describe_acls::handle(&metadata.image(), authorizer, request),
        api::DESCRIBE_CONFIGS => {
            let settings = DescribedSettings {
                node_id: config.node_id(),
                properties: config.properties(),
                image: &metadata.image(),
                loggers: &|| loggers::describe(config.loggers()),
            };
            crate::describe_configs::handle(&settings, authorizer, request)
        }
        api::ALTER_CONFIGS => Box::pin(alter_configs::handle(controller, partitions, request)).await,
        api::CREATE_ACLS => Box::pin(create_acls::handle(controller, metadata, authorizer, request)).await,
        api::CREATE_DELEGATION_TOKEN | api::RENEW_DELEGATION_TOKEN | api::EXPIRE_DELEGATION_TOKEN => {
            Box::pin(common::forwarding::pass_on_for_token(controller, metadata, authorizer, request)).await
        }
        api::DESCRIBE_DELEGATION_TOKEN => {
            let (image, properties) = (metadata.image(), config.properties());
            crate::describe_delegation_token::handle(&image, properties, Side::Broker, authorizer, request)
        }
        api::DELETE_GROUPS => delete_groups::handle(share_groups, authorizer, request),
        api::OFFSET_DELETE => offset_delete::handle(metadata, groups, authorizer, request),
        api::INCREMENTAL_ALTER_CONFIGS => {
            Box::pin(incremental_alter_configs::handle(controller, partitions, config, authorizer, request))
                .await
        }
        api::DESCRIBE_CLIENT_QUOTAS => describe_client_quotas::handle(&metadata.image(), authorizer, request),
        api::DESCRIBE_USER_SCRAM_CREDENTIALS => {
            crate::describe_user_scram_credentials::handle(&metadata.image(), authorizer, request)
        }
        api::LIST_CONFIG_RESOURCES => list_config_resources::handle(&metadata.image(), authorizer, request),
        api::ALTER_REPLICA_LOG_DIRS => {
            Box::pin(alter_replica_log_dirs::handle(broker.directory_moves(), authorizer, request)).await
        }
        api::DESCRIBE_LOG_DIRS => {
            Box::pin(describe_log_dirs::handle(partitions, broker.load_meter(), authorizer, request)).await
        }
        api::DESCRIBE_PRODUCERS => describe_producers::handle(partitions, authorizer, request),
        api::DESCRIBE_TRANSACTIONS => describe_transactions::handle(transactions, authorizer, request),
        api::LIST_TRANSACTIONS => list_transactions::handle(transactions, authorizer, request),
        api::DESCRIBE_CLUSTER => describe_cluster::handle(handlers, request),
        api::DESCRIBE_TOPIC_PARTITIONS => describe_topic_partitions::handle(
            &metadata.image(),
            broker.settings().request_partitions_max,
            authorizer,
            request,
        ),
        api::CONSUMER_GROUP_HEARTBEAT => consumer_group_heartbeat::handle(groups, authorizer, request),
        api::CONSUMER_GROUP_DESCRIBE => consumer_group_describe::handle(groups, authorizer, request),
        api::STREAMS_GROUP_HEARTBEAT => {
            streams_group_heartbeat::handle(groups, broker.topic_creation(), authorizer, request)
        }
        api::STREAMS_GROUP_DESCRIBE => streams_group_describe::handle(groups, authorizer, request),
        api::STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE => {
            streams_group_topology_description_update::handle(groups, authorizer, request)
        }
        api::SHARE_GROUP_HEARTBEAT => share_group_heartbeat::handle(share_groups, authorizer, request),
        api::SHARE_GROUP_DESCRIBE => share_group_describe::handle(groups, share_groups, authorizer, request),
        api::SHARE_FETCH => share_fetch::handle(share_call, broker.client_quotas(), broker.team_limits()),
        api::SHARE_ACKNOWLEDGE => share_acknowledge::handle(share_call),
        api::DESCRIBE_SHARE_GROUP_OFFSETS => {
            describe_share_group_offsets::handle(metadata, groups, share_groups, authorizer, request)
        }
        api::ALTER_SHARE_GROUP_OFFSETS => {
            alter_share_group_offsets::handle(&metadata.image(), share_groups, authorizer, request)
        }
        api::DELETE_SHARE_GROUP_OFFSETS => {
            delete_share_group_offsets::handle(&metadata.image(), share_groups, authorizer, request)
        }
        api::INITIALIZE_SHARE_GROUP_STATE => {
            initialize_share_group_state::handle(share_coordinator, authorizer, request)
        }
        api::READ_SHARE_GROUP_STATE => read_share_group_state::handle(share_coordinator, authorizer, request),
        api::WRITE_SHARE_GROUP_STATE => {
            write_share_group_state::handle(share_coordinator, authorizer, request)
        }
        api::DELETE_SHARE_GROUP_STATE => {
            delete_share_group_state::handle(share_coordinator, authorizer, request)
        }
        api::READ_SHARE_GROUP_STATE_SUMMARY => {
            read_share_group_state_summary::handle(share_coordinator, authorizer, request)
        }
        api::GET_TELEMETRY_SUBSCRIPTIONS => {
            get_telemetry_subscriptions::handle(broker.client_telemetry(), request)
        }
        api::PUSH_TELEMETRY => {
            let blocking = partitions.blocking();
            Box::pin(push_telemetry::handle(broker.client_telemetry(), blocking, request)).await
        }
        api::private::SEQUENCE => Box::pin(sequence::handle(handlers, request)).await,
        api::private::READ_OBJECT => read_object::handle(handlers, request),
        api::private::DESCRIBE_REPLICAS => describe_replicas::handle(handlers, request),
        api::private::RELAY => relay::handle(handlers, request).await,
        api::private::SHARE_LOCKS => share_locks::handle(handlers, request),
        api::private::BACKUP => backup::handle(handlers, request),
        api::private::RESTORE => restore::handle(handlers, request),
        api::private::RESTORE_REPLICAS => restore_replicas::handle(handlers, request),
        api::private::LINK => link::handle(handlers, request),
        api::private::LINK_REPLICAS => link_replicas::handle(handlers, request),
        api::private::DESCRIBE_USAGE => describe_usage::handle(handlers, request),
        api::private::WHY => why::handle(handlers, request),
        api::private::END_CONNECTIONS => end_connections::handle(handlers, request),
        key if Api::by_key(key).is_some_and(|api| api.forwarded) => {
            Box::pin(common::forwarding::pass_on(controller, metadata, request)).await
        }
        key => Err(routes::unserved(key)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Bytes of the future that a function returns.
    fn size_of_future<'a, F: Future + 'a>(_: fn(&'a Handlers, Request) -> F) -> usize {
        size_of::<F>()
    }

    #[test]
    fn a_call_takes_little_room() {
        // Each request has one made and moved.
        let size = size_of_future(dispatch);
        assert!(size <= 512, "{size} bytes");
    }
}
