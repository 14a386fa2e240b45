//! A member of a consumer group (KIP-848): finds the coordinator, joins, reports its subscription and partitions in
//! heartbeats, takes over its assignment, reads it and commits; sometimes it leaves, restarts without leaving, is
//! silent for longer than its session, or changes its subscription.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use io::Entropy;
use protocol::messages::consumer_group_heartbeat_request::{ConsumerGroupHeartbeatRequest, TopicPartitions};
use protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use tokio::time::sleep;
use types::{ErrorCode, Uuid};

use super::Actor;
use super::committing::{Committer, commit};
use super::coordinator::find;
use super::group_reading::{Owned, begin, read};
use crate::groups::{Holding, Moment, Partitions, Session};
use crate::invariants::Violation;
use crate::plan::ConsumerMember;
use crate::simulation::Simulation;
use crate::wire::{Connection, Lost};

const JOINING: i32 = 0;
const LEAVING: i32 = -1;
/// The epoch of a static member that leaves temporarily.
const LEAVING_FOR_A_WHILE: i32 = -2;
/// Longer than a run: missed deadlines are covered by the tests of `group-coordinator`.
const REBALANCE_MS: i32 = 600_000;
/// The first version with member ids from the client and with patterns.
const OWN_MEMBER_ID: i16 = 1;
/// A pattern that matches all topics.
const ALL_TOPICS: &str = "t[0-9]+";

pub(super) struct ConsumerGroupMember {
    simulation: Rc<Simulation>,
    who: String,
    entropy: Entropy,
    connection: Connection,
    plan: ConsumerMember,
    is_found: bool,
    member_id: String,
    epoch: i32,
    subscription: Subscription,
    /// The partitions that it reports.
    has: Partitions,
    /// Changes that were not sent yet.
    next_heartbeat: NextHeartbeat,
    /// An answer was lost: the coordinator may have an epoch that the member does not know.
    is_unsure: bool,
    /// The promises of the coordinator.
    session: Option<Session>,
    owned: Owned,
}

/// Its subscription.
#[derive(Clone, Debug, Default)]
struct Subscription {
    names: BTreeSet<String>,
    is_pattern: bool,
}

/// The fields of the next heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NextHeartbeat {
    Nothing,
    /// Its partitions.
    Partitions,
    Everything,
}

impl ConsumerGroupMember {
    pub(super) fn new(simulation: &Rc<Simulation>, plan: &ConsumerMember, entropy: Entropy) -> Self {
        Self {
            simulation: simulation.clone(),
            who: plan.name.clone(),
            connection: Connection::new(simulation, &plan.name, entropy.clone()),
            entropy,
            plan: plan.clone(),
            is_found: false,
            member_id: String::new(),
            epoch: JOINING,
            subscription: Subscription::default(),
            has: Partitions::new(),
            next_heartbeat: NextHeartbeat::Everything,
            is_unsure: false,
            session: None,
            owned: Owned::default(),
        }
    }

    fn draw(&self, bound: u64) -> u64 {
        self.entropy.below(bound)
    }

    /// Revokes its partitions, to join again with its id.
    fn rejoin(&mut self) {
        self.simulation.history.borrow_mut().groups.holdings.is_gone(&self.who);
        self.epoch = JOINING;
        self.has.clear();
        self.next_heartbeat = NextHeartbeat::Everything;
        self.is_unsure = false;
        self.session = None;
        self.owned = Owned::default();
    }

    /// Restarts as a new process, without any state or promises.
    fn start_anew(&mut self) {
        self.rejoin();
        self.member_id.clear();
    }

    fn moment(&self) -> Moment {
        let losses = self.simulation.history.borrow().groups.losses;
        Moment { births: self.simulation.births(), now: self.simulation.now(), losses }
    }

    /// The coordinator does not know the member, or not with this epoch: a violation during its session.
    fn is_refused(&self, invariant: &'static str) {
        let moment = self.moment();
        let lasts = |session: &Session| session.holds(&moment.births, moment.now, moment.losses);
        if let Some(session) = self.session.filter(lasts) {
            let detail = format!("{} of {} at {:?}: {session:?}", self.who, self.plan.group, moment.now);
            self.simulation.fail(Violation::new(invariant, detail));
        }
    }

    /// The reaction to an error that is the same for all requests.
    fn take_error(&mut self, what: &str, error_code: i16) {
        self.simulation.trace.line(&self.who, &format!("{what}: error {error_code}"));
        match ErrorCode::from_code(error_code) {
            Some(ErrorCode::UnknownMemberId | ErrorCode::GroupIdNotFound) => {
                self.is_refused("members_stay_for_their_session");
                self.start_anew();
            }
            Some(ErrorCode::FencedMemberEpoch) => {
                if !self.is_unsure {
                    self.is_refused("epochs_are_fenced_for_a_reason");
                }
                self.rejoin();
            }
            // Its predecessor still exists.
            Some(ErrorCode::UnreleasedInstanceId) => {}
            // A heartbeat returns the new one.
            Some(ErrorCode::StaleMemberEpoch) => self.next_heartbeat = NextHeartbeat::Everything,
            _ => self.is_found = false,
        }
    }

    fn draw_subscription(&mut self) {
        let present = self.simulation.history.borrow().present();
        let names = present.into_iter().map(|(_, name, _)| name).filter(|_| self.draw(4) > 0).collect();
        let is_pattern = self.plan.may_use_patterns && self.draw(3) == 0;
        self.subscription = Subscription { names, is_pattern };
    }

    fn request(&self) -> ConsumerGroupHeartbeatRequest {
        let mut request = ConsumerGroupHeartbeatRequest {
            group_id: self.plan.group.clone(),
            member_id: self.member_id.clone(),
            member_epoch: self.epoch,
            instance_id: self.plan.instance.clone(),
            ..Default::default()
        };
        if self.next_heartbeat != NextHeartbeat::Nothing {
            request.topic_partitions = Some(by_topic(&self.has));
        }
        if self.next_heartbeat == NextHeartbeat::Everything {
            request.rebalance_timeout_ms = REBALANCE_MS;
            request.subscribed_topic_names = Some(self.subscription.names.iter().cloned().collect());
            request.server_assignor = self.plan.assignor.map(str::to_owned);
            if self.plan.may_use_patterns {
                let pattern = if self.subscription.is_pattern { ALL_TOPICS } else { "" };
                request.subscribed_topic_regex = Some(pattern.to_owned());
            }
        }
        request
    }

    /// Version 0 has no patterns, and the coordinator may create the member's id.
    fn draw_version(&mut self, request: &mut ConsumerGroupHeartbeatRequest) -> i16 {
        let least = if self.plan.may_use_patterns { OWN_MEMBER_ID } else { 0 };
        let version = self.connection.version_from(request, least);
        if self.member_id.is_empty() && (version >= OWN_MEMBER_ID || self.draw(2) == 0) {
            self.member_id = format!("{}-{:016x}", self.who, self.entropy.next_u64());
            request.member_id.clone_from(&self.member_id);
        }
        version
    }

    async fn heartbeat(&mut self) -> Result<(), Lost> {
        if self.epoch == JOINING {
            self.draw_subscription();
        }
        let mut request = self.request();
        let version = self.draw_version(&mut request);
        let sent = self.simulation.now();
        let floor = {
            let holdings = &mut self.simulation.history.borrow_mut().groups.holdings;
            if request.topic_partitions.is_some() {
                holdings.keeps_only(&self.who, &self.has);
            }
            if self.epoch == JOINING { holdings.floor(&self.plan.group) } else { self.epoch }
        };
        let was_unsure = std::mem::replace(&mut self.is_unsure, true);
        // Until there is a response, and after every error, the next heartbeat has all fields, as in Kafka's client:
        // the coordinator's log may contain the request anyway.
        self.next_heartbeat = NextHeartbeat::Everything;
        let response = self.connection.call(&request, version).await?;
        self.is_unsure = was_unsure;
        if response.error_code != 0 {
            self.take_error("hears", response.error_code);
            return Ok(());
        }
        self.is_unsure = false;
        self.is_heard(&response, floor, sent);
        Ok(())
    }

    fn is_heard(&mut self, response: &ConsumerGroupHeartbeatResponse, floor: i32, sent: Duration) {
        if let Some(member_id) = &response.member_id {
            self.member_id.clone_from(member_id);
        }
        if self.epoch != response.member_epoch {
            let line = format!("is in epoch {} of {}", response.member_epoch, self.plan.group);
            self.simulation.trace.line(&self.who, &line);
        }
        self.epoch = response.member_epoch;
        self.next_heartbeat = NextHeartbeat::Nothing;
        let told: Option<Partitions> = response.assignment.as_ref().map(|assignment| {
            let topics = assignment.topic_partitions.iter();
            topics.flat_map(|topic| topic.partitions.iter().map(|it| (topic.topic_id, *it))).collect()
        });
        if let Some(told) = &told {
            self.has.clone_from(told);
            self.next_heartbeat = NextHeartbeat::Partitions;
            self.owned.become_topics(&self.simulation.history.borrow(), &self.plan.group, &self.has);
            self.simulation.counts.borrow_mut().consumer_group_shares += 1;
        }
        let length = Duration::from_millis(self.simulation.plan.consumer_session_ms);
        let moment = self.moment();
        // With a failing disk there are no new promises.
        if self.session.is_some() || !self.simulation.is_disk_at_fault() {
            self.session = Some(Session { heard: sent, length, losses: moment.losses });
        }
        let holding = Holding {
            group: self.plan.group.clone(),
            member_id: self.member_id.clone(),
            epoch: self.epoch,
            partitions: told.unwrap_or_default(),
            session: self.session,
        };
        let result =
            self.simulation.history.borrow_mut().groups.holdings.told(&self.who, floor, holding, &moment);
        self.simulation.check(result);
    }

    async fn leave(&mut self) -> Result<(), Lost> {
        let is_for_a_while = self.plan.instance.is_some() && self.draw(2) == 0;
        let mut request = ConsumerGroupHeartbeatRequest {
            member_epoch: if is_for_a_while { LEAVING_FOR_A_WHILE } else { LEAVING },
            topic_partitions: None,
            ..self.request()
        };
        let version = self.draw_version(&mut request);
        self.start_anew();
        let response = self.connection.call(&request, version).await?;
        self.simulation.trace.line(&self.who, &format!("leaves: error {}", response.error_code));
        Ok(())
    }

    async fn commit(&mut self) -> Result<(), Lost> {
        let committer =
            Committer::consumer(&self.plan.group, self.epoch, &self.member_id, self.plan.instance.clone());
        let offsets = self.owned.to_commit(&self.entropy);
        let error = commit(&self.simulation, &mut self.connection, &committer, &offsets).await?;
        if error != ErrorCode::None {
            self.take_error("does not commit", error.code());
        }
        Ok(())
    }

    async fn work(&mut self) -> Result<(), Lost> {
        let unknown = self.owned.without_position();
        if !unknown.is_empty() {
            let (simulation, connection) = (&self.simulation, &mut self.connection);
            return begin(simulation, connection, &self.plan.group, &mut self.owned, &unknown).await;
        }
        match self.draw(40) {
            0..=13 => self.heartbeat().await,
            14..=23 => read(&self.simulation, &mut self.connection, &self.entropy, &mut self.owned).await,
            24..=32 => self.commit().await,
            33 => self.leave().await,
            34 => {
                self.simulation.trace.line(&self.who, "starts anew");
                self.start_anew();
                Ok(())
            }
            35 => {
                let session_ms = self.simulation.plan.consumer_session_ms;
                sleep(Duration::from_millis(session_ms / 2 + self.draw(session_ms))).await;
                Ok(())
            }
            36 => {
                self.owned.forget_positions();
                Ok(())
            }
            37 | 38 => {
                self.draw_subscription();
                self.next_heartbeat = NextHeartbeat::Everything;
                self.heartbeat().await
            }
            _ => {
                self.next_heartbeat = NextHeartbeat::Everything;
                self.heartbeat().await
            }
        }
    }
}

/// In the format of a heartbeat.
fn by_topic(partitions: &Partitions) -> Vec<TopicPartitions> {
    let mut topics: BTreeMap<Uuid, Vec<i32>> = BTreeMap::new();
    for (topic, index) in partitions {
        topics.entry(*topic).or_default().push(*index);
    }
    let told = |(topic_id, partitions)| TopicPartitions { topic_id, partitions, ..Default::default() };
    topics.into_iter().map(told).collect()
}

impl Actor for ConsumerGroupMember {
    async fn step(&mut self) {
        let done = if !self.is_found {
            find(&self.simulation, &mut self.connection, &self.plan.group)
                .await
                .map(|found| self.is_found = found)
        } else if self.epoch == JOINING || self.next_heartbeat != NextHeartbeat::Nothing {
            self.heartbeat().await
        } else if self.simulation.is_calm() {
            sleep(Duration::from_millis(self.simulation.plan.consumer_session_ms / 4)).await;
            self.heartbeat().await
        } else {
            self.work().await
        };
        if done.is_err() {
            self.is_found = false;
            // It is unknown whether it arrived: the next heartbeat has all fields.
            self.next_heartbeat = NextHeartbeat::Everything;
        }
    }
}
