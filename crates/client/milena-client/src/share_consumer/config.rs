//! Settings of a share consumer. Names and defaults are Kafka's.

use std::time::Duration;

/// What happens to records that the application does not acknowledge (`share.acknowledgement.mode`).
///
/// Example: [`share_consumer`](crate::share_consumer).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcknowledgementMode {
    /// `implicit`: the next poll or commit accepts them.
    Implicit,
    /// `explicit`: they stay locked until they are acknowledged, or their locks expire.
    Explicit,
}

/// How many records a poll locks (`share.acquire.mode`, KIP-1206).
///
/// Example: [`share_consumer`](crate::share_consumer).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcquireMode {
    /// `batch_optimized`: whole batches, about `max.poll.records` on each broker. Those of other brokers wait for the next polls.
    BatchOptimized = 0,
    /// `record_limit`: at most `max.poll.records`, on one broker at a time. For work that takes long.
    RecordLimit = 1,
}

/// Settings of a share consumer. [`Self::from_settings`] creates them.
///
/// Example: [`share_consumer`](crate::share_consumer).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ShareConsumerConfig {
    /// `group.id`: the share group.
    pub group_id: String,
    /// `share.acknowledgement.mode`. Default: `implicit`.
    pub acknowledgement_mode: AcknowledgementMode,
    /// `share.acquire.mode`. Default: `batch_optimized`.
    pub acquire_mode: AcquireMode,
    /// `max.poll.records`. Default: 500.
    pub max_poll_records: i32,
    /// `fetch.min.bytes`: a broker waits until it has this much data, or until `fetch.max.wait.ms` has passed. Default: 1.
    pub fetch_min_bytes: i32,
    /// `fetch.max.bytes`: the approximate limit for a response. Default: 50 MiB.
    pub fetch_max_bytes: i32,
    /// `fetch.max.wait.ms`: how long a broker waits for `fetch.min.bytes`. Default: 500 ms.
    pub fetch_max_wait: Duration,
    /// `check.crcs`: verifies the checksums of batches. Default: true.
    pub check_crcs: bool,
    /// `allow.auto.create.topics`: a subscription may create missing topics, if the brokers allow it. Default: true.
    pub allow_auto_create_topics: bool,
    /// `client.rack`. Default: `None`.
    pub client_rack: Option<String>,
}
