//! Transactions of the client library against a whole node, at every level of `transaction.version`.

use std::collections::BTreeMap;
use std::time::Duration;

use milena_client::admin::{Effect, FeatureDirection, FeatureUpdate};
use milena_client::consumer::{
    Consumer, ConsumerConfig, ConsumerGroupMetadata, GroupProtocol, IsolationLevel, OffsetAndMetadata,
    OffsetReset, Offsets,
};
use milena_client::producer::{
    Producer, ProducerConfig, ProducerRecord, TransactionError, TransactionalProducer,
};
use milena_embedded::{Api, Milena};
use types::{ErrorCode, Offset, PartitionIndex, TopicPartition};

use crate::embedded::clients::{self, admin, create, eager, read, send};

/// The example of the documentation of `TransactionalProducer`.
#[path = "../../../../client/milena-client/src/producer/transaction/bill_orders.rs"]
mod bill_orders;

async fn set_level(node: &Milena, level: i16) {
    let update = FeatureUpdate { level, direction: FeatureDirection::UnsafeDowngrade };
    let updates = BTreeMap::from([("transaction.version".to_owned(), update)]);
    let updated = admin(node).update_features(&updates, Effect::Apply).await.expect("answered");
    assert!(updated.values().all(Result::is_ok), "{updated:?}");
}

async fn initialized(node: &Milena, seed: u64) -> TransactionalProducer {
    let config = ProducerConfig::default().transactional_id("id");
    let producer =
        Producer::new(eager(node, "producer"), config, io::Clock::System, io::Entropy::from_seed(seed));
    producer.init_transactions().await.expect("it gets its id")
}

fn record(value: &str) -> ProducerRecord<'_> {
    let partition = Some(PartitionIndex(0));
    ProducerRecord { topic: "t", partition, value: Some(value.as_bytes()), ..ProducerRecord::default() }
}

fn offsets(offset: i64) -> Offsets {
    Offsets::from([(TopicPartition::new("t", 0), OffsetAndMetadata::at(Offset(offset)))])
}

/// The records of committed transactions in partition 0 of a topic.
async fn committed(node: &Milena, topic: &str, count: usize) -> Vec<String> {
    let config = ConsumerConfig::default()
        .isolation_level(IsolationLevel::ReadCommitted)
        .auto_offset_reset(OffsetReset::Earliest);
    let consumer = Consumer::new(&eager(node, "reader"), config);
    consumer.assign([TopicPartition::new(topic, 0)]).expect("nothing is subscribed to");
    let mut values = Vec::new();
    while values.len() < count {
        values.extend(read(&consumer).await);
    }
    values
}

#[tokio::test]
async fn batches_too_large_for_their_topic_are_committed_in_parts() {
    let node = Milena::builder().ephemeral().start().expect("started");
    create(&node, "t", &[("max.message.bytes", "1000")]).await;
    let mut producer = initialized(&node, 1).await;
    let mut expected = Vec::new();
    for _ in 0..2 {
        let transaction = producer.begin().await.expect("the one before has ended");
        for _ in 0..1000 {
            expected.push(format!("{:030}", expected.len()));
            transaction.send(record(&expected[expected.len() - 1])).await.expect("it is on its way");
        }
        transaction.commit().await.expect("committed");
    }
    assert_eq!(committed(&node, "t", expected.len()).await, expected, "each once, in order");
    node.stop().await.expect("it had not failed");
}

#[tokio::test]
async fn what_is_committed_is_seen_at_every_level_and_who_was_replaced_is_told() {
    for level in [2, 1, 0] {
        let node = Milena::builder().ephemeral().start().expect("started");
        if level < 2 {
            set_level(&node, level).await;
        }
        create(&node, "t", &[]).await;
        let group = ConsumerGroupMetadata::of_group("g");
        let mut producer = initialized(&node, 1).await;
        for (number, commits) in [true, false, true, true, false].into_iter().enumerate() {
            let transaction = producer.begin().await.expect("the one before has ended");
            for part in ["a", "b"] {
                let value = format!("{number}{part}");
                transaction.send(record(&value)).await.expect("it is on its way");
            }
            let at = i64::try_from(number).expect("it is small");
            transaction.send_offsets(offsets(at), &group).await.expect("the group has them");
            match commits {
                true => transaction.commit().await.expect("committed"),
                false => transaction.abort().await.expect("aborted"),
            }
        }
        let open = producer.begin().await.expect("the one before has ended");
        open.send(record("open")).await.expect("it is on its way").wait().await.expect("it is written");

        let mut another = initialized(&node, 2).await;
        let transaction = another.begin().await.expect("the other's was aborted");
        transaction.send(record("last")).await.expect("it is on its way");
        transaction.commit().await.expect("committed");
        let told = open.commit().await;
        let is_fenced = matches!(
            &told,
            Err(error @ TransactionError::Fatal(_)) if error.code() == Some(ErrorCode::ProducerFenced)
        );
        assert!(is_fenced, "at level {level}: {told:?}");

        let expected = ["0a", "0b", "2a", "2b", "3a", "3b", "last"];
        assert_eq!(committed(&node, "t", expected.len()).await, expected, "at level {level}");
        let listed = admin(&node).list_group_offsets("g").await.expect("answered");
        let listed: Vec<_> = listed.into_values().map(|committed| committed.offset).collect();
        assert_eq!(listed, [Offset(3)], "at level {level}");
        node.stop().await.expect("it had not failed");
    }
}

#[tokio::test]
async fn offsets_of_who_was_too_slow_for_its_group_are_refused() {
    let node = Milena::builder().ephemeral().start().expect("started");
    create(&node, "t", &[]).await;
    send(&clients::producer(&node, 1), "order").await.expect("acknowledged");
    let mut producer = initialized(&node, 2).await;
    for protocol in [GroupProtocol::Classic, GroupProtocol::Consumer] {
        let config = ConsumerConfig::of_group(format!("{protocol:?}"))
            .group_protocol(protocol)
            .auto_offset_reset(OffsetReset::Earliest)
            .enable_auto_commit(false)
            .max_poll_interval(Duration::from_millis(500));
        let consumer = Consumer::new(&eager(&node, "slow"), config);
        consumer.subscribe(["t"]).expect("nothing is assigned by hand");
        assert_eq!(read(&consumer).await, ["order"]);
        let has_members = async || {
            let groups = admin(&node).describe_groups(&[format!("{protocol:?}")]).await.expect("answered");
            groups.into_values().any(|group| group.is_ok_and(|group| !group.members.is_empty()))
        };
        // It does not poll again in time.
        while has_members().await {}
        let transaction = producer.begin().await.expect("the one before has ended");
        let group = consumer.group_metadata().expect("it has a group");
        let refused = transaction.send_offsets(consumer.positions(), &group).await;
        assert!(matches!(refused, Err(TransactionError::Abortable(_))), "{protocol:?}: {refused:?}");
    }
}

#[tokio::test]
async fn the_documented_example_bills_each_order_once() {
    let node = Milena::builder().ephemeral().start().expect("started");
    for topic in ["orders", "bills"] {
        create(&node, topic, &[]).await;
    }
    let orders = Producer::new(
        eager(&node, "orders"),
        ProducerConfig::default(),
        io::Clock::System,
        io::Entropy::from_seed(1),
    );
    let mut expected = Vec::new();
    for number in 0..10 {
        let order = format!("order {number}");
        let record = ProducerRecord { topic: "orders", value: Some(order.as_bytes()), ..Default::default() };
        orders.send(record).await.expect("it is on its way");
        expected.push(format!("bill for {order}"));
    }
    orders.close().await;
    let refused = node.on(Api::Produce).of_client("billing").answer_with(ErrorCode::InvalidRecord);
    let billed = tokio::select! {
        ended = bill_orders::bill_orders(eager(&node, "billing")) => panic!("it goes on for ever: {ended:?}"),
        billed = committed(&node, "bills", expected.len()) => billed,
    };
    assert_eq!((billed, refused.strikes()), (expected, 1), "the first transaction was aborted");
    node.stop().await.expect("it had not failed");
}
