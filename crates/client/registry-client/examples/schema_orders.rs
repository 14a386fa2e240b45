//! Writes an order with an Avro schema, and reads it.

use milena_client::consumer::{Consumer, ConsumerRecord};
use milena_client::producer::{Producer, TypedRecord};
use milena_client::serialization::Plain;
use registry_client::{Part, RegistryClient, SchemaSource, SchemaText, SchemaType};

const SCHEMA: &str = r#"{"type": "record", "name": "Order", "fields": [
    {"name": "id", "type": "long"}, {"name": "total", "type": "double"}]}"#;

#[derive(Debug, PartialEq, serde::Serialize, serde::Deserialize)]
struct Order {
    id: i64,
    total: f64,
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    write_and_read("localhost:9092", "http://localhost:8081").await
}

/// Uses the cluster of this broker, and this registry.
pub async fn write_and_read(servers: &str, url: &str) -> Result<(), Box<dyn std::error::Error>> {
    let registry = RegistryClient::new(url)?;
    let schema = SchemaSource::Register(SchemaText::new(SchemaType::Avro, SCHEMA));
    let encoder = registry.encoder("sales", Part::Value, &schema.into()).await?;

    let producer = Producer::builder(servers).build()?.typed(Plain, encoder);
    let order = Order { id: 7, total: 19.5 };
    let record =
        TypedRecord { topic: "sales", key: Some("7"), value: Some(&order), ..TypedRecord::default() };
    producer.send(record).await?.wait().await?;

    let consumer =
        Consumer::builder(servers).set("group.id", "readers").set("auto.offset.reset", "earliest").build()?;
    consumer.subscribe(["sales"])?;
    let records = consumer.poll().await?;
    let values = registry.deserializer(&records, Part::Value).await;
    let orders: Vec<ConsumerRecord<String, Order>> = consumer.deserialize(&records, &Plain, &values)?;
    assert_eq!(orders[0].value, Some(order));
    consumer.close().await?;
    Ok(())
}
