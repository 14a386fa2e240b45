//! Makes a topic, writes a record and reads all there are, as a member of a group. At any Kafka:
//!
//! `cargo run -p milena-client --example orders [HOST:PORT]`

use milena_client::NetworkClient;
use milena_client::admin::{Admin, Effect, NewTopic};
use milena_client::consumer::{Consumer, ConsumerConfig, ConsumerRecord};
use milena_client::producer::{Producer, ProducerConfig, TypedRecord};
use milena_client::serialization::Plain;

const TOPIC: &str = "orders";

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let address = std::env::args().nth(1).unwrap_or_else(|| "localhost:9092".to_owned());
    let servers = ("bootstrap.servers", address.as_str());

    let (client, config) = ProducerConfig::from_settings([servers, ("compression.type", "zstd")])?;
    let client = NetworkClient::new(client);
    let topic = NewTopic { name: TOPIC.to_owned(), ..NewTopic::default() };
    let created = Admin::new(client.clone()).create_topics(&[topic], Effect::Apply).await?;
    if let Err(error) = &created[TOPIC] {
        // The second run finds it there.
        println!("{error}");
    }

    let producer = Producer::new(client, config, io::Clock::System, io::Entropy::from_system()?);
    let producer = producer.typed(Plain, Plain);
    let record =
        TypedRecord { topic: TOPIC, key: Some(&7_i64), value: Some("paid"), ..TypedRecord::default() };
    let written = producer.send(record).await?.wait().await?;
    println!("written to {}", written.partition);
    producer.into_inner().close().await;

    let group = [servers, ("group.id", "readers"), ("auto.offset.reset", "earliest")];
    let (client, config) = ConsumerConfig::from_settings(group)?;
    let consumer = Consumer::new(&NetworkClient::new(client), config);
    consumer.subscribe([TOPIC])?;
    let records = consumer.poll().await?;
    let orders: Vec<ConsumerRecord<i64, String>> = consumer.deserialize(&records, &Plain, &Plain)?;
    println!("{orders:?}");
    consumer.close().await?;
    Ok(())
}
