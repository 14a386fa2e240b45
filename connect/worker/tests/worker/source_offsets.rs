//! The offsets of a source are committed only behind records that are acknowledged, filtered out, or skipped.

use connect_model::{Data, Record};
use connector::Commit;
use embedded::{Api, ErrorCode};

use crate::cluster::Cluster;
use crate::scripted::{SOURCE, TOPIC, record};
use crate::worker::{FILTER_AND_SKIP, Worker};

#[tokio::test]
async fn no_commit_passes_a_record_that_the_broker_has_not_acknowledged() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;
    // A missing right is no fault of the record, so even this connector must not skip it.
    worker.configure(&[SOURCE, FILTER_AND_SKIP]).await;
    let [mut task] = cluster.tasks.sources().await;
    assert!(task.commit(vec![record("a")], 1).await);

    let refusal = cluster.refuse(Api::Produce, ErrorCode::TopicAuthorizationFailed);
    assert!(!task.commit(vec![record("b")], 2).await, "a lost record is confirmed to the source");
    cluster.failure("shop-0").await;
    assert_eq!(worker.committed().await, Some(1));

    refusal.lift();
    worker.restart_task().await;
    let [mut task] = cluster.tasks.sources().await;
    assert_eq!(task.position, Some(1));
    assert!(task.commit(vec![record("b")], 2).await);
    assert_eq!(cluster.values(TOPIC, 2).await, ["a", "b"]);
}

#[tokio::test]
async fn a_bad_record_leaves_the_offset_behind_the_batch_before_it() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SOURCE]).await;
    let [mut task] = cluster.tasks.sources().await;

    task.send(vec![record("a")], 1, Commit::Later);
    assert!(!task.commit(vec![record("b"), bad_record()], 3).await);
    cluster.failure("shop-0").await;
    assert_eq!(worker.committed().await, Some(1));
    assert_eq!(cluster.values(TOPIC, 1).await, ["a"]);
}

#[tokio::test]
async fn a_commit_passes_records_that_are_filtered_out_or_skipped() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SOURCE, FILTER_AND_SKIP]).await;
    let [mut task] = cluster.tasks.sources().await;

    let tombstone = Record { value: Data::default(), ..record("") };
    assert!(task.commit(vec![tombstone, bad_record()], 2).await);
    assert_eq!(worker.committed().await, Some(2));
    assert!(task.commit(vec![record("a")], 3).await);
    assert_eq!(cluster.values(TOPIC, 1).await, ["a"]);
}

#[tokio::test]
async fn the_topic_of_a_connector_has_precedence_over_that_of_the_workers() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;
    let own_topic = [SOURCE, &[("offsets.storage.topic", "shop-offsets")]];
    worker.configure(&own_topic).await;
    let [mut task] = cluster.tasks.sources().await;
    assert!(task.commit(vec![record("a")], 1).await);
    drop(task);

    worker.configure(&[SOURCE]).await;
    let [mut task] = cluster.tasks.sources().await;
    assert_eq!(task.position, Some(1), "the topic of the workers has a copy");
    assert!(task.commit(vec![record("b")], 2).await);
    drop(task);

    worker.configure(&own_topic).await;
    let [task] = cluster.tasks.sources().await;
    assert_eq!(task.position, Some(1));
}

fn bad_record() -> Record {
    Record { topic: "no topic has this name".into(), ..record("bad") }
}
