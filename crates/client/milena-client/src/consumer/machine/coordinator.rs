//! Finds the coordinator of the consumer's group, and sends requests to it.

use std::sync::Arc;

use protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use tokio::time::Instant;

use super::effect::{CoordinatorCall, Effect};
use super::output::Output;
use crate::background_request::BackgroundRequest;
use crate::config::ClientConfig;
use crate::error::ClientError;
use crate::find_coordinator::{self, CoordinatorKey, Found};

/// The group coordinator and the search for it.
pub(super) struct Coordinator {
    client: Arc<ClientConfig>,
    /// `None` if the consumer has no group.
    group_id: Option<String>,
    /// The address as `host:port`; `None` if it is unknown.
    address: Option<String>,
    search: BackgroundRequest,
    /// Whether a request needs the coordinator.
    is_wanted: bool,
}

impl Coordinator {
    pub(super) fn new(client: Arc<ClientConfig>, group_id: Option<String>) -> Self {
        Self { client, group_id, address: None, search: BackgroundRequest::default(), is_wanted: false }
    }

    /// Whether the coordinator is known. If it is not, the search for it starts.
    pub(super) fn ensure_known(&mut self) -> bool {
        self.is_wanted |= self.address.is_none();
        self.address.is_some()
    }

    /// Sends a request to the coordinator, which must be known.
    pub(super) fn call(&self, call: CoordinatorCall, output: &mut Output) {
        if let Some(address) = self.address.clone() {
            output.send(Effect::Coordinator { address, call });
        }
    }

    /// Forgets the coordinator, because it has moved or does not answer.
    pub(super) fn lose(&mut self, why: &dyn std::fmt::Display) {
        if let Some(address) = self.address.take() {
            tracing::info!(%address, %why, "looking for the group's coordinator again");
        }
        self.is_wanted = true;
    }

    /// Sends FindCoordinator if the coordinator is needed and unknown.
    pub(super) fn advance(&mut self, now: Instant, output: &mut Output) {
        if !self.is_wanted || self.address.is_some() {
            return;
        }
        let Some(group) = &self.group_id else { return };
        if self.search.start_if_due(now) {
            let request = find_coordinator::request(CoordinatorKey::Group(group));
            output.send(Effect::FindCoordinator(request));
        } else if let Some(at) = self.search.wake_at() {
            output.wake(at);
        }
    }

    /// Handles the response to FindCoordinator.
    ///
    /// # Errors
    /// If the coordinator was not found. The search continues.
    pub(super) fn handle(
        &mut self,
        answer: Result<FindCoordinatorResponse, ClientError>,
        now: Instant,
    ) -> Result<(), ClientError> {
        let group = self.group_id.as_deref().unwrap_or_default();
        let found = answer.and_then(|answer| find_coordinator::found(CoordinatorKey::Group(group), answer));
        let Found { address, .. } = found.inspect_err(|error| {
            tracing::debug!(%error, "the group's coordinator is not found");
            self.search.failed(now, |failures| self.client.backoff(failures));
        })?;
        tracing::debug!(%address, "found the group's coordinator");
        self.search.succeeded();
        self.address = Some(address);
        self.is_wanted = false;
        Ok(())
    }
}
