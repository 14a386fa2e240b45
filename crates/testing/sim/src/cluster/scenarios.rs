//! Known failures of other clusters, with their causes. Each one is a sequence of events on a cluster under load, which
//! must keep every promise anyway.

use std::rc::Rc;
use std::time::Duration;

use protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use tokio::time::sleep;

use super::client::Client;
use super::machine::{End, fall_and_rise};
use super::network::{CLIENTS, Place};
use super::plan::NODES;
use super::story::{make_topic, recover};
use super::waiting::until;
use super::{Cluster, whole};

/// Longer than a broker's session and than `replica.lag.time.max.ms`.
const LONG: Duration = Duration::from_millis(1_500);
/// Less than either.
const SHORT: Duration = Duration::from_millis(150);

/// A known failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scenario {
    /// The in-sync replicas shrink to one, which then loses what it has not synced (KIP-966).
    LastReplicaStanding,
    /// A follower dies when the high watermark has just moved, and its leader right after it (KIP-101).
    DoubleFailover,
    /// Two nodes are leader in turn, each disconnected from the other (KIP-279).
    FastLeaderChanges,
    /// Batches are written, their responses are lost, and the leader dies.
    LostAnswers,
    /// Nodes hang and die in turn.
    HangAndDie,
    /// A topic is deleted and created again while a follower is disconnected (KIP-516).
    TopicMadeAnew,
    /// The coordinator of groups dies again and again while offsets are committed.
    CoordinatorDies,
    /// The power fails for all nodes at once, and their disks forget what was not synced.
    PowerFailsEverywhere,
    /// Nothing fails: even so, other programs have lost acknowledged records, or given an offset twice.
    NothingFails,
}

impl Scenario {
    /// All of them.
    pub const ALL: [Self; 9] = [
        Self::LastReplicaStanding,
        Self::DoubleFailover,
        Self::FastLeaderChanges,
        Self::LostAnswers,
        Self::HangAndDie,
        Self::TopicMadeAnew,
        Self::CoordinatorDies,
        Self::PowerFailsEverywhere,
        Self::NothingFails,
    ];

    /// Its name on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::LastReplicaStanding => "last-replica-standing",
            Self::DoubleFailover => "double-failover",
            Self::FastLeaderChanges => "fast-leader-changes",
            Self::LostAnswers => "lost-answers",
            Self::HangAndDie => "hang-and-die",
            Self::TopicMadeAnew => "topic-made-anew",
            Self::CoordinatorDies => "coordinator-dies",
            Self::PowerFailsEverywhere => "power-fails-everywhere",
            Self::NothingFails => "nothing-fails",
        }
    }

    /// The scenario with this name.
    ///
    /// # Errors
    /// If there is none: the known names.
    pub fn by_name(name: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find(|scenario| scenario.name() == name);
        found.ok_or_else(|| format!("the scenarios are {}", Self::ALL.map(Self::name).join(", ")))
    }

    pub(super) async fn happen(self, cluster: &Rc<Cluster>) {
        sleep(SHORT).await;
        match self {
            Self::LastReplicaStanding => last_replica_standing(cluster).await,
            Self::DoubleFailover => double_failover(cluster).await,
            Self::FastLeaderChanges => fast_leader_changes(cluster).await,
            Self::LostAnswers => lost_answers(cluster).await,
            Self::HangAndDie => hang_and_die(cluster).await,
            Self::TopicMadeAnew => topic_made_anew(cluster).await,
            Self::CoordinatorDies => coordinator_dies(cluster).await,
            Self::PowerFailsEverywhere => power_fails_everywhere(cluster).await,
            Self::NothingFails => sleep(20 * LONG).await,
        }
    }
}

/// The first node has the controller, so it is the only one in sync when it is disconnected from the others.
async fn last_replica_standing(cluster: &Rc<Cluster>) {
    for other in 2..=NODES as Place {
        cluster.network.cut(other, 1);
    }
    until(cluster, "isolated_replicas_leave_the_isr", || {
        let is_alone = whole::leader(cluster, "t", 0) == Some(1) && whole::in_sync(cluster, "t", 0) == [1];
        (!is_alone).then(|| format!("{:?} are in sync", whole::in_sync(cluster, "t", 0)))
    })
    .await;
    // In the meantime it accepts records that no other node has.
    sleep(SHORT).await;
    cluster.machine(1).end(cluster, End::PowerCut).await;
    for other in 2..=NODES as Place {
        cluster.network.mend(other, 1);
    }
    sleep(SHORT).await;
    cluster.machine(1).start(cluster);
}

async fn double_failover(cluster: &Rc<Cluster>) {
    for round in 0..3 {
        let leader = leader(cluster, round).await;
        let follower = 1 + leader % NODES as Place;
        tokio::join!(fall_and_rise(cluster, follower, End::Death, SHORT), async {
            sleep(cluster.plan.delay * 4).await;
            fall_and_rise(cluster, leader, End::Death, SHORT).await;
        });
        recover(cluster, "a double failover").await;
    }
}

async fn fast_leader_changes(cluster: &Rc<Cluster>) {
    for round in 0..4 {
        let alone = leader(cluster, round).await;
        isolate(cluster, alone, LONG).await;
    }
}

async fn lost_answers(cluster: &Rc<Cluster>) {
    for round in 0..2 {
        let leader = leader(cluster, round).await;
        cluster.network.cut(leader, CLIENTS);
        sleep(SHORT * 2).await;
        cluster.machine(leader).end(cluster, End::Death).await;
        cluster.network.mend(leader, CLIENTS);
        sleep(LONG).await;
        cluster.machine(leader).start(cluster);
        recover(cluster, "the death of a leader whose answers were lost").await;
    }
}

async fn hang_and_die(cluster: &Rc<Cluster>) {
    for round in 0..4 {
        let leader = leader(cluster, round).await;
        let other = 1 + leader % NODES as Place;
        tokio::join!(isolate(cluster, leader, LONG), fall_and_rise(cluster, other, End::Death, LONG / 2));
    }
}

async fn topic_made_anew(cluster: &Rc<Cluster>) {
    make_topic(cluster, "u", 1).await;
    sleep(LONG).await;
    // Not the controller, which has to delete and create topics.
    let sleeping = 2 + cluster.entropy.below(2) as Place;
    tokio::join!(isolate(cluster, sleeping, 3 * LONG), async {
        sleep(LONG).await;
        delete_topic(cluster, "u").await;
        make_topic(cluster, "u", 1).await;
    });
}

async fn delete_topic(cluster: &Rc<Cluster>, name: &str) {
    let Some((topic_id, _)) = cluster.ledger.borrow_mut().topics.remove(name) else { return };
    let topic = DeleteTopicState { name: None, topic_id, ..Default::default() };
    let request = DeleteTopicsRequest { topics: vec![topic], timeout_ms: 1_000, ..Default::default() };
    let mut admin = Client::new(cluster, "deleter".to_owned());
    while admin.call(1, &request).await.is_err() {}
}

async fn coordinator_dies(cluster: &Rc<Cluster>) {
    for round in 0..4 {
        let coordinator = whole::leader(cluster, "__consumer_offsets", round % 2);
        if let Some(coordinator) = coordinator {
            fall_and_rise(cluster, coordinator, End::Death, SHORT).await;
        }
        recover(cluster, "the death of a coordinator").await;
        sleep(SHORT).await;
    }
}

async fn power_fails_everywhere(cluster: &Rc<Cluster>) {
    for _ in 0..4 {
        let [one, two, three] = [1, 2, 3].map(|id| cluster.machine(id).end(cluster, End::PowerCut));
        tokio::join!(one, two, three);
        let first = cluster.entropy.below(NODES as u64) as Place;
        for next in 0..NODES as Place {
            sleep(Duration::from_millis(cluster.entropy.below(400))).await;
            cluster.machine(1 + (first + next) % NODES as Place).start(cluster);
        }
        recover(cluster, "a power cut of all nodes").await;
        sleep(SHORT).await;
    }
}

/// The leader of one of the partitions, after its election.
async fn leader(cluster: &Rc<Cluster>, round: i32) -> Place {
    let index = round % cluster.plan.partitions;
    until(cluster, "partitions_get_leaders", || {
        whole::leader(cluster, "t", index).is_none().then(|| format!("t-{index} has none"))
    })
    .await;
    whole::leader(cluster, "t", index).unwrap_or(1)
}

/// Disconnects a node for a while.
async fn isolate(cluster: &Rc<Cluster>, alone: Place, lasts: Duration) {
    let others = || (CLIENTS..=NODES as Place).filter(|other| *other != alone);
    for other in others() {
        cluster.network.cut(alone, other);
        cluster.network.cut(other, alone);
    }
    sleep(lasts).await;
    for other in others() {
        cluster.network.mend(alone, other);
        cluster.network.mend(other, alone);
    }
}
