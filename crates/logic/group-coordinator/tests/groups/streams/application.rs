//! The application `g`, its coordinator and its cluster. It reads `in` without state, and `by-key` with the changelog `log`.

use std::sync::Arc;

use coordinator::{Ask, Shard, Token};
use group_coordinator::streams::{
    DescribeStreamsGroup, InternalTopic, StreamsGroupDescription, StreamsGroupSettings, Subtopology, Topology,
};
use group_coordinator::{GroupReply, GroupRequest, GroupShard};
use io::Entropy;
use testkit::coordinator::{FaultyCoordinator, at};
use types::LeaderEpoch;

use super::thread::Thread;
use crate::groups::cluster::Topics;
use crate::groups::scenario::SETTINGS;

pub struct Application {
    pub coordinator: FaultyCoordinator<GroupShard>,
    pub cluster: Topics,
    pub topology: Arc<Topology>,
    pub threads: Vec<Thread>,
    /// With dice, some appends fail.
    pub faults: Option<Entropy>,
    /// Jobs that have not run yet, with the requests that wait for them.
    pub jobs: Vec<(Token, GroupReply)>,
    /// The internal topics that the coordinator has asked for.
    wanted: Vec<InternalTopic>,
}

impl Application {
    pub fn new(partitions: i32, settings: StreamsGroupSettings) -> Self {
        let internal = |name: &str| {
            vec![InternalTopic {
                name: name.into(),
                partitions: 0,
                replication_factor: 0,
                configs: Vec::new(),
            }]
        };
        let subtopologies = vec![
            Subtopology {
                id: "0".into(),
                source_topics: vec!["in".into()],
                repartition_sink_topics: vec!["by-key".into()],
                ..Default::default()
            },
            Subtopology {
                id: "1".into(),
                repartition_source_topics: internal("by-key"),
                changelog_topics: internal("log"),
                ..Default::default()
            },
        ];
        let mut application = Self {
            coordinator: FaultyCoordinator::new(Vec::new()),
            cluster: Topics::default(),
            topology: Arc::new(Topology { epoch: 0, subtopologies }),
            threads: Vec::new(),
            faults: None,
            jobs: Vec::new(),
            wanted: Vec::new(),
        };
        application.cluster.streams = settings;
        application.move_coordinator();
        application.change_topic("in", Some(partitions));
        application
    }

    pub fn move_coordinator(&mut self) {
        self.coordinator.restart();
        self.coordinator.runtime.lead(LeaderEpoch(0));
        self.deliver();
        self.commit();
    }

    pub fn change_topic(&mut self, name: &str, partitions: Option<i32>) {
        self.wanted.clear();
        let changed = self.cluster.change([(name, partitions)].into_iter());
        self.coordinator.request(changed);
        self.deliver();
    }

    /// The answer to a request that needs no job.
    pub fn ask<R: Ask<GroupShard>>(&mut self, request: R) -> R::Answer {
        self.commit();
        self.coordinator.request(request.request());
        R::answer(self.deliver().or_else(|| self.commit()).expect("it is answered"))
    }

    /// The thread no longer waits for an earlier heartbeat.
    pub fn send(&mut self, thread: usize) {
        let heartbeat = Box::new(self.threads[thread].heartbeat(&self.topology));
        self.threads[thread].awaited = Some(self.coordinator.request(heartbeat.request()));
        self.deliver();
    }

    pub fn send_and_forget(&mut self, thread: usize) {
        self.coordinator.request(Box::new(self.threads[thread].heartbeat(&self.topology)).request());
        self.deliver();
    }

    /// Runs the jobs, and creates internal topics.
    pub fn work(&mut self) {
        for (token, job) in std::mem::take(&mut self.jobs) {
            let next = self.coordinator.request(job.run_job().1);
            self.threads
                .iter_mut()
                .filter(|it| it.awaited == Some(token))
                .for_each(|it| it.awaited = Some(next));
            self.deliver();
        }
        for topic in std::mem::take(&mut self.wanted) {
            self.change_topic(&topic.name, Some(topic.partitions));
        }
    }

    pub fn commit(&mut self) -> Option<GroupReply> {
        self.coordinator.commit();
        self.deliver()
    }

    pub fn pass(&mut self, ms: i64) {
        let end_ms = self.coordinator.now_ms() + ms;
        while self.coordinator.advance(end_ms) {
            self.deliver();
        }
    }

    /// Rounds of five seconds, in which each thread does what it was told, and sends a heartbeat.
    pub fn rounds(&mut self, rounds: usize) {
        for _ in 0..rounds {
            self.pass(5_000);
            for at in 0..self.threads.len() {
                self.threads[at].running = self.threads[at].told.clone();
                self.send(at);
                self.work();
                self.commit();
            }
        }
    }

    /// The group as it is committed.
    pub fn described(&self) -> Option<StreamsGroupDescription> {
        Self::described_by(self.coordinator.runtime.shard()?)
    }

    pub fn described_by(shard: &GroupShard) -> Option<StreamsGroupDescription> {
        let request = GroupRequest::StreamsDescribe(DescribeStreamsGroup("g".to_owned()));
        DescribeStreamsGroup::answer(shard.read_committed(&request, at(0))?).ok()
    }

    /// Returns the last reply that is for no thread.
    fn deliver(&mut self) -> Option<GroupReply> {
        let new_shard = || GroupShard::with_cluster(SETTINGS, self.cluster.view());
        let mut other = None;
        while let Some((token, reply)) = self.coordinator.next_reply(self.faults.as_ref(), new_shard) {
            match (reply, self.threads.iter_mut().find(|it| it.awaited == Some(token))) {
                (Some(job), _) if job.is_job() => self.jobs.push((token, job)),
                (Some(GroupReply::StreamsHeartbeat(answer)), Some(thread)) => {
                    self.wanted.extend(answer.iter().flat_map(|it| it.create.clone()));
                    thread.apply_response(answer);
                }
                (reply, _) => other = reply,
            }
        }
        other
    }
}
