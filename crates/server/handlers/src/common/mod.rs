//! What the handlers of several APIs share, on both kinds of listeners.

pub(crate) mod altered_resources;
pub(crate) mod cluster_view;
pub(crate) mod controlled;
pub(crate) mod cordoned;
pub(crate) mod delayed;
pub(crate) mod described_settings;
pub(crate) mod enveloped;
pub(crate) mod internal_topics;
pub(crate) mod partition_view;
pub(crate) mod thread_time;
pub(crate) mod token_requests;
pub(crate) mod topic_names;
