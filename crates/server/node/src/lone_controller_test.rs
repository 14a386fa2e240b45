//! A controller alone, and a broker on another node that follows it.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use broker::Broker;
use config::NodeConfig;
use controller_node::{ConfigChange, ConfigOperation, NewTopic, ResourceChanges};
use handlers::{Authorizer, ControllerHandlers};
use io::Entropy;
use io::disk::SimulatedDisk;
use metadata::ConfigResource;
use net::client::Connector;
use net::server::{Server, ServerSettings};
use protocol::api;
use protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use protocol::messages::create_topics_response::CreateTopicsResponse;
use protocol::messages::describe_cluster_request::DescribeClusterRequest;
use protocol::messages::describe_cluster_response::DescribeClusterResponse;
use protocol::messages::metadata_request::MetadataRequest;
use protocol::messages::metadata_response::MetadataResponse;
use tokio::io::duplex;
use tokio::task::AbortHandle;
use types::{Mutex, NodeId};

use crate::assembly::{Progress, Silent};
use crate::directories::forget_directory;
use crate::lone_controller::LoneController;
use crate::node_test::{config, environment};
use crate::security::Security;
use crate::why_test::call;
use crate::{BoundListener, Environment, Node, NodeError};

const CONTROLLER: NodeId = NodeId(101);

fn controller_config(more: &[(&str, &str)]) -> NodeConfig {
    let settings = [
        ("process.roles", "controller"),
        ("node.id", "101"),
        ("listeners", "CONTROLLER://localhost:9093"),
        ("controller.quorum.bootstrap.servers", "localhost:9093"),
    ];
    config(&[&settings, more].concat())
}

async fn start(disk: &SimulatedDisk) -> LoneController {
    start_alone(&controller_config(&[]), disk).await.expect("it starts")
}

/// The connection to the controller's listener.
#[derive(Clone, Default)]
struct Network(Arc<Mutex<Reached>>);

#[derive(Default)]
struct Reached {
    /// The service, while it is reachable.
    handlers: Option<ControllerHandlers>,
    connections: Vec<AbortHandle>,
}

impl Network {
    fn reached(&self) -> MutexGuard<'_, Reached> {
        self.0.lock()
    }

    fn connect(&self, node: &LoneController) {
        let (controller, authorizer) = (node.controller().clone(), Authorizer::AllowAll);
        self.reached().handlers =
            Some(ControllerHandlers { controller, authorizer, sasl: Default::default(), loggers: None });
    }

    /// Ends the connections, and refuses others.
    fn cut(&self) {
        let mut reached = self.reached();
        reached.handlers = None;
        reached.connections.drain(..).for_each(|connection| connection.abort());
    }

    fn connector(&self) -> Connector {
        let network = self.clone();
        Connector::Simulated(Arc::new(move |_| {
            let mut reached = network.reached();
            let opened = reached.handlers.clone().map(|handlers| {
                let (near, far) = duplex(1 << 16);
                let connection = tokio::spawn(async move {
                    let server = Server::new(ServerSettings::default());
                    server.serve_stream(far, "CONTROLLER", None, Arc::new(handlers)).await
                });
                reached.connections.push(connection.abort_handle());
                Box::new(near) as _
            });
            Box::pin(async move { opened.ok_or(std::io::ErrorKind::ConnectionRefused.into()) })
        }))
    }
}

/// A broker of the controller's cluster.
async fn start_broker(disk: &SimulatedDisk, network: &Network, cluster_id: &str) -> Node {
    start_broker_with(disk, network, cluster_id, &[]).await
}

fn broker_config(cluster_id: &str, more: &[(&str, &str)]) -> NodeConfig {
    let settings = [("process.roles", "broker"), ("controller.quorum.bootstrap.servers", "controller:9093")];
    NodeConfig { cluster_id: Some(cluster_id.to_owned()), ..config(&[&settings, more].concat()) }
}

async fn start_broker_with(
    disk: &SimulatedDisk,
    network: &Network,
    cluster_id: &str,
    settings: &[(&str, &str)],
) -> Node {
    let mut node = register_broker(disk, network, broker_config(cluster_id, settings)).await;
    node.open(Silent).await.expect("opened");
    node
}

/// A broker that has not opened its logs yet.
async fn register_broker(disk: &SimulatedDisk, network: &Network, config: NodeConfig) -> Node {
    let entropy = Entropy::from_seed(config.node_id.0.unsigned_abs().into());
    let environment = Environment { connector: network.connector(), entropy, ..environment(disk) };
    let listener = BoundListener { name: "PLAINTEXT".to_owned(), host: "localhost".to_owned(), port: 9092 };
    Node::start(config, environment, &[listener]).await.expect("it registers")
}

async fn create_topic(controller: &LoneController, broker: &Node, name: &str) {
    let topic =
        NewTopic { name: name.to_owned(), partitions: 2, replication_factor: 1, ..Default::default() };
    let made = controller.controller().create_topics(vec![topic], false).await.expect("decided");
    assert!(made[0].result.is_ok(), "{made:?}");
    broker.broker().metadata().applied(controller.controller().image().provenance.offset).await;
}

#[tokio::test(start_paused = true)]
async fn a_broker_elsewhere_serves_what_a_controller_alone_decides_from_one_start_to_the_next() {
    let (disk, brokers_disk, network) =
        (SimulatedDisk::default(), SimulatedDisk::default(), Network::default());
    let controller = start(&disk).await;
    network.connect(&controller);
    let cluster_id = controller.controller().settings().cluster_id.clone();
    let broker = start_broker(&brokers_disk, &network, &cluster_id).await;
    create_topic(&controller, &broker, "first").await;
    assert_eq!(broker.broker().partitions().all().len(), 2);

    controller.stop().await.expect("it stops cleanly");
    network.cut();
    disk.release_locks();
    tokio::time::sleep(Duration::from_secs(30)).await;
    assert_eq!(broker.broker().partitions().all().len(), 2, "the broker serves on");

    let controller = start(&disk).await;
    assert_eq!(controller.controller().settings().cluster_id, cluster_id);
    network.connect(&controller);
    create_topic(&controller, &broker, "second").await;
    assert_eq!(broker.broker().partitions().all().len(), 4);
    let image = controller.controller().image();
    assert!(image.cluster.broker(CONTROLLER).is_none() && image.cluster.controller(CONTROLLER).is_some());
    broker.stop().await.expect("its controller lets it go");
    controller.stop().await.expect("it stops cleanly");
}

/// Records whether the broker was fenced, each time a log was opened.
struct Fenced(Arc<Broker>, Arc<Mutex<Vec<bool>>>);

impl Progress for Fenced {
    fn logs_opened(&self, _: usize, _: usize) {
        let image = self.0.metadata().image();
        let fenced = image.cluster.broker(self.0.identity().node_id).is_none_or(|broker| broker.fenced);
        self.1.lock().push(fenced);
    }
}

#[tokio::test(start_paused = true)]
async fn a_broker_beside_others_leads_after_its_logs_are_open() {
    let (disk, network) = (SimulatedDisk::default(), Network::default());
    let controller = start(&disk).await;
    network.connect(&controller);
    let cluster_id = controller.controller().settings().cluster_id.clone();
    let _other = start_broker(&SimulatedDisk::default(), &network, &cluster_id).await;
    let (own_disk, settings) = (SimulatedDisk::default(), [("node.id", "2")]);
    let broker = start_broker_with(&own_disk, &network, &cluster_id, &settings).await;
    create_topic(&controller, &broker, "t").await;
    let logs = broker.broker().partitions().all().len();
    broker.stop().await.expect("its controller lets it go");
    own_disk.release_locks();

    let mut broker = register_broker(&own_disk, &network, broker_config(&cluster_id, &settings)).await;
    let noted = Arc::new(Mutex::new(Vec::new()));
    broker.open(Fenced(broker.broker().clone(), noted.clone())).await.expect("opened");
    let noted = noted.lock().clone();
    assert!(logs > 0 && noted.len() == logs && noted.iter().all(|is_fenced| *is_fenced), "{noted:?}");
    let image = broker.broker().metadata().image();
    assert!(image.cluster.broker(NodeId(2)).is_some_and(|broker| broker.is_active()));
}

#[tokio::test(start_paused = true)]
async fn a_broker_elsewhere_knows_what_it_has_acknowledged() {
    let (disk, network) = (SimulatedDisk::default(), Network::default());
    let controller = start(&disk).await;
    network.connect(&controller);
    let cluster_id = controller.controller().settings().cluster_id.clone();
    let broker = start_broker(&SimulatedDisk::default(), &network, &cluster_id).await;
    for partitions in 1..4 {
        let name = format!("t-{partitions}");
        let topic = CreatableTopic {
            name: name.clone(),
            num_partitions: partitions,
            replication_factor: 1,
            ..Default::default()
        };
        let request = CreateTopicsRequest { topics: vec![topic], timeout_ms: 9_000, ..Default::default() };
        let made: CreateTopicsResponse = call(&broker, api::CREATE_TOPICS, 7, &request).await;
        assert_eq!(made.topics[0].error_code, 0, "{made:?}");
        let image = broker.broker().metadata().image();
        assert!(image.topics.by_name(&name).is_some(), "{name}");
    }
}

#[tokio::test(start_paused = true)]
async fn clients_are_sent_to_each_live_broker_for_administration() {
    let (disk, network) = (SimulatedDisk::default(), Network::default());
    let controller = start(&disk).await;
    network.connect(&controller);
    let cluster_id = controller.controller().settings().cluster_id.clone();
    let other = [("node.id", "2")];
    let _other = start_broker_with(&SimulatedDisk::default(), &network, &cluster_id, &other).await;
    let broker = start_broker(&SimulatedDisk::default(), &network, &cluster_id).await;
    let mut named = BTreeSet::new();
    // The random numbers of a simulated node are always the same.
    for _ in 0..20 {
        let request = MetadataRequest { topics: Some(Vec::new()), ..Default::default() };
        let cluster: MetadataResponse = call(&broker, api::METADATA, 8, &request).await;
        let request = DescribeClusterRequest { endpoint_type: 1, ..Default::default() };
        let described: DescribeClusterResponse = call(&broker, api::DESCRIBE_CLUSTER, 1, &request).await;
        named.extend([
            (api::METADATA, cluster.controller_id),
            (api::DESCRIBE_CLUSTER, described.controller_id),
        ]);
    }
    let each = [api::METADATA, api::DESCRIBE_CLUSTER].map(|key| [(key, 1), (key, 2)]);
    assert_eq!(named, each.concat().into_iter().collect());
}

#[tokio::test(start_paused = true)]
async fn a_broker_gives_up_a_lost_directory_while_its_controllers_run() {
    let (disk, brokers_disk, network) =
        (SimulatedDisk::default(), SimulatedDisk::default(), Network::default());
    let controller = start(&disk).await;
    network.connect(&controller);
    let cluster_id = controller.controller().settings().cluster_id.clone();
    let settings = [("log.dirs", "/one,/two")];
    let broker = start_broker_with(&brokers_disk, &network, &cluster_id, &settings).await;
    create_topic(&controller, &broker, "t").await;
    broker.stop().await.expect("its controller lets it go");
    brokers_disk.release_locks();
    brokers_disk.lose(Path::new("/two"));

    let config = broker_config(&cluster_id, &settings);
    let environment = || Environment { connector: network.connector(), ..environment(&brokers_disk) };
    let forget = async || {
        let forgotten = forget_directory(&config, &environment(), "/two", false).await;
        brokers_disk.release_locks();
        forgotten.map(|forgotten| forgotten.partitions.len())
    };
    network.cut();
    let refused = forget().await.expect_err("nobody can be told").to_string();
    assert!(refused.contains("none of controller:9093 responds"), "{refused}");
    network.connect(&controller);
    assert_eq!(forget().await.expect("it is told"), 1);
    let broker = start_broker_with(&brokers_disk, &network, &cluster_id, &settings).await;
    assert_eq!(broker.broker().partitions().all().len(), 2, "an empty log has taken the place");
}

#[tokio::test(start_paused = true)]
async fn its_dynamic_settings_are_its_own_and_those_of_all_nodes() {
    let disk = SimulatedDisk::default();
    let controller = start(&disk).await;
    let mut settings = controller.settings();
    let set = async |resource: ConfigResource, value: &str| {
        let change = ConfigChange {
            name: "max.connections".to_owned(),
            operation: ConfigOperation::Set,
            value: Some(value.to_owned()),
        };
        let changes = ResourceChanges { resource, changes: vec![change] };
        let told = controller.controller().incremental_alter_configs(vec![changes], false).await;
        assert_eq!(told.expect("decided")[0].1, Ok(()));
    };
    let mut works_by = async |connections: i32| {
        let is_so = |config: &Option<Arc<NodeConfig>>| {
            config.as_ref().is_some_and(|config| config.connections.max_connections == connections)
        };
        let known = tokio::time::timeout(Duration::from_secs(1), settings.wait_for(is_so)).await;
        assert!(known.is_ok_and(|known| known.is_ok()), "max.connections={connections}");
    };
    works_by(i32::MAX).await;
    set(ConfigResource::broker_defaults(), "70").await;
    works_by(70).await;
    set(ConfigResource::broker(CONTROLLER), "7").await;
    works_by(7).await;
}

#[tokio::test(start_paused = true)]
async fn its_directories_are_no_other_nodes() {
    let disk = SimulatedDisk::default();
    let directories = [("log.dirs", "/one,/two"), ("metadata.log.dir", "/metadata")];
    let config = controller_config(&directories);
    let controller = start_alone(&config, &disk).await.expect("it starts");
    for directory in ["/one", "/two", "/metadata"] {
        let other = controller_config(&[("log.dirs", directory)]);
        let refused = start_alone(&other, &disk).await.expect_err("it is in use");
        assert!(matches!(refused, NodeError::DirectoryLocked { .. }), "{directory}: {refused}");
    }
    controller.stop().await.expect("it stops cleanly");
}

#[tokio::test(start_paused = true)]
async fn a_disk_that_takes_nothing_ends_it() {
    let disk = SimulatedDisk::default();
    let mut controller = start(&disk).await;
    disk.set_bytes_left(Some(0));
    let topic = NewTopic { name: "t".to_owned(), ..Default::default() };
    // The result is unknown: there is no broker, or no controller any more.
    drop(controller.controller().create_topics(vec![topic], false).await);
    let change = ConfigChange {
        name: "max.connections".to_owned(),
        operation: ConfigOperation::Set,
        value: Some("9".to_owned()),
    };
    let changes = ResourceChanges { resource: ConfigResource::broker_defaults(), changes: vec![change] };
    let told = controller.controller().incremental_alter_configs(vec![changes], false).await;
    assert!(told.is_err(), "{told:?}");
    assert_eq!(controller.failed().await.code(), "no-space");
}

#[tokio::test(start_paused = true)]
async fn a_metadata_log_that_is_removed_ends_it() {
    let disk = SimulatedDisk::default();
    let mut controller = start(&disk).await;
    let directory = std::path::Path::new("/data");
    environment(&disk).disk.rename(directory, "/elsewhere".as_ref()).expect("moved");
    let lost = tokio::time::timeout(Duration::from_secs(5), controller.failed()).await.expect("it looks");
    assert_eq!(lost.code(), "directory-lost");
    assert!(lost.to_string().contains("/data"), "{lost}");
}

#[tokio::test(start_paused = true)]
async fn a_task_that_dies_ends_it() {
    let mut controller = start(&SimulatedDisk::default()).await;
    assert!(controller.settings().borrow().is_some(), "its listeners begin with them");
    controller.followers.spawn(async { panic!("a rule was broken") });
    let failure =
        tokio::time::timeout(Duration::from_secs(5), controller.failed()).await.expect("it is seen");
    assert!(matches!(failure, NodeError::Panicked(_)), "{failure}");
}

async fn start_alone(config: &NodeConfig, disk: &SimulatedDisk) -> Result<LoneController, NodeError> {
    LoneController::secured(config, &environment(disk), Security::of(config)).await
}
