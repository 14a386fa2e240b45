//! A topic that is not read yet, has wrong settings, or loses records.

use std::collections::BTreeMap;

use client::admin::{ConfigChange, ConfigOperation, ConfigResource, Effect, ResourceType};
use embedded::Api;
use types::{ErrorCode, PartitionIndex, TopicPartition};

use super::*;

#[tokio::test]
async fn nothing_is_answered_before_the_topic_is_read() {
    let broker = broker();
    create_topic(broker.client("test"), 1, "compact").await;
    intrude_schema(broker.bootstrap(), "a", 1, "int").await;
    let rule = broker.on(Api::Fetch).always().answer_with(ErrorCode::NotLeaderOrFollower);
    let node =
        Node::with(broker.bootstrap(), |setup| setup.settings.request_time = Duration::from_millis(50));
    rule.struck().await;
    node.play("GET / => 50001 …still being read…\nGET /subjects => 50001 …").await;
    rule.lift();
    node.until("GET /subjects", r#"["a"]"#).await;
}

#[tokio::test]
async fn while_the_topic_has_no_leader_only_an_unknown_schema_is_a_failure() {
    let broker = broker();
    let node =
        Node::with(broker.bootstrap(), |setup| setup.settings.catch_up_time = Duration::from_millis(20));
    node.play(r#"POST /subjects/a/versions {"schema":`"int"`} => {"id":1}"#).await;
    let _rule = broker.on(Api::ListOffsets).always().answer_with(ErrorCode::NotLeaderOrFollower);
    let script = "
        GET /config/a => 40408 …
        GET /mode/a => 40409 …
        GET /subjects/b/versions => 40401 …
        GET /schemas/ids/2 => 50001 …
        ";
    node.play(script).await;
}

#[tokio::test]
async fn a_topic_with_several_partitions_is_refused() {
    let broker = broker();
    create_topic(broker.client("test"), 2, "compact").await;
    Node::start(broker.bootstrap()).play("GET /subjects => 50001 …2 partitions…").await;
}

#[tokio::test]
async fn a_topic_whose_records_expire_or_have_expired_is_refused() {
    let broker = broker();
    create_topic(broker.client("test"), 1, "compact,delete").await;
    intrude_schema(broker.bootstrap(), "a", 1, "int").await;
    let node = Node::start(broker.bootstrap());
    node.play("GET /subjects => 50001 …cleanup.policy=compact,delete…").await;

    let admin = Admin::new(broker.client("test"));
    admin
        .delete_records(&BTreeMap::from([(TopicPartition::new("_schemas", PartitionIndex(0)), None)]))
        .await
        .unwrap();
    let change = ConfigChange {
        name: "cleanup.policy".to_owned(),
        operation: ConfigOperation::Set("compact".to_owned()),
    };
    let changes = BTreeMap::from([(ConfigResource::new(ResourceType::Topic, "_schemas"), vec![change])]);
    admin.incremental_alter_configs(&changes, Effect::Apply).await.unwrap();
    node.until("GET /subjects", "50001 …before offset 1 were deleted…").await;
    let accepting = Node::with(broker.bootstrap(), |setup| setup.settings.skips_validation = true);
    accepting.play("GET /subjects => []").await;
}

const FROZEN: &str = r#"
    GET /schemas/ids/1/schema => "int"
    GET /config/a => 40408 …
    GET /schemas/ids/2 => 50001 …
    POST /subjects/b/versions {"schema":`"long"`} => 50001 …
    "#;

#[tokio::test]
async fn the_schemas_of_a_deleted_topic_can_be_moved_to_a_new_node() {
    let broker = broker();
    let node = Node::start(broker.bootstrap());
    node.play(r#"POST /subjects/a/versions {"schema":`"int"`} => {"id":1}"#).await;
    Admin::new(broker.client("test")).delete_topics(&["_schemas".to_owned()]).await.unwrap();
    node.until("GET /milena/status", r#"{…"fault":"_schemas was deleted…}"#).await;
    node.play(FROZEN).await;

    let new = Node::start(broker.bootstrap());
    new.until(r#"PUT /mode {"mode":"IMPORT"}"#, r#"{"mode":"IMPORT"}"#).await;
    let exported = node.ask("GET /subjects/a/versions/1").await;
    new.play(&format!(r#"POST /subjects/a/versions {exported} => {{"id":1}}"#)).await;
    node.play(FROZEN).await;
}

#[tokio::test]
async fn a_truncated_topic_stops_the_writes() {
    let directory = tempfile::tempdir().unwrap();
    let cluster = Milena::builder().set("offsets.topic.num.partitions", 1).nodes(1);
    let mut cluster = cluster.data_dir(&directory).start().unwrap();
    let node = Node::start(cluster.bootstrap());
    node.play(r#"POST /subjects/a/versions {"schema":`"int"`} => {"id":1}"#).await;
    cluster.kill_node(1).unwrap();
    std::fs::write(directory.path().join("node-1/_schemas-0/00000000000000000000.log"), "").unwrap();
    cluster.start_node(1).unwrap();
    node.until("GET /milena/status", r#"{…"fault":"_schemas was truncated…}"#).await;
    node.play(FROZEN).await;
}

#[tokio::test]
async fn a_position_outside_of_the_topic_stops_the_writes() {
    let broker = broker();
    create_topic(broker.client("test"), 1, "compact,delete").await;
    let node = Node::with(broker.bootstrap(), |setup| setup.settings.skips_validation = true);
    node.play(r#"POST /subjects/a/versions {"schema":`"int"`} => {"id":1}"#).await;
    // The start of the topic passes the reader while it cannot fetch.
    let rule = broker.on(Api::Fetch).always().answer_with(ErrorCode::NotLeaderOrFollower);
    rule.struck().await;
    intrude_schema(broker.bootstrap(), "c", 2, "string").await;
    let all = BTreeMap::from([(TopicPartition::new("_schemas", PartitionIndex(0)), None)]);
    Admin::new(broker.client("test")).delete_records(&all).await.unwrap();
    rule.lift();
    node.until("GET /milena/status", r#"{…"fault":"_schemas was truncated…}"#).await;
    node.play(FROZEN).await;
}
