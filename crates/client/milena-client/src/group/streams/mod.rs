//! A member of a streams group (KIP-1071). It receives tasks and commits offsets. The application reads the
//! partitions of its tasks with a consumer, to which it assigns them manually.

mod config;
mod description;
mod driver;
mod machine;
mod wire;

use std::sync::Arc;

use io::TaskSet;
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use types::{ErrorCode, Mutex};

use crate::admin::{Admin, StreamsAssignment};
use crate::consumer::{ConsumerGroupMetadata, Offsets};
use crate::error::ClientError;
use crate::network_client::NetworkClient;
use driver::Shared;
use machine::MembershipMachine;

pub use config::{EndpointPartitions, GroupView, MemberConfig, MembershipEnd, Status, TaskOffsets};

/// One membership. It never joins again by itself, so the tasks of a fenced member cannot commit with a new
/// epoch. If it is dropped without [`Self::leave`], the group notices its end only after the session timeout.
pub struct Member {
    shared: Arc<Shared>,
    view: watch::Receiver<GroupView>,
    task: TaskSet<()>,
}

impl Member {
    /// Begins to join the group. It must be called in a tokio runtime, on which the member starts a task.
    pub fn join(client: &NetworkClient, config: Arc<MemberConfig>, offsets: TaskOffsets) -> Self {
        let machine = Mutex::new(MembershipMachine::new(config.clone(), offsets, Instant::now()));
        let admin = Admin::new(client.with_own_connections());
        let shared = Arc::new(Shared { config, admin, machine, has_reconciled: Notify::new() });
        let (published, view) = watch::channel(GroupView::default());
        let mut task = TaskSet::new();
        task.spawn(driver::run(shared.clone(), published));
        Self { shared, view, task }
    }

    /// What the coordinator has told the member. The channel closes when the membership is over.
    pub fn view(&self) -> watch::Receiver<GroupView> {
        self.view.clone()
    }

    /// Tells that the application makes progress, and how much state it has. A member that is not polled within
    /// `max.poll.interval.ms` leaves the group.
    pub fn poll(&self, offsets: TaskOffsets) {
        let mut machine = self.shared.machine.lock();
        machine.polled(Instant::now());
        machine.offsets = offsets;
    }

    /// Tells that all tasks but those of `target` are committed and closed, so that other members can have them.
    pub fn reconciled(&self, target: &StreamsAssignment) {
        self.shared.machine.lock().reconciled(target);
        self.shared.has_reconciled.notify_one();
    }

    /// The identity with which a transaction commits offsets.
    pub fn group_metadata(&self) -> ConsumerGroupMetadata {
        let config = &self.shared.config;
        ConsumerGroupMetadata {
            group_id: config.group_id.clone(),
            generation_id: self.shared.machine.lock().epoch,
            member_id: config.member_id.clone(),
            group_instance_id: config.instance_id.clone(),
        }
    }

    /// Commits offsets without a transaction.
    ///
    /// # Errors
    /// UNKNOWN_MEMBER_ID or STALE_MEMBER_EPOCH if the member was fenced, and other errors of the coordinator.
    #[io::boxed]
    pub async fn commit(&self, offsets: Offsets) -> Result<(), ClientError> {
        let offsets = super::to_commit(offsets);
        let mut retries = self.shared.admin.retry_timer();
        loop {
            let outcomes = self.shared.admin.commit_offsets_as(&self.group_metadata(), &offsets).await?;
            let Some(error) = outcomes.into_values().find_map(Result::err) else { return Ok(()) };
            // The response with the new epoch may be on its way.
            let passes =
                error.code() == Some(ErrorCode::StaleMemberEpoch) && self.view.borrow().end.is_none();
            if !passes || !retries.back_off().await {
                return Err(error);
            }
        }
    }

    /// Leaves the group, so that other members get the tasks at once. Takes at most 5 seconds.
    #[io::boxed]
    pub async fn leave(self) {
        let Self { shared, mut task, .. } = self;
        task.shutdown().await;
        driver::leave(&shared.admin, &shared.config).await;
    }

    /// Leaves in the name of a member whose process has ended. Takes at most 5 seconds.
    #[io::boxed]
    pub async fn leave_for(admin: &Admin, dead: &MemberConfig) {
        driver::leave(admin, dead).await;
    }
}
