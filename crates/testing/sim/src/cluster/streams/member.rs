//! A member of the streams group. Like Kafka's client, it sends its topology only when it joins, and its tasks only when they have
//! changed or an answer was lost; it takes time to close tasks, and joins again with the same id when it is fenced.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use protocol::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest;
use protocol::messages::streams_group_heartbeat_response::StreamsGroupHeartbeatResponse;
use tokio::time::sleep;
use types::ErrorCode;

use super::GROUP;
use super::owners::Owners;
use super::topology::{Tasks, task_ids, tasks, topology};
use crate::cluster::calls::KeyType;
use crate::cluster::client::{Client, Lost, error_code};
use crate::cluster::whole::coordinator_epoch;
use crate::invariants::Violation;

const REBALANCE_TIMEOUT_MS: u64 = 1_500;
/// The pause between two attempts.
const BACKOFF: Duration = Duration::from_millis(50);
/// A pause of this mean is often longer than the session.
const STALL: Duration = Duration::from_millis(1_500);

/// Active, standby and warm-up tasks.
type Assignment = [Tasks; 3];

/// What a member forgets when it is fenced.
#[derive(Default)]
struct Membership {
    epoch: i32,
    owned: Assignment,
    /// What the coordinator is known to have heard.
    reported: Option<Assignment>,
    /// What it has to own, and when it will have closed the other tasks.
    target: Option<(Assignment, Duration)>,
}

/// One thread of the application, over all its restarts.
pub(super) struct Member {
    client: Client,
    owners: Rc<RefCell<Owners>>,
    process_id: String,
    instance_id: Option<String>,
    restarts: u32,
    membership: Membership,
}

impl Member {
    /// The first two are in one process, and the third is static.
    pub(super) fn new(client: Client, index: usize, owners: Rc<RefCell<Owners>>) -> Self {
        let (process_id, instance_id) =
            (format!("process-{}", index.max(1)), (index == 2).then(|| client.who.clone()));
        Self { client, owners, process_id, instance_id, restarts: 0, membership: Membership::default() }
    }

    /// Works until it is dropped. It stalls, crashes and leaves only until the run ends.
    pub(super) async fn run(mut self) {
        loop {
            let interval = self.heartbeat().await.unwrap_or(BACKOFF);
            if !self.reconcile() {
                sleep(interval).await;
            }
            match self.client.entropy.below(120) {
                _ if self.client.cluster.is_ending.get() => {}
                0 => self.client.pause(STALL).await,
                1 => self.restart("crashes").await,
                2..5 => {
                    self.drop_tasks();
                    self.membership.epoch = if self.instance_id.is_some() { -2 } else { -1 };
                    // If it is lost, the session ends.
                    let _ = self.client.ask_group(GROUP, &self.request(), |it| it.error_code).await;
                    self.restart("has left").await;
                }
                _ => {}
            }
        }
    }

    fn id(&self) -> String {
        format!("{}.{}", self.client.who, self.restarts)
    }

    async fn restart(&mut self, why: &str) {
        self.client.tell(why);
        self.drop_tasks();
        self.restarts += 1;
        self.client.pause(STALL / 4).await;
    }

    fn drop_tasks(&mut self) {
        self.owners.borrow_mut().is_out(&self.id());
        self.membership = Membership::default();
    }

    fn request(&self) -> StreamsGroupHeartbeatRequest {
        let Membership { epoch, owned, reported, .. } = &self.membership;
        let [active_tasks, standby_tasks, warmup_tasks] =
            owned.each_ref().map(|tasks| (reported.as_ref() != Some(owned)).then(|| task_ids(tasks)));
        let joins = *epoch == 0;
        StreamsGroupHeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id: self.id(),
            member_epoch: *epoch,
            instance_id: self.instance_id.clone(),
            rebalance_timeout_ms: if joins { REBALANCE_TIMEOUT_MS as i32 } else { -1 },
            topology: joins.then(|| Box::new(topology())),
            process_id: joins.then(|| self.process_id.clone()),
            client_tags: joins.then(Vec::new),
            active_tasks,
            standby_tasks,
            warmup_tasks,
            ..Default::default()
        }
    }

    /// Returns the time until the next one.
    async fn heartbeat(&mut self) -> Result<Duration, Lost> {
        let node = self.client.find_coordinator(KeyType::Group, GROUP.to_owned()).await?;
        let (request, cluster) = (self.request(), self.client.cluster.clone());
        let (asked_at, before) = (cluster.now(), coordinator_epoch(&cluster, node));
        self.membership.reported = None;
        let response = self.client.ask_group(GROUP, &request, |it| it.error_code).await?;
        match error_code(response.error_code) {
            ErrorCode::None => {
                let epochs = [before, coordinator_epoch(&cluster, node)];
                cluster.check(self.owners.borrow_mut().is_in(&self.id(), asked_at, epochs));
                self.apply_response(&response);
                return Ok(Duration::from_millis(response.heartbeat_interval_ms as u64));
            }
            ErrorCode::UnknownMemberId | ErrorCode::FencedMemberEpoch => {
                cluster.counts.borrow_mut().streams_members_fenced += 1;
                self.drop_tasks();
            }
            ErrorCode::UnreleasedInstanceId | ErrorCode::FencedInstanceId if self.instance_id.is_some() => {
                self.restart("ends: another member has its instance id").await;
            }
            _ => cluster.fail(Violation::new(
                "heartbeats_are_refused_for_a_reason",
                format!("{request:?}: {response:?}"),
            )),
        }
        Err(Lost)
    }

    fn apply_response(&mut self, response: &StreamsGroupHeartbeatResponse) {
        let (id, membership, now) = (self.id(), &mut self.membership, self.client.cluster.now());
        (membership.epoch, membership.reported) = (response.member_epoch, Some(membership.owned.clone()));
        let (Some(active), Some(standby), Some(warmup)) =
            (&response.active_tasks, &response.standby_tasks, &response.warmup_tasks)
        else {
            return;
        };
        let target = [active, standby, warmup].map(|ids| tasks!(ids));
        self.client.tell(&format!("{id} has to own {target:?} in epoch {}", membership.epoch));
        let closing_ms = match self.client.entropy.below(12) {
            _ if membership.owned[0].is_subset(&target[0]) => 0,
            0 if !self.client.cluster.is_ending.get() => 2 * REBALANCE_TIMEOUT_MS,
            steps => steps * 50,
        };
        let closed_at =
            membership.target.as_ref().map_or(now + Duration::from_millis(closing_ms), |(_, at)| *at);
        membership.target = Some((target, closed_at));
    }

    /// Takes its target if it is time. Returns whether it has something to report.
    fn reconcile(&mut self) -> bool {
        let (cluster, id) = (&self.client.cluster, self.id());
        let Some((target, _)) = self.membership.target.take_if(|(_, at)| *at <= cluster.now()) else {
            return false;
        };
        self.client.tell(&format!("{id} runs {:?}", target[0]));
        cluster.counts.borrow_mut().tasks_started +=
            target[0].difference(&self.membership.owned[0]).count() as u64;
        self.owners.borrow_mut().runs(&id, target[0].clone(), cluster.now());
        std::mem::replace(&mut self.membership.owned, target) != self.membership.owned
    }
}
