//! For tests: a shard with one topic, and members of a consumer group from their clients' point of view.

use std::collections::BTreeMap;
use std::sync::Arc;

use coordinator::{CoordinatorRecord, Now, Shard, Step, Token};
use testkit::coordinator::replayed;
use types::{LeaderEpoch, PartitionIndex, TopicName, Uuid};

use super::{
    AssignmentJob, ConsumerGroupSettings, ConsumerHeartbeat, ConsumerHeartbeatReply, ConsumerSettings,
    HeartbeatAnswer,
};
use crate::assignors::Assignment;
use crate::classic::GroupWhy;
use crate::classic::fixture::{SETTINGS, at};
use crate::{Cluster, ClusterView, GroupError, GroupReply, GroupRequest, GroupSettings, GroupShard, Topic};

/// A cluster with one topic.
#[derive(Debug)]
struct OneTopic(Topic);

impl Cluster for OneTopic {
    fn version(&self) -> i64 {
        0
    }

    fn topic(&self, name: &str) -> Option<Topic> {
        (*self.0.name == *name).then(|| self.0.clone())
    }

    fn topic_name(&self, id: Uuid) -> Option<TopicName> {
        (self.0.id == id).then(|| self.0.name.clone())
    }

    fn topic_names(&self) -> Box<dyn Iterator<Item = TopicName> + '_> {
        Box::new(std::iter::once(self.0.name.clone()))
    }

    fn racks(&self, _: Uuid, _: PartitionIndex) -> Vec<String> {
        Vec::new()
    }

    fn consumer_group_settings(&self, _: &str) -> ConsumerGroupSettings {
        ConsumerGroupSettings::DEFAULT
    }
}

/// A shard, its time, and the latest responses to the members of group `g`.
pub(crate) struct Fixture {
    pub(crate) shard: GroupShard,
    now_ms: i64,
    log: Vec<CoordinatorRecord>,
    members: BTreeMap<String, (i32, Assignment)>,
    topic: TopicName,
    cluster: ClusterView,
}

impl Fixture {
    pub(crate) fn with_topic(name: &str, partitions: i32) -> Self {
        let topic = TopicName::from(name);
        let cluster = OneTopic(Topic { id: Uuid::from_halves(1, 1), name: topic.clone(), partitions });
        let cluster = ClusterView::new(Arc::new(cluster));
        let shard = GroupShard::with_cluster(SETTINGS, cluster.clone());
        Self { shard, now_ms: 0, log: Vec::new(), members: BTreeMap::new(), topic, cluster }
    }

    /// With `group.consumer.max.size`.
    pub(crate) fn of_at_most(mut self, members_max: usize) -> Self {
        let consumer = ConsumerSettings { members_max, ..SETTINGS.consumer };
        self.shard = GroupShard::with_cluster(GroupSettings { consumer, ..SETTINGS }, self.cluster.clone());
        self
    }

    pub(crate) fn now(&self) -> Now {
        at(self.now_ms)
    }

    /// All records that were written.
    pub(crate) fn log(&self) -> &[CoordinatorRecord] {
        &self.log
    }

    /// Advances the clock.
    pub(crate) fn pass(&mut self, ms: i64) {
        self.now_ms += ms;
        let now = self.now();
        let step = self.shard.handle_timeout(now);
        self.log.extend(step.records);
    }

    pub(crate) fn ask(&mut self, request: GroupRequest) -> Step<GroupReply> {
        let now = self.now();
        let step = self.shard.handle(Token(1), request, now);
        self.log.extend(step.records.iter().cloned());
        step
    }

    /// Replaces the shard with a new one, loaded from the log.
    pub(crate) fn reload(&mut self) {
        self.shard = replayed(GroupShard::with_cluster(SETTINGS, self.cluster.clone()), &self.log);
        let step = self.shard.loaded(LeaderEpoch(0), at(self.now_ms));
        assert_eq!(step, Step::default(), "loading writes nothing");
    }

    /// A heartbeat as the member would send it: all fields when it joins, else only its partitions.
    pub(crate) fn request(&self, name: &str) -> ConsumerHeartbeat {
        let (member_epoch, owned) = self.members.get(name).cloned().unwrap_or_default();
        let is_joining = member_epoch == 0;
        ConsumerHeartbeat {
            group_id: "g".to_owned(),
            member_id: name.to_owned(),
            member_epoch,
            group_instance_id: None,
            rack_id: None,
            rebalance_timeout_ms: is_joining.then_some(60_000),
            subscribed_topics: is_joining.then(|| vec![self.topic.clone()]),
            subscribed_regex: None,
            is_regex_valid: true,
            server_assignor: None,
            owned: Some(owned),
            client_id: name.to_owned(),
            client_host: "/127.0.0.1".to_owned(),
            fresh_id: Uuid::ZERO,
        }
    }

    /// Sends it; returns the resulting job, or the answer.
    pub(crate) fn send(
        &mut self,
        request: ConsumerHeartbeat,
    ) -> Result<Result<HeartbeatAnswer, GroupError>, Box<AssignmentJob>> {
        let mut step = self.ask(GroupRequest::ConsumerHeartbeat(Box::new(request)));
        match step.replies.pop() {
            Some((_, GroupReply::ConsumerHeartbeat(ConsumerHeartbeatReply { answer, .. }))) => Ok(answer),
            Some((_, GroupReply::Assign(job))) => Err(job),
            other => panic!("no answer to a heartbeat: {other:?}"),
        }
    }

    /// The member sends a heartbeat, and the resulting job is done.
    pub(crate) fn heartbeat(&mut self, name: &str) {
        match self.send(self.request(name)) {
            Ok(answer) => self.told(name, answer.expect("nothing is wrong with it")),
            Err(job) => self.finish(job),
        }
    }

    /// A new member joins.
    pub(crate) fn join(&mut self, name: &str) {
        self.heartbeat(name);
    }

    /// The member reports only the partitions that are assigned to it.
    pub(crate) fn give_up(&mut self, name: &str) {
        self.heartbeat(name);
    }

    /// The member sends a heartbeat that results in a job.
    pub(crate) fn pause(&mut self, name: &str) -> Box<AssignmentJob> {
        self.send(self.request(name)).expect_err("work")
    }

    /// As [`Self::pause`], for a member that joins.
    pub(crate) fn pause_joining(&mut self, name: &str) -> Box<AssignmentJob> {
        self.pause(name)
    }

    /// Finishes the job, and returns the answer.
    pub(crate) fn send_result(&mut self, job: Box<AssignmentJob>) -> Result<HeartbeatAnswer, GroupError> {
        let mut step = self.ask(GroupRequest::Assigned(Box::new(job.run())));
        match step.replies.pop() {
            Some((_, GroupReply::ConsumerHeartbeat(ConsumerHeartbeatReply { answer, .. }))) => answer,
            other => panic!("no answer to a heartbeat: {other:?}"),
        }
    }

    /// Finishes the job, and the member applies the answer.
    pub(crate) fn finish(&mut self, job: Box<AssignmentJob>) {
        let answer = self.send_result(job).expect("nothing is wrong with it");
        let name = answer.member_id.clone();
        self.told(&name, answer);
    }

    /// The member takes new partitions at once, and reports them in its next heartbeat.
    pub(crate) fn told(&mut self, name: &str, answer: HeartbeatAnswer) {
        let (epoch, owned) = self.members.entry(name.to_owned()).or_default();
        *epoch = answer.member_epoch;
        if let Some(assigned) = answer.assignment {
            *owned = assigned;
        }
    }

    pub(crate) fn why(&self) -> GroupWhy {
        self.shard.why("g", self.now()).expect("it is there")
    }
}
