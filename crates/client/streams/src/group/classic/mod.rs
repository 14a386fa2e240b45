//! A member of a classic group. Its tasks stay open during a rebalance.
//!
//! A rebalance changes the generation at a moment that no member knows, and a transaction with offsets of the old one
//! can only be aborted. So a worker with transactions commits and pauses before its member joins. Other workers
//! continue, and repeat a commit that the rebalance has refused.

mod driver;
mod leader;
mod messages;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use client::admin::{Admin, StreamsAssignment};
use client::consumer::{ConsumerGroupMetadata, Offsets};
use client::group::classic::Coordinator;
use client::group::streams::{GroupView, MemberConfig};
use client::{ClientError, NetworkClient};
use io::TaskSet;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use topology::runtime::TaskId;
use types::{ErrorCode, Mutex};

use crate::rules::assignor::Limits;
use crate::rules::holding::Holding;
use crate::rules::lifecycle;
use crate::rules::patience::Patience;
use crate::settings::named;
use crate::shared::Shared;

const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// What a worker keeps when it recovers: the group would wait for its old member id, and would move its tasks.
pub(super) struct Seat {
    shared: Arc<Shared>,
    config: Arc<MemberConfig>,
    limits: Limits,
    client: NetworkClient,
    /// Empty until the coordinator has given one.
    member_id: Mutex<String>,
    goal: Mutex<BTreeSet<TaskId>>,
}

pub(super) struct Member {
    state: Arc<State>,
    task: TaskSet<()>,
}

/// What the worker and the member's task share. No lock is held while another is taken.
struct State {
    seat: Arc<Seat>,
    coordinator: Coordinator,
    holding: Mutex<Holding>,
    /// The identity for commits. It does not change after the membership has ended.
    identity: Mutex<ConsumerGroupMetadata>,
    polled_at: Mutex<Instant>,
    view: watch::Sender<GroupView>,
    pause: watch::Sender<Pause>,
    /// Notified when the worker has closed tasks, or has paused.
    may_join: Notify,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pause {
    None,
    Wanted,
    Begun,
}

impl Seat {
    /// The client id ends with the worker's own id, by which [`leave_for`] finds the member.
    pub fn new(
        shared: Arc<Shared>,
        config: Arc<MemberConfig>,
        client: &NetworkClient,
        limits: Limits,
    ) -> Self {
        let client = named(client.config(), &config.member_id);
        Self { shared, config, limits, client, member_id: Mutex::default(), goal: Mutex::default() }
    }

    fn identity(&self) -> ConsumerGroupMetadata {
        ConsumerGroupMetadata {
            member_id: self.member_id.lock().clone(),
            group_instance_id: self.config.instance_id.clone(),
            ..ConsumerGroupMetadata::of_group(&self.config.group_id)
        }
    }
}

impl Member {
    pub fn join(seat: Arc<Seat>) -> Self {
        let protocol = messages::protocol_name(seat.shared.topology.describe());
        let state = Arc::new(State {
            coordinator: Coordinator::new(&seat.client, protocol, &seat.shared.settings.clients.consumer.1),
            holding: Mutex::default(),
            identity: Mutex::new(seat.identity()),
            polled_at: Mutex::new(Instant::now()),
            view: watch::Sender::default(),
            pause: watch::Sender::new(Pause::None),
            may_join: Notify::new(),
            seat,
        });
        let mut task = TaskSet::new();
        task.spawn(driver::run(state.clone()));
        Self { state, task }
    }

    /// An assignment can arrive before the worker listens, and is then still news to it.
    pub fn view(&self) -> watch::Receiver<GroupView> {
        let mut view = self.state.view.subscribe();
        view.mark_changed();
        view
    }

    pub fn poll(&self) {
        *self.state.polled_at.lock() = Instant::now();
    }

    pub fn reconciled(&self, target: &StreamsAssignment) {
        let mut holding = self.state.holding.lock();
        if lifecycle::target(&holding.share.roles) == *target {
            holding.reconciled();
            self.state.may_join.notify_one();
        }
    }

    pub fn wants_pause(&self) -> bool {
        *self.state.pause.borrow() == Pause::Wanted
    }

    pub async fn pause(&self) {
        self.state.change_pause(Pause::Wanted, Pause::Begun);
        self.state.may_join.notify_one();
        // The channel cannot be closed, because `self` owns its sender.
        drop(self.state.pause.subscribe().wait_for(|pause| *pause != Pause::Begun).await);
    }

    pub fn group_metadata(&self) -> ConsumerGroupMetadata {
        self.state.identity.lock().clone()
    }

    #[io::boxed]
    pub async fn commit(&self, offsets: Offsets) -> Result<(), ClientError> {
        let (mut patience, limit) = (Patience::default(), self.state.seat.config.max_poll_interval);
        while let Err(error) = self.state.coordinator.commit(&self.group_metadata(), offsets.clone()).await {
            let passes =
                matches!(error.code(), Some(ErrorCode::RebalanceInProgress | ErrorCode::IllegalGeneration))
                    && self.state.view.borrow().end.is_none();
            sleep(patience.failed(Instant::now(), limit).filter(|_| passes).ok_or(error)?).await;
        }
        Ok(())
    }

    pub async fn leave(mut self) {
        self.task.shutdown().await;
        self.state.leave().await;
    }
}

impl State {
    fn change_pause(&self, from: Pause, to: Pause) {
        self.pause.send_modify(|pause| *pause = if *pause == from { to } else { *pause });
    }

    /// A static member keeps its tasks until its session ends (KIP-345).
    async fn leave(&self) {
        let identity = self.seat.identity();
        if identity.group_instance_id.is_none() && !identity.member_id.is_empty() {
            self.coordinator.leave(&identity).await;
        }
    }
}

/// If it fails, the dead member ends with its session.
#[io::boxed]
pub(super) async fn leave_for(admin: &Admin, dead: &MemberConfig) {
    let leave = async {
        let mut groups = admin.describe_groups(std::slice::from_ref(&dead.group_id)).await.ok()?;
        let members = groups.remove(&dead.group_id)?.ok()?.members;
        let member = members
            .into_iter()
            .find(|it| it.instance_id.is_none() && it.client_id.ends_with(&dead.member_id))?;
        admin.remove_members(&dead.group_id, &[member]).await.ok()
    };
    drop(timeout(LEAVE_TIMEOUT, leave).await);
}
