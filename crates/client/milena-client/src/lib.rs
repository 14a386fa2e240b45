//! Kafka clients: producer, consumer, share consumer and admin client. They connect to brokers over the network,
//! also if the broker runs in the same process.
//!
//! ```
//! use milena_client::admin::{Admin, Effect, NewTopic};
//! use milena_client::consumer::{Consumer, ConsumerRecord};
//! use milena_client::producer::{Producer, TypedRecord};
//! use milena_client::serialization::Plain;
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let servers = "localhost:9092";
//!     # let node = embedded::Milena::builder().start()?;
//!     # let servers = node.bootstrap();
//!     let topic = NewTopic { name: "orders".to_owned(), partitions: Some(3), ..NewTopic::default() };
//!     Admin::builder(servers).build()?.create_topics(&[topic], Effect::Apply).await?;
//!
//!     let producer = Producer::builder(servers).set("compression.type", "zstd").build()?.typed(Plain, Plain);
//!     let record = TypedRecord { topic: "orders", key: Some(&7_i64), value: Some("paid"), ..TypedRecord::default() };
//!     producer.send(record).await?.wait().await?;
//!
//!     let consumer =
//!         Consumer::builder(servers).set("group.id", "readers").set("auto.offset.reset", "earliest").build()?;
//!     consumer.subscribe(["orders"])?;
//!     let records = consumer.poll().await?;
//!     let orders: Vec<ConsumerRecord<i64, String>> = consumer.deserialize(&records, &Plain, &Plain)?;
//!     println!("{orders:?}");
//!     consumer.close().await?;
//!     Ok(())
//! }
//! ```
//!
//! `cargo run -p milena-client --example orders` runs this example against a broker on this machine.
//!
//! docs/client.md describes how to use the crate. The examples need `tokio` with the features `macros` and `rt-multi-thread`.
//!
//! [`NetworkClient`] holds the connections and the cluster metadata; [`producer`], [`consumer`] and [`admin`]
//! use it.
//!
//! *Boundary:* this crate uses the shared types and the network only, and nothing of a node. The types of the
//! wire protocol are not public. Items that the documentation hides serve Milena's own programs, and can
//! change in any release.

pub mod admin;
mod background_request;
mod broker_connection;
mod builder;
mod call;
mod config;
mod connection_use;
mod connections;
pub mod consumer;
mod error;
mod error_subject;
#[cfg(test)]
mod error_test;
mod find_coordinator;
mod first_connection;
#[doc(hidden)]
pub mod follower;
#[doc(hidden)]
pub mod group;
mod leader_hints;
mod list_offsets;
mod metadata;
mod network_client;
pub mod producer;
mod retry_timer;
pub mod serialization;
pub mod settings;
pub mod share_consumer;

pub use ::security::Secret;
pub use io::{Clock, Entropy};
pub use types::{ErrorCode, LeaderEpoch, NodeId, Offset, PartitionIndex, TopicName, TopicPartition, Uuid};

pub use config::{ClientConfig, MetadataRecovery};
pub use error::{ClientError, ErrorCause, Obstacle};
#[doc(hidden)]
pub use error_subject::ErrorSubject;
pub use metadata::{ClusterMetadata, PartitionMetadata, TopicMetadata};
pub use network_client::{AutoCreate, NetworkClient};
