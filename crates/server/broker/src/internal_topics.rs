//! The names of the coordinators' topics.

/// The internal topic of groups and committed offsets.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";
/// The internal topic of transactions.
pub const TRANSACTIONS_TOPIC: &str = "__transaction_state";
/// The internal topic of share partitions.
pub const SHARE_STATE_TOPIC: &str = "__share_group_state";
