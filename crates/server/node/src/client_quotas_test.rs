//! Clients that exceed their quotas are told to wait, and have to.

use std::time::Duration;

use config::NodeConfig;
use controller_node::{QuotaAlteration, QuotaChange};
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use net::client::{ApiConnection, ApiConnectionSettings, ConnectionSettings, Connector};
use protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use protocol::messages::fetch_response::FetchResponse;
use protocol::messages::metadata_request::MetadataRequest;
use protocol::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use record::{BatchBuilder, BatchOptions};
use tokio::time::Instant;
use types::{NodeId, Uuid};

use crate::assembly::Silent;
use crate::node_test::{self, NOW_MS};
use crate::simulated_network::Network;
use crate::{Descriptors, Environment, Node, ServedNode};

/// Bytes a second. Ten times as much is free after some idle time.
const LIMIT: u32 = 20_000;

pub(crate) async fn start() -> ServedNode {
    start_on(SimulatedDisk::default()).await
}

async fn start_on(disk: SimulatedDisk) -> ServedNode {
    let mut properties = NodeConfig::embedded_defaults();
    properties.set("log.dirs", "/data");
    properties.set("listeners", "PLAINTEXT://127.0.0.1:0");
    properties.remove("advertised.listeners");
    let (config, _) = NodeConfig::from_properties(properties, "localhost").expect("the settings are valid");
    let environment = Environment {
        disk: Disk::Simulated(disk),
        clock: Clock::System,
        entropy: Entropy::from_seed(1),
        blocking: Blocking::Threads,
        descriptors: Descriptors::UNLIMITED,
        connector: Connector::Tcp,
        remote_store: None,
    };
    let started = ServedNode::start_with(config, environment, Box::new(Silent), |handlers| handlers);
    started.await.expect("it starts")
}

async fn limit(node: &Node, key: &str) {
    limit_to(node, key, LIMIT.into()).await;
}

async fn limit_to(node: &Node, key: &str, value: f64) {
    let controller = node.controller().expect("its controller is here");
    let entity = [("client-id".to_owned(), Some("busy".to_owned()))].into();
    let changes = vec![QuotaChange { key: key.to_owned(), value: Some(value) }];
    let outcome = controller.alter_client_quotas(vec![QuotaAlteration { entity, changes }], [].into(), false);
    outcome.await.expect("decided").remove(0).1.expect("the quota is valid");
    node.broker().metadata().applied(controller.image().provenance.offset).await;
}

pub(crate) async fn open(node: &ServedNode, client_id: &str) -> ApiConnection {
    open_by(Connector::Tcp, &node.bootstrap(), client_id).await
}

async fn open_by(connector: Connector, address: &str, client_id: &str) -> ApiConnection {
    let settings = ApiConnectionSettings {
        client_id: client_id.to_owned(),
        connection: ConnectionSettings::default(),
        connector,
        login: None,
    };
    ApiConnection::open(address, &settings).await.expect("it listens")
}

fn produce(topic_id: Uuid, bytes: usize) -> ProduceRequest {
    let mut batch = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    batch.append(NOW_MS, None, Some(&vec![b'x'; bytes]), &[]).expect("it fits");
    let records = batch.build().expect("it can be built");
    let partition = PartitionProduceData { index: 0, records, ..Default::default() };
    let topic = TopicProduceData { topic_id, partition_data: vec![partition], ..Default::default() };
    ProduceRequest { acks: 1, timeout_ms: 60_000, topic_data: vec![topic], ..Default::default() }
}

fn fetch(topic_id: Uuid) -> FetchRequest {
    let partition = FetchPartition { partition_max_bytes: 10_000_000, ..Default::default() };
    let topic = FetchTopic { topic_id, partitions: vec![partition], ..Default::default() };
    FetchRequest { max_bytes: 10_000_000, topics: vec![topic], session_epoch: -1, ..Default::default() }
}

#[tokio::test(start_paused = true)]
async fn clients_wait_as_long_as_they_are_told() {
    let mut node = node_test::start(&SimulatedDisk::default()).await;
    node.open(Silent).await.expect("opened");
    node_test::create_with(&node, "t", 1, &[]).await;
    let controller = node.controller().expect("its controller is here");
    let topic_id = controller.image().topics.id_of("t").expect("just created");
    limit(&node, "producer_byte_rate").await;

    let network = Network::default();
    network.listen(NodeId(1), "node:9092", "PLAINTEXT", node.handlers().clone());
    let open = |client_id| open_by(network.connector(NodeId(2)), "node:9092", client_id);
    let busy = open("busy").await;
    let busy_elsewhere = open("busy").await;
    let other = open("other").await;
    let free = LIMIT as usize * 10;
    let since = Instant::now();
    let answer = busy.call(&produce(topic_id, free + LIMIT as usize / 4)).await.expect("answered");
    let told = Duration::from_millis(answer.throttle_time_ms.unsigned_abs().into());
    assert!((Duration::from_millis(200)..Duration::from_secs(1)).contains(&told), "{told:?}");
    let answer = other.call(&produce(topic_id, free)).await.expect("answered");
    assert_eq!(answer.throttle_time_ms, 0, "others are not limited");
    busy.call(&produce(topic_id, 1)).await.expect("answered");
    // The time is told in whole milliseconds.
    assert!(since.elapsed() + Duration::from_millis(2) >= told, "it has waited only {:?}", since.elapsed());

    // A batch that is larger than the consumer may have at once is sent, and nothing more until that is paid for.
    limit(&node, "consumer_byte_rate").await;
    let read = |answer: FetchResponse| {
        let partitions = answer.responses.into_iter().flat_map(|topic| topic.partitions);
        let bytes: usize = partitions.filter_map(|it| it.records).map(|records| records.len()).sum();
        (bytes, answer.throttle_time_ms)
    };
    let (bytes, wait_ms) = read(busy.call(&fetch(topic_id)).await.expect("answered"));
    assert!((free..2 * free).contains(&bytes) && wait_ms > 0, "{bytes} bytes, {wait_ms} ms");
    let (bytes, wait_ms) = read(busy_elsewhere.call(&fetch(topic_id)).await.expect("answered"));
    assert!(bytes == 0 && wait_ms > 0, "{bytes} bytes, {wait_ms} ms");
    let (bytes, wait_ms) = read(other.call(&fetch(topic_id)).await.expect("answered"));
    assert!(bytes > 2 * free && wait_ms == 0, "{bytes} bytes, {wait_ms} ms");
}

#[tokio::test(flavor = "multi_thread")]
async fn who_occupies_threads_for_too_long_waits_also_as_a_consumer() {
    let served = start().await;
    // Less than any request takes, whatever was not used before.
    limit_to(served.node().expect("it has a broker"), "request_percentage", 0.000_001).await;
    let nothing = FetchRequest { session_epoch: -1, ..Default::default() };
    for (client_id, is_limited) in [("busy", true), ("other", false)] {
        let client = open(&served, client_id).await;
        let fetched_ms = client.call(&nothing).await.expect("answered").throttle_time_ms;
        assert_eq!(fetched_ms > 0, is_limited, "{client_id}: {fetched_ms} ms");
        let metadata = MetadataRequest { topics: Some(Vec::new()), ..Default::default() };
        let asked_ms = client.call(&metadata).await.expect("answered").throttle_time_ms;
        assert_eq!(asked_ms > 0, is_limited, "{client_id}: {asked_ms} ms");
    }
    served.stop(Duration::ZERO).await.expect("it stops cleanly");
}

#[tokio::test(flavor = "multi_thread")]
async fn quotas_apply_after_a_restart() {
    let disk = SimulatedDisk::default();
    let node = start_on(disk.clone()).await;
    limit(node.node().expect("a broker"), "producer_byte_rate").await;
    node.stop(Duration::ZERO).await.expect("it stops cleanly");
    disk.release_locks();
    let node = start_on(disk).await;
    assert!(node.node().expect("a broker").broker().client_quotas().is_limited());
    node.stop(Duration::ZERO).await.expect("it stops cleanly");
}
