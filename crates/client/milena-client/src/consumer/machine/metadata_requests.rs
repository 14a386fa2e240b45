//! Requests the metadata of the consumer's topics: when it is old, and when another part needs it.

use std::collections::BTreeSet;
use std::sync::Arc;

use tokio::time::Instant;
use types::{ErrorCode, TopicName, Uuid};

use super::effect::{Effect, MetadataAnswer, MetadataWanted};
use super::output::Output;
use super::subscription::Subscription;
use crate::background_request::BackgroundRequest;
use crate::config::ClientConfig;
use crate::error::ClientError;
use crate::metadata::ClusterMetadata;
use crate::network_client::topic_error;

/// The topics whose metadata the consumer needs.
pub(super) struct NeededTopics {
    pub(super) names: BTreeSet<TopicName>,
    /// Topics whose names are unknown.
    pub(super) ids: Vec<Uuid>,
    /// Whether the names of all topics are needed, for a pattern.
    pub(super) all: bool,
}

/// The state of the requests; see the module.
pub(super) struct MetadataRequests {
    client: Arc<ClientConfig>,
    request: BackgroundRequest,
    is_wanted: bool,
    /// There is new metadata, and it has not been checked for missing leaders yet.
    is_new: bool,
    /// The last request was for topic ids without known names.
    asked_for_names: bool,
    /// When metadata for all topics of the consumer was last received.
    answered_at: Option<Instant>,
}

impl MetadataRequests {
    pub(super) fn new(client: Arc<ClientConfig>) -> Self {
        Self {
            client,
            request: BackgroundRequest::default(),
            is_wanted: false,
            is_new: false,
            asked_for_names: false,
            answered_at: None,
        }
    }

    /// Whether metadata was received for the current subscription.
    pub(super) const fn has_answer(&self) -> bool {
        self.answered_at.is_some()
    }

    /// Causes a request, because the subscription has changed.
    pub(super) const fn forget_answer(&mut self) {
        self.answered_at = None;
    }

    /// Sends a request if it is due. `has_leaders` tells whether all assigned partitions have a leader.
    pub(super) fn advance(
        &mut self,
        now: Instant,
        metadata: &ClusterMetadata,
        needed: NeededTopics,
        has_leaders: impl FnOnce() -> bool,
        output: &mut Output,
    ) {
        self.is_wanted |= output.take_metadata_wish();
        if std::mem::take(&mut self.is_new) {
            match has_leaders() {
                // If a request still fails with this metadata, the next refresh waits for `retry.backoff.ms`.
                true => self.request.wait_until(now + self.client.retry_backoff),
                // An election may take long, so the pauses between the requests increase.
                false => self.request.failed(now, |failures| self.client.backoff(failures)),
            }
        }
        let NeededTopics { names, ids, all } = needed;
        if names.is_empty() && !all && ids.is_empty() {
            return;
        }
        let stale_at = match self.answered_at {
            _ if names.iter().any(|topic| !metadata.topics.contains_key(topic)) => now,
            None => now,
            Some(answered_at) => answered_at + self.client.metadata_max_age,
        };
        if !self.is_wanted && stale_at > now {
            return output.wake(stale_at);
        }
        let asks_for_names = !ids.is_empty() && (!self.asked_for_names || names.is_empty());
        if self.request.start_if_due(now) {
            self.is_wanted = false;
            self.asked_for_names = asks_for_names;
            output.send(Effect::Metadata(match all {
                _ if asks_for_names => MetadataWanted::Ids(ids),
                true => MetadataWanted::All,
                false => MetadataWanted::Topics(names.into_iter().collect()),
            }));
        } else if let Some(at) = self.request.wake_at() {
            output.wake(at);
        }
    }

    pub(super) fn handle(
        &mut self,
        answer: Result<MetadataAnswer, ClientError>,
        now: Instant,
        subscription: &mut Subscription,
        output: &mut Output,
    ) {
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => {
                tracing::debug!(%error, "metadata not refreshed");
                self.is_wanted = true;
                if !error.is_retriable() {
                    output.report(error);
                }
                return self.request.failed(now, |failures| self.client.backoff(failures));
            }
        };
        self.answered_at = Some(now);
        if let Some(all) = &answer.all {
            subscription.match_pattern(all);
        }
        self.is_new = answer.errors.is_empty();
        if !self.is_new {
            // Topics that do not exist, or not yet, are requested again after a pause.
            self.request.failed(now, |failures| self.client.backoff(failures));
        }
        for (topic, code) in answer.errors {
            if !code.is_retriable() && code != ErrorCode::UnknownTopicOrPartition {
                output.report(topic_error(&topic, code));
            }
        }
    }
}
