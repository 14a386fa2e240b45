//! What a producer does when its broker answers late, wrongly or not at all.

mod applications;
mod retries;
mod sizes;
mod under_way;

use std::time::Duration;

use crate::broker::Broker;
use milena_client::producer::{Delivery, Producer, ProducerConfig, ProducerRecord};
use milena_client::{ClientConfig, NetworkClient};
use types::{Offset, ProducerId, Sequence};

fn producer(broker: &Broker, config: ProducerConfig) -> Producer {
    let mut client = ClientConfig::new(vec![broker.address.clone()], "test");
    client.retry_backoff = Duration::from_millis(1);
    client.retry_backoff_max = Duration::from_millis(5);
    Producer::new(NetworkClient::new(client), config, io::Clock::simulated(0), io::Entropy::from_seed(1))
}

async fn send(producer: &Producer, value: &str) -> Delivery {
    let record = ProducerRecord { topic: "t", value: Some(value.as_bytes()), ..ProducerRecord::default() };
    producer.send(record).await.expect("it can be sent")
}

async fn offset(delivery: Delivery) -> Option<Offset> {
    delivery.wait().await.expect("acknowledged").offset
}

fn sent(broker: &Broker) -> Vec<(i64, i32)> {
    broker.state().sent.iter().map(|(ProducerId(id), Sequence(sequence))| (*id, *sequence)).collect()
}

/// Every record is a batch of its own.
fn small_batches() -> ProducerConfig {
    ProducerConfig { batch_size: 1, ..ProducerConfig::default() }
}

/// One is acknowledged: the broker knows the producer, and several batches may be under way.
async fn established(broker: &Broker, config: ProducerConfig) -> Producer {
    let producer = producer(broker, config);
    send(&producer, "first").await.wait().await.expect("acknowledged");
    producer
}
