//! A member of a classic group whose members are no consumers, such as the nodes of a schema registry. The
//! application defines the [`Protocol`]; a task joins, sends heartbeats, and joins again. The members of streams
//! groups are in [`streams`], and the requests for Kafka Streams in classic groups in [`classic`].

pub mod classic;
mod member_driver;
pub mod streams;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use io::TaskSet;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use types::TopicPartition;

use crate::admin::OffsetToCommit;
use crate::consumer::machine::MemberMachine;
use crate::consumer::{OffsetAndMetadata, Offsets};
use crate::network_client::NetworkClient;
use member_driver::{MemberDriver, Wishes};

pub use crate::consumer::machine::{MemberConfig, Membership, Protocol};

/// The time limit of [`Member::leave`].
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// A member of a group. If it is dropped without [`Self::leave`], the group notices its end only after the
/// session timeout.
pub struct Member {
    membership: watch::Receiver<Membership>,
    wishes: Arc<Wishes>,
    task: TaskSet<()>,
}

impl Member {
    /// Begins to join the group. It must be called in a tokio runtime, on which the member starts a task.
    pub fn join(client: &NetworkClient, config: MemberConfig, protocol: Box<dyn Protocol>) -> Self {
        let machine = MemberMachine::new(config, client.config().clone(), protocol, Instant::now());
        let (published, membership) = watch::channel(Membership::Joining);
        let wishes = Arc::new(Wishes::default());
        let mut task = TaskSet::new();
        task.spawn(MemberDriver { machine, client: client.clone(), published, wishes: wishes.clone() }.run());
        Self { membership, wishes, task }
    }

    /// The state of the member. A slow receiver can miss a whole rebalance, but sees its new generation.
    pub fn membership(&self) -> watch::Receiver<Membership> {
        self.membership.clone()
    }

    /// Joins again. The group rebalances if this member is the group leader, or its metadata has changed.
    pub fn rejoin(&self) {
        self.wishes.rejoin.notify_one();
    }

    /// Leaves the group, so that the other members rebalance at once. Takes at most 5 seconds.
    #[io::boxed]
    pub async fn leave(self) {
        let mut task = self.task;
        self.wishes.leave.notify_one();
        // Without a response, the membership ends with the session.
        let _ = timeout(LEAVE_TIMEOUT, task.join_next()).await;
    }
}

fn to_commit(offsets: Offsets) -> BTreeMap<TopicPartition, OffsetToCommit> {
    let one = |(partition, OffsetAndMetadata { offset, leader_epoch, metadata })| {
        (partition, OffsetToCommit { offset, leader_epoch: Some(leader_epoch), metadata })
    };
    offsets.into_iter().map(one).collect()
}
