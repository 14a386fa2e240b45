//! The pages of a node that serves clients.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};

use broker::record_times;
use config::NodeConfig;
use controller_node::NewTopic;
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use net::client::{ApiConnection, ApiConnectionSettings, ConnectionSettings, Connector};
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use protocol::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use record::{BatchBuilder, BatchOptions};
use types::Offset;

use crate::assembly::Silent;
use crate::{Descriptors, Environment, ServedNode};

pub(super) async fn start(settings: &[(&str, &str)]) -> ServedNode {
    let mut properties = NodeConfig::embedded_defaults();
    for (key, value) in
        [("log.dirs", "/data"), ("milena.http.listener", "127.0.0.1:0")].iter().chain(settings)
    {
        properties.set(*key, *value);
    }
    let (mut config, _) =
        NodeConfig::from_properties(properties, "localhost").expect("the settings are valid");
    config.set_client_port(0);
    let environment = Environment {
        disk: Disk::Simulated(SimulatedDisk::default()),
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

/// The status line and the body of a page.
pub(super) async fn page(node: &ServedNode, path: &str) -> (String, String) {
    ask(node, "GET", path).await
}

/// Sends requests as `nc -N` does, and returns all that is answered.
async fn send(node: &ServedNode, requests: String) -> Vec<u8> {
    let address = node.monitoring_address().expect("the pages are served").to_owned();
    let asked = Blocking::Threads.run(move || {
        let mut stream = TcpStream::connect(address).expect("it listens");
        stream.write_all(requests.as_bytes()).expect("taken");
        stream.shutdown(Shutdown::Write).expect("it is connected");
        let mut answers = Vec::new();
        stream.read_to_end(&mut answers).expect("an orderly end");
        answers
    });
    asked.await
}

async fn ask(node: &ServedNode, method: &str, path: &str) -> (String, String) {
    let request = format!("{method} {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");
    let answer = String::from_utf8(send(node, request).await).expect("text");
    let (head, body) = answer.split_once("\r\n\r\n").expect("a body");
    (head.lines().next().unwrap_or_default().to_owned(), body.to_owned())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_tells_that_it_lives_and_is_ready_and_what_it_measures() {
    let node = start(&[]).await;
    assert_eq!(page(&node, "/livez").await, ("HTTP/1.1 200 OK".to_owned(), "alive\n".to_owned()));
    for path in ["/readyz", "/readyz?replicas"] {
        assert_eq!(page(&node, path).await, ("HTTP/1.1 200 OK".to_owned(), "ready\n".to_owned()));
    }
    let (status, metrics) = page(&node, "/metrics").await;
    assert_eq!(status, "HTTP/1.1 200 OK");
    let connections = "kafka_server_socket_server_metrics_connection_count{listener=\"PLAINTEXT\"} 0\n";
    assert!(metrics.contains(connections), "{metrics}");
    node.stop(std::time::Duration::ZERO).await.expect("it stops cleanly");
}

async fn status(node: &ServedNode, path: &str, header: &str) -> String {
    let response = send(node, format!("GET {path} HTTP/1.1\r\n{header}\r\n\r\n")).await;
    String::from_utf8_lossy(&response["HTTP/1.1 ".len()..][..3]).into_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn metrics_are_served_only_for_names_of_the_node() {
    let node = start(&[("milena.http.listener", ":0"), ("milena.http.host.names", "alias")]).await;
    for host in ["localhost:9404", "10.1.2.3:9404", "alias:9404", &io::host_name()] {
        assert_eq!(status(&node, "/metrics", &format!("Host: {host}")).await, "200", "{host}");
    }
    for (path, expected) in [("/metrics", "403"), ("/livez", "200"), ("/readyz", "200")] {
        assert_eq!(status(&node, path, "Host: page.example").await, expected, "{path}");
    }
    node.stop(std::time::Duration::ZERO).await.expect("it stops cleanly");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_password_protects_the_metrics_but_not_the_health_checks() {
    let node = start(&[("milena.http.password", "lion")]).await;
    for (path, header, expected) in [
        ("/metrics", "Host: localhost", "401"),
        ("/metrics", "Authorization: Bearer tiger", "401"),
        ("/metrics", "Host: any.example\r\nAuthorization: Bearer lion", "200"),
        ("/metrics", "Authorization: Basic YTpsaW9u", "200"),
        ("/readyz", "Host: localhost", "200"),
    ] {
        assert_eq!(status(&node, path, header).await, expected, "{path} {header}");
    }
    node.stop(std::time::Duration::ZERO).await.expect("it stops cleanly");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scrape_gets_gzip_only_if_it_asks_for_that() {
    const SERIES: &str = "\nkafka_controller_kafkacontroller_activecontrollercount 1\n";
    let node = start(&[]).await;
    let scrape = |encodings| format!("GET /metrics HTTP/1.1\r\nAccept-Encoding: {encodings}\r\n\r\n");
    let answers =
        [send(&node, scrape("br, gzip;q=0")).await, send(&node, scrape("deflate, gzip")).await].concat();
    let magic = answers.windows(2).position(|bytes| bytes == [0x1f, 0x8b]).expect("a body with gzip");
    let text = String::from_utf8_lossy(&answers[..magic]);
    let (plain, head) = text.rsplit_once("HTTP/1.1 200").expect("a status");
    assert!(plain.contains(SERIES) && !plain.contains("content-encoding"), "{plain}");
    assert!(head.contains("content-encoding: gzip\r\n"), "{head}");
    let unpacked = std::io::read_to_string(flate2::read::GzDecoder::new(&answers[magic..])).expect("gzip");
    assert!(unpacked.contains(SERIES), "{unpacked}");
    node.stop(std::time::Duration::ZERO).await.expect("it stops cleanly");
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_are_listed_and_can_only_be_read() {
    let node = start(&[]).await;
    let (_, list) = page(&node, "/?a=b").await;
    assert_eq!(list.lines().count(), 3);
    for path in list.lines().filter_map(|line| line.split(' ').next()) {
        assert_eq!(ask(&node, "HEAD", path).await, ("HTTP/1.1 200 OK".to_owned(), String::new()));
        assert_eq!(ask(&node, "POST", path).await.0, "HTTP/1.1 405 Method Not Allowed");
    }
    let (status, missing) = page(&node, "/nothing").await;
    assert!(status.contains("404") && missing.ends_with(&list), "{status}: {missing}");
    node.stop(std::time::Duration::ZERO).await.expect("it stops cleanly");
}

#[tokio::test(flavor = "multi_thread")]
async fn names_are_those_that_prometheus_recommends_if_a_setting_says_so() {
    let node = start(&[("milena.metrics.names", "prometheus")]).await;
    let (_, metrics) = page(&node, "/metrics").await;
    assert!(metrics.contains("\nkafka_controller_active_controller_count 1\n"), "{metrics}");
    node.stop(std::time::Duration::ZERO).await.expect("it stops cleanly");
}

/// The value of a series; `None` if the page does not have it.
fn value(page: &str, series: &str) -> Option<f64> {
    page.lines().find_map(|line| line.strip_prefix(series)?.strip_prefix(' ')?.parse().ok())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_page_shows_what_clients_do_and_their_names_stay_text() {
    const GROUP: &str = "a\"} 1\nb";
    let node = start(&[]).await;
    let controller = node.node().and_then(crate::Node::controller).expect("its controller is here");
    let topic = NewTopic { name: "t".to_owned(), partitions: 1, replication_factor: 1, ..Default::default() };
    let created = controller.create_topics(vec![topic], false).await.expect("decided").remove(0);
    let topic_id = created.result.expect("there is no such topic yet").id;

    let settings = ApiConnectionSettings {
        client_id: "test".to_owned(),
        connection: ConnectionSettings::default(),
        connector: Connector::Tcp,
        login: None,
    };
    let client = ApiConnection::open(&node.bootstrap(), &settings).await.expect("it listens");
    let mut batch = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    for _ in 0..3 {
        batch.append(Clock::System.now_ms() - 60_000, None, Some(b"x"), &[]).expect("it fits");
    }
    let records = batch.build().expect("it can be built");
    let bytes = records.as_ref().expect("it has records").len() as f64;
    let partition = PartitionProduceData { index: 0, records, ..Default::default() };
    let topic = TopicProduceData { topic_id, partition_data: vec![partition], ..Default::default() };
    let produce =
        ProduceRequest { acks: 1, timeout_ms: 60_000, topic_data: vec![topic], ..Default::default() };
    // The topic may not have arrived yet.
    while client.call(&produce).await.expect("answered").responses[0].partition_responses[0].error_code != 0 {
    }

    let find = FindCoordinatorRequest { coordinator_keys: vec![GROUP.to_owned()], ..Default::default() };
    while client.call(&find).await.expect("answered").coordinators[0].error_code != 0 {}
    let partition =
        OffsetCommitRequestPartition { partition_index: 0, committed_offset: 1, ..Default::default() };
    let topics =
        vec![OffsetCommitRequestTopic { topic_id, partitions: vec![partition], ..Default::default() }];
    let commit = OffsetCommitRequest { group_id: GROUP.to_owned(), topics, ..Default::default() };
    while client.call(&commit).await.expect("answered").topics[0].partitions[0].error_code != 0 {}

    let (_, page) = page(&node, "/metrics").await;
    let shown = |series: &str| value(&page, series);
    assert_eq!(shown("kafka_server_brokertopicmetrics_messagesin_total{topic=\"t\"}"), Some(3.0), "{page}");
    assert_eq!(shown("kafka_server_brokertopicmetrics_bytesin_total{topic=\"t\"}"), Some(bytes));
    assert_eq!(shown("kafka_log_log_logendoffset{topic=\"t\",partition=\"0\"}"), Some(3.0));
    assert!(
        shown("kafka_network_requestmetrics_requests_total{request=\"Produce\",version=\"13\"}") >= Some(1.0)
    );
    assert!(
        shown("kafka_network_requestmetrics_errors_total{request=\"OffsetCommit\",error=\"NONE\"}")
            >= Some(1.0)
    );
    assert_eq!(shown("kafka_controller_kafkacontroller_activecontrollercount"), Some(1.0));
    let group = "{consumergroup=\"a\\\"} 1\\nb\",topic=\"t\",partition=\"0\"}";
    assert_eq!(shown(&format!("kafka_consumergroup_lag{group}")), Some(2.0), "{page}");
    let age = shown(&format!("kafka_consumergroup_lag_seconds{group}"));
    assert!(age.is_some_and(|age| (60.0..600.0).contains(&age)), "{age:?}");
    let series = page.lines().filter(|line| !line.starts_with('#')).map(|line| line.rsplit_once(' '));
    let mut series: Vec<_> = series.map(|parts| parts.expect("a series and its value").0).collect();
    let count = series.len();
    series.sort_unstable();
    series.dedup();
    assert_eq!(series.len(), count, "no series is there twice");
    assert_eq!(shown("kafka_server_raftmetrics_current_state{current_state=\"leader\"}"), Some(1.0));
    assert!(shown("kafka_server_raftmetrics_append_records_rate") > Some(0.0));
    assert!(shown("kafka_server_group_coordinator_metrics_offset_commit_count") >= Some(1.0));

    // Coordinators on other brokers ask for the age of records.
    let partition = ListOffsetsPartition {
        partition_index: 0,
        current_leader_epoch: -1,
        timestamp: -1,
        unknown_tagged_fields: record_times::question([Offset(1), Offset(3)]),
    };
    let topic = ListOffsetsTopic { name: "t".to_owned(), partitions: vec![partition], ..Default::default() };
    let request = ListOffsetsRequest { replica_id: -1, topics: vec![topic], ..Default::default() };
    let answer = client.call(&request).await.expect("answered").topics.remove(0).partitions.remove(0);
    let ages = record_times::answered(&answer.unknown_tagged_fields).into_iter();
    let ages: Vec<_> = ages.map(|time_ms| time_ms.map(|time_ms| Clock::System.now_ms() - time_ms)).collect();
    assert_eq!(answer.offset, 3);
    assert!(matches!(ages[..], [Some(60_000..600_000), None]), "{ages:?}");
    drop(client);
    node.stop(std::time::Duration::ZERO).await.expect("it stops cleanly");
}
