//! What the sources for the changes of databases share: the records and settings of Debezium 3.8, and incremental snapshots.
//!
//! | module | content |
//! |---|---|
//! | [`settings`] | the common keys, lists of patterns, masks, the sizes of batches |
//! | [`values`] | times, decimals and bytes under the handling modes |
//! | `events` | envelopes, tombstones, transactions and heartbeats, collected for a batch |
//! | `snapshots` | which chunk an incremental snapshot reads next, and what the stream takes out of it: pure rules |
//! | `signal_topic`, `progress` | signals from Kafka; lag and progress for metrics and the status |

#![allow(missing_docs, reason = "only the sources of this workspace use it, and most names are Debezium's")]

mod events;
pub mod progress;
pub mod settings;
mod signal_topic;
mod snapshots;
pub mod values;

pub use events::{Event, Events, Origin, Shape, TableName, now_us, transaction_block};
pub use signal_topic::SignalTopic;
pub use snapshots::{Chunk, Job, Snapshots};

/// The release of Debezium whose format the records have.
pub const VERSION: &str = "3.8.0.Final";
