//! The task that keeps a member in its group, and the leaders of its partitions known.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::Duration;

use protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};
use types::{ColdCollect, ErrorCode, PartitionIndex, TopicIdPartition, TopicName};

use super::config::ShareConsumerConfig;
use crate::admin::outcome;
use crate::error::ClientError;
use crate::find_coordinator::{self, CoordinatorKey};
use crate::network_client::{AutoCreate, NetworkClient};

const JOIN_EPOCH: i32 = 0;
const LEAVE_EPOCH: i32 = -1;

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

/// What the group has said.
#[derive(Default)]
pub(super) struct View {
    pub(super) assigned: BTreeSet<TopicIdPartition>,
    /// A refusal that the next poll returns.
    pub(super) error: Option<ClientError>,
}

pub(super) type Subscription = BTreeSet<TopicName>;

/// The state of the heartbeats.
#[derive(Default)]
struct Heartbeats {
    /// Its address.
    coordinator: Option<String>,
    epoch: i32,
    /// The subscription that the group has confirmed.
    confirmed: Option<Subscription>,
    /// Heartbeats in a row that have failed, or left the member without partitions.
    in_vain: u32,
}

impl Member {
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
        let (mut state, mut pause) = (Heartbeats::default(), Duration::MAX);
        while !matches!(timeout(pause, subscription.changed()).await, Ok(Err(_))) {
            let topics = subscription.borrow_and_update().clone();
            if topics.is_empty() {
                self.leave(&mut state).await;
                pause = Duration::MAX;
            } else {
                pause = self.beat(&mut state, topics).await;
            }
        }
        self.leave(&mut state).await;
    }

    /// Returns the pause until the next heartbeat.
    async fn beat(&self, state: &mut Heartbeats, topics: Subscription) -> Duration {
        let is_full = state.confirmed.take().as_ref() != Some(&topics);
        let request = ShareGroupHeartbeatRequest {
            rack_id: self.config.client_rack.clone().filter(|_| is_full),
            subscribed_topic_names: is_full.then(|| topics.iter().map(ToString::to_string).collect()),
            ..self.heartbeat(state.epoch)
        };
        let answer = self.ask(state, &request).await;
        state.in_vain = state.in_vain.saturating_add(1);
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => {
                self.failed(state, error);
                return self.client.config().backoff(state.in_vain);
            }
        };
        (state.epoch, state.confirmed) = (answer.member_epoch, Some(topics));
        self.view.send_modify(|view| {
            view.error = None;
            if let Some(assignment) = &answer.assignment {
                let topics = assignment.topic_partitions.iter();
                view.assigned = topics
                    .flat_map(|topic| {
                        topic.partitions.iter().map(|index| TopicIdPartition {
                            topic_id: topic.topic_id,
                            partition: PartitionIndex(*index),
                        })
                    })
                    .cold_collect();
            }
        });
        let interval = Duration::from_millis(answer.heartbeat_interval_ms.max(1).unsigned_abs().into());
        if self.view.borrow().assigned.is_empty() {
            // A new member gets its partitions with a later heartbeat.
            return interval.min(Duration::from_millis(25 << state.in_vain.min(16)));
        }
        state.in_vain = 0;
        interval
    }

    fn failed(&self, state: &mut Heartbeats, error: ClientError) {
        if matches!(error.code(), Some(ErrorCode::UnknownMemberId | ErrorCode::FencedMemberEpoch)) {
            state.epoch = JOIN_EPOCH;
        } else if !error.is_retriable() {
            self.view.send_modify(|view| view.error = Some(error));
        } else if state.in_vain == 1 && error.is_about_connection() {
            tracing::warn!(%error, "the cluster does not answer, trying again");
        }
    }

    /// One attempt: otherwise the group waits for the end of the member's session.
    async fn leave(&self, state: &mut Heartbeats) {
        self.view.send_replace(View::default());
        if state.epoch != JOIN_EPOCH
            && let Err(error) = self.ask(state, &self.heartbeat(LEAVE_EPOCH)).await
        {
            tracing::debug!(%error, "the member may not have left its share group");
        }
        *state = Heartbeats::default();
    }

    fn heartbeat(&self, member_epoch: i32) -> ShareGroupHeartbeatRequest {
        ShareGroupHeartbeatRequest {
            group_id: self.config.group_id.clone(),
            member_id: self.id.clone(),
            member_epoch,
            ..Default::default()
        }
    }

    /// After a failure, the coordinator is looked for again.
    async fn ask(
        &self,
        state: &mut Heartbeats,
        request: &ShareGroupHeartbeatRequest,
    ) -> Result<ShareGroupHeartbeatResponse, ClientError> {
        let key = CoordinatorKey::Group(&self.config.group_id);
        let address = match state.coordinator.take() {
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
        state.coordinator = Some(address);
        Ok(answer)
    }
}
