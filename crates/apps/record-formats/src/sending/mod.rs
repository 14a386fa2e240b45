//! Hands records to a producer.
//!
//! The functions return boxed futures, because the body of an `async fn` is compiled in the crate that awaits it.

mod chunks;
mod topic_rules;
mod under_way;

use std::pin::Pin;

use client::ClientError;
use client::producer::{Delivery, Producer, ProducerRecord};

pub use self::chunks::{RecordDefaults, Sent};
pub use self::topic_rules::{Expired, TopicRules};
pub use self::under_way::UnderWay;

/// A future whose code is compiled in this crate.
pub type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// [`Producer::send`], for callers that are compiled for size.
pub fn send<'a>(
    producer: &'a Producer,
    record: ProducerRecord<'a>,
) -> Boxed<'a, Result<Delivery, ClientError>> {
    Box::pin(producer.send(record))
}
