//! Members whose application never has to wait for records: rebalances must happen anyway.

use std::time::Duration;

use milena_client::admin::{Effect, NewTopic};
use milena_client::consumer::{Consumer, ConsumerConfig, GroupProtocol, OffsetReset};
use milena_client::producer::{Producer, ProducerConfig, ProducerRecord};
use milena_embedded::Milena;
use tokio::time::timeout;
use types::PartitionIndex;

use crate::embedded::clients::{admin, eager};

const RECORDS: i32 = 20_000;

/// What an application does with a record, while it does not poll.
fn work() {
    std::hint::black_box((0..200_000_u32).fold(0, |sum: u32, number| std::hint::black_box(sum ^ number)));
}

async fn filled() -> Milena {
    let node = Milena::builder()
        .ephemeral()
        .set("group.consumer.min.heartbeat.interval.ms", "20")
        .set("group.consumer.heartbeat.interval.ms", "20")
        .start()
        .expect("started");
    let topic = NewTopic { name: "t".to_owned(), partitions: Some(2), ..NewTopic::default() };
    let created = admin(&node).create_topics(&[topic], Effect::Apply).await.expect("answered");
    assert!(created.values().all(Result::is_ok), "{created:?}");
    let producer = Producer::new(
        eager(&node, "producer"),
        ProducerConfig::default(),
        io::Clock::System,
        io::Entropy::from_seed(1),
    );
    for number in 0..RECORDS {
        let partition = Some(PartitionIndex(number % 2));
        let record = ProducerRecord { topic: "t", partition, value: Some(b"v"), ..ProducerRecord::default() };
        producer.send(record).await.expect("it is on its way");
    }
    producer.close().await;
    node
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn who_always_has_something_to_read_gives_up_what_another_is_to_have() {
    for protocol in [GroupProtocol::Classic, GroupProtocol::Consumer] {
        let node = filled().await;
        let member = |name| {
            let config = ConsumerConfig::of_group("g")
                .group_protocol(protocol)
                .auto_offset_reset(OffsetReset::Earliest)
                .heartbeat_interval(Duration::from_millis(20))
                .max_poll_records(1);
            let consumer = Consumer::new(&eager(&node, name), config);
            consumer.subscribe(["t"]).expect("nothing is assigned by hand");
            consumer
        };
        let busy = member("busy");
        drop(busy.poll().await.expect("records"));
        let late = member("late");
        let shared = async {
            let joins = async {
                loop {
                    drop(late.poll().await.expect("records"));
                    if late.assignment().len() == 1 {
                        return;
                    }
                }
            };
            let mut joins = std::pin::pin!(joins);
            // One was read before, and each poll brings another.
            let mut left = RECORDS - 1;
            loop {
                tokio::select! {
                    biased;
                    () = &mut joins => break,
                    records = busy.poll() => drop(records.expect("records")),
                }
                left -= 1;
                assert!(left > 0, "{protocol:?}: while there is something to read nothing is given up");
                work();
            }
            // It may receive its assignment later than the other.
            while busy.assignment().len() != 1 {
                drop(busy.poll().await.expect("records"));
            }
        };
        timeout(Duration::from_secs(30), shared).await.expect("both have a partition");
        busy.close().await.expect("committed");
        late.close().await.expect("committed");
        node.stop().await.expect("it had not failed");
    }
}
