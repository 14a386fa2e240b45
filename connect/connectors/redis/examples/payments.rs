//! Prints each payment once, although its producer may send it several times with the same header `id`.
//!
//! The arguments are the address of a broker and the URL of Redis.

use std::time::Duration;

use connector::Fault;
use milena_client::consumer::{Consumer, ConsumerRecord};
use milena_client::serialization::Plain;
use redis_connectors::{Claim, Ledger, Server};

const LEASE: Duration = Duration::from_secs(30);
const LIFETIME: Duration = Duration::from_secs(86_400);

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let argument = |number| std::env::args().nth(number).ok_or("usage: payments HOST:PORT REDIS-URL");
    let consumer = Consumer::builder(&argument(1)?)
        .set("group.id", "payments")
        .set("auto.offset.reset", "earliest")
        .set("enable.auto.commit", false)
        .build()?;
    consumer.subscribe(["payments"])?;
    let mut ledger = Ledger::new(Server::at(&argument(2)?)?, "payments", LEASE, LIFETIME);
    loop {
        let records = consumer.poll().await?;
        let payments: Vec<ConsumerRecord<String, String>> = consumer.deserialize(&records, &Plain, &Plain)?;
        for payment in payments {
            let id = payment.headers.into_iter().find_map(|(name, id)| id.filter(|_| name == b"id"));
            let id = id.ok_or("a payment has no id")?;
            let claim = Claim::new(id, records.partition.partition.0, payment.offset.0);
            if patiently(async || ledger.begin(&claim).await).await? {
                println!("{}", payment.value.unwrap_or_default());
                patiently(async || ledger.finish(&claim).await).await?;
            }
        }
        consumer.commit_sync(consumer.positions()).await?;
    }
}

/// Repeats a call while Redis is away, or another consumer works on the same id.
async fn patiently<T>(mut call: impl AsyncFnMut() -> Result<T, Fault>) -> Result<T, Fault> {
    loop {
        match call().await {
            Err(fault) if fault.is_temporary() => eprintln!("{}", fault.cause),
            result => return result,
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}
