//! With exactly once, a task reads its offsets after all earlier producers of its partitions are fenced.
//!
//! The tests play a zombie: a task on a worker that has lost its group, and still writes. The node delays the fencing, and the zombie
//! commits meanwhile. A task that had read its offsets earlier would miss that commit, and repeat its records.

use client::producer::{ProducerConfig, ProducerRecord, Transaction, TransactionalProducer};
use connect_model::topics::offsets::{encode_key, encode_value};
use connector::writer::producer_on;
use embedded::{Api, ErrorCode};

use crate::cluster::Cluster;
use crate::patience::{PATIENCE, awaited};
use crate::scripted::{SOURCE, TOPIC, offset, partition, record};
use crate::worker::{Keys, Worker};

const EXACTLY_ONCE: Keys<'_> = &[("exactly.once.source.support", "enabled")];

#[tokio::test]
async fn a_task_fences_its_predecessor_before_it_reads_offsets() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, EXACTLY_ONCE).await;
    let zombie = zombie(&cluster, 0).await;
    replace_by_one_task(&mut cluster, &worker, zombie).await;
}

#[tokio::test]
async fn a_task_that_a_new_plan_lacks_is_fenced_before_another_reads_offsets() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, EXACTLY_ONCE).await;
    worker.configure(&[SOURCE, &[("tasks.max", "2")]]).await;
    cluster.tasks.sources::<2>().await;
    let zombie = zombie(&cluster, 1).await;
    replace_by_one_task(&mut cluster, &worker, zombie).await;
}

/// Configures `shop` with one task, and checks that this task continues exactly after the last commit of the zombie.
async fn replace_by_one_task(cluster: &mut Cluster, worker: &Worker, mut zombie: TransactionalProducer) {
    let delay = cluster.refuse(Api::InitProducerId, ErrorCode::CoordinatorLoadInProgress);
    worker.configure(&[SOURCE]).await;
    awaited("an attempt to fence", delay.struck()).await;
    write(&mut zombie, "a", 1).await.commit().await.expect("the zombie is not fenced yet");
    let unfinished = write(&mut zombie, "b of the zombie", 2).await;
    delay.lift();

    let [mut task] = cluster.tasks.sources().await;
    assert_eq!(task.position, Some(1), "the task starts at the last commit of the zombie");
    assert!(unfinished.commit().await.is_err(), "the zombie is fenced");
    assert!(task.commit(vec![record("b")], 2).await);
    assert_eq!(cluster.values(TOPIC, 2).await, ["a", "b"]);
}

/// A producer with the transactional id of a task.
async fn zombie(cluster: &Cluster, task: u32) -> TransactionalProducer {
    let config = ProducerConfig {
        transactional_id: Some(format!("connect-cluster-shop-{task}")),
        // The timeout of a transaction also fences its producer, and must not do the worker's job.
        transaction_timeout: 2 * PATIENCE,
        ..ProducerConfig::default()
    };
    let producer = producer_on(cluster.node.client("zombie"), config);
    producer.init_transactions().await.map_err(|failed| failed.error).expect("the zombie gets its id")
}

/// Writes a record and its offset, and leaves the transaction open.
async fn write<'a>(zombie: &'a mut TransactionalProducer, value: &str, position: i64) -> Transaction<'a> {
    let key = encode_key("shop", Some(&partition())).expect("the partition is flat");
    let offset = encode_value(&offset(position)).expect("the offset is flat");
    let transaction = zombie.begin().await.expect("the transaction begins");
    for (topic, value) in [(TOPIC, value.as_bytes()), ("connect-offsets", &offset)] {
        let record = ProducerRecord { topic, key: Some(&key), value: Some(value), ..Default::default() };
        let delivery = transaction.send(record).await.expect("the record is taken");
        delivery.wait().await.expect("the record is acknowledged");
    }
    transaction
}
