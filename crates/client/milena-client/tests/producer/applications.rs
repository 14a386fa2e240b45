//! What the application is told, what it may plug in, and for how long it waits.

use std::sync::Arc;
use std::time::Duration;

use milena_client::producer::{
    OwnedRecord, Partitioner, ProducerConfig, ProducerInterceptor, ProducerRecord, TypedRecord,
};
use milena_client::serialization::Plain;
use milena_client::{ClientError, TopicMetadata};
use types::{ErrorCode, Mutex, Offset, PartitionIndex};

use crate::broker::{Act, Broker};
use crate::producer::{established, offset, producer, send, sent, small_batches};

#[tokio::test]
async fn records_of_a_batch_get_its_offsets() {
    let broker = Broker::start().await;
    let producer = producer(&broker, ProducerConfig::default());
    let first = send(&producer, "a").await;
    let second = send(&producer, "b").await;
    assert!(first.shares_batch_with(&second));
    producer.flush().await;
    assert_eq!((offset(first).await, offset(second).await), (Some(Offset(0)), Some(Offset(1))));
    let third = send(&producer, "c").await;
    assert_eq!(offset(third).await, Some(Offset(2)));
    producer.close().await;
    assert_eq!(broker.values(), ["a", "b", "c"]);
    assert_eq!(sent(&broker), [(1, 0), (1, 2)]);
}

#[tokio::test]
async fn a_flush_waits_for_what_came_before_it_only() {
    let broker = Broker::start().await;
    let producer = established(&broker, small_batches()).await;
    broker.state().on_produce = [Act::Serve].into();
    broker.state().on_produce.extend(std::iter::repeat_n(Act::Refuse(ErrorCode::RequestTimedOut), 10_000));
    let before = send(&producer, "before").await;
    let flush = producer.flush();
    tokio::pin!(flush);
    let after = tokio::select! {
        biased;
        () = &mut flush => panic!("nothing was sent yet"),
        after = send(&producer, "after") => after,
    };
    tokio::time::timeout(Duration::from_secs(10), flush).await.expect("what comes later is not waited for");
    assert!(before.is_done() && !after.is_done());
}

#[tokio::test]
async fn a_producer_that_is_dropped_sends_what_it_was_given_and_ends() {
    let broker = Broker::start().await;
    let tasks = || tokio::runtime::Handle::current().metrics().num_alive_tasks();
    let before = tasks();
    let producer = producer(&broker, ProducerConfig::default().linger(Duration::from_secs(60)));
    let delivery = send(&producer, "a").await;
    drop(producer);
    let ends = async {
        assert_eq!(offset(delivery).await, Some(Offset(0)));
        while tasks() > before {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(10), ends).await.expect("it ends by itself");
}

#[derive(Debug)]
struct Panics;

impl ProducerInterceptor for Panics {
    fn on_acknowledgement(
        &self,
        _: &str,
        _: Option<PartitionIndex>,
        outcome: Result<Option<Offset>, &ClientError>,
    ) {
        assert!(outcome.is_err(), "a panic as the test wants it");
    }
}

#[tokio::test]
async fn nobody_waits_for_a_producer_whose_task_has_ended() {
    let broker = Broker::start().await;
    let producer = producer(&broker, small_batches().interceptor(Panics));
    let ends = async {
        let deliveries = [send(&producer, "a").await, send(&producer, "b").await];
        for delivery in deliveries {
            assert_eq!(delivery.wait().await, Err(ClientError::Closed));
        }
        producer.flush().await;
        let record = ProducerRecord { topic: "t", ..ProducerRecord::default() };
        assert_eq!(producer.send(record).await.map(|_| ()), Err(ClientError::Closed));
    };
    tokio::time::timeout(Duration::from_secs(10), ends).await.expect("nobody waits");
}

#[tokio::test]
async fn without_a_producer_id_senders_are_told_why() {
    let broker = Broker::start().await;
    broker.state().on_init_producer_id =
        [ErrorCode::CoordinatorLoadInProgress, ErrorCode::ClusterAuthorizationFailed].into();
    let producer = producer(&broker, ProducerConfig::default());
    let refused = send(&producer, "a").await.wait().await;
    // Who may write any topic gets one: the right on the cluster is not what is missing.
    let refused = refused.expect_err("it may not write").to_string();
    let right = "this user does not have the right WRITE on the topic";
    assert_eq!(refused, format!("t-0: TOPIC_AUTHORIZATION_FAILED ({right})"));
    assert_eq!(offset(send(&producer, "b").await).await, Some(Offset(0)));
}

#[tokio::test]
async fn a_denied_topic_needs_create_only_if_it_is_known_to_be_missing() {
    let denied = ErrorCode::TopicAuthorizationFailed;
    for (without_creation, right) in [(ErrorCode::UnknownTopicOrPartition, "CREATE"), (denied, "WRITE")] {
        let broker = Broker::start().await;
        broker.state().on_metadata = [denied, without_creation].into();
        let producer = producer(&broker, ProducerConfig::default());
        let sent = producer.send(ProducerRecord { topic: "t", ..ProducerRecord::default() }).await;
        let error = sent.map(drop).expect_err("it is denied");
        assert!(error.code() == Some(denied) && error.to_string().contains(right), "{error}");
    }
}

#[tokio::test]
async fn what_cannot_be_sent_is_refused_at_once() {
    let broker = Broker::start().await;
    let config = ProducerConfig { max_request_size: 1000, ..ProducerConfig::default() };
    let producer = producer(&broker, config);
    let large = vec![b'x'; 1000];
    let record = ProducerRecord { topic: "t", value: Some(&large), ..ProducerRecord::default() };
    let refused = producer.send(record).await.map(|_| ());
    assert!(matches!(refused, Err(ClientError::RecordTooLarge { limit: 1000, .. })), "{refused:?}");
    let record = ProducerRecord { topic: "t", partition: Some(5.into()), ..ProducerRecord::default() };
    let refused = producer.send(record).await.map(|_| ());
    assert!(matches!(refused, Err(ClientError::NoSuchPartition { partition: 5, .. })), "{refused:?}");
}

#[tokio::test]
async fn memory_for_records_is_bounded_and_given_back() {
    let broker = Broker::start().await;
    // Room for three records: the fourth waits for an acknowledgement, although no batch is full and linger is long.
    let config =
        ProducerConfig { buffer_memory: 700, linger: Duration::from_secs(3600), ..ProducerConfig::default() };
    let producer = producer(&broker, config);
    for number in 0..50 {
        send(&producer, &format!("{number:0180}")).await;
    }
    producer.close().await;
    assert_eq!(broker.values().len(), 50);
}

#[test]
fn whoever_waits_learns_that_the_producers_task_is_gone() {
    let runtime =
        || tokio::runtime::Builder::new_current_thread().enable_all().build().expect("there are threads");
    let its_runtime = runtime();
    let (producer, delivery) = its_runtime.block_on(async {
        let broker = Broker::start().await;
        let producer = producer(&broker, ProducerConfig::default().linger(Duration::from_secs(3600)));
        let delivery = send(&producer, "a").await;
        (producer, delivery)
    });
    assert!(!delivery.is_done());
    drop((its_runtime, producer));
    assert_eq!(runtime().block_on(delivery.wait()), Err(ClientError::Closed));
}

#[tokio::test]
async fn sending_waits_no_longer_than_max_block() {
    let broker = Broker::start().await;
    let config = ProducerConfig::default().buffer_memory(300).max_block(Duration::from_millis(500));
    let impatient = producer(&broker, config);
    broker.state().on_produce.extend(std::iter::repeat_n(Act::Refuse(ErrorCode::RequestTimedOut), 10_000));
    let first = send(&impatient, &"x".repeat(180)).await;
    let value = vec![b'y'; 180];
    let record = ProducerRecord { topic: "t", value: Some(&value), ..ProducerRecord::default() };
    let refused = impatient.send(record).await.map(|_| ());
    assert!(matches!(refused, Err(ClientError::BufferExhausted { .. })), "{refused:?}");
    broker.state().on_produce.clear();
    assert_eq!(offset(first).await, Some(Offset(0)), "whoever waits in vain takes no memory along");
    assert_eq!(offset(send(&impatient, &"z".repeat(180)).await).await, Some(Offset(1)));

    let nowhere = ProducerRecord { topic: "nowhere", value: Some(b"v"), ..ProducerRecord::default() };
    tokio::time::pause();
    let refused = tokio::time::timeout(Duration::from_millis(510), impatient.send(nowhere)).await;
    assert!(refused.expect("max.block.ms ends first").is_err());
}

/// Marks records, and notes their outcomes.
#[derive(Debug, Clone, Default)]
struct Marking {
    told: Arc<Mutex<Vec<String>>>,
}

impl ProducerInterceptor for Marking {
    fn on_send(&self, record: &mut OwnedRecord) {
        record.value.get_or_insert_default().push(b'!');
        record.headers.push((b"seen".to_vec(), None));
    }

    fn on_acknowledgement(
        &self,
        topic: &str,
        partition: Option<PartitionIndex>,
        outcome: Result<Option<Offset>, &ClientError>,
    ) {
        let outcome = outcome.map(|offset| offset.map(|offset| offset.0)).map_err(ClientError::code);
        let told = format!("{topic} {:?} {outcome:?}", partition.map(|partition| partition.0));
        self.told.lock().push(told);
    }
}

#[tokio::test]
async fn interceptors_change_records_and_are_told_of_each() {
    let broker = Broker::start().await;
    let marking = Marking::default();
    let producer = producer(
        &broker,
        ProducerConfig::default().interceptor(marking.clone()).interceptor(marking.clone()),
    );
    for value in ["a", "b"] {
        drop(send(&producer, value).await);
    }
    producer.flush().await;
    assert_eq!(broker.values(), ["a!!", "b!!"]);
    broker.state().on_produce = [Act::Refuse(ErrorCode::InvalidRecord)].into();
    drop(send(&producer, "c").await);
    producer.flush().await;
    let elsewhere = ProducerRecord { topic: "t", partition: Some(7.into()), ..ProducerRecord::default() };
    producer.send(elsewhere).await.expect_err("there is no such partition");
    let told = marking.told.lock().clone();
    let each_twice: Vec<&String> = told.iter().collect();
    assert_eq!(told.len(), 8, "{each_twice:?}");
    for expected in [
        "t Some(0) Ok(Some(0))",
        "t Some(0) Ok(Some(1))",
        "t Some(0) Err(Some(InvalidRecord))",
        "t Some(7) Err(None)",
    ] {
        assert_eq!(told.iter().filter(|told| *told == expected).count(), 2, "{expected} in {told:?}");
    }
}

/// Where the record's value says.
#[derive(Debug)]
struct ByValue;

impl Partitioner for ByValue {
    fn partition(&self, record: &ProducerRecord<'_>, topic: &TopicMetadata) -> PartitionIndex {
        PartitionIndex(
            record.value.map_or(0, |value| i32::from(value[0] - b'0')) % topic.partitions.len() as i32,
        )
    }
}

#[tokio::test]
async fn typed_records_and_partitioners_of_the_application() {
    let broker = Broker::start().await;
    let producer = producer(&broker, ProducerConfig::default().partitioner(ByValue)).typed(Plain, Plain);
    let record =
        TypedRecord { topic: "t", key: Some(&7_i32), value: Some("5 apples"), ..TypedRecord::default() };
    let written = producer.send(record).await.expect("sent").wait().await.expect("acknowledged");
    assert_eq!(written.partition.partition, PartitionIndex(0));
    assert_eq!(broker.values(), ["5 apples"]);
    producer.into_inner().close().await;
}
