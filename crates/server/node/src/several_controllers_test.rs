//! Three nodes that are both broker and controller.

use std::collections::BTreeMap;
use std::time::Duration;

use config::NodeConfig;
use handlers::{Authorizer, ControllerHandlers};
use io::Entropy;
use io::disk::SimulatedDisk;
use metadata::MetadataImage;
use protocol::api;
use protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use protocol::messages::create_topics_response::CreateTopicsResponse;
use tokio::time::{Instant, timeout};
use types::NodeId;

use crate::assembly::Silent;
use crate::node_test::{config, environment};
use crate::simulated_network::Network;
use crate::why_test::call;
use crate::{BoundListener, Environment, Node, StartingNode};

const IDS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const MINUTE: Duration = Duration::from_secs(60);

async fn start_node(id: NodeId, network: &Network) -> Node {
    let voters = IDS.map(|id| format!("{id}@node-{id}:9093")).join(",");
    let listeners = format!("PLAINTEXT://node-{id}:9092,CONTROLLER://node-{id}:9093");
    let settings = [
        ("node.id", &*id.to_string()),
        ("listeners", &listeners),
        ("advertised.listeners", &listeners),
        ("controller.quorum.voters", &voters),
        // A broker may stop when the others have told that they know their new leaderships.
        ("broker.heartbeat.interval.ms", "100"),
    ];
    let config = NodeConfig { cluster_id: Some("c".to_owned()), ..config(&settings) };
    let environment = Environment {
        entropy: Entropy::from_seed(id.0.unsigned_abs().into()),
        connector: network.connector(id),
        ..environment(&SimulatedDisk::default())
    };
    let starting = StartingNode::start(config, environment).await.expect("its directory is new");
    let controllers = ControllerHandlers {
        controller: starting.controller().expect("it is one").clone(),
        authorizer: Authorizer::AllowAll,
        sasl: Default::default(),
        loggers: None,
    };
    network.listen(id, &format!("node-{id}:9093"), "CONTROLLER", controllers);
    let host = format!("node-{id}");
    let listener = BoundListener { name: "PLAINTEXT".to_owned(), host, port: 9092 };
    let mut node = starting.register(&[listener]).await.expect("a leader is elected");
    network.listen(id, &format!("node-{id}:9092"), "PLAINTEXT", node.handlers().clone());
    node.open(Silent).await.expect("opened");
    node
}

async fn start() -> (Network, BTreeMap<NodeId, Node>) {
    let network = Network::default();
    let [one, two, three] = IDS.map(|id| start_node(id, &network));
    let (one, two, three) = timeout(MINUTE, async { tokio::join!(one, two, three) }).await.expect("in time");
    (network.clone(), IDS.into_iter().zip([one, two, three]).collect())
}

/// Waits until all `nodes` know the same leader, which is one of them.
async fn leader(nodes: &BTreeMap<NodeId, Node>) -> NodeId {
    let agreed = async {
        loop {
            let known: Vec<_> = nodes.values().map(|node| node.broker().controller().quorum()).collect();
            let leader = known[0].leader_id.filter(|leader| nodes.contains_key(leader));
            let is_agreed = |leader: &NodeId| {
                known.iter().all(|it| (it.leader_id, it.epoch) == (Some(*leader), known[0].epoch))
            };
            if let Some(leader) = leader.filter(is_agreed) {
                return leader;
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(MINUTE, agreed).await.expect("a leader is elected")
}

/// Creates a topic as a client of this node.
async fn create_topic(node: &Node, name: &str) {
    let name = name.to_owned();
    let topic = CreatableTopic { name, num_partitions: 1, replication_factor: 3, ..Default::default() };
    let request = CreateTopicsRequest { topics: vec![topic], timeout_ms: 30_000, ..Default::default() };
    let created: CreateTopicsResponse = call(node, api::CREATE_TOPICS, 7, &request).await;
    assert_eq!(created.topics[0].error_code, 0, "{created:?}");
}

/// Waits until every broker knows it.
async fn know(nodes: &BTreeMap<NodeId, Node>, what: &str, is_so: impl Fn(&MetadataImage) -> bool) {
    for (id, node) in nodes {
        let mut images = node.broker().metadata().committed();
        let known = timeout(MINUTE, images.wait_for(|image| is_so(image))).await;
        assert!(known.is_ok_and(|known| known.is_ok()), "{what}: node {id}");
    }
}

#[tokio::test(start_paused = true)]
async fn each_broker_follows_whichever_controller_leads() {
    let (network, nodes) = start().await;
    let first = leader(&nodes).await;
    for (id, node) in &nodes {
        create_topic(node, &format!("by-{id}")).await;
    }
    know(&nodes, "every controller is registered", |image| image.cluster.controllers().count() == 3).await;

    network.cut(first);
    let others = async {
        let other = IDS.into_iter().find(|id| *id != first).expect("there are three");
        while nodes[&other].broker().controller().quorum().leader_id == Some(first) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        create_topic(&nodes[&other], "without-the-first").await;
        network.heal(first);
    };
    // Its controller cannot commit that, and the next one gets the request.
    tokio::join!(create_topic(&nodes[&first], "by-one-that-was-cut-off"), others);
    know(&nodes, "every topic is there", |image| image.topics.len() == 5).await;
}

#[tokio::test(start_paused = true)]
async fn a_node_that_stops_waits_neither_for_an_election_nor_for_a_lost_majority() {
    let (network, mut nodes) = start().await;
    create_topic(&nodes[&IDS[0]], "t").await;
    for left in [2, 1, 0] {
        let leader = match left {
            0 => *nodes.keys().next().expect("one is left"),
            _ => leader(&nodes).await,
        };
        let node = nodes.remove(&leader).expect("it runs");
        let began = Instant::now();
        node.stop().await.expect("stopped cleanly");
        network.cut(leader);
        let (took, longest) = (began.elapsed(), if left == 0 { 8_000 } else { 1_500 });
        assert!(took < Duration::from_millis(longest), "{left} others: {took:?}");
    }
}
