//! The offsets of a sink are committed only behind records that are delivered, filtered out, or skipped.

use embedded::{Api, ErrorCode};

use crate::cluster::{Cluster, DEAD_LETTERS};
use crate::scripted::{SINK, Verdict};
use crate::worker::{FILTER_AND_SKIP, Worker};

#[tokio::test]
async fn no_commit_passes_a_record_that_the_sink_has_not_delivered() {
    let mut cluster = Cluster::start().await;
    cluster.produce(&["a", "b", "c", "d", "e"].map(Some)).await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK]).await;

    let mut offer = cluster.tasks.offer(0).await;
    for (verdict, next, committed) in [
        (Verdict::Deliver, 1, 1),
        (Verdict::Leave, 1, 1),
        (Verdict::Buffer, 2, 1),
        (Verdict::Deliver, 3, 3),
        (Verdict::FailFlush, 4, 3),
    ] {
        let step = format!("after {verdict:?}, at the offset {next}");
        offer.answer(verdict);
        offer = cluster.tasks.offer(next).await;
        assert_eq!(worker.committed().await, Some(committed), "{step}");
    }
}

#[tokio::test]
async fn a_task_fails_at_a_rejected_record_and_starts_there_again() {
    let mut cluster = Cluster::start().await;
    cluster.produce(&["a", "bad", "c"].map(Some)).await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK]).await;

    cluster.tasks.offer(0).await.answer(Verdict::Deliver);
    cluster.tasks.offer(1).await.answer(Verdict::Reject("no such column"));
    let trace = cluster.failure("shop-0").await;
    assert!(trace.contains("no such column"), "{trace}");
    assert_eq!(worker.committed().await, Some(1));

    worker.restart_task().await;
    cluster.tasks.offer(1).await;
}

#[tokio::test]
async fn a_commit_passes_a_filtered_record_and_a_skipped_one_whose_dead_letter_is_acknowledged() {
    let mut cluster = Cluster::start().await;
    cluster.produce(&[None, Some("bad"), Some("worse")]).await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK, FILTER_AND_SKIP, &[("errors.deadletterqueue.topic.name", DEAD_LETTERS)]]).await;

    cluster.tasks.offer(1).await.answer(Verdict::Reject("no such column"));
    let offer = cluster.tasks.offer(2).await;
    assert_eq!(worker.committed().await, Some(2));
    assert_eq!(cluster.values(DEAD_LETTERS, 1).await, ["bad"]);

    cluster.refuse(Api::Produce, ErrorCode::TopicAuthorizationFailed);
    offer.answer(Verdict::Reject("no such column"));
    cluster.failure("shop-0").await;
    assert_eq!(worker.committed().await, Some(2), "the second record has no dead letter");
}
