//! What a task skips or loses shows in its status.

use client::admin::Admin;
use client::{Offset, TopicPartition};
use connect_model::topics::State;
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
async fn records_that_expire_before_the_first_delivery_fail_the_task() {
    let mut cluster = Cluster::start().await;
    cluster.produce(&["before the sink", "b", "c"].map(Some)).await;
    expire(&cluster, 1).await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK]).await;
    let offer = cluster.tasks.offer(1).await;
    assert_eq!(worker.committed().await, Some(1));

    offer.answer(Verdict::Reject("no such column"));
    cluster.failure("shop-0").await;
    expire(&cluster, 2).await;
    worker.restart_task().await;
    let is_expiry =
        |trace: &str| trace.contains("from offset 1 up to 2 expired") && trace.contains("auto.offset.reset");
    cluster
        .find_status(|_, status| {
            status.state == State::Failed && status.trace.as_deref().is_some_and(is_expiry)
        })
        .await;
    assert_eq!(worker.committed().await, Some(1));
}

#[tokio::test]
async fn a_sink_commits_its_start_in_a_partition_without_new_records() {
    let cluster = Cluster::start().await;
    cluster.produce(&[Some("before the sink")]).await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK, &[("consumer.override.auto.offset.reset", "latest")]]).await;
    awaited("the commit", async { while worker.committed().await.is_none() {} }).await;
    assert_eq!((worker.committed().await, worker.dropped("shop").await), (Some(1), 0));
}

#[tokio::test]
async fn a_sink_fails_for_expired_records_even_if_none_follows() {
    let cluster = Cluster::start().await;
    cluster.produce(&["a", "b", "c"].map(Some)).await;
    expire(&cluster, 3).await;
    let worker = sink_at(&cluster, 1, &[]).await;
    assert!(cluster.failure("shop-0").await.contains("from offset 1 up to 3 expired"));
    assert_eq!(worker.committed().await, Some(1));
}

#[tokio::test]
async fn a_sink_whose_offset_has_expired_with_its_records_fails_until_a_reset() {
    let mut cluster = Cluster::start().await;
    cluster.produce(&["a", "b", "c"].map(Some)).await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK]).await;
    cluster.tasks.offer(0).await.answer(Verdict::Reject("no such column"));
    cluster.failure("shop-0").await;
    let deleted = Admin::new(cluster.node.client("test")).delete_groups(&["connect-shop".to_owned()]).await;
    assert!(deleted.unwrap().values().all(Result::is_ok));
    expire(&cluster, 2).await;
    worker.restart_task().await;
    let is_expiry = |trace: &str| trace.contains("records before offset 2 may have expired unread");
    cluster.find_status(|_, status| status.trace.as_deref().is_some_and(is_expiry)).await;

    for (method, path) in [("PUT", "stop"), ("DELETE", "offsets"), ("PUT", "resume")] {
        let (status, body) = worker.request(method, &format!("/connectors/shop/{path}"), Value::Null).await;
        assert!(status < 300, "{body}");
    }
    cluster.tasks.offer(2).await.answer(Verdict::Deliver);
}

#[tokio::test]
async fn a_sink_with_auto_offset_reset_counts_expired_records() {
    let cluster = Cluster::start().await;
    cluster.produce(&["a", "b", "c"].map(Some)).await;
    expire(&cluster, 3).await;
    let _worker = sink_at(&cluster, 1, &[("consumer.override.auto.offset.reset", "earliest")]).await;
    assert_eq!(
        cluster.notice("").await,
        "dropped 2: offsets that expired before the sink read them (last: orders-0, reset from 1 to 3)"
    );
}

#[tokio::test]
async fn a_sink_says_that_its_offset_was_behind_the_end() {
    let cluster = Cluster::start().await;
    cluster.produce(&[Some("a")]).await;
    let _worker = sink_at(&cluster, 9, &[]).await;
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
    assert_eq!(worker.dropped("copy").await, 0);
}

async fn expire(cluster: &Cluster, before: i64) {
    let offsets = [(TopicPartition::new(TOPIC, 0), Some(Offset(before)))].into();
    Admin::new(cluster.node.client("test")).delete_records(&offsets).await.expect("the node answers");
}

/// Starts a worker with a sink that has this committed offset.
async fn sink_at(cluster: &Cluster, offset: i64, more: &[(&str, &str)]) -> Worker {
    let worker = Worker::start(cluster, &[("offset.flush.interval.ms", "100")]).await;
    let entry = json!({ "partition": { "kafka_topic": TOPIC, "kafka_partition": 0 }, "offset": { "kafka_offset": offset } });
    let stopped = json!({ "name": "shop", "config": config(&[SINK, more]), "initial_state": "STOPPED" });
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

#[tokio::test]
async fn a_sink_creates_no_topic_but_names_it_and_waits_for_it() {
    let mut cluster = Cluster::start().await;
    let admin = Admin::new(cluster.node.client("test"));
    admin.delete_topics(&[TOPIC.to_owned()]).await.unwrap();
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK]).await;
    cluster.notice("the topic orders: not found").await;
    assert!(admin.list_topics().await.unwrap().iter().all(|topic| topic.name != TOPIC));

    cluster.create(TOPIC, &[]).await;
    cluster.produce(&[Some("a")]).await;
    cluster.tasks.offer(0).await.answer(Verdict::Deliver);
}
