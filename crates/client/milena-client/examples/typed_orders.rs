//! Writes an order, and reads it.

use milena_client::admin::{Admin, Effect, NewTopic};
use milena_client::consumer::{Consumer, ConsumerRecord};
use milena_client::producer::{Producer, TypedRecord};
use milena_client::serialization::Plain;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    write_and_read("localhost:9092").await
}

/// Uses the cluster of this broker.
pub async fn write_and_read(servers: &str) -> Result<(), Box<dyn std::error::Error>> {
    let topic = NewTopic { name: "orders".to_owned(), partitions: Some(3), ..NewTopic::default() };
    Admin::builder(servers).build()?.create_topics(&[topic], Effect::Apply).await?;

    let producer = Producer::builder(servers).set("compression.type", "zstd").build()?.typed(Plain, Plain);
    let order =
        TypedRecord { topic: "orders", key: Some("7"), value: Some("paid"), ..TypedRecord::default() };
    let written = producer.send(order).await?.wait().await?;
    println!("written to {}", written.partition);

    let consumer =
        Consumer::builder(servers).set("group.id", "readers").set("auto.offset.reset", "earliest").build()?;
    consumer.subscribe(["orders"])?;
    let records = consumer.poll().await?;
    let orders: Vec<ConsumerRecord<String, String>> = consumer.deserialize(&records, &Plain, &Plain)?;
    println!("{orders:?}");
    consumer.close().await?;
    Ok(())
}
