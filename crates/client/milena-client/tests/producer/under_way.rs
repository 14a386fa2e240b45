//! Several batches of a partition under way at once, and their order.

use std::time::Duration;

use milena_client::producer::Acks;
use types::{ErrorCode, Offset};

use crate::broker::{Act, Broker};
use crate::producer::{established, offset, producer, send, sent, small_batches};

#[tokio::test]
async fn five_batches_of_a_partition_are_under_way_at_once() {
    let broker = Broker::start().await;
    let producer = established(&broker, small_batches()).await;
    // A sixth would have to be sent for the answers to come: it waits for the first of them.
    broker.state().held_answers = 4;
    let mut deliveries = Vec::new();
    for number in 0..9 {
        deliveries.push(send(&producer, &number.to_string()).await);
    }
    let all = async {
        for (number, delivery) in deliveries.into_iter().enumerate() {
            assert_eq!(offset(delivery).await, Some(Offset(number as i64 + 1)));
        }
    };
    tokio::time::timeout(Duration::from_secs(10), all).await.expect("nobody waits for an answer held back");
    assert_eq!(broker.values(), ["first", "0", "1", "2", "3", "4", "5", "6", "7", "8"]);
}

#[tokio::test]
async fn with_one_request_in_flight_a_batch_waits_for_the_answer_of_the_one_before() {
    for idempotence in [true, false] {
        let broker = Broker::start().await;
        let config = small_batches().enable_idempotence(idempotence).max_in_flight(1);
        let producer = established(&broker, config).await;
        broker.state().held_answers = 1;
        let deliveries = [send(&producer, "a").await, send(&producer, "b").await];
        let both = async {
            for delivery in deliveries.clone() {
                delivery.wait().await.expect("acknowledged");
            }
        };
        let early = tokio::time::timeout(Duration::from_millis(200), both).await;
        assert!(early.is_err(), "the second waits for the answer of the first, which is held back");
        assert_eq!(broker.values(), ["first", "a"]);
    }
}

#[tokio::test]
async fn without_idempotence_five_batches_are_under_way_from_the_beginning() {
    for acks in [Acks::Leader, Acks::All] {
        let broker = Broker::start().await;
        broker.state().held_answers = 4;
        let producer = producer(&broker, small_batches().acks(acks).enable_idempotence(false));
        let mut deliveries = Vec::new();
        for number in 0..9 {
            deliveries.push(send(&producer, &number.to_string()).await);
        }
        let all = async {
            for (number, delivery) in deliveries.into_iter().enumerate() {
                assert_eq!(offset(delivery).await, Some(Offset(number as i64)));
            }
        };
        tokio::time::timeout(Duration::from_secs(10), all)
            .await
            .expect("nobody waits for an answer held back");
        assert_eq!(broker.values(), ["0", "1", "2", "3", "4", "5", "6", "7", "8"]);
    }
}

#[tokio::test]
async fn without_idempotence_what_is_tried_again_comes_behind_what_was_under_way() {
    let broker = Broker::start().await;
    broker.state().held_answers = 2;
    broker.state().on_produce = [Act::Refuse(ErrorCode::NotEnoughReplicas)].into();
    let producer = producer(&broker, small_batches().acks(Acks::Leader));
    let mut deliveries = Vec::new();
    for value in ["a", "b", "c"] {
        deliveries.push(send(&producer, value).await);
    }
    producer.flush().await;
    let mut offsets = Vec::new();
    for delivery in deliveries {
        offsets.push(offset(delivery).await.map(|offset| offset.0));
    }
    assert_eq!(
        broker.values(),
        ["b", "c", "a"],
        "as Kafka's producer does with more than one request in flight"
    );
    assert_eq!(offsets, [Some(2), Some(0), Some(1)]);
}

#[tokio::test]
async fn order_survives_refusals_while_several_batches_are_under_way() {
    let refusals = [ErrorCode::NotLeaderOrFollower, ErrorCode::RequestTimedOut, ErrorCode::NotEnoughReplicas];
    for code in refusals {
        let broker = Broker::start().await;
        let producer = established(&broker, small_batches()).await;
        broker.state().held_answers = 4;
        broker.state().on_produce =
            [Act::Serve, Act::Refuse(code), Act::Serve, Act::Refuse(code), Act::Serve, Act::Refuse(code)]
                .into();
        let mut deliveries = Vec::new();
        for number in 0..20 {
            deliveries.push(send(&producer, &number.to_string()).await);
        }
        producer.flush().await;
        for (number, delivery) in deliveries.into_iter().enumerate() {
            assert_eq!(offset(delivery).await, Some(Offset(number as i64 + 1)), "{code}");
        }
        let expected: Vec<String> = (0..20).map(|number| number.to_string()).collect();
        assert_eq!(broker.values()[1..], expected, "{code}");
    }
}

#[tokio::test]
async fn order_survives_lost_answers_while_several_batches_are_under_way() {
    let broker = Broker::start().await;
    let producer = established(&broker, small_batches()).await;
    broker.state().on_produce = [Act::Serve, Act::ServeAndHangUp, Act::Serve, Act::ServeAndHangUp].into();
    for number in 0..20 {
        drop(send(&producer, &number.to_string()).await);
    }
    producer.flush().await;
    let expected: Vec<String> = (0..20).map(|number| number.to_string()).collect();
    assert_eq!(broker.values()[1..], expected);
}

#[tokio::test]
async fn what_follows_a_batch_that_failed_for_good_is_written_under_a_new_id() {
    let broker = Broker::start().await;
    let producer = established(&broker, small_batches()).await;
    broker.state().held_answers = 3;
    broker.state().on_produce = [Act::Serve, Act::Refuse(ErrorCode::InvalidRecord)].into();
    let mut deliveries = Vec::new();
    for value in ["a", "bad", "c", "d"] {
        deliveries.push(send(&producer, value).await);
    }
    producer.flush().await;
    let mut outcomes = Vec::new();
    for delivery in deliveries {
        outcomes.push(delivery.wait().await.is_ok());
    }
    assert_eq!(outcomes, [true, false, true, true]);
    assert_eq!(broker.values(), ["first", "a", "c", "d"]);
    assert_eq!(sent(&broker)[..5], [(1, 0), (1, 1), (1, 2), (1, 3), (1, 4)], "all four were under way");
    assert_eq!(sent(&broker).last(), Some(&(2, 1)));
}
