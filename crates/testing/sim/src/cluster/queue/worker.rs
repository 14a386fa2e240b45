//! A member of the share group. It accepts, releases, rejects and renews; sometimes it is slower than its locks, or crashes.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use types::ErrorCode;

use super::deliveries::{Delivery, Verdict};
use super::session::{Session, Verdicts};
use super::{GROUP, LOCK, Queue, partitions};
use crate::cluster::client::{Client, Lost, error_code};
use crate::cluster::ledger::PartitionId;
use crate::cluster::network::Place;
use crate::cluster::whole::locking_epoch;

/// The pause between two attempts.
const BACKOFF: Duration = Duration::from_millis(40);
/// Brokers count whole milliseconds.
const MARGIN: Duration = Duration::from_millis(2);

/// Records, and the earliest time at which the lock of each may have begun.
type Held = Vec<(Delivery, Duration)>;

/// Its member id is its name.
pub(super) struct Worker {
    client: Client,
    queue: Rc<Queue>,
    epoch: i32,
    heartbeat_at: Duration,
    assigned: Vec<PartitionId>,
    sessions: BTreeMap<Place, Session>,
}

impl Worker {
    pub(super) fn new(client: Client, queue: Rc<Queue>) -> Self {
        let (heartbeat_at, assigned, sessions) = Default::default();
        Self { client, queue, epoch: 0, heartbeat_at, assigned, sessions }
    }

    /// Works until the queue is closed. Then it leaves the group, and closes no session.
    pub(super) async fn run(mut self) -> Self {
        while !self.queue.is_closed.get() {
            // It goes on with its partitions while the coordinator is away.
            if self.client.cluster.now() >= self.heartbeat_at {
                self.heartbeat().await;
            }
            if self.work().await.is_err() {
                self.client.pause(BACKOFF).await;
            }
        }
        self.epoch = -1;
        self.heartbeat().await;
        // The coordinator has moved, and the session may last longer than the operator waits.
        while self.client.coordinator.is_none() {
            self.client.pause(BACKOFF).await;
            self.heartbeat().await;
        }
        self
    }

    async fn heartbeat(&mut self) {
        let cluster = self.client.cluster.clone();
        let name = |id: PartitionId| cluster.ledger.borrow().name(id.0).to_owned();
        let topics: BTreeSet<_> = partitions(&cluster).into_iter().map(name).collect();
        let is_full = self.epoch == 0 || self.client.coordinator.is_none();
        let request = ShareGroupHeartbeatRequest {
            group_id: GROUP.to_owned(),
            member_id: self.client.who.clone(),
            member_epoch: self.epoch,
            subscribed_topic_names: is_full.then(|| topics.into_iter().collect()),
            ..Default::default()
        };
        let Ok(response) = self.client.ask_group(GROUP, &request, |it| it.error_code).await else { return };
        if error_code(response.error_code) != ErrorCode::None {
            (self.epoch, self.assigned) = (0, Vec::new());
            return;
        }
        self.epoch = response.member_epoch;
        self.heartbeat_at = cluster.now() + Duration::from_millis(response.heartbeat_interval_ms as u64);
        if let Some(assignment) = response.assignment {
            let topics = assignment.topic_partitions.iter();
            self.assigned =
                topics.flat_map(|it| it.partitions.iter().map(|index| (it.topic_id, *index))).collect();
            self.client.tell(&format!("has {} partitions in epoch {}", self.assigned.len(), self.epoch));
        }
    }

    /// Fetches from the leader of one of its partitions, and works until it holds no record.
    async fn work(&mut self) -> Result<(), Lost> {
        // Brokers do not know assignments, which may be outdated. In this way, even a few members meet in each partition.
        let strays = !self.assigned.is_empty()
            && !self.client.cluster.is_ending.get()
            && self.client.entropy.below(2) == 0;
        let readable = if strays { partitions(&self.client.cluster) } else { self.assigned.clone() };
        let id =
            *readable.get(self.client.entropy.below(readable.len().max(1) as u64) as usize).ok_or(Lost)?;
        let node = self.client.leader(id).await?.node;
        let mut session = self.sessions.remove(&node).unwrap_or_else(|| Session::new(node));
        session.wanted.insert(id);
        session.wanted.retain(|id| readable.contains(id));
        let mut held =
            self.exchange(&mut session, Vec::new()).await.inspect_err(|_| self.client.doubt_leader(id))?;
        while !held.is_empty() {
            let is_ending = self.client.cluster.is_ending.get();
            match self.client.entropy.below(40) {
                0 if !is_ending => {
                    self.client.tell("crashes");
                    *self = Self::new(
                        Client::new(&self.client.cluster, self.client.who.clone()),
                        self.queue.clone(),
                    );
                    return Err(Lost);
                }
                1 | 2 if !is_ending => self.client.pause(LOCK).await,
                _ => self.client.pause(self.client.cluster.plan.pause / 4).await,
            }
            held = self.exchange(&mut session, held).await?;
        }
        self.sessions.insert(node, session);
        Ok(())
    }

    /// Acknowledges all that it holds, with a fetch or without. Returns what it holds then.
    async fn exchange(&mut self, session: &mut Session, held: Held) -> Result<Held, Lost> {
        let (cluster, mut verdicts) = (self.client.cluster.clone(), Verdicts::new());
        let way = if held.is_empty() { 0 } else { self.client.entropy.below(8) };
        let decided: Vec<_> =
            held.iter().map(|(it, _)| if way == 7 { Verdict::Renew } else { self.decide(it) }).collect();
        for ((delivery, _), verdict) in held.iter().zip(&decided) {
            self.queue.deliveries.borrow_mut().says(delivery, *verdict);
            verdicts.entry(delivery.record.0).or_default().push((delivery.record.1, *verdict));
        }
        let said_at = cluster.now();
        let answer = match way {
            0..4 => session.fetch(&mut self.client, verdicts).await?,
            _ => session.acknowledge(&mut self.client, verdicts).await?,
        };
        if !held.is_empty() {
            self.client.tell(&format!("has acknowledged {} records at {said_at:?}", held.len()));
        }
        let (mut all, mut next) = (self.queue.deliveries.borrow_mut(), Held::new());
        for ((delivery, locked_at), verdict) in held.into_iter().zip(decided) {
            // Only now is it known that the session has lasted.
            cluster.check(all.held(&delivery, said_at.min(locked_at + LOCK - MARGIN)));
            match verdict {
                _ if !answer.confirmed.contains(&delivery.record.0) => {}
                // The renewal of a record that others have finished is confirmed, too.
                Verdict::Renew if cluster.now() < locked_at + LOCK - MARGIN => next.push((delivery, said_at)),
                Verdict::Renew => next.push((delivery, locked_at)),
                Verdict::Release => {}
                Verdict::Gap | Verdict::Accept | Verdict::Reject => {
                    let epoch = locking_epoch(&cluster, session.node, delivery.record.0).or(delivery.epoch);
                    all.confirmed(delivery.record, cluster.now(), epoch.unwrap_or(i32::MAX));
                    cluster.counts.borrow_mut().deliveries_confirmed += 1;
                    cluster.confirmer.send_replace(session.node);
                }
            }
        }
        for delivery in answer.deliveries {
            cluster.counts.borrow_mut().deliveries += 1;
            cluster.check(all.got(&delivery));
            next.push((delivery, said_at));
        }
        Ok(next)
    }

    /// Some records always fail, until the reset.
    fn decide(&self, delivery: &Delivery) -> Verdict {
        match self.client.entropy.below(30) {
            _ if delivery.value.is_none() => Verdict::Gap,
            _ if self.queue.deliveries.borrow().is_reset() => Verdict::Accept,
            _ if delivery.record.1 % 97 == 11 => Verdict::Release,
            0 => Verdict::Reject,
            1 | 2 => Verdict::Release,
            _ => Verdict::Accept,
        }
    }
}
