//! Batches that are tried again: each record is written once, or its sender is told.

use std::time::Duration;

use milena_client::producer::{Producer, ProducerConfig};
use milena_client::{ClientConfig, ClientError, NetworkClient};
use types::{ErrorCode, Offset};

use crate::broker::{Act, Broker};
use crate::producer::{established, offset, producer, send, sent, small_batches};

#[tokio::test]
async fn a_lost_answer_does_not_double_the_records() {
    let broker = Broker::start().await;
    broker.state().on_produce = [Act::ServeAndHangUp, Act::ServeAndHangUp].into();
    let producer = producer(&broker, ProducerConfig::default());
    let delivery = send(&producer, "a").await;
    assert_eq!(offset(delivery).await, Some(Offset(0)));
    assert_eq!(broker.values(), ["a"]);
    assert_eq!(sent(&broker), [(1, 0), (1, 0), (1, 0)], "every try carries the same sequence");
}

#[tokio::test]
async fn order_survives_a_batch_that_is_tried_again() {
    let broker = Broker::start().await;
    broker.state().on_produce = [Act::Refuse(ErrorCode::NotLeaderOrFollower), Act::ServeAndHangUp].into();
    // Every record is a batch of its own.
    let config = ProducerConfig { batch_size: 1, ..ProducerConfig::default() };
    let producer = producer(&broker, config);
    let mut deliveries = Vec::new();
    for number in 0..20 {
        deliveries.push(send(&producer, &number.to_string()).await);
    }
    for (number, delivery) in deliveries.into_iter().enumerate() {
        assert_eq!(offset(delivery).await, Some(Offset(number as i64)));
    }
    assert_eq!(broker.values(), (0..20).map(|number| number.to_string()).collect::<Vec<_>>());
}

#[tokio::test]
async fn a_refused_batch_leaves_no_hole_in_the_sequences() {
    let broker = Broker::start().await;
    broker.state().on_produce = [Act::Refuse(ErrorCode::InvalidRecord)].into();
    let producer = producer(&broker, ProducerConfig::default());
    let refused = send(&producer, "bad").await.wait().await;
    assert!(matches!(refused, Err(ClientError::Topic { code: ErrorCode::InvalidRecord, .. })), "{refused:?}");
    assert_eq!(offset(send(&producer, "good").await).await, Some(Offset(0)));
    assert_eq!(sent(&broker), [(1, 0), (1, 0)]);
}

#[tokio::test]
async fn what_follows_an_error_that_tells_nothing_is_not_taken_for_what_failed() {
    let broker = Broker::start().await;
    broker.state().on_produce = [Act::ServeAndRefuse(ErrorCode::UnknownServerError)].into();
    let producer = producer(&broker, ProducerConfig::default());
    let failed = send(&producer, "a").await.wait().await;
    assert_eq!(failed.err().and_then(|error| error.code()), Some(ErrorCode::UnknownServerError));
    assert_eq!(offset(send(&producer, "b").await).await, Some(Offset(1)));
    assert_eq!(broker.values(), ["a", "b"]);
    assert_eq!(sent(&broker), [(1, 0), (2, 0)]);
}

#[tokio::test]
async fn a_partition_without_a_leader_is_asked_about_with_backoff() {
    let broker = Broker::start().await;
    broker.state().is_leaderless = true;
    let client = NetworkClient::new(ClientConfig::new(vec![broker.address.clone()], "test"));
    let config = ProducerConfig { delivery_timeout: Duration::from_secs(2), ..ProducerConfig::default() };
    let producer = Producer::new(client, config, io::Clock::simulated(0), io::Entropy::from_seed(1));
    let failed = send(&producer, "a").await.wait().await;
    assert!(matches!(failed, Err(ClientError::DeliveryTimeout { .. })), "{failed:?}");
    let asked = broker.state().metadata_asked;
    assert!((2..=8).contains(&asked), "after 0.1, 0.3, 0.7 and 1.5 s, not {asked} times within 2 s");
}

#[tokio::test]
async fn closing_ends_when_the_last_batch_has_expired() {
    let broker = Broker::start().await;
    broker.state().is_leaderless = true;
    let client = NetworkClient::new(ClientConfig::new(vec![broker.address.clone()], "test"));
    let config = ProducerConfig { delivery_timeout: Duration::from_secs(1), ..ProducerConfig::default() };
    let producer = Producer::new(client, config, io::Clock::simulated(0), io::Entropy::from_seed(1));
    let delivery = send(&producer, "a").await;
    tokio::time::timeout(Duration::from_secs(10), producer.close())
        .await
        .expect("nothing is left to wait for");
    assert!(matches!(delivery.wait().await, Err(ClientError::DeliveryTimeout { .. })));
}

#[tokio::test]
async fn after_a_batch_of_unknown_fate_a_new_producer_id_begins_at_zero() {
    let broker = Broker::start().await;
    broker.state().on_produce = [Act::ServeAndHangUp].into();
    broker.state().on_produce.extend(std::iter::repeat_n(Act::Refuse(ErrorCode::RequestTimedOut), 10_000));
    let config = ProducerConfig { delivery_timeout: Duration::from_secs(1), ..ProducerConfig::default() };
    let producer = producer(&broker, config);
    let lost = send(&producer, "a").await.wait().await;
    assert!(
        matches!(lost, Err(ClientError::DeliveryTimeout { .. } | ClientError::Topic { .. })),
        "not acknowledged: {lost:?}"
    );
    broker.state().on_produce.clear();
    assert_eq!(offset(send(&producer, "b").await).await, Some(Offset(1)));
    assert_eq!(sent(&broker).last(), Some(&(2, 0)));
}

#[tokio::test]
async fn a_batch_under_way_fails_at_its_time_and_not_when_its_answer_comes() {
    let broker = Broker::start().await;
    broker.state().held_answers = 1;
    let config = ProducerConfig { delivery_timeout: Duration::from_secs(1), ..ProducerConfig::default() };
    let producer = producer(&broker, config);
    let silent = tokio::time::timeout(Duration::from_secs(10), send(&producer, "a").await.wait()).await;
    let silent = silent.expect("request.timeout.ms is not waited for");
    assert!(matches!(silent, Err(ClientError::DeliveryTimeout { .. })), "{silent:?}");
    assert_eq!(offset(send(&producer, "b").await).await, Some(Offset(1)));
    assert_eq!(sent(&broker), [(1, 0), (2, 0)], "a new id, for the first may be written");
    producer.close().await;
}

#[tokio::test]
async fn a_broker_that_forgot_the_producer_gets_the_batch_under_a_new_id() {
    let broker = Broker::start().await;
    let producer = producer(&broker, ProducerConfig::default());
    send(&producer, "a").await.wait().await.expect("acknowledged");
    broker.state().on_produce = [Act::Refuse(ErrorCode::UnknownProducerId)].into();
    assert_eq!(offset(send(&producer, "b").await).await, Some(Offset(1)));
    assert_eq!(sent(&broker), [(1, 0), (1, 1), (2, 0)]);
    assert_eq!(broker.values(), ["a", "b"], "the renumbered batch has a checksum that fits");
}

#[tokio::test]
async fn a_batch_whose_connection_was_never_ready_is_not_taken_for_written() {
    let broker = Broker::start().await;
    broker.state().on_api_versions = [Act::Serve, Act::ServeAndHangUp].into();
    broker.state().on_produce = [Act::Refuse(ErrorCode::UnknownProducerId)].into();
    // Another name than the metadata's: the first connection serves for questions, the second is for records.
    let bootstrap = broker.address.replace("127.0.0.1", "localhost");
    let mut client = ClientConfig::new(vec![bootstrap], "test");
    client.retry_backoff = Duration::from_millis(1);
    let client = NetworkClient::new(client);
    let entropy = io::Entropy::from_seed(1);
    let producer = Producer::new(client, ProducerConfig::default(), io::Clock::simulated(0), entropy);
    assert_eq!(offset(send(&producer, "a").await).await, Some(Offset(0)));
    assert!(broker.state().on_api_versions.is_empty());
    assert_eq!(sent(&broker), [(1, 0), (2, 0)], "it may go over to another producer id");
}

#[tokio::test]
async fn a_batch_is_tried_again_no_more_often_than_retries_says() {
    let broker = Broker::start().await;
    let producer = established(&broker, ProducerConfig::default().retries(2)).await;
    broker.state().on_produce.extend([Act::Refuse(ErrorCode::NotEnoughReplicas); 3]);
    let refused = send(&producer, "a").await.wait().await;
    assert!(
        matches!(refused, Err(ClientError::Topic { code: ErrorCode::NotEnoughReplicas, .. })),
        "{refused:?}"
    );
    assert_eq!(broker.state().sent.len(), 1 + 3);
}

#[tokio::test]
async fn a_producer_continues_after_its_broker_has_lost_the_end_of_its_log() {
    let broker = Broker::start().await;
    let producer = established(&broker, small_batches()).await;
    send(&producer, "lost").await.wait().await.expect("acknowledged, but not flushed to the disk");
    broker.state().on_produce = [Act::Serve, Act::CrashAndKeep(1)].into();
    let mut deliveries = Vec::new();
    for value in ["a", "b", "c", "d"] {
        deliveries.push(send(&producer, value).await);
    }
    for delivery in deliveries {
        delivery.wait().await.expect("acknowledged");
    }
    send(&producer, "e").await.wait().await.expect("acknowledged");
    let values = broker.values();
    // "a" was written before the crash. It is lost if it was acknowledged by then, and sent again otherwise.
    let values: Vec<&str> = values.iter().map(String::as_str).filter(|value| *value != "a").collect();
    assert_eq!(values, ["first", "b", "c", "d", "e"]);
}
