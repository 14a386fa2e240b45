//! The topics that the worker creates for change events.

use client::admin::{Admin, ConfigResource, ResourceType};
use connect_model::{Data, Record, Schema, Type};

use crate::cluster::Cluster;
use crate::scripted::{SOURCE, TOPIC, record};
use crate::worker::Worker;

#[tokio::test]
async fn the_snapshot_of_a_table_does_not_expire_unless_the_user_says_so() {
    let mut cluster = Cluster::start().await;
    // A consumer has made the brokers create the first topic. The others have a retention of their own, or a record.
    cluster.create("subscribed", &[]).await;
    cluster.create("prepared", &[("retention.ms", "3600000")]).await;
    cluster.produce(&[Some("earlier")]).await;
    let worker = Worker::start(&cluster, &[]).await;
    let rule = [
        ("topic.creation.groups", "own"),
        ("topic.creation.own.include", "chosen"),
        ("topic.creation.own.retention.ms", "7200000"),
    ];
    worker.configure(&[SOURCE, &rule]).await;
    let change = |topic: &str, key: Data| Record {
        topic: topic.into(),
        key,
        value: Data::new(Schema::from(Type::String).named("shop.Envelope"), "row"),
        ..Record::default()
    };
    let key = Data::new(Type::String, "7");
    let plain = Record { topic: "plain".into(), key: key.clone(), ..record("a") };
    let existing = ["subscribed", "prepared", TOPIC].map(|topic| change(topic, key.clone()));
    let mut records =
        vec![change("keyed", key.clone()), change("keyless", Data::default()), change("chosen", key), plain];
    records.extend(existing);
    let [mut source] = cluster.tasks.sources().await;
    assert!(source.commit(records, 1).await);

    let admin = Admin::new(cluster.node.client("test"));
    for (topic, expected) in [
        ("keyed", ["compact", "604800000"]),
        ("subscribed", ["compact", "604800000"]),
        ("prepared", ["delete", "3600000"]),
        (TOPIC, ["delete", "604800000"]),
        ("keyless", ["delete", "-1"]),
        ("chosen", ["delete", "7200000"]),
        ("plain", ["delete", "604800000"]),
    ] {
        let described = admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, topic)]).await;
        let entries = described.unwrap().into_values().next().unwrap().unwrap();
        let value =
            |key: &str| entries.iter().find(|entry| entry.name == key).unwrap().value.clone().unwrap();
        assert_eq!(["cleanup.policy", "retention.ms"].map(value), expected, "{topic}");
    }
}
