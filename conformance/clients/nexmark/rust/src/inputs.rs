//! Writes the input of both languages.

use std::time::Duration;

use milena_client::producer::{Producer, ProducerRecord};
use milena_streams::BoxError;
use serde::{Deserialize, Serialize};

use crate::events::{AUCTIONS, BIDS, EVENTS, Events, scramble};

#[derive(Deserialize)]
pub struct Input {
    topic: String,
    /// The number of events of all kinds, or that of keys.
    count: i64,
    /// The pause after each key.
    pause_ms: Option<u64>,
}

impl Input {
    /// Nexmark's topics get their share of the events. Any other gets keys in no order, each with the number 1.
    pub async fn write(&self, servers: &str) -> Result<(), BoxError> {
        let producer = Producer::builder(servers).set("batch.size", "65536").build()?;
        let (mut events, topic) = (Events::default(), self.topic.as_str());
        let places = |each: i64| (0..self.count / EVENTS * each).map(move |it| (it / each, it % each));
        let rows: Box<dyn Iterator<Item = Row>> = match topic {
            "persons" => {
                Box::new(places(1).map(|(epoch, _)| events.person(epoch)).map(|it| row(it.id, it.time, it)))
            }
            "auctions" | "sales" => Box::new(places(AUCTIONS).map(|(epoch, index)| {
                let auction = events.auction(epoch, index);
                row(if topic == "sales" { auction.seller } else { auction.id }, auction.time, auction)
            })),
            "bids" => Box::new(places(BIDS).map(|(epoch, index)| {
                let bid = events.bid(epoch, index);
                row(bid.auction, bid.time, bid)
            })),
            _ => {
                Box::new((0..self.count).map(|number| (scramble(number), number, 1_i64.to_be_bytes().into())))
            }
        };
        let mut batches = Vec::new();
        for (key, time, value) in rows {
            let key = key.to_be_bytes();
            let (key, value, timestamp) = (Some(&key[..]), Some(&value[..]), Some(time));
            let sent =
                producer.send(ProducerRecord { topic, key, value, timestamp, ..Default::default() }).await?;
            if !batches.iter().rev().take(8).any(|batch| sent.shares_batch_with(batch)) {
                batches.push(sent);
            }
            if let Some(pause_ms) = self.pause_ms {
                tokio::time::sleep(Duration::from_millis(pause_ms)).await;
            }
        }
        for batch in batches {
            batch.wait_for_batch().await?;
        }
        Ok(())
    }
}

/// A key, a time and a value.
type Row = (i64, i64, Vec<u8>);

fn row(key: i64, time: i64, value: impl Serialize) -> Row {
    (key, time, serde_json::to_vec(&value).expect("events have only numbers and texts"))
}
