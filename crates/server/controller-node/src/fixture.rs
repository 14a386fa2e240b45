//! A formatted node on which a controller can start, for the tests of this crate.

use std::path::Path;
use std::time::Duration;

use config::{ElectionConfig, NodeConfig};
use controller::brokers::register::NewBroker;
use controller::controllers::NewController;
use controller::{ControllerSettings, PartitionLimit};
use metadata::{ClientQuotasImage, ImageLoader, MetadataRecord, SecurityProtocol, supported_features};
use protocol::records::client_quota_record::{ClientQuotaRecord, EntityData};
use types::{BrokerEpoch, NodeId, Offset};

pub(crate) use quorum::fixture::{NOW_MS, Node};

use crate::ControllerOptions;

/// On a simulated disk.
pub(crate) fn formatted() -> Node {
    Node::formatted(controller::bootstrap::default_records())
}

/// On a disk of the operating system.
pub(crate) fn formatted_in(directory: &Path) -> Node {
    Node::formatted_in(directory, controller::bootstrap::default_records())
}

/// The quotas of a cluster in which one user has one.
pub(crate) fn user_quota(user: &str, key: &str, value: f64) -> ClientQuotasImage {
    let entity = EntityData {
        entity_type: "user".to_owned(),
        entity_name: Some(user.to_owned()),
        ..Default::default()
    };
    let record = ClientQuotaRecord { entity: vec![entity], key: key.to_owned(), value, ..Default::default() };
    let mut loader = ImageLoader::default();
    loader.replay(&MetadataRecord::from(record), Offset(0)).expect("it is the first record");
    loader.latest().client_quotas.clone()
}

/// The options of a node with the roles controller and broker.
pub(crate) trait Roles {
    /// The options of its controller.
    fn controller_options(&self) -> ControllerOptions;

    /// The registration of its broker.
    fn new_broker(&self) -> NewBroker;
}

impl Roles for Node {
    fn controller_options(&self) -> ControllerOptions {
        ControllerOptions {
            quorum: self.options.clone(),
            data_directory: self.data_directory.clone(),
            log_directories: vec![self.data_directory.clone()],
            settings: ControllerSettings {
                cluster_id: "c".to_owned(),
                node_id: NodeId(1),
                num_partitions: 1,
                default_replication_factor: 1,
                partition_limit: PartitionLimit::NONE,
                file_names_ignore_case: false,
                delete_topic_enable: true,
                broker_session_timeout: Duration::from_secs(9),
                properties: NodeConfig::embedded_defaults(),
            },
            elections: ElectionConfig {
                auto_leader_rebalance_enable: true,
                leader_imbalance_check_interval_seconds: 300,
                unclean_leader_election_interval_ms: 300_000,
            },
            mutation_quota_windows: Default::default(),
            request_quota_windows: Default::default(),
            registration: NewController {
                id: NodeId(1),
                incarnation_id: self.options.entropy.new_id(),
                listeners: [("CONTROLLER".to_owned(), endpoint(9093))].into(),
                features: supported_features(),
            },
            broker_listener: "PLAINTEXT".to_owned(),
        }
    }

    fn new_broker(&self) -> NewBroker {
        NewBroker {
            cluster_id: "c".to_owned(),
            id: NodeId(1),
            incarnation_id: self.options.entropy.new_id(),
            listeners: [("PLAINTEXT".to_owned(), endpoint(9092))].into(),
            features: supported_features(),
            rack: None,
            directories: vec![self.options.local.key.directory_id_or_zero()],
            previous_epoch: Some(BrokerEpoch(-1)),
            is_migrating_zk_broker: false,
        }
    }
}

fn endpoint(port: u16) -> metadata::Endpoint {
    metadata::Endpoint { host: "localhost".to_owned(), port, security_protocol: SecurityProtocol::Plaintext }
}
