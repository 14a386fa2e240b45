//! The protocol `milena` of a group of workers, in JSON. Java's workers have no such protocol, so brokers refuse a mixed group.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use client::NetworkClient;
use client::group::{Member, MemberConfig, Membership, Protocol};
use connect_model::assignment::{self, Job, Jobs};
use serde::{Deserialize, Serialize};
use types::Mutex;

/// A worker, as the others know it.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Peer {
    pub(crate) url: String,
    pub(crate) classes: Vec<String>,
}

type WireJobs = Vec<(String, Option<u32>)>;

#[derive(Serialize, Deserialize)]
struct Metadata {
    /// Counts the joins of the worker. So the metadata always changes, and each join causes a rebalance.
    join: u64,
    peer: Peer,
    held: WireJobs,
    generation: i32,
}

#[derive(Serialize, Deserialize)]
struct Reply {
    join: u64,
    jobs: WireJobs,
    busy: Option<WireJobs>,
    peers: Vec<Peer>,
}

/// What a rebalance has given to this worker.
#[derive(Default)]
pub(crate) struct Assignment {
    pub(crate) generation: i32,
    pub(crate) jobs: BTreeSet<Job>,
    /// For one worker of the group: the jobs that any worker has or still holds. It tidies the statuses of all other jobs.
    pub(crate) busy: Option<BTreeSet<Job>>,
    pub(crate) peers: Vec<Peer>,
}

/// What the supervisor and the member's task share. A job starts only under its lock, so no join misses a job.
#[derive(Default)]
pub(crate) struct Standing {
    /// All jobs of the config topic.
    pub(crate) jobs: Jobs,
    pub(crate) held: BTreeSet<Job>,
    /// The last assignment, which is out of date during a rebalance.
    pub(crate) assignment: Assignment,
    pub(crate) is_current: bool,
    joins: u64,
    jobs_at_join: Jobs,
    held_at_join: BTreeSet<Job>,
}

impl Standing {
    pub(crate) fn note(&mut self, membership: &Membership) {
        let Membership::Assigned { generation, assignment, .. } = membership else {
            self.is_current = false;
            return;
        };
        if !self.is_current
            && let Ok(reply) = serde_json::from_slice::<Reply>(assignment)
            && reply.join == self.joins
        {
            let (jobs, busy) = (from_wire(&reply.jobs), reply.busy.as_ref().map(from_wire));
            (self.assignment, self.is_current) =
                (Assignment { generation: *generation, jobs, busy, peers: reply.peers }, true);
        }
    }

    /// Whether the jobs have changed, or this worker has stopped all that it had to give up.
    pub(crate) fn needs_rebalance(&self) -> bool {
        let assigned = &self.assignment.jobs;
        self.is_current
            && (self.jobs != self.jobs_at_join
                || !self.held_at_join.is_subset(assigned) && self.held.is_subset(assigned))
    }

    pub(crate) fn owns(&self, job: &Job) -> bool {
        self.is_current && self.assignment.jobs.contains(job)
    }
}

pub(crate) fn join(
    client: &NetworkClient,
    config: &MemberConfig,
    peer: Peer,
    standing: Arc<Mutex<Standing>>,
) -> Member {
    Member::join(client, config.clone(), Box::new(WorkerProtocol { peer, standing }))
}

struct WorkerProtocol {
    peer: Peer,
    standing: Arc<Mutex<Standing>>,
}

impl Protocol for WorkerProtocol {
    fn metadata(&mut self) -> Vec<(String, Bytes)> {
        let standing = &mut *self.standing.lock();
        (standing.joins, standing.is_current) = (standing.joins + 1, false);
        (standing.jobs_at_join, standing.held_at_join) = (standing.jobs.clone(), standing.held.clone());
        let (held, generation) = (to_wire(&standing.held), standing.assignment.generation);
        vec![(
            "milena".to_owned(),
            encode(&Metadata { join: standing.joins, peer: self.peer.clone(), held, generation }),
        )]
    }

    /// Assigns the jobs that this worker knew at its join. If they have changed since, it joins again.
    fn assign(&mut self, _: &str, members: Vec<(String, Bytes)>) -> Vec<(String, Bytes)> {
        let told = Vec::from_iter(
            members
                .into_iter()
                .filter_map(|(id, bytes)| Some((id, serde_json::from_slice::<Metadata>(&bytes).ok()?))),
        );
        let members = Vec::from_iter(told.iter().map(|(_, told)| assignment::Member {
            classes: told.peer.classes.clone(),
            held: from_wire(&told.held),
            generation: told.generation,
        }));
        let assigned = assignment::assign(&self.standing.lock().jobs_at_join, &members);
        let mut busy = Some(to_wire(
            &assigned.iter().chain(members.iter().map(|member| &member.held)).flatten().cloned().collect(),
        ));
        let peers = Vec::from_iter(told.iter().map(|(_, told)| told.peer.clone()));
        let mut reply = |join, jobs| {
            encode(&Reply { join, jobs: to_wire(jobs), busy: busy.take(), peers: peers.clone() })
        };
        told.into_iter().zip(&assigned).map(|((id, told), jobs)| (id, reply(told.join, jobs))).collect()
    }
}

fn encode(message: &impl Serialize) -> Bytes {
    serde_json::to_vec(message).expect("the messages have only lists, texts and numbers").into()
}

fn to_wire(jobs: &BTreeSet<Job>) -> WireJobs {
    jobs.iter().map(|job| (job.connector.to_string(), job.task)).collect()
}

fn from_wire(jobs: &WireJobs) -> BTreeSet<Job> {
    jobs.iter().map(|(connector, task)| Job::new(connector, *task)).collect()
}
