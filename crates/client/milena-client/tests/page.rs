//! The programs in docs/client.md and docs/share-groups.md are the examples of this crate, and work with a node.

#[path = "../examples/bills.rs"]
#[allow(dead_code, reason = "the test calls what `main` calls")]
mod bills;
#[path = "../examples/jobs.rs"]
#[allow(dead_code, reason = "the test calls what `main` calls")]
mod jobs;
#[path = "../examples/typed_orders.rs"]
#[allow(dead_code, reason = "the test calls what `main` calls")]
mod orders;

use std::collections::BTreeMap;

use embedded::Milena;
use milena_client::admin::{Admin, OffsetSpec};
use milena_client::consumer::IsolationLevel;
use milena_client::producer::{Producer, ProducerRecord};
use milena_client::share_consumer::ShareConsumer;
use milena_client::{Offset, TopicPartition};

const PAGES: &str =
    concat!(include_str!("../../../../docs/client.md"), include_str!("../../../../docs/share-groups.md"));

#[test]
fn the_pages_show_the_examples_as_they_are() {
    let blocks = PAGES.split("```rust\n").skip(1).map(|rest| rest.split("```").next().unwrap_or_default());
    let examples = [
        include_str!("../examples/typed_orders.rs"),
        include_str!("../examples/bills.rs"),
        include_str!("../examples/jobs.rs"),
    ];
    assert_eq!(blocks.collect::<Vec<_>>(), examples);
}

#[tokio::test]
async fn the_examples_write_read_and_commit() {
    let node = Milena::builder().start().expect("a node starts");
    orders::write_and_read(node.bootstrap()).await.expect("a record is written and read");

    let (consumer, mut producer) = bills::start(node.bootstrap()).await.expect("the producer has its id");
    bills::bill_next_orders(&consumer, &mut producer).await.expect("the transaction is committed");
    let bills = TopicPartition::new("bills", 0);
    let end = BTreeMap::from([(bills.clone(), OffsetSpec::Latest)]);
    let admin = Admin::builder(node.bootstrap()).build().expect("an address");
    let mut ends = admin.list_offsets(&end, IsolationLevel::ReadCommitted).await.expect("the node answers");
    let end = ends.remove(&bills).expect("it is listed").expect("the partition exists");
    assert_eq!(end.offset, Some(Offset(2)), "one bill, and the marker of its transaction");
}

#[tokio::test]
async fn the_worker_accepts_a_job_and_leaves_its_group() {
    let node = Milena::builder().start().expect("a node starts");
    let producer = Producer::builder(node.bootstrap()).build().expect("an address");
    producer
        .send(ProducerRecord { topic: "jobs", ..Default::default() })
        .await
        .expect("taken")
        .wait()
        .await
        .expect("written");
    let (admin, partition) = (Admin::new(node.client("test")), TopicPartition::new("jobs", 0));
    admin
        .alter_share_group_offsets("workers", &[(partition.clone(), Offset(0))].into())
        .await
        .expect("the group is created");
    let is_done = async {
        while admin.list_share_group_offsets("workers").await.expect("answered")[&partition]
            .as_ref()
            .expect("known")
            .lag
            != Some(0)
        {
            tokio::task::yield_now().await;
        }
    };
    let queue = ShareConsumer::builder(node.bootstrap()).set("group.id", "workers").build().expect("valid");
    jobs::work(queue, is_done).await.expect("it stops cleanly");
    assert_eq!(admin.list_groups().await.expect("answered")[0].state, "Empty");
}
