//! A node that follows the metadata log of a controller, through failures of both, of the network and of their disks.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use config::{ElectionConfig, NodeConfig};
use controller_node::{
    ControllerHandle, ControllerNode, ControllerOptions, ControllerSettings, DeleteAccess, Heartbeat,
    NewBroker, NewController, NewTopic, PartitionLimit, TopicToDelete, default_records,
};
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use metadata::{Endpoint, SecurityProtocol, supported_features};
use net::client::Connector;
use net::server::{Server, ServerSettings};
use quorum::fixture::{NOW_MS, Node, replica};
use quorum::{Endpoints, FetchLimits, LocalReplica, Observer, QuorumOptions, ReplicaKey, VoterSet};
use tokio::io::duplex;
use tokio::task::AbortHandle;
use types::{Mutex, NodeId, Uuid};

use crate::{Authorizer, ControllerHandlers};

const DIRECTORY: &str = "/data/__cluster_metadata-0";

/// The way to the controller's listener.
#[derive(Clone, Default)]
struct Network(Arc<Mutex<Listener>>);

#[derive(Default)]
struct Listener {
    /// While it can be reached.
    handlers: Option<ControllerHandlers>,
    connections: Vec<AbortHandle>,
}

impl Network {
    fn listener(&self) -> MutexGuard<'_, Listener> {
        self.0.lock()
    }

    fn connect(&self, controller: ControllerHandle) {
        let handlers = ControllerHandlers {
            controller,
            authorizer: Authorizer::AllowAll,
            sasl: Default::default(),
            loggers: None,
        };
        self.listener().handlers = Some(handlers);
    }

    /// Ends the connections, and refuses others.
    fn cut(&self) {
        let mut listener = self.listener();
        listener.handlers = None;
        listener.connections.drain(..).for_each(|connection| connection.abort());
    }

    fn connector(&self) -> Connector {
        let network = self.clone();
        Connector::Simulated(Arc::new(move |_| {
            let mut listener = network.listener();
            let opened = listener.handlers.clone().map(|handlers| {
                let (near, far) = duplex(1 << 16);
                let connection = tokio::spawn(async move {
                    let server = Server::new(ServerSettings::default());
                    server.serve_stream(far, "CONTROLLER", None, Arc::new(handlers)).await
                });
                listener.connections.push(connection.abort_handle());
                Box::new(near) as _
            });
            Box::pin(async move { opened.ok_or(std::io::ErrorKind::ConnectionRefused.into()) })
        }))
    }
}

/// A controller and a node that follows it, each with a disk of its own.
struct World {
    entropy: Entropy,
    network: Network,
    node: Node,
    controller: Option<ControllerNode>,
    disk: SimulatedDisk,
    observer: Option<Observer>,
    /// The last metadata that the observer published.
    seen: i64,
}

impl World {
    async fn new(seed: u64) -> Self {
        let mut node = Node::formatted(default_records());
        let entropy = Entropy::from_seed(seed);
        node.options.entropy = entropy.clone();
        node.options.log.log_segment_bytes = 4_000;
        node.options.log.log_max_record_bytes_between_snapshots = 3_000;
        node.options.log.max_retention_bytes = 8_000;
        let disk = SimulatedDisk::default();
        let made = Disk::Simulated(disk.clone());
        made.create_directory(Path::new("/data")).expect("a new directory");
        made.sync_directory(Path::new("/")).expect("it stays");
        let mut world = Self {
            entropy,
            network: Network::default(),
            node,
            controller: None,
            disk,
            observer: None,
            seen: -1,
        };
        world.start_controller().await;
        world.bring_up_broker().await;
        world.start_observer().await;
        world
    }

    async fn start_controller(&mut self) {
        let controller = ControllerNode::start(options(&self.node)).await.expect("the disk works");
        self.network.connect(controller.handle.clone());
        self.controller = Some(controller);
    }

    async fn kill_controller(&mut self) {
        self.network.cut();
        let controller = self.controller.take().expect("it runs");
        controller.task.abort();
        let _ = controller.task.await;
        self.node.crash();
    }

    async fn start_observer(&mut self) {
        let key = ReplicaKey::new(NodeId(7), Uuid::from_halves(7, 7));
        let options = QuorumOptions {
            disk: Disk::Simulated(self.disk.clone()),
            log: self.node.options.log.clone(),
            local: LocalReplica {
                endpoints: Endpoints::default(),
                bootstrap_servers: vec![quorum::Endpoint { host: "controller".to_owned(), port: 9093 }],
                limits: FetchLimits { snapshot_bytes_max: 700, ..FetchLimits::default() },
                ..replica(key, 0)
            },
            static_voters: VoterSet::default(),
            connector: self.network.connector(),
            login: None,
            clock: Clock::simulated(NOW_MS),
            entropy: self.entropy.clone(),
            blocking: Blocking::Inline,
        };
        let observer = Observer::start(options, Path::new("/data")).await;
        self.observer = Some(observer.expect("its disk works"));
        self.seen = -1;
    }

    async fn kill_observer(&mut self) {
        let observer = self.observer.take().expect("it runs");
        observer.task.abort();
        let _ = observer.task.await;
        // What it had begun on the disk ends before the power does.
        tokio::time::sleep(Duration::from_millis(1)).await;
        self.disk.crash(&self.entropy);
    }

    async fn bring_up_broker(&self) {
        let handle = &self.controller.as_ref().expect("it runs").handle;
        let broker = NewBroker {
            cluster_id: "c".to_owned(),
            id: NodeId(7),
            incarnation_id: Uuid::from_halves(7, 1),
            listeners: [("PLAINTEXT".to_owned(), endpoint(9092))].into(),
            features: supported_features(),
            rack: None,
            directories: vec![Uuid::from_halves(7, 7)],
            previous_epoch: None,
            is_migrating_zk_broker: false,
        };
        let epoch = handle.register_broker(broker).await.expect("registered");
        let heartbeat = Heartbeat {
            id: NodeId(7),
            epoch,
            metadata_offset: handle.image().provenance.offset,
            want_fence: false,
            want_shut_down: false,
            offline_directories: Vec::new(),
            cordoned_directories: None,
        };
        handle.broker_heartbeat(heartbeat).await.expect("heard");
    }

    async fn create_topic(&self, name: String) {
        let partitions = 1 + self.entropy.below(3) as i32;
        let topic = NewTopic { name, partitions, replication_factor: 1, ..NewTopic::default() };
        let handle = &self.controller.as_ref().expect("it runs").handle;
        let created = handle.create_topics(vec![topic], false).await.expect("decided");
        assert!(created[0].result.is_ok(), "{created:?}");
    }

    async fn delete_topic(&self) {
        let handle = &self.controller.as_ref().expect("it runs").handle;
        let name = handle.image().topics.iter().next().map(|topic| topic.name.to_string());
        let topic = TopicToDelete { name, id: Uuid::ZERO };
        if topic.name.is_some() {
            handle.delete_topics(vec![topic], |_| DeleteAccess::Delete).await.expect("decided");
        }
    }

    /// One thing that may happen.
    async fn step(&mut self, step: u64) {
        match self.entropy.below(12) {
            0..=4 => self.create_topic(format!("topic-{step}")).await,
            5 | 6 => self.delete_topic().await,
            7 => self.network.cut(),
            8 => {
                self.kill_controller().await;
                self.start_controller().await;
            }
            9 => {
                self.kill_observer().await;
                self.start_observer().await;
            }
            _ => tokio::time::sleep(Duration::from_millis(self.entropy.below(70_000))).await,
        }
        if self.entropy.below(3) == 0 {
            self.reconnect();
        }
        let published = self.observer.as_ref().expect("it runs").images.borrow().provenance.offset.0;
        assert!(
            published >= self.seen,
            "published metadata never falls back: {published} after {}",
            self.seen
        );
        self.seen = published;
    }

    fn reconnect(&self) {
        self.network.connect(self.controller.as_ref().expect("it runs").handle.clone());
    }

    /// Waits until the observer has what the controller has, and compares.
    async fn settle(&mut self, seed: u64) {
        self.reconnect();
        // The controller may append a no-op meanwhile.
        let image = || self.controller.as_ref().expect("it runs").handle.image();
        let observer = self.observer.as_mut().expect("it runs");
        let caught_up =
            observer.images.wait_for(|known| known.provenance.offset >= image().provenance.offset);
        let known = tokio::time::timeout(Duration::from_secs(30), caught_up).await;
        let known = known.expect("in time").expect("it follows").clone();
        assert_eq!(*known, *image(), "seed {seed}");
        let (theirs, ours) =
            (log_bytes(&self.node.options.disk), log_bytes(&Disk::Simulated(self.disk.clone())));
        assert!(theirs.ends_with(&ours) || ours.ends_with(&theirs), "seed {seed}: the logs differ");
        assert_eq!(observer.quorum.borrow().leader_id, Some(NodeId(1)));
    }
}

/// The options of a controller on this node.
pub(super) fn options(node: &Node) -> ControllerOptions {
    let id = node.options.local.key.id;
    ControllerOptions {
        quorum: node.options.clone(),
        data_directory: node.data_directory.clone(),
        log_directories: vec![node.data_directory.clone()],
        settings: ControllerSettings {
            cluster_id: "c".to_owned(),
            node_id: id,
            num_partitions: 1,
            default_replication_factor: 1,
            partition_limit: PartitionLimit::NONE,
            file_names_ignore_case: false,
            delete_topic_enable: true,
            // The broker sends no further heartbeats.
            broker_session_timeout: Duration::from_secs(1_000_000),
            properties: NodeConfig::embedded_defaults(),
        },
        registration: NewController {
            id,
            incarnation_id: Uuid::from_halves(1, 1),
            listeners: [("CONTROLLER".to_owned(), endpoint(9093))].into(),
            features: supported_features(),
        },
        elections: ElectionConfig {
            auto_leader_rebalance_enable: true,
            leader_imbalance_check_interval_seconds: 300,
            unclean_leader_election_interval_ms: 300_000,
        },
        mutation_quota_windows: Default::default(),
        request_quota_windows: Default::default(),
        broker_listener: "PLAINTEXT".to_owned(),
    }
}

pub(super) fn endpoint(port: u16) -> Endpoint {
    Endpoint { host: "localhost".to_owned(), port, security_protocol: SecurityProtocol::Plaintext }
}

/// Every segment, one after the other.
fn log_bytes(disk: &Disk) -> Vec<u8> {
    let entries = disk.read_directory(Path::new(DIRECTORY)).expect("there");
    let segments: BTreeSet<String> =
        entries.into_iter().map(|entry| entry.name).filter(|name| name.ends_with(".log")).collect();
    segments.iter().flat_map(|name| disk.read(&Path::new(DIRECTORY).join(name)).expect("there")).collect()
}

/// Plays a seed, and returns whether the follower's log begins with a snapshot.
#[tokio::main(flavor = "current_thread", start_paused = true)]
async fn play(seed: u64) -> bool {
    let mut world = World::new(seed).await;
    for step in 0..30 {
        world.step(step).await;
    }
    world.settle(seed).await;
    let first = Path::new(DIRECTORY).join("00000000000000000000.log");
    !Disk::Simulated(world.disk.clone()).exists(&first)
}

#[test]
fn a_follower_ends_with_the_controllers_metadata_whatever_fails() {
    let threads: Vec<_> = (0..15).map(|seed| std::thread::spawn(move || play(seed))).collect();
    let snapshots_fetched: usize =
        threads.into_iter().map(|it| usize::from(it.join().expect("no seed fails"))).sum();
    assert!(snapshots_fetched > 0, "some logs begin with a snapshot");
}

#[tokio::test(start_paused = true)]
async fn a_damaged_copy_is_set_aside_and_fetched_anew() {
    let mut world = World::new(1).await;
    for step in 0..40 {
        world.create_topic(format!("topic-{step}")).await;
    }
    world.settle(1).await;
    world.kill_observer().await;
    let disk = Disk::Simulated(world.disk.clone());
    let snapshots =
        disk.read_directory(Path::new(DIRECTORY)).expect("there").into_iter().map(|entry| entry.name);
    let snapshots: Vec<String> = snapshots.filter(|name| name.ends_with(".checkpoint")).collect();
    assert!(!snapshots.is_empty(), "it has written a snapshot of its own, or fetched one");
    for name in &snapshots {
        disk.write_atomically(&Path::new(DIRECTORY).join(name), b"no snapshot").expect("written");
    }
    world.start_observer().await;
    world.settle(1).await;
    // A start removes outdated snapshots without reading them.
    let newest = snapshots.iter().max().expect("there is one");
    assert!(disk.exists(&Path::new(DIRECTORY).join(format!("{newest}.damaged"))));
}
