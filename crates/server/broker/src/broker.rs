//! A broker: its services, which are assembled here.
//!
//! Handlers and tasks take the services that they use. Only the application of metadata takes the whole broker, because it
//! changes every service.

use std::sync::Arc;

use config::TieringConfig;
use controller_channel::ControllerChannel;
use io::{Blocking, Clock, Entropy};
use metadata::MetadataImage;
use remote_storage::RemoteSegments;
use storage::log_dirs::LogDirs;
use tokio::sync::watch;
use tokio::time::Instant;
use types::Offset;

use crate::coordinators::groups::{GroupCoordinator, GroupShards};
use crate::coordinators::list::Coordinators;
use crate::coordinators::share::{self, ShareCoordinator};
use crate::coordinators::transactions::{self, TransactionCoordinator};
use crate::directory_assignments_driver::DirectoryAssignments;
use crate::directory_moves::DirectoryMoves;
use crate::diskless::Diskless;
use crate::fetch::FetchService;
use crate::leaders::Leaders;
use crate::lifecycle::BrokerLifecycle;
use crate::load_meter::LoadMeter;
use crate::partitions::{PartitionListeners, Partitions};
use crate::ports::{BrokerIdentity, Ports};
use crate::produce::ProduceService;
use crate::replica_fetcher::ReplicaFetcherManager;
use crate::replication_quotas::ReplicationQuotas;
use crate::share_groups::{ShareGroups, ShareParts};
use crate::teams::TeamLimits;
use crate::tiered_storage::{LedgerTopic, TierContext, TieredStorage};
use crate::transaction_verification::TransactionVerifier;
use crate::txn_markers::TransactionMarkers;
use crate::usage::Usage;
use crate::{
    AppliedMetadata, BrokerSettings, ClientQuotas, ClientTelemetry, DynamicConfig, Peers, ProducerIds,
    Purgatory, TopicCreation, schemas_driver,
};

/// The services of a broker.
#[derive(Debug)]
pub struct Broker {
    identity: BrokerIdentity,
    settings: BrokerSettings,
    controller: ControllerChannel,
    config: Arc<DynamicConfig>,
    metadata: Arc<AppliedMetadata>,
    partitions: Arc<Partitions>,
    produce: Arc<ProduceService>,
    fetch: Arc<FetchService>,
    coordinators: Arc<Coordinators>,
    groups: Arc<GroupCoordinator>,
    share_coordinator: Arc<ShareCoordinator>,
    share_groups: Arc<ShareGroups>,
    transactions: Arc<TransactionCoordinator>,
    transaction_verifier: Arc<TransactionVerifier>,
    transaction_markers: Arc<TransactionMarkers>,
    replica_fetchers: Arc<ReplicaFetcherManager>,
    peers: Arc<Peers>,
    client_quotas: Arc<ClientQuotas>,
    team_limits: Arc<TeamLimits>,
    usage: Arc<Usage>,
    client_telemetry: Arc<ClientTelemetry>,
    topic_creation: TopicCreation,
    lifecycle: Arc<BrokerLifecycle>,
    directory_assignments: Arc<DirectoryAssignments>,
    directory_moves: Arc<DirectoryMoves>,
    load_meter: Arc<LoadMeter>,
    tiered_storage: Option<Arc<TieredStorage>>,
    diskless: Option<Arc<Diskless>>,
}

/// What a broker is assembled from.
#[derive(Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct BrokerParts {
    pub identity: BrokerIdentity,
    pub cluster_id: String,
    pub settings: BrokerSettings,
    pub clock: Clock,
    pub entropy: Entropy,
    pub blocking: Blocking,
    pub log_dirs: Arc<LogDirs>,
    pub controller: ControllerChannel,
    pub peers: Peers,
    /// The store of tiered storage, and the settings of the file for it.
    pub remote_storage: Option<(RemoteSegments, TieringConfig)>,
    /// Committed metadata, as this node receives it.
    pub images: watch::Receiver<Arc<MetadataImage>>,
    /// The last record whose ACLs and users count for clients.
    pub secured: watch::Receiver<Offset>,
}

impl Broker {
    /// A broker without partitions. Must be called within the runtime that will run its tasks.
    pub fn new(parts: BrokerParts) -> Self {
        let BrokerParts { identity, cluster_id, settings, log_dirs, controller, .. } = parts;
        let (node_id, peers) = (identity.node_id, Arc::new(parts.peers));
        let (clock, entropy, blocking) = (parts.clock, parts.entropy, parts.blocking);
        let ports = Ports { clock, entropy, blocking, started_at: Instant::now() };
        let properties = Arc::new(settings.properties.clone());
        let config = Arc::new(DynamicConfig::new(node_id, properties.clone()));
        let images = (parts.images, parts.secured);
        let metadata = Arc::new(AppliedMetadata::new(node_id, cluster_id, images, ports.entropy.clone()));

        let (produces, fetches) = (Purgatory::new(), Purgatory::new());
        let delayed = (&produces, &fetches);
        let group_shards = GroupShards::new(node_id, &settings, properties, delayed, &ports);
        let transaction_shards = transactions::new_shards(&settings, delayed, &ports);
        let share_shards = share::new_shards(settings.share_coordinator, delayed, &ports);
        let coordinators =
            Arc::new(Coordinators::new(group_shards.coordinator(), &transaction_shards, &share_shards));

        let listeners = Arc::new(PartitionListeners::new(
            produces,
            fetches,
            coordinators.clone(),
            settings.has_rack_aware_selector,
            blocking,
        ));
        let followers = (settings.replica_lag_max, settings.replica_durability);
        let partitions =
            Partitions::new(log_dirs.clone(), metadata.clone(), listeners.clone(), followers, &ports);
        let partitions = Arc::new(partitions);

        let windows = settings.replication_quota_windows;
        let quotas =
            Arc::new(ReplicationQuotas::new(windows, settings.directory_quota_windows, ports.started_at));
        let client_quotas = ClientQuotas::new(settings.client_quota_windows, ports.started_at);
        let client_telemetry = ClientTelemetry::new(settings.telemetry_bytes_max, ports.clone());
        let produce =
            Arc::new(ProduceService::new(listeners.clone(), settings.schemas_topic.clone(), &ports));
        let tiered_storage = parts.remote_storage.map(|store| {
            let ledger =
                LedgerTopic::new(partitions.clone(), produce.clone(), peers.apart(), store.1.ledger_topic);
            Arc::new(TieredStorage::new(TierContext::new(
                store,
                ledger,
                &config,
                controller.clone(),
                ports.clone(),
            )))
        });
        let diskless = tiered_storage.clone().map(|tier| {
            let leaders = Leaders {
                partitions: partitions.clone(),
                produce: produce.clone(),
                peers: peers.apart(),
                client_id: "diskless",
            };
            Arc::new(Diskless::new(tier, leaders, &settings.client_zones, controller.clone(), ports.clone()))
        });
        let fetch =
            FetchService::new(&settings, listeners, quotas.clone(), tiered_storage.clone(), ports.clone());
        let directory_assignments = Arc::<DirectoryAssignments>::default();
        let directory_moves =
            DirectoryMoves::new(partitions.clone(), directory_assignments.clone(), quotas.clone());
        let replica_fetchers = ReplicaFetcherManager::new(
            identity,
            config.clone(),
            partitions.clone(),
            peers.clone(),
            quotas,
            tiered_storage.clone(),
        );

        let groups =
            Arc::new(GroupCoordinator::new(group_shards, partitions.clone(), &settings, ports.clone()));
        let (fetch, topic_creation) =
            (Arc::new(fetch), TopicCreation::new(controller.clone(), metadata.clone(), &settings));
        let leaders = Leaders {
            partitions: partitions.clone(),
            produce: produce.clone(),
            peers: peers.apart(),
            client_id: "usage",
        };
        let usage = Arc::new(Usage::new(identity, leaders, topic_creation.clone()));
        let team_limits = Arc::new(TeamLimits::new(partitions.clone(), controller.clone(), usage.clone()));
        let prune_interval = settings.share_coordinator.prune_interval;
        let share_coordinator =
            Arc::new(ShareCoordinator::new(share_shards, partitions.clone(), prune_interval));
        let share_groups = ShareGroups::new(ShareParts {
            groups: groups.clone(),
            coordinator: share_coordinator.clone(),
            leaders: Leaders {
                partitions: partitions.clone(),
                produce: produce.clone(),
                peers: peers.apart(),
                client_id: "dead-letters",
            },
            fetch: fetch.clone(),
            creation: topic_creation.clone(),
            config: config.clone(),
            sessions_max: settings.share_sessions_max,
            ports,
        });
        let producer_ids = ProducerIds::of_broker(controller.clone(), identity);
        let transactions = TransactionCoordinator::new(transaction_shards, partitions.clone(), producer_ids);
        let transactions = Arc::new(transactions);
        let retries = settings.join_retries;
        let verifier = TransactionVerifier::new(&partitions, transactions.clone(), peers.clone(), retries);
        let markers = TransactionMarkers::new(
            partitions.clone(),
            produce.clone(),
            groups.clone(),
            transactions.clone(),
            &peers,
        );

        let times = (settings.heartbeat_interval, settings.session_timeout);
        let lifecycle = BrokerLifecycle::new(identity, controller.clone(), metadata.clone(), log_dirs, times);
        Self {
            client_quotas: Arc::new(client_quotas),
            client_telemetry: Arc::new(client_telemetry),
            team_limits,
            usage,
            identity,
            topic_creation,
            settings,
            controller,
            config,
            metadata,
            partitions,
            produce,
            fetch,
            coordinators,
            groups,
            share_coordinator,
            share_groups: Arc::new(share_groups),
            transactions,
            transaction_verifier: Arc::new(verifier),
            transaction_markers: Arc::new(markers),
            replica_fetchers: Arc::new(replica_fetchers),
            peers,
            lifecycle: Arc::new(lifecycle),
            directory_assignments,
            directory_moves: Arc::new(directory_moves),
            load_meter: Arc::default(),
            diskless,
            tiered_storage,
        }
    }

    /// `node.id`, and the epoch of this start.
    pub fn identity(&self) -> BrokerIdentity {
        self.identity
    }

    /// The settings that need a restart.
    pub fn settings(&self) -> &BrokerSettings {
        &self.settings
    }

    /// The active controller.
    pub fn controller(&self) -> &ControllerChannel {
        &self.controller
    }

    /// The settings that can change while the broker runs.
    pub fn config(&self) -> &Arc<DynamicConfig> {
        &self.config
    }

    /// The cluster as this broker knows it.
    pub fn metadata(&self) -> &Arc<AppliedMetadata> {
        &self.metadata
    }

    /// The partitions that this broker hosts.
    pub fn partitions(&self) -> &Arc<Partitions> {
        &self.partitions
    }

    /// Appends for producers.
    pub fn produce(&self) -> &Arc<ProduceService> {
        &self.produce
    }

    /// The task on which waiting Produce requests depend: it ends their waits in time, and reads schema ids once a topic needs them.
    /// It runs until it is dropped.
    pub fn produce_task(&self) -> io::BoxFuture<'static, ()> {
        let (partitions, produce) = (self.partitions.clone(), self.produce.clone());
        let leaders =
            Leaders { partitions, produce, peers: self.peers.apart(), client_id: "schema-validation" };
        Box::pin(async move {
            futures_util::future::join(leaders.produce.deadlines(), schemas_driver::run(leaders)).await;
        })
    }

    /// Reads for consumers and replicas.
    pub fn fetch(&self) -> &Arc<FetchService> {
        &self.fetch
    }

    /// All coordinators, for what they have in common.
    pub fn coordinators(&self) -> &Arc<Coordinators> {
        &self.coordinators
    }

    /// The coordinator of groups.
    pub fn groups(&self) -> &Arc<GroupCoordinator> {
        &self.groups
    }

    /// The durable state of share partitions.
    pub fn share_coordinator(&self) -> &Arc<ShareCoordinator> {
        &self.share_coordinator
    }

    /// Share sessions, locks on records, and the offsets of share groups.
    pub fn share_groups(&self) -> &Arc<ShareGroups> {
        &self.share_groups
    }

    /// The coordinator of transactions.
    pub fn transactions(&self) -> &Arc<TransactionCoordinator> {
        &self.transactions
    }

    /// Verifies that partitions are in a transaction.
    pub fn transaction_verifier(&self) -> &Arc<TransactionVerifier> {
        &self.transaction_verifier
    }

    /// Writes the markers that end transactions.
    pub fn transaction_markers(&self) -> &Arc<TransactionMarkers> {
        &self.transaction_markers
    }

    /// How much clients may produce, fetch and request.
    pub fn client_quotas(&self) -> &Arc<ClientQuotas> {
        &self.client_quotas
    }

    /// The rates and the storage of teams.
    pub fn team_limits(&self) -> &Arc<TeamLimits> {
        &self.team_limits
    }

    /// What clients write and read, and the sizes of topics.
    pub fn usage(&self) -> &Arc<Usage> {
        &self.usage
    }

    /// The metrics that clients report.
    pub fn client_telemetry(&self) -> &Arc<ClientTelemetry> {
        &self.client_telemetry
    }

    /// Copies partitions from their leaders.
    pub fn replica_fetchers(&self) -> &Arc<ReplicaFetcherManager> {
        &self.replica_fetchers
    }

    /// The other brokers.
    pub fn peers(&self) -> &Arc<Peers> {
        &self.peers
    }

    /// Creates topics that clients need.
    pub fn topic_creation(&self) -> &TopicCreation {
        &self.topic_creation
    }

    /// The registration of this broker.
    pub fn lifecycle(&self) -> &Arc<BrokerLifecycle> {
        &self.lifecycle
    }

    /// Replicas whose data directories the controller does not know yet.
    pub fn directory_assignments(&self) -> &Arc<DirectoryAssignments> {
        &self.directory_assignments
    }

    /// Moves replicas between data directories.
    pub fn directory_moves(&self) -> &Arc<DirectoryMoves> {
        &self.directory_moves
    }

    /// `None` without `remote.log.storage.system.enable`.
    pub fn tiered_storage(&self) -> Option<&Arc<TieredStorage>> {
        self.tiered_storage.as_ref()
    }

    /// `None` without `remote.log.storage.system.enable`.
    pub fn diskless(&self) -> Option<&Arc<Diskless>> {
        self.diskless.as_ref()
    }

    /// The recent rates of partitions, and the CPU time.
    pub fn load_meter(&self) -> &Arc<LoadMeter> {
        &self.load_meter
    }
}
