use milena_client::consumer::{
    Consumer, ConsumerConfig, ConsumerGroupMetadata, ConsumerRecord, IsolationLevel, OffsetReset, Offsets,
};
use milena_client::producer::{
    Producer, ProducerConfig, ProducerRecord, TransactionError, TransactionalProducer,
};
use milena_client::serialization::Plain;
use milena_client::{Clock, Entropy, NetworkClient};

/// Writes a bill for every order.
pub async fn bill_orders(client: NetworkClient) -> Result<(), Box<dyn std::error::Error>> {
    let config = ConsumerConfig::of_group("billing")
        .auto_offset_reset(OffsetReset::Earliest)
        .isolation_level(IsolationLevel::ReadCommitted)
        .enable_auto_commit(false);
    let consumer = Consumer::new(&client, config);
    consumer.subscribe(["orders"])?;

    let config = ProducerConfig::default().transactional_id("billing-1");
    let producer = Producer::new(client, config, Clock::System, Entropy::from_system()?);
    let mut producer = producer.init_transactions().await?;
    loop {
        let records = consumer.poll().await?;
        let orders = consumer.deserialize(&records, &Plain, &Plain)?;
        let group = consumer.group_metadata()?;
        match bill(&mut producer, &orders, consumer.positions(), &group).await {
            Ok(()) => {}
            // Nothing of the transaction is visible: read the orders again.
            Err(TransactionError::Abortable(_)) => consumer.seek(&records.partition, records.position)?,
            Err(error) => return Err(error.into()),
        }
    }
}

/// The bills, and that these orders are read, or nothing: what is not committed is aborted.
async fn bill(
    producer: &mut TransactionalProducer,
    orders: &[ConsumerRecord<String, String>],
    read: Offsets,
    group: &ConsumerGroupMetadata,
) -> Result<(), TransactionError> {
    let transaction = producer.begin().await?;
    for order in orders {
        let bill = order.value.as_ref().map(|order| format!("bill for {order}"));
        let bill = bill.as_ref().map(String::as_bytes);
        transaction.send(ProducerRecord { topic: "bills", value: bill, ..Default::default() }).await?;
    }
    transaction.send_offsets(read, group).await?;
    transaction.commit().await
}
