//! How far the panic or the end of a task of the runtime reaches.

use std::pin::pin;

use client::admin::Admin;
use client::producer::ProducerConfig;
use connect_model::topics::Encoded;
use connector::writer::{producer_on, write_all};
use serde_json::json;

use crate::cluster::Cluster;
use crate::scripted::{SOURCE, record};
use crate::worker::{Worker, config};

#[tokio::test]
async fn a_panic_of_a_job_fails_only_this_job() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SOURCE, &[("tasks.max", "2")]]).await;
    let [panicking, mut other] = cluster.tasks.sources().await;

    panicking.panic("no such column");
    let trace = cluster.failure("shop-0").await;
    assert!(trace.contains("no such column"), "{trace}");
    assert!(other.commit(vec![record("a")], 1).await);

    worker.restart_task().await;
    let [restarted] = cluster.tasks.sources().await;
    assert_eq!(restarted.number, 0);
}

#[tokio::test]
async fn a_panic_of_a_request_gets_500_and_changes_nothing() {
    let cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;

    let settings = json!(config(&[SOURCE, &[("validation", "panic")]]));
    assert_eq!(worker.request("PUT", "/connectors/shop/config", settings).await.0, 500);
    assert_eq!(worker.get("/connectors").await, json!([]));
    worker.configure(&[SOURCE]).await;
}

/// No input makes a reader panic, but the worker treats every end of a reader alike.
#[tokio::test]
async fn the_end_of_a_reader_ends_the_worker_with_an_error() {
    let cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;

    let topic = "connect-offsets";
    let deleted = Admin::new(cluster.node.client("test")).delete_topics(&[topic.into()]).await.unwrap();
    assert_eq!(deleted[topic], Ok(()));
    // A producer creates the topic again, and the reader ends at a record of that topic. The first records may still meet the old one.
    let producer = producer_on(cluster.node.client("test"), ProducerConfig::default());
    let records = [Encoded { key: Vec::new(), value: None }];
    let mut end = pin!(worker.end());
    let failure = loop {
        tokio::select! {
            biased;
            ended = &mut end => break ended.unwrap_err(),
            _ = write_all(&producer, topic, &records) => {}
        }
    };
    assert_eq!(failure.code(), "worker-failed");
    assert!(failure.to_string().contains(topic), "{failure}");
}
