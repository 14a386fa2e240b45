//! What a task skips or loses shows in its status.

use client::admin::{Admin, NewTopic};
use client::producer::{Producer, ProducerRecord};
use client::{Offset, TopicPartition};
use connect_model::Record;
use connector::clients::create_missing;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::patience::awaited;
use crate::scripted::{SINK, SOURCE, TOPIC, Verdict, record};
use crate::worker::{FILTER_AND_SKIP, Worker, config};

#[tokio::test]
async fn every_worker_shows_what_a_task_has_skipped() {
    let mut cluster = Cluster::start().await;
    cluster.produce(&[None, Some("bad")]).await;
    let workers = [Worker::start(&cluster, &[]).await, Worker::start(&cluster, &[]).await];
    workers[0].configure(&[SINK, FILTER_AND_SKIP]).await;

    cluster.tasks.offer(1).await.answer(Verdict::Reject("no such column"));
    let notice = cluster.notice("dropped 1: a bad record, skipped").await;
    assert!(notice.contains("offset 1 of orders-0") && notice.contains("no such column"), "{notice}");
    for worker in &workers {
        let mut status = Value::Null;
        // A request waits only some seconds for the status topic.
        awaited("the notice in the REST API", async {
            while status["tasks"][0]["notices"] != json!([notice]) {
                status = worker.get("/connectors/shop/status").await;
            }
        })
        .await;
        assert_eq!([status["tasks"][0].get("trace"), status["connector"].get("notices")], [None, None]);
    }
}

#[tokio::test]
async fn a_record_that_its_topic_refuses_holds_up_only_itself() {
    for support in ["disabled", "enabled"] {
        let mut cluster = Cluster::start().await;
        let configs = [("cleanup.policy".to_owned(), "compact".to_owned())].into();
        let topic = NewTopic { name: "table".into(), configs, ..NewTopic::default() };
        create_missing(&Admin::new(cluster.node.client("test")), &topic).await.unwrap();
        let worker = Worker::start(&cluster, &[("exactly.once.source.support", support)]).await;
        worker.configure(&[SOURCE, FILTER_AND_SKIP]).await;
        let [mut task] = cluster.tasks.sources().await;

        let keyless = Record { topic: "table".into(), ..record("no key") };
        let astray = Record { partition: Some(1), ..record("no partition") };
        let good = Record { topic: "table".into(), key: record("key").value, ..record("good") };
        let early = Record { timestamp_ms: Some(i64::MAX), value: record("early").value, ..good.clone() };
        let good = Record { timestamp_ms: Some(1), ..good };
        assert!(task.commit(vec![keyless, astray, early, good], 4).await);
        assert_eq!(cluster.values("table", 1).await, ["good"]);
        cluster.notice("dropped 3: a bad record").await;
    }
}

#[tokio::test]
async fn a_dead_letter_that_is_too_old_or_too_large_does_not_stop_its_sink() {
    let mut cluster = Cluster::start().await;
    let limits = [("max.message.bytes", "2000"), ("message.timestamp.before.max.ms", "3600000")];
    let configs = limits.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    let topic = NewTopic { name: "narrow".into(), configs, ..NewTopic::default() };
    create_missing(&Admin::new(cluster.node.client("test")), &topic).await.unwrap();
    let values = [3000, 1900, 1].map(|length| "x".repeat(length));
    let producer = Producer::builder(cluster.node.bootstrap()).build().unwrap();
    let timestamp = Some(io::Clock::System.now_ms() - 86_400_000);
    for value in &values {
        let old =
            ProducerRecord { topic: TOPIC, timestamp, value: Some(value.as_bytes()), ..Default::default() };
        producer.send(old).await.unwrap().wait().await.unwrap();
    }
    let letters = [
        ("errors.deadletterqueue.topic.name", "narrow"),
        ("errors.deadletterqueue.context.headers.enable", "true"),
    ];
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK, FILTER_AND_SKIP, &letters]).await;

    for offset in 0..3 {
        cluster.tasks.offer(offset).await.answer(Verdict::Reject("no such column"));
    }
    assert_eq!(cluster.values("narrow", 2).await, values[1..]);
    assert!(cluster.notice("dropped 1: a bad record, too large").await.contains("offset 0 of orders-0"));
}

#[tokio::test]
async fn a_sink_counts_expired_records_even_if_none_follows() {
    let cluster = Cluster::start().await;
    cluster.produce(&["a", "b", "c"].map(Some)).await;
    let all = [(TopicPartition::new(TOPIC, 0), Some(Offset(3)))].into();
    Admin::new(cluster.node.client("test")).delete_records(&all).await.unwrap();
    let _worker = sink_at(&cluster, 1).await;
    assert_eq!(
        cluster.notice("").await,
        "dropped 2: offsets that expired before the sink read them (last: orders-0, reset from 1 to 3)"
    );
}

#[tokio::test]
async fn a_sink_says_that_its_offset_was_behind_the_end() {
    let cluster = Cluster::start().await;
    cluster.produce(&[Some("a")]).await;
    let _worker = sink_at(&cluster, 9).await;
    assert!(cluster.notice("orders-0").await.contains("reset from 9 to 0"));
}

#[tokio::test]
async fn transactions_are_no_gaps() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(
        &cluster,
        &[("exactly.once.source.support", "enabled"), ("consumer.max.poll.records", "1")],
    )
    .await;
    worker.configure(&[SOURCE]).await;
    assert_eq!(worker.request("PUT", "/connectors/copy/config", json!(config(&[SINK]))).await.0, 201);
    let [mut source] = cluster.tasks.sources().await;
    for first in [0, 3] {
        assert!(source.commit(vec![record("a"), record("b")], first).await);
        for offset in [first, first + 1] {
            cluster.tasks.offer(offset).await.answer(Verdict::Deliver);
        }
    }
    let page = worker.request("GET", "/metrics", Value::Null).await.1;
    assert!(page.contains(r#"task_dropped_total{connector="copy",task="0"} 0"#), "{page}");
}

/// Starts a worker with a sink that has this committed offset.
async fn sink_at(cluster: &Cluster, offset: i64) -> Worker {
    let worker = Worker::start(cluster, &[("offset.flush.interval.ms", "100")]).await;
    let entry = json!({ "partition": { "kafka_topic": TOPIC, "kafka_partition": 0 }, "offset": { "kafka_offset": offset } });
    let stopped = json!({ "name": "shop", "config": config(&[SINK]), "initial_state": "STOPPED" });
    for (method, path, body) in [
        ("POST", "/connectors", stopped),
        ("PATCH", "/connectors/shop/offsets", json!({ "offsets": [entry] })),
        ("PUT", "/connectors/shop/resume", Value::Null),
    ] {
        let (status, answer) = worker.request(method, path, body).await;
        assert!(status < 300, "{answer}");
    }
    worker
}
