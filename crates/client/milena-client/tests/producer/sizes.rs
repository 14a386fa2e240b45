//! Batches and requests that are too large, or full.

use std::collections::BTreeSet;
use std::time::Duration;

use milena_client::ClientError;
use milena_client::producer::{Codec, Compression, Delivery, ProducerConfig, ProducerRecord};
use types::{ErrorCode, Offset, PartitionIndex};

use crate::broker::{Act, Broker};
use crate::producer::{established, offset, producer, send, sent, small_batches};

#[tokio::test]
async fn a_batch_too_large_for_the_topic_is_sent_in_parts() {
    let broker = Broker::start().await;
    broker.state().batch_size_max = Some(400);
    let producer = producer(&broker, ProducerConfig::default());
    let mut deliveries = Vec::new();
    for number in 0..100 {
        deliveries.push(send(&producer, &format!("{number:030}")).await);
    }
    producer.flush().await;
    for (number, delivery) in deliveries.into_iter().enumerate() {
        assert_eq!(offset(delivery).await, Some(Offset(number as i64)), "record {number}");
    }
    assert_eq!(broker.values(), (0..100).map(|number| format!("{number:030}")).collect::<Vec<_>>());

    let alone = send(&producer, &"x".repeat(500)).await.wait().await;
    assert!(matches!(alone, Err(ClientError::Topic { code: ErrorCode::MessageTooLarge, .. })), "{alone:?}");
    assert_eq!(offset(send(&producer, "small").await).await, Some(Offset(100)));
}

#[tokio::test]
async fn parts_of_a_batch_that_may_be_written_double_nothing() {
    for (first, is_written) in [(Act::ServeAndHangUp, true), (Act::Refuse(ErrorCode::RequestTimedOut), false)]
    {
        let broker = Broker::start().await;
        let producer = established(&broker, ProducerConfig::default()).await;
        // The topic's max.message.bytes was lowered in between.
        broker.state().on_produce = [first, Act::Refuse(ErrorCode::MessageTooLarge)].into();
        let deliveries = [send(&producer, "a").await, send(&producer, "b").await];
        assert!(deliveries[0].shares_batch_with(&deliveries[1]));
        producer.flush().await;
        assert_eq!(broker.values(), ["first", "a", "b"]);
        for delivery in deliveries {
            assert_eq!(delivery.wait().await.is_ok(), !is_written, "after {first:?}");
        }
        send(&producer, "next").await.wait().await.expect("acknowledged");
        assert_eq!(broker.values(), ["first", "a", "b", "next"]);
    }
}

#[tokio::test]
async fn a_record_too_large_for_the_topic_takes_no_other_with_it() {
    let broker = Broker::start().await;
    broker.state().batch_size_max = Some(400);
    let config = ProducerConfig { delivery_timeout: Duration::from_secs(5), ..ProducerConfig::default() };
    let producer = producer(&broker, config);
    let small = send(&producer, "small").await;
    let large = send(&producer, &"x".repeat(500)).await;
    assert!(small.shares_batch_with(&large));
    let batch = small.clone().wait_for_batch().await;
    assert!(batch.is_err_and(|error| error.code() == Some(ErrorCode::MessageTooLarge)));
    let large = large.wait().await;
    assert!(matches!(large, Err(ClientError::Topic { code: ErrorCode::MessageTooLarge, .. })), "{large:?}");
    assert_eq!(offset(small).await, Some(Offset(0)));
    assert_eq!(sent(&broker).len(), 3, "together, and each alone");
}

#[tokio::test]
async fn no_request_is_larger_than_max_request_size() {
    let broker = Broker::start().await;
    broker.state().more_partitions = 9;
    let config =
        ProducerConfig { max_request_size: 1000, linger: Duration::from_secs(60), ..Default::default() };
    let producer = producer(&broker, config.enable_idempotence(false));
    for partition in 0..10 {
        let partition = Some(PartitionIndex(partition));
        let record =
            ProducerRecord { topic: "t", partition, value: Some(&[b'x'; 300]), ..Default::default() };
        drop(producer.send(record).await.expect("it can be sent"));
    }
    producer.flush().await;
    assert_eq!(broker.values().len(), 10);
    let sizes = broker.state().request_sizes.clone();
    assert_eq!(sizes.len(), 5, "two batches have room in each: {sizes:?}");
    assert!(sizes.iter().all(|size| *size <= 1000), "{sizes:?}");
}

#[tokio::test]
async fn every_partition_has_its_turn_where_requests_are_full() {
    let broker = Broker::start().await;
    broker.state().more_partitions = 9;
    let config = small_batches().max_in_flight(1).enable_idempotence(false);
    let producer = producer(&broker, ProducerConfig { max_request_size: 1000, ..config });
    for _ in 0..3 {
        for partition in 0..10 {
            let value = format!("{partition:0300}");
            let partition = Some(PartitionIndex(partition));
            let record =
                ProducerRecord { topic: "t", partition, value: Some(value.as_bytes()), ..Default::default() };
            drop(producer.send(record).await.expect("it can be sent"));
        }
    }
    producer.flush().await;
    let order = broker.values().iter().map(|value| value.parse().expect("a partition")).collect::<Vec<i32>>();
    assert_eq!(order, (0..30).map(|number| number % 10).collect::<Vec<_>>(), "two batches have room in each");
}

#[tokio::test]
async fn batches_that_were_too_large_once_grow_again() {
    let broker = Broker::start().await;
    let producer = producer(&broker, ProducerConfig { batch_size: 1000, ..ProducerConfig::default() });
    let share_a_batch = async || {
        let deliveries = [send(&producer, &"x".repeat(400)).await, send(&producer, &"y".repeat(400)).await];
        producer.flush().await;
        deliveries[0].shares_batch_with(&deliveries[1])
    };
    broker.state().batch_size_max = Some(500);
    assert!(share_a_batch().await, "nobody knows yet");
    assert!(!share_a_batch().await);
    broker.state().batch_size_max = None;
    for _ in 0..200 {
        send(&producer, "small").await.wait().await.expect("acknowledged");
    }
    assert!(share_a_batch().await);
}

#[tokio::test]
async fn batches_are_full_before_records_without_a_key_go_to_another_partition() {
    let broker = Broker::start().await;
    broker.state().more_partitions = 3;
    let config = ProducerConfig { batch_size: 1000, linger: Duration::from_secs(60), ..Default::default() };
    let producer = producer(&broker, config);
    let mut batches: Vec<Vec<Delivery>> = Vec::new();
    for _ in 0..100 {
        let delivery = send(&producer, &"x".repeat(100)).await;
        match batches.last_mut().filter(|batch| batch[0].shares_batch_with(&delivery)) {
            Some(batch) => batch.push(delivery),
            None => batches.push(vec![delivery]),
        }
    }
    producer.flush().await;
    let sizes: Vec<usize> = batches.iter().map(Vec::len).collect();
    let (last, full) = sizes.split_last().expect("there are batches");
    assert!(full.iter().all(|size| *size == 8) && *last <= 8, "{sizes:?}");
    let mut partitions = BTreeSet::new();
    for batch in batches {
        let written = batch.into_iter().next().expect("it has a record").wait().await;
        partitions.insert(written.expect("acknowledged").partition);
    }
    assert!(partitions.len() > 1, "{partitions:?}");
}

#[tokio::test]
async fn batches_hold_more_records_once_they_are_known_to_compress_well() {
    let broker = Broker::start().await;
    let compression = Compression::of(Codec::Lz4);
    let config = ProducerConfig { batch_size: 2000, compression, ..ProducerConfig::default() };
    let producer = producer(&broker, config);
    let share_a_batch = async |count: usize| {
        let first = send(&producer, &"x".repeat(170)).await;
        let mut last = first.clone();
        for _ in 1..count {
            last = send(&producer, &"x".repeat(170)).await;
        }
        producer.flush().await;
        first.shares_batch_with(&last)
    };
    assert!(!share_a_batch(20).await, "it is not known yet");
    for _ in 0..160 {
        share_a_batch(10).await;
    }
    assert!(share_a_batch(20).await);
}
