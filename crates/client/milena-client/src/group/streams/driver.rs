//! The task of a member. It sends the heartbeats of the state machine, and publishes what they return.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout, timeout_at};
use types::Mutex;

use super::config::{GroupView, MemberConfig, MembershipEnd};
use super::machine::MembershipMachine;
use super::{description, wire};
use crate::admin::{Admin, StreamsAssignment};

/// The time limit for leaving. Without a response, the membership ends with the session.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// The state that the task and the member's methods share.
pub(super) struct Shared {
    pub(super) config: Arc<MemberConfig>,
    pub(super) admin: Admin,
    pub(super) machine: Mutex<MembershipMachine>,
    /// Notified when the next heartbeat may be due earlier.
    pub(super) has_reconciled: Notify,
}

/// Runs until the membership is over.
pub(super) async fn run(shared: Arc<Shared>, published: watch::Sender<GroupView>) {
    let Shared { config, admin, machine, has_reconciled } = &*shared;
    let mut coordinator = None;
    loop {
        let due = machine.lock().heartbeat_due();
        if timeout_at(due, has_reconciled.notified()).await.is_ok() {
            continue;
        }
        let Some(request) = machine.lock().heartbeat(Instant::now()) else { break };
        let answer = admin.ask_coordinator_once(&config.group_id, &mut coordinator, &request).await;
        coordinator = coordinator.filter(|_| answer.as_ref().is_ok_and(|answer| answer.error_code == 0));
        let wants_description = answer.as_ref().is_ok_and(|answer| answer.topology_description_required);
        machine.lock().handle(answer, Instant::now());
        let may_have_missed_tasks = coordinator.is_some() && machine.lock().may_have_missed_tasks;
        if may_have_missed_tasks && let Some(target) = described_tasks(admin, config).await {
            machine.lock().assigned(target);
        }
        let view = machine.lock().view.clone();
        if *published.borrow() != view {
            published.send_replace(view);
        }
        if wants_description && let Some(request) = description::request(config) {
            // If it fails, the coordinator asks again.
            drop(admin.ask_coordinator(&config.group_id, &request, |_| 0).await);
        }
    }
    let view = machine.lock().view.clone();
    if view.end == Some(MembershipEnd::TooSlow) {
        leave(admin, config).await;
    }
    published.send_replace(view);
}

/// The tasks of this member in the description of the group. They change only with its own heartbeats.
async fn described_tasks(admin: &Admin, config: &MemberConfig) -> Option<StreamsAssignment> {
    let groups = admin.describe_streams_groups(std::slice::from_ref(&config.group_id), Default::default());
    let group = groups.await.ok()?.remove(&config.group_id)?.ok()?;
    Some(group.members.into_iter().find(|member| member.member_id == config.member_id)?.assignment)
}

pub(super) async fn leave(admin: &Admin, config: &MemberConfig) {
    let request = wire::leaving(config);
    let left = admin.ask_coordinator(&config.group_id, &request, |answer| answer.error_code);
    drop(timeout(LEAVE_TIMEOUT, left).await);
}
