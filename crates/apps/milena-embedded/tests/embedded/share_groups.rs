//! Share consumers of the client library.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use milena_client::admin::{
    Admin, ConfigChange, ConfigOperation, ConfigResource, Effect, NewTopic, ResourceType,
};
use milena_client::consumer::{Consumer, ConsumerRecord};
use milena_client::producer::{Producer, ProducerRecord};
use milena_client::serialization::Plain;
use milena_client::share_consumer::{AcknowledgeType, ShareConsumer, ShareRecord};
use milena_embedded::{Builder, Milena};
use types::{ErrorCode, Offset, PartitionIndex, TopicPartition};

use crate::embedded::cluster::{create, is_in_sync, topic_when};

fn builder() -> Builder {
    Milena::builder()
        .set("offsets.topic.num.partitions", 1)
        .set("share.coordinator.state.topic.num.partitions", 1)
}

/// Writes the numbers below `count` to `t`, and lets the group `g` start at the first.
async fn fill(servers: &str, partitions: i32, count: i32) -> Admin {
    let producer = Producer::builder(servers).build().expect("valid");
    for number in 0..count {
        let (partition, value) = (Some(PartitionIndex(number % partitions)), number.to_string());
        drop(
            producer
                .send(ProducerRecord {
                    topic: "t",
                    partition,
                    value: Some(value.as_bytes()),
                    ..Default::default()
                })
                .await
                .expect("taken"),
        );
    }
    producer.close().await;
    let (admin, starts) = (
        Admin::builder(servers).build().expect("valid"),
        (0..partitions).map(|index| (TopicPartition::new("t", index), Offset(0))),
    );
    let altered = admin.alter_share_group_offsets("g", &starts.collect()).await.expect("answered");
    assert!(altered.values().all(Result::is_ok), "{altered:?}");
    admin
}

fn member(servers: &str, records_max: i32) -> ShareConsumer {
    let builder = ShareConsumer::builder(servers)
        .set("group.id", "g")
        .set("share.acknowledgement.mode", "explicit")
        .set("fetch.max.wait.ms", 50);
    let mut member = builder
        .set("share.acquire.mode", "record_limit")
        .set("max.poll.records", records_max)
        .build()
        .expect("valid");
    member.subscribe(["t"]);
    member
}

fn number(record: &ShareRecord) -> i32 {
    String::from_utf8_lossy(record.value.as_deref().expect("a value")).parse().expect("a number")
}

#[tokio::test]
async fn a_clean_stop_loses_and_doubles_nothing_and_a_rejected_record_is_a_dead_letter() {
    let node = builder().start().expect("started");
    let admin = fill(node.bootstrap(), 1, 6).await;
    let letters = NewTopic {
        name: "dlq.t".to_owned(),
        configs: [("errors.deadletterqueue.group.enable".to_owned(), "true".to_owned())].into(),
        ..Default::default()
    };
    admin.create_topics(&[letters], Effect::Apply).await.expect("answered");
    let change = ConfigChange {
        name: "errors.deadletterqueue.topic.name".to_owned(),
        operation: ConfigOperation::Set("dlq.t".to_owned()),
    };
    let changes = BTreeMap::from([(ConfigResource::new(ResourceType::Group, "g"), vec![change])]);
    admin.incremental_alter_configs(&changes, Effect::Apply).await.expect("answered");

    let mut first = member(node.bootstrap(), 4);
    let records = first.poll().await.expect("records");
    let kinds = [AcknowledgeType::Accept, AcknowledgeType::Reject, AcknowledgeType::Renew];
    records.iter().zip(kinds).for_each(|(record, kind)| first.acknowledge(record, kind).expect("it is held"));
    assert_eq!(first.commit().await, [(TopicPartition::new("t", 0), Ok(()))].into());
    let again = first.acknowledge(&records[0], AcknowledgeType::Accept);
    assert_eq!(again.expect_err("it is done").code(), Some(ErrorCode::InvalidRecordState));
    first.acknowledge(&records[2], AcknowledgeType::Accept).expect("it is still held");
    first.close().await.expect("acknowledged");

    let rest = member(node.bootstrap(), 4).poll().await.expect("records");
    assert_eq!(
        rest.iter().map(|it| (number(it), it.delivery_count)).collect::<Vec<_>>(),
        [(3, 2), (4, 1), (5, 1)]
    );

    let reader = Consumer::builder(node.bootstrap()).build().expect("valid");
    reader.assign_at([(TopicPartition::new("dlq.t", 0), Offset(0))]).expect("assigned");
    let letters: Vec<ConsumerRecord<String, String>> =
        reader.deserialize(&reader.poll().await.expect("a letter"), &Plain, &Plain).expect("text");
    assert!(
        letters[0].value.is_none()
            && letters[0].headers.contains(&(b"__dlq.errors.offset".to_vec(), Some(b"1".to_vec()))),
        "{letters:?}"
    );
}

#[tokio::test]
async fn what_was_confirmed_does_not_return_when_leaders_and_coordinators_move() {
    let mut cluster = builder().nodes(3).start().expect("started");
    create(&cluster, "t", 3).await;
    topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
    let admin = fill(cluster.bootstrap(), 3, 60).await;
    let (mut member, mut seen, mut confirmed) =
        (member(cluster.bootstrap(), 5), BTreeSet::new(), BTreeSet::new());
    let (mut stops, is_done) = (vec![3, 2], async || {
        admin
            .list_share_group_offsets("g")
            .await
            .is_ok_and(|all| all.into_values().all(|it| it.is_ok_and(|it| it.lag == Some(0))))
    });
    while seen.len() < 60 || !is_done().await {
        let Ok(records) = tokio::time::timeout(Duration::from_millis(200), member.poll()).await else {
            continue;
        };
        let records = records.expect("records");
        if let Some(node) = stops.pop_if(|_| !confirmed.is_empty()) {
            cluster.stop_node(node).await.expect("stopped");
            cluster.start_node(node).expect("started");
            topic_when(&cluster, "t", |topic| is_in_sync(topic, 3)).await;
        }
        for record in &records {
            assert!(!confirmed.contains(&number(record)), "{record:?} has returned");
            seen.insert(number(record));
            member.acknowledge(record, AcknowledgeType::Accept).expect("it is held");
        }
        let results = member.commit().await;
        confirmed.extend(records.iter().filter(|it| results[&it.partition].is_ok()).map(number));
    }
    assert!(stops.is_empty(), "nodes {stops:?} were not stopped");
}
