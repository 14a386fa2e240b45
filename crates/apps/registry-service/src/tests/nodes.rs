//! Several nodes of one registry.

use super::*;

pub(super) fn follower(bootstrap: &str) -> Node {
    Node::with(bootstrap, |setup| setup.settings.is_eligible = false)
}

#[tokio::test]
async fn a_follower_forwards_writes_once_and_serves_reads_without_a_leader() {
    let broker = broker();
    let leader = Node::start(broker.bootstrap());
    leader.play(r#"POST /subjects/a/versions {"schema":`"int"`} => {"id":1}"#).await;
    let follower = follower(broker.bootstrap());
    follower
        .play(
            r#"
        GET /subjects => ["a"]
        POST /subjects/a/versions {"schema":`"long"`} => {"id":2}
        GET /subjects/a/versions => [1,2]
        POST /subjects/a/versions {"schema":`"string"`} => 409 …
        DELETE /subjects/a/versions/latest => 2
        DELETE /contexts/.none => 204
        "#,
        )
        .await;
    follower.play_with(&[("x-forward", "true")], "DELETE /subjects/a => 50004 …").await;

    leader.stop().await;
    follower
        .play(
            r#"
        DELETE /subjects/a => 50004 …leader.eligibility…
        POST /subjects/a/versions {"schema":`"int"`} => {"id":1}
        "#,
        )
        .await;
    let _next = Node::start(broker.bootstrap());
    follower.until(r#"POST /subjects/b/versions {"schema":`"string"`}"#, r#"{"id":3}"#).await;
}

#[tokio::test]
async fn a_node_with_the_loopback_url_of_the_leader_says_so_and_stops_nobody() {
    let broker = broker();
    let first = Node::start(broker.bootstrap());
    first.play("PUT /config {} => {}").await;
    let port = HttpAddress::parse(&first.url).unwrap().port;
    let second = Node::with(broker.bootstrap(), |setup| setup.port = port);
    second.play("PUT /config {} => 50004 …the same URL…").await;
    first.play("PUT /config {} => {}").await;
}

#[tokio::test]
async fn the_topic_gets_replicas_on_brokers_that_start_later() {
    let mut cluster = Milena::builder().set("offsets.topic.num.partitions", 1).nodes(3).start().unwrap();
    for id in [2, 3] {
        cluster.stop_node(id).await.unwrap();
    }
    let admin = Admin::new(cluster.client("test"));
    until(async || {
        admin.describe_cluster(client::admin::FencedBrokers::Excluded).await.unwrap().nodes.len() == 1
    })
    .await;
    let node = Node::start(cluster.bootstrap());
    node.play("GET /subjects => []").await;
    let has_replicas = async |count: usize| {
        let topics = admin.describe_topics(&["_schemas".to_owned()]).await.unwrap();
        topics["_schemas"].as_ref().is_ok_and(|topic| topic.partitions[0].in_sync_replicas.len() == count)
    };
    assert!(has_replicas(1).await);
    for id in [2, 3] {
        cluster.start_node(id).unwrap();
    }
    until(async || has_replicas(3).await).await;
    node.play(r#"POST /subjects/a/versions {"schema":`"int"`} => {"id":1}"#).await;
}

#[tokio::test]
async fn each_node_has_a_page_of_metrics() {
    let broker = broker();
    create_topic(broker.client("test"), 1, "compact").await;
    for (subject, id, primitive) in
        [("a", 1, "int"), ("b", 1, "int"), ("c", 1, "long"), (":.lab:a", 1, "int")]
    {
        intrude_schema(broker.bootstrap(), subject, id, primitive).await;
    }
    intrude(broker.bootstrap(), "no JSON", None).await;
    let values = async |node: &Node| {
        let page = node.ask_with(&[("accept", "text/plain")], "GET /metrics").await;
        Vec::from_iter(page.lines().filter_map(|line| line.strip_prefix("milena_registry_"))).join(", ")
    };
    let follower = follower(broker.bootstrap());
    follower.play("PUT /config {} => 50004 …\nGET /nothing => 404 …\nGET /mode/a => 40409 …").await;
    assert_eq!(
        values(&follower).await,
        "anomalies_total 2, conflicts 1, has_leader 0, is_leader 0, offset 5, requests_total{status=\"2xx\"} 0, \
         requests_total{status=\"4xx\"} 2, requests_total{status=\"5xx\"} 1, schemas 2, subjects 3, topic_fault 0"
    );
    let leader = Node::start(broker.bootstrap());
    until(async || values(&leader).await.contains("has_leader 1, is_leader 1")).await;
    until(async || values(&follower).await.contains("has_leader 1, is_leader 0")).await;
}

#[tokio::test]
async fn a_leader_and_a_follower_each_report_once_that_they_are_ready() {
    use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
    static REPORTS: AtomicUsize = AtomicUsize::new(0);
    let broker = broker();
    let start =
        || Node::with(broker.bootstrap(), |setup| setup.on_ready = || _ = REPORTS.fetch_add(1, SeqCst));
    let first = start();
    until(async || REPORTS.load(SeqCst) == 1).await;
    let second = start();
    until(async || REPORTS.load(SeqCst) == 2).await;

    first.stop().await;
    second.until(r#"POST /subjects/a/versions {"schema":`"int"`}"#, r#"{"id":1}"#).await;
    assert_eq!(REPORTS.load(SeqCst), 2, "a new role is not reported");
}
