//! Without a schema, no record passes a mask before its name has matched. The connector remembers the match.

use connect_model::topics::StatusRecord;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::scripted::{SINK, Verdict};
use crate::worker::{Worker, config};

const MASK: &[(&str, &str)] = &[
    ("value.converter", "JsonConverter"),
    ("value.converter.schemas.enable", "false"),
    ("transforms", "m"),
    ("transforms.m.type", "MaskField$Value"),
    ("transforms.m.fields", "phone"),
];

#[tokio::test]
async fn a_name_that_has_never_matched_fails_even_a_tolerant_task() {
    let cluster = Cluster::start().await;
    cluster.produce(&[Some(r#"{"mobile":"5"}"#)]).await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK, MASK, &[("errors.tolerance", "all")]]).await;
    let trace = cluster.failure("shop-0").await;
    assert!(trace.contains("the field phone") && trace.contains("If the field is optional"), "{trace}");
    assert_eq!(worker.committed().await, Some(0));
}

#[tokio::test]
async fn a_match_outlasts_the_task_but_not_the_connector() {
    let mut cluster = Cluster::start().await;
    cluster.produce(&[Some(r#"{"phone":"5"}"#), Some("{}")]).await;
    let worker = Worker::start(&cluster, &[]).await;
    worker.configure(&[SINK, MASK]).await;
    cluster.tasks.offer(0).await.answer(Verdict::Deliver);
    cluster.tasks.offer(1).await.answer(Verdict::Reject("no such column"));
    cluster.failure("shop-0").await;
    assert_eq!(worker.committed().await, Some(1));
    worker.restart_task().await;
    cluster.tasks.offer(1).await.answer(Verdict::Deliver);

    assert_eq!(worker.request("DELETE", "/connectors/shop", Value::Null).await.0, 204);
    let forgotten = StatusRecord::Fact { connector: "shop".into(), id: "m.phone".into(), holds: false };
    cluster
        .find("connect-status", |it| {
            StatusRecord::decode(it.key?, it.value).ok().filter(|it| *it == forgotten)
        })
        .await;
}

#[tokio::test]
async fn a_predicate_that_switches_a_mask_off_is_rejected() {
    let cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;
    let typo = [
        ("transforms.m.predicate", "p"),
        ("predicates", "p"),
        ("predicates.p.type", "TopicNameMatches"),
        ("predicates.p.pattern", "ordrs"),
    ];
    let (status, body) =
        worker.request("PUT", "/connectors/shop/config", json!(config(&[SINK, MASK, &typo]))).await;
    assert!(status == 400 && body.contains("predicates.p.pattern"), "{body}");
}
