//! The task of a member. It joins, sends heartbeats, and publishes each assignment.

use std::sync::Arc;
use std::time::Duration;

use client::ClientError;
use client::group::streams::{EndpointPartitions, GroupView, MembershipEnd, Status};
use tokio::time::{Instant, timeout};
use types::{ErrorCode, TopicPartition};

use super::leader::Plan;
use super::messages::{self, Assignment};
use super::{Pause, Seat, State};
use crate::rules::assignor::{Claim, Positions};
use crate::rules::lifecycle::{self, Role, Roles};
use crate::shared::TICK;

struct Driver<'a> {
    state: &'a State,
    seat: &'a Seat,
    must_join: bool,
    /// If this member is the leader: the fingerprint of the plan that is assigned.
    led_plan: Option<i32>,
}

/// Runs until the membership is over.
pub(super) async fn run(state: Arc<State>) {
    let mut driver = Driver { state: &state, seat: &state.seat, must_join: true, led_plan: None };
    let end = loop {
        if *state.pause.borrow() != Pause::Begun
            && state.polled_at.lock().elapsed() > state.seat.config.max_poll_interval
        {
            state.leave().await;
            break MembershipEnd::TooSlow;
        }
        let interval = state.seat.shared.settings.clients.consumer.1.heartbeat_interval;
        match driver.step().await.map(|()| interval).or_else(|error| driver.failed(error)) {
            Ok(pause) => _ = timeout(pause, state.may_join.notified()).await,
            Err(end) => break end,
        }
    };
    state.view.send_modify(|view| view.end = Some(end));
}

/// The worker learns of the end also after a panic.
impl Drop for Driver<'_> {
    fn drop(&mut self) {
        self.state
            .view
            .send_modify(|view| _ = view.end.get_or_insert(MembershipEnd::Failed(ClientError::Closed)));
        self.state.pause.send_replace(Pause::None);
    }
}

impl Driver<'_> {
    async fn step(&mut self) -> Result<(), ClientError> {
        let (State { holding, view, pause, .. }, positions) = (self.state, self.positions());
        let plan_has_changed =
            self.led_plan.is_some_and(|led| led != Plan::of(&self.seat.shared).fingerprint());
        self.must_join |=
            plan_has_changed || holding.lock().wants_rebalance(&positions, self.seat.limits.lag_max);
        if self.must_join {
            let has_transactions = self.seat.shared.settings.clients.producer.1.transactional_id.is_some();
            if has_transactions && holding.lock().has_active_tasks() {
                self.state.change_pause(Pause::None, Pause::Wanted);
            }
            // The news also wake a worker that waits for records.
            let status = (Status::Other, "the group rebalances".to_owned());
            if !view.borrow().statuses.contains(&status) {
                view.send_modify(|view| view.statuses.push(status));
            }
            if *pause.borrow() != Pause::Wanted {
                return self.rebalance(positions).await;
            }
        }
        let identity = self.state.identity.lock().clone();
        match self.state.coordinator.heartbeat(&identity).await {
            Err(error) if self.must_join && error.code() == Some(ErrorCode::RebalanceInProgress) => Ok(()),
            result => result,
        }
    }

    async fn rebalance(&mut self, positions: Positions) -> Result<(), ClientError> {
        let (coordinator, mut identity) = (&self.state.coordinator, self.seat.identity());
        let (plan, claim) = (Plan::of(&self.seat.shared), messages::encode_claim(&self.claim(positions)));
        let joined = coordinator.join(&mut identity, plan.topics(), claim).await;
        *self.seat.member_id.lock() = identity.member_id.clone();
        let joined = joined?;
        if !self.state.holding.lock().joined(joined.generation) {
            return Err(ClientError::server("JoinGroup", ErrorCode::IllegalGeneration));
        }
        identity.generation_id = joined.generation;
        *self.state.identity.lock() = identity.clone();
        let assigned = coordinator.sync(&identity, plan.assign(joined.members, self.seat.limits)).await?;
        let assignment = assigned.and_then(messages::decode_assignment).ok_or_else(|| {
            ClientError::malformed(
                "SyncGroup",
                format!("the leader of the group {} is no instance of this application", identity.group_id),
            )
        })?;
        self.led_plan = joined.is_leader.then_some(assignment.plan);
        // A static member gets the assignment of its last run, in which it may have had another endpoint.
        let is_unlisted = |own| assignment.endpoints.iter().all(|(endpoint, _)| endpoint != own);
        self.must_join = self.seat.config.endpoint.as_ref().is_some_and(is_unlisted);
        self.publish(assignment);
        Ok(())
    }

    /// Returns the pause before the next step, or why there is none.
    fn failed(&mut self, error: ClientError) -> Result<Duration, MembershipEnd> {
        match error.code() {
            Some(ErrorCode::RebalanceInProgress | ErrorCode::MemberIdRequired) => {}
            Some(code @ (ErrorCode::UnknownMemberId | ErrorCode::IllegalGeneration)) => {
                if code == ErrorCode::UnknownMemberId {
                    self.seat.member_id.lock().clear();
                }
                if self.state.view.borrow().has_joined {
                    return Err(MembershipEnd::Fenced);
                }
            }
            _ if error.is_retriable() => return Ok(TICK),
            _ => return Err(MembershipEnd::Failed(error)),
        }
        self.must_join = true;
        Ok(Duration::ZERO)
    }

    fn positions(&self) -> Positions {
        let offsets = self.seat.shared.states.offsets().into_iter();
        offsets
            .filter_map(|(task, (at, end))| Some((lifecycle::id_of(&task)?, (at.0, end.map(|end| end.0)))))
            .collect()
    }

    fn claim(&self, positions: Positions) -> Claim {
        let (config, goal) = (&self.seat.config, self.seat.goal.lock().clone());
        let holding = self.state.holding.lock();
        Claim {
            process_id: config.process_id.clone(),
            endpoint: config.endpoint.clone(),
            tags: config.client_tags.iter().map(|(key, value)| format!("{key}={value}")).collect(),
            generation: holding.generation,
            held: holding.held.clone(),
            goal,
            positions,
        }
    }

    fn publish(&self, Assignment { share, endpoints, .. }: Assignment) {
        let awaited =
            share.awaited.first().map(|id| format!("the task {id} waits until its owner has closed it"));
        let view = GroupView {
            has_joined: true,
            target: lifecycle::target(&share.roles),
            statuses: awaited.map(|text| (Status::AssignmentDelayed, text)).into_iter().collect(),
            endpoints: endpoints
                .into_iter()
                .map(|(endpoint, roles)| self.partitions_at(endpoint, roles))
                .collect(),
            end: None,
        };
        *self.seat.goal.lock() = share.goal.clone();
        self.state.holding.lock().assigned(share);
        self.state.view.send_replace(view);
        if self.state.pause.send_replace(Pause::None) == Pause::Begun {
            *self.state.polled_at.lock() = Instant::now();
        }
    }

    /// The name of a pattern stands for all its topics.
    fn partitions_at(&self, endpoint: (String, u16), roles: Roles) -> EndpointPartitions {
        let mut all = EndpointPartitions { endpoint, active: Vec::new(), standby: Vec::new() };
        for (id, role) in roles {
            let part = self.seat.shared.topology.describe().subtopology(id.subtopology);
            let list = if role == Role::Active { &mut all.active } else { &mut all.standby };
            list.extend(
                part.iter()
                    .flat_map(|it| &it.sources)
                    .map(|it| TopicPartition::new(it.name.clone(), id.partition)),
            );
        }
        all
    }
}
