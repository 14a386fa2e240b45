//! A record that Kafka refuses holds up only itself.

use client::admin::acls::{Acl, AclOperation, PatternType, PermissionType, ResourceType};
use client::admin::{Admin, Effect};
use client::producer::{Producer, ProducerRecord};
use connect_model::Record;
use connector::Commit;
use embedded::{Api, ErrorCode, Milena};

use crate::cluster::{Cluster, text};
use crate::patience::awaited;
use crate::scripted::{SINK, SOURCE, TOPIC, Verdict, record};
use crate::worker::{FILTER_AND_SKIP, Worker};

#[tokio::test]
async fn a_record_that_its_topic_refuses_holds_up_only_itself() {
    for support in ["disabled", "enabled"] {
        let mut cluster = Cluster::start().await;
        cluster.create("table", &[("cleanup.policy", "compact")]).await;
        let worker = Worker::start(&cluster, &[("exactly.once.source.support", support)]).await;
        worker.configure(&[SOURCE, FILTER_AND_SKIP]).await;
        let [mut task] = cluster.tasks.sources().await;

        let keyless = Record { topic: "table".into(), ..record("no key") };
        let astray = Record { partition: Some(-1), ..record("no partition") };
        let good = Record { topic: "table".into(), key: record("key").value, ..record("good") };
        let early = Record { timestamp_ms: Some(i64::MAX), value: record("early").value, ..good.clone() };
        let good = Record { timestamp_ms: Some(1), ..good };
        assert!(task.commit(vec![keyless, astray, early, good], 4).await);
        assert_eq!(cluster.values("table", 1).await, ["good"]);
        cluster.notice("dropped 3: a bad record").await;
    }
}

#[tokio::test]
async fn a_record_waits_for_each_new_partition() {
    let mut cluster = Cluster::start().await;
    let admin = Admin::new(cluster.node.client("test"));
    let worker = Worker::start(&cluster, &[("producer.max.block.ms", "1800000")]).await;
    worker.configure(&[SOURCE, FILTER_AND_SKIP]).await;
    let [mut task] = cluster.tasks.sources().await;
    for partition in [1, 2] {
        task.send(vec![Record { partition: Some(partition), ..record("early") }], 0, Commit::Later);
        let cause = format!("orders has no partition {partition}");
        cluster.find_status(|_, it| it.trace.as_ref().is_some_and(|trace| trace.contains(&cause))).await;
        admin.create_partitions(&[(TOPIC.into(), partition + 1)].into(), Effect::Apply).await.unwrap();
        assert!(task.commit(Vec::new(), partition.into()).await);
    }
    assert_eq!(worker.dropped("shop").await, 0);
}

#[tokio::test]
async fn a_record_is_skipped_if_its_partition_does_not_come() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SOURCE, FILTER_AND_SKIP, &[("producer.override.max.block.ms", "1")]]).await;
    let [mut task] = cluster.tasks.sources().await;
    assert!(task.commit(vec![Record { partition: Some(1), ..record("astray") }; 2], 2).await);
    assert_eq!(worker.dropped("shop").await, 2);
}

#[tokio::test]
async fn a_refused_timestamp_is_skipped_without_the_right_to_describe_the_topic() {
    for support in ["disabled", "enabled"] {
        let mut cluster =
            with_hidden_settings("recent", ("message.timestamp.before.max.ms", "86400000")).await;
        let worker = Worker::start(&cluster, &[("exactly.once.source.support", support)]).await;
        worker.configure(&[SOURCE, FILTER_AND_SKIP]).await;

        let now_ms = io::Clock::System.now_ms();
        let times = [("a", now_ms), ("old", 1), ("b", now_ms), ("early", i64::MAX), ("c", now_ms - 9)];
        let records = times.map(|(value, ms)| Record {
            topic: "recent".into(),
            timestamp_ms: Some(ms),
            ..record(value)
        });
        let mut restarts = 0;
        while !cluster.tasks.sources::<1>().await[0].commit(records.to_vec(), 5).await {
            restarts += 1;
            assert!(restarts <= 3, "the task learns nothing");
        }
        assert!(restarts > 0, "the worker has seen the settings");

        // Without a transaction, the first attempt can have written some of the good records.
        let mut values = Vec::new();
        let has_all = cluster.find("recent", |record| {
            values.push(text(record.value));
            values.concat().ends_with("abc").then_some(())
        });
        has_all.await;
        assert!(support == "disabled" || values.len() == 3, "{values:?}");
        assert!(worker.dropped("shop").await >= 2);
    }
}

#[tokio::test]
async fn a_task_fails_if_its_own_time_is_refused() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SOURCE, FILTER_AND_SKIP]).await;
    let _refusal = cluster.refuse(Api::Produce, ErrorCode::InvalidTimestamp);
    for _ in 0..2 {
        assert!(!cluster.tasks.sources::<1>().await[0].commit(vec![record("now")], 1).await);
    }
    assert!(cluster.failure("shop-0").await.contains("correct the clock"));
}

#[tokio::test]
async fn a_record_without_a_key_is_skipped_without_the_right_to_describe_the_topic() {
    for support in ["disabled", "enabled"] {
        let mut cluster = with_hidden_settings("table", ("cleanup.policy", "compact")).await;
        let worker = Worker::start(&cluster, &[("exactly.once.source.support", support)]).await;
        worker.configure(&[SOURCE, FILTER_AND_SKIP]).await;

        let keyless = Record { topic: "table".into(), ..record("no key") };
        let good = Record { topic: "table".into(), key: record("key").value, ..record("good") };
        let records = vec![keyless.clone(), keyless, good];
        assert!(!cluster.tasks.sources::<1>().await[0].commit(records.clone(), 3).await);
        assert!(cluster.tasks.sources::<1>().await[0].commit(records, 3).await);
        assert_eq!(cluster.values("table", 1).await, ["good"]);
        assert_eq!(worker.dropped("shop").await, 2);
    }
}

#[tokio::test]
async fn a_record_that_is_too_old_or_too_large_gets_a_dead_letter() {
    let mut cluster = Cluster::start().await;
    let limits = [("max.message.bytes", "2000"), ("message.timestamp.before.max.ms", "3600000")];
    cluster.create("narrow", &limits).await;
    let noise = |length| Vec::from_iter(hard_values::seeded(1).flat_map(u64::to_le_bytes).take(length));
    let values = [noise(1), vec![b'x'; 100_000], noise(1850), noise(3000)];
    let producer = Producer::builder(cluster.node.bootstrap()).build().unwrap();
    let timestamp = Some(io::Clock::System.now_ms() - 86_400_000);
    for value in &values {
        let old = ProducerRecord { topic: TOPIC, timestamp, value: Some(value), ..Default::default() };
        producer.send(old).await.unwrap().wait().await.unwrap();
    }
    let settings = [
        ("value.converter", "ByteArrayConverter"),
        ("errors.deadletterqueue.topic.name", "narrow"),
        ("errors.deadletterqueue.context.headers.enable", "true"),
    ];
    let worker = Worker::start(&cluster, &[("producer.max.request.size", "50000")]).await;
    worker.configure(&[SINK, FILTER_AND_SKIP, &settings]).await;

    for offset in 0..4 {
        cluster.tasks.offer(offset).await.answer(Verdict::Reject("no such column"));
    }
    let mut letters = Vec::new();
    let has_all = cluster.find("narrow", |letter| {
        let offset = letter.headers.iter().find(|header| header.key.ends_with(b".offset"));
        let is_copy = letter.value == Some(&values[letters.len()][..]);
        letters.push((is_copy, text(offset.map(|header| header.key))));
        (letters.len() == values.len()).then_some(())
    });
    has_all.await;
    let whole = (true, "__connect.errors.offset");
    let expected = [whole, whole, (true, ""), (false, "__connect.errors.omitted.offset")];
    assert_eq!(letters, expected.map(|(is_copy, header)| (is_copy, header.to_owned())));
    assert!(cluster.notice("dropped 1: a bad record, too large").await.contains("offset 3 of orders-0"));
}

/// A cluster whose users may only read and write this topic.
async fn with_hidden_settings(topic: &str, setting: (&str, &str)) -> Cluster {
    let node = Milena::builder()
        .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .set("allow.everyone.if.no.acl.found", true);
    let cluster = Cluster::start_with(node).await;
    cluster.create(topic, &[setting]).await;
    let admin = Admin::new(cluster.node.client("test"));
    let acls = [AclOperation::Read, AclOperation::Write].map(|operation| Acl {
        resource_type: ResourceType::Topic,
        pattern_type: PatternType::Literal,
        resource_name: topic.into(),
        principal: "User:*".into(),
        host: "*".into(),
        operation,
        permission_type: PermissionType::Allow,
    });
    assert!(admin.create_acls(&acls).await.expect("the node answers").values().all(Result::is_ok));
    let rights = async || {
        admin.authorized_operations_on_names(&[topic.to_owned()]).await.expect("the node answers")[topic]
    };
    awaited("the ACLs", async { while AclOperation::DescribeConfigs.is_in(rights().await) {} }).await;
    cluster
}
