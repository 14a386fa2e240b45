//! What the handlers of several APIs of brokers share.

pub(crate) mod auto_create_topics;
pub(crate) mod commits;
pub(crate) mod consumer_quota;
pub(crate) mod doubled;
pub(crate) mod errors;
pub(crate) mod forwarding;
pub(crate) mod group_replies;
pub(crate) mod mentions;
pub(crate) mod node_endpoints;
pub(crate) mod peer;
pub(crate) mod shard_replies;
pub(crate) mod share_members;
pub(crate) mod share_state;
pub(crate) mod stand_in;
pub(crate) mod team_reads;
pub(crate) mod throttling;
pub(crate) mod topology_descriptions;
pub(crate) mod transaction_replies;
pub(crate) mod unaudited_controller;
