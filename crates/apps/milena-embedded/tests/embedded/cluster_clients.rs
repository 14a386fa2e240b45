//! The behaviour of clients while nodes of their cluster stop, crash and start.

use std::collections::BTreeMap;
use std::time::Duration;

use milena_client::admin::{
    Admin, ElectionType, GroupsFilter, OffsetSpec, OffsetToCommit, ReplicaFilter, TopicDescription,
    TransactionsFilter,
};
use milena_client::consumer::IsolationLevel;
use milena_client::producer::{Producer, ProducerConfig, ProducerRecord};
use milena_client::{ClientConfig, NetworkClient};
use milena_embedded::{Api, Cluster, Milena};
use tokio::time::timeout;
use types::{NodeId, Offset, PartitionIndex, TopicPartition};

use crate::embedded::cluster::{client, create, is_in_sync, topic_when};

fn three() -> Cluster {
    Milena::builder().set("offsets.topic.num.partitions", 3).nodes(3).start().expect("started")
}

/// A timeout of the client that a test must not have to wait for.
const HOUR: Duration = Duration::from_secs(3600);

/// A client that waits `request_timeout` for one broker, and an hour for a whole call.
fn admin_with(cluster: &Cluster, request_timeout: Duration) -> Admin {
    let mut config = client(cluster).config().clone();
    config.request_timeout = request_timeout;
    config.metadata_timeout = HOUR;
    Admin::new(NetworkClient::new(config))
}

async fn in_time<T>(call: impl Future<Output = T>) -> T {
    timeout(Duration::from_secs(120), call).await.expect("the call does not wait for its hour")
}

/// Checks that a call lists the offsets of all partitions but those that `absent` leads. It takes the timeout of a request, which
/// therefore begins short, and grows until the other brokers answer within it.
async fn check_offsets_without(absent: NodeId, cluster: &Cluster, topic: &TopicDescription) {
    let ends = (0..3).map(|index| (TopicPartition::new("t", index), OffsetSpec::Latest));
    let ends = ends.collect::<BTreeMap<_, _>>();
    let mut wrong = Vec::new();
    for seconds in [1, 4, 16, 64] {
        let admin = admin_with(cluster, Duration::from_secs(seconds));
        let listed = in_time(admin.list_offsets(&ends, IsolationLevel::ReadUncommitted)).await;
        if let Ok(listed) = &listed
            && topic.partitions.iter().all(|partition| {
                listed[&TopicPartition::new("t", partition.index.0)].is_ok()
                    == (partition.leader != Some(absent))
            })
        {
            return;
        }
        wrong.push(listed);
    }
    panic!("{wrong:?}");
}

fn producer(client: NetworkClient) -> Producer {
    Producer::new(client, ProducerConfig::default(), io::Clock::System, io::Entropy::from_seed(1))
}

async fn send(producer: &Producer, partition: i32) -> Option<Offset> {
    let partition = Some(PartitionIndex(partition));
    let record = ProducerRecord { topic: "t", partition, value: Some(b"v"), ..ProducerRecord::default() };
    producer.send(record).await.expect("taken").wait().await.expect("acknowledged").offset
}

#[tokio::test]
async fn what_is_asked_of_all_nodes_is_told_of_those_that_answer() {
    let mut cluster = three();
    create(&cluster, "t", 3).await;
    let topic = topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
    let admin = admin_with(&cluster, HOUR);
    let by_broker = in_time(admin.list_groups_by_broker(&GroupsFilter::default())).await.expect("answered");
    assert!(by_broker.len() == 3 && by_broker.values().all(Result::is_ok), "{by_broker:?}");
    // Without the controller, which it is, the node stays in the metadata.
    cluster.kill_node(1).expect("it ran");

    let told = |outcomes: Vec<(NodeId, bool)>| {
        assert_eq!(outcomes, [(NodeId(1), false), (NodeId(2), true), (NodeId(3), true)]);
    };
    let groups = in_time(admin.list_groups_by_broker(&GroupsFilter::default())).await.expect("answered");
    told(groups.into_iter().map(|(node, listed)| (node, listed.is_ok())).collect());
    let filter = TransactionsFilter::default();
    let ids = in_time(admin.list_transactions_by_broker(&filter)).await.expect("answered");
    told(ids.into_iter().map(|(node, listed)| (node, listed.is_ok())).collect());
    let directories = in_time(admin.describe_log_dirs_by_broker(ReplicaFilter::All)).await.expect("answered");
    told(directories.into_iter().map(|(node, listed)| (node, listed.is_ok())).collect());
    check_offsets_without(NodeId(1), &cluster, &topic).await;
}

#[tokio::test]
async fn what_a_dead_broker_had_is_told_by_those_that_have_it_now() {
    let builder = Milena::builder().set("offsets.topic.num.partitions", 3);
    let builder = builder.set("broker.session.timeout.ms", 2_000).set("broker.heartbeat.interval.ms", 200);
    let mut cluster = builder.nodes(3).start().expect("started");
    create(&cluster, "t", 1).await;
    let admin = Admin::new(client(&cluster));
    let commit = OffsetToCommit { offset: Offset(0), leader_epoch: None, metadata: String::new() };
    let offsets = BTreeMap::from([(TopicPartition::new("t", 0), commit)]);
    for group in 0..6 {
        let done = admin.alter_group_offsets(&format!("g{group}"), &offsets).await.expect("answered");
        assert!(done.values().all(Result::is_ok), "{done:?}");
    }
    topic_when(&cluster, "__consumer_offsets", |topic| is_in_sync(topic, 3)).await;
    cluster.kill_node(3).expect("it ran");
    // The new coordinators may still be about to read their logs.
    while admin.list_groups().await.expect("the others answer for it").len() < 6 {}
}

#[tokio::test]
async fn a_list_of_servers_whose_first_is_dead_works_at_once() {
    let mut cluster = three();
    cluster.kill_node(1).expect("it ran");
    let admin = Admin::new(client(&cluster));
    assert!(admin.list_topics().await.expect("answered").is_empty());
}

#[tokio::test]
async fn who_leads_now_is_learnt_from_the_refusal_of_who_did() {
    let cluster = three();
    create(&cluster, "t", 1).await;
    let topic = topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
    // A pause that would exceed the test's timeout: refused requests must go to the new leader without one.
    let mut config: ClientConfig = client(&cluster).config().clone();
    config.retry_backoff = Duration::from_secs(3_600);
    config.retry_backoff_max = Duration::from_secs(3_600);
    let producer = producer(NetworkClient::new(config));
    assert_eq!(soon("the first record", send(&producer, 0)).await, Some(Offset(0)));
    let partition = TopicPartition::new("t", 0);
    let leader = topic.partitions[0].leader.expect("there is one");
    let mut replicas = topic.partitions[0].replicas.clone();
    replicas.rotate_left(1);
    let admin = Admin::new(client(&cluster));
    let moved = admin.alter_reassignments(&BTreeMap::from([(partition.clone(), Some(replicas))])).await;
    assert!(moved.expect("answered").values().all(Result::is_ok));
    let elected = admin.elect_leaders(ElectionType::Preferred, Some(&[partition])).await;
    assert!(elected.expect("answered").values().all(Result::is_ok));
    topic_when(&cluster, "t", |topic| topic.partitions[0].leader.is_some_and(|it| it != leader)).await;
    assert_eq!(soon("the record for the new leader", send(&producer, 0)).await, Some(Offset(1)));
}

/// An operation that must not wait for a pause of an hour.
async fn soon<T>(what: &str, work: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(20), work)
        .await
        .unwrap_or_else(|_| panic!("{what} waits for a retry"))
}

#[tokio::test]
async fn a_dead_leader_is_replaced_before_its_session_ends() {
    let builder = Milena::builder().set("broker.session.timeout.ms", 600_000);
    let mut cluster = builder.nodes(3).start().expect("started");
    create(&cluster, "t", 3).await;
    let topic = topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
    // Node 1 is the controller.
    let is_of_others = |leader: &NodeId| *leader != NodeId(1);
    let mut led =
        topic.partitions.iter().filter_map(|it| Some((it.index.0, it.leader.filter(is_of_others)?)));
    let (partition, leader) = led.next().expect("each node leads one");
    let producer = producer(client(&cluster));
    assert_eq!(soon("the first record", send(&producer, partition)).await, Some(Offset(0)));
    cluster.kill_node(leader.0).expect("it ran");
    assert_eq!(soon("the record for the new leader", send(&producer, partition)).await, Some(Offset(1)));
    // Its next process need not wait for the end of the session either.
    cluster.start_node(leader.0).expect("started");
    topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
}

#[tokio::test]
async fn a_broker_that_is_silent_holds_up_nobody_else() {
    let cluster = three();
    create(&cluster, "t", 3).await;
    let topic = topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
    let silent = cluster.node(2).expect("it runs").on(Api::ListOffsets).always().hold_answer();
    check_offsets_without(NodeId(2), &cluster, &topic).await;
    drop(silent);
}
