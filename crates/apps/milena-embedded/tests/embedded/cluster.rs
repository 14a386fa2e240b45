//! Several nodes in one process.

use std::collections::BTreeSet;
use std::time::Duration;

use milena_client::admin::{Admin, Effect, FencedBrokers, NewTopic, TopicDescription};
use milena_client::producer::{Producer, ProducerConfig, ProducerRecord};
use milena_client::{ClientConfig, NetworkClient};
use milena_embedded::{Cluster, ClusterError, EphemeralDisk, Milena};
use types::{NodeId, Offset};

/// A client with short retry delays and a long timeout.
pub fn client(cluster: &Cluster) -> NetworkClient {
    let mut config = ClientConfig::new(cluster.bootstrap().split(',').map(str::to_owned).collect(), "test");
    config.retry_backoff = Duration::from_millis(5);
    config.retry_backoff_max = Duration::from_millis(50);
    NetworkClient::new(config)
}

pub async fn create(cluster: &Cluster, name: &str, partitions: i32) {
    let topic = NewTopic { name: name.to_owned(), partitions: Some(partitions), ..NewTopic::default() };
    let created = Admin::new(client(cluster)).create_topics(&[topic], Effect::Apply).await.expect("answered");
    assert!(created.values().all(Result::is_ok), "{created:?}");
}

/// The topic, after it has reached the expected state.
pub async fn topic_when(
    cluster: &Cluster,
    name: &str,
    is_so: impl Fn(&TopicDescription) -> bool,
) -> TopicDescription {
    let admin = Admin::new(client(cluster));
    loop {
        let described = admin.describe_topics(&[name.to_owned()]).await.expect("answered").remove(name);
        match described {
            Some(Ok(topic)) if is_so(&topic) => return topic,
            _ => tokio::time::sleep(Duration::from_millis(5)).await,
        }
    }
}

async fn send(cluster: &Cluster, seed: u64, topic: &str) -> Option<Offset> {
    let entropy = io::Entropy::from_seed(seed);
    let producer = Producer::new(client(cluster), ProducerConfig::default(), io::Clock::System, entropy);
    let record = ProducerRecord { topic, value: Some(b"v"), ..ProducerRecord::default() };
    producer.send(record).await.expect("taken").wait().await.expect("acknowledged").offset
}

pub fn is_in_sync(topic: &TopicDescription, replicas: usize) -> bool {
    topic.partitions.iter().all(|partition| partition.in_sync_replicas.len() == replicas)
}

#[tokio::test]
async fn three_nodes_are_a_cluster_whose_topics_have_three_replicas() {
    let cluster = Milena::builder().nodes(3).set("offsets.topic.num.partitions", 1).start().expect("started");
    for node in cluster.nodes() {
        let nodes = Admin::new(node.client("test"))
            .describe_cluster(FencedBrokers::Excluded)
            .await
            .expect("told")
            .nodes;
        let ids: Vec<i32> = nodes.iter().map(|node| node.id.0).collect();
        assert_eq!(ids, [1, 2, 3], "as node {} has it", node.node_id());
        assert_eq!(node.cluster_id(), cluster.cluster_id());
    }
    create(&cluster, "t", 3).await;
    let topic = topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
    let leaders: BTreeSet<_> = topic.partitions.iter().map(|partition| partition.leader).collect();
    assert_eq!(leaders.len(), 3, "each leads one");
    // FindCoordinator creates the topic of the coordinator.
    let groups = ["g".to_owned()];
    let described = Admin::new(client(&cluster)).describe_groups(&groups).await.expect("answered");
    assert_eq!(described.len(), 1);
    let offsets = topic_when(&cluster, "__consumer_offsets", |topic| is_in_sync(topic, 3)).await;
    assert_eq!(offsets.partitions.len(), 1);
    cluster.stop().await.expect("none had failed");
}

#[tokio::test]
async fn a_node_stops_and_starts_while_the_others_serve() {
    let mut cluster = Milena::builder().nodes(3).start().expect("started");
    create(&cluster, "t", 1).await;
    let topic = topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
    assert_eq!(send(&cluster, 1, "t").await, Some(Offset(0)));
    let leader = topic.partitions[0].leader.expect("there is one").0;
    // Without the controller's node, no new leader could be elected.
    let stopped = if leader == 1 { 2 } else { leader };
    cluster.stop_node(stopped).await.expect("it had not failed");
    assert!(matches!(cluster.stop_node(stopped).await, Err(ClusterError::NotRunning { .. })));
    assert!(cluster.node(stopped).is_none() && cluster.nodes().count() == 2);
    assert_eq!(send(&cluster, 2, "t").await, Some(Offset(1)));
    cluster.start_node(stopped).expect("started");
    assert!(matches!(cluster.start_node(stopped), Err(ClusterError::Running { .. })));
    topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
    // The controller returns as well, and the others find it.
    cluster.stop_node(1).await.expect("it had not failed");
    assert!(matches!(cluster.start_node(1), Ok(())));
    topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
}

#[tokio::test]
async fn a_node_that_crashes_is_taken_for_dead_and_finds_its_data_again() {
    let builder =
        Milena::builder().set("broker.session.timeout.ms", 2_000).set("broker.heartbeat.interval.ms", 200);
    let mut cluster = builder.nodes(3).start().expect("started");
    create(&cluster, "t", 3).await;
    topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
    send(&cluster, 1, "t").await;
    cluster.kill_node(3).expect("it ran");
    let led_by_others = |topic: &TopicDescription| {
        let mut leaders = topic.partitions.iter().map(|partition| partition.leader);
        leaders.all(|leader| leader.is_some_and(|leader| leader != NodeId(3)))
    };
    topic_when(&cluster, "t", led_by_others).await;
    cluster.start_node(3).expect("started");
    topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
}

#[tokio::test]
async fn what_a_cluster_has_written_outlives_it() {
    let directory = tempfile::tempdir().expect("made");
    let disk = EphemeralDisk::new();
    for builder in [Milena::builder().data_dir(directory.path()), Milena::builder().on(&disk)] {
        // The brokers of the second start wait for the sessions of the first to end.
        let builder =
            builder.nodes(2).set("broker.session.timeout.ms", 2000).set("broker.heartbeat.interval.ms", 200);
        let cluster = builder.clone().start().expect("started");
        let id = cluster.cluster_id().to_owned();
        create(&cluster, "t", 1).await;
        assert_eq!(send(&cluster, 1, "t").await, Some(Offset(0)));
        cluster.stop().await.expect("none had failed");
        let cluster = builder.start().expect("started");
        assert_eq!(cluster.cluster_id(), id);
        assert_eq!(send(&cluster, 2, "t").await, Some(Offset(1)));
    }
    assert!(directory.path().join("node-2/t-0").exists());
}

#[test]
fn what_no_cluster_can_have_is_refused() {
    let refused =
        |builder: milena_embedded::ClusterBuilder| builder.start().expect_err("refused").to_string();
    assert!(refused(Milena::builder().nodes(0)).contains("0 nodes"));
    assert!(refused(Milena::builder().virtual_clock().nodes(3)).contains("virtual"));
    assert!(refused(Milena::builder().nodes(3).set("node.id", 7)).contains("node.id"));
    assert!(refused(Milena::builder().nodes(3).set_on(4, "broker.rack", "a")).contains("no node 4"));
    assert!(refused(Milena::builder().nodes(2).set_on(2, "num.partition", 3)).contains("num.partitions"));
}
