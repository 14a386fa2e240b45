//! The task that keeps a member in its group, and the leaders of its partitions known.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};
use types::NodeId;

use super::config::ShareConsumerConfig;
use super::machine::heartbeats::{Heartbeats, Subscription, View};
use super::machine::session::Partitions;
use crate::admin::outcome;
use crate::error::ClientError;
use crate::find_coordinator::{self, CoordinatorKey};
use crate::network_client::{AutoCreate, NetworkClient};

/// What the tasks of a share consumer have in common.
pub(super) struct Member {
    pub(super) config: ShareConsumerConfig,
    pub(super) id: String,
    /// For heartbeats and metadata.
    pub(super) client: NetworkClient,
    /// For share sessions, whose requests wait for records.
    pub(super) fetching: NetworkClient,
    /// It also counts as changed when the metadata has.
    pub(super) view: watch::Sender<View>,
    /// The leader of a partition is not known.
    pub(super) is_stale: Notify,
}

impl Member {
    /// The partitions to fetch from each broker. Asks for metadata if a leader is not known.
    ///
    /// # Errors
    /// The group's last refusal, once.
    pub(super) fn wanted(&self, topics: &Subscription) -> Result<BTreeMap<NodeId, Partitions>, ClientError> {
        let mut refusal = None;
        self.view.send_if_modified(|view| {
            refusal = view.error.take();
            false
        });
        let (leaders, are_known) = self.view.borrow().by_leader(topics, &self.client.snapshot());
        if !are_known {
            self.is_stale.notify_one();
        }
        refusal.map_or(Ok(leaders), Err)
    }

    /// Runs until the sender of `subscription` is dropped, and the member has left.
    pub(super) async fn run(&self, subscription: watch::Receiver<Subscription>) {
        tokio::select! {
            biased;
            () = self.send_heartbeats(subscription.clone()) => {}
            never = self.refresh_metadata(&subscription) => match never {},
        }
    }

    async fn refresh_metadata(&self, subscription: &watch::Receiver<Subscription>) -> Infallible {
        let auto_create =
            if self.config.allow_auto_create_topics { AutoCreate::Allowed } else { AutoCreate::Forbidden };
        loop {
            self.is_stale.notified().await;
            let topics: Vec<_> = subscription.borrow().iter().cloned().collect();
            if let Err(error) = self.client.refresh_topics(&topics, auto_create).await {
                tracing::debug!(%error, "the leaders of a share consumer are not known");
            }
            self.view.send_modify(|_| {});
            sleep(self.client.config().retry_backoff).await;
        }
    }

    async fn send_heartbeats(&self, mut subscription: watch::Receiver<Subscription>) {
        let (mut state, mut coordinator, mut pause) =
            (Heartbeats::new(&self.config, &self.id), None, Duration::MAX);
        while !matches!(timeout(pause, subscription.changed()).await, Ok(Err(_))) {
            let topics = subscription.borrow_and_update().clone();
            if topics.is_empty() {
                self.leave(&mut state, coordinator.take()).await;
                pause = Duration::MAX;
            } else {
                let answer = self.ask(&mut coordinator, &state.request(&topics)).await;
                self.view
                    .send_modify(|view| pause = state.handle(topics, answer, view, self.client.config()));
            }
        }
        self.leave(&mut state, coordinator).await;
    }

    /// Makes one attempt to leave. If it fails, the group waits for the end of the member's session.
    async fn leave(&self, state: &mut Heartbeats<'_>, mut coordinator: Option<String>) {
        self.view.send_replace(View::default());
        if let Some(request) = state.leave()
            && let Err(error) = self.ask(&mut coordinator, &request).await
        {
            tracing::debug!(%error, "the member may not have left its share group");
        }
    }

    /// `coordinator` keeps the address between calls. After a failure, the coordinator is looked for again.
    async fn ask(
        &self,
        coordinator: &mut Option<String>,
        request: &ShareGroupHeartbeatRequest,
    ) -> Result<ShareGroupHeartbeatResponse, ClientError> {
        let key = CoordinatorKey::Group(&self.config.group_id);
        let address = match coordinator.take() {
            Some(address) => address,
            None => {
                find_coordinator::found(key, self.client.call_any(&find_coordinator::request(key)).await?)?
                    .address
            }
        };
        let answer = self
            .client
            .connection(&address)
            .await?
            .call(request, ShareGroupHeartbeatRequest::MAX_VERSION)
            .await?;
        outcome(&key.to_string(), answer.error_code, answer.error_message.clone(), "READ")?;
        *coordinator = Some(address);
        Ok(answer)
    }
}
