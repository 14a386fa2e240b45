//! Changes the voters on the active controller, by the rules of [`crate::pending_voters`].
//!
//! It keeps no state, so the next active controller continues where this one has stopped.

use std::time::Duration;

use controller_node::ControllerHandle;
use metadata::{Endpoint as RegisteredEndpoint, MetadataImage};
use net::client::{ApiConnection, ApiConnectionSettings};
use quorum::{Endpoint, Endpoints, NewVoter, ReplicaKey, VoterChange};
use tokio::time::{sleep, timeout};
use types::{Backoff, Uuid};

use crate::pending_voters::{self, PendingVoter, Step, is_change_due};

/// The delays after failed attempts. The first ones are normal: a new pending voter is still fetching the log.
const BACKOFF: Backoff = Backoff::from_millis(20, 5_000);
/// How long the start of a pending voter waits for a vote that is due.
const VOTE_TIMEOUT: Duration = Duration::from_secs(15);

/// The task.
pub(crate) struct QuorumGrowthDriver {
    pub(crate) controller: ControllerHandle,
    /// How this node connects to other controllers, and the name of their listener.
    pub(crate) calls: ApiConnectionSettings,
    pub(crate) listener: String,
}

impl QuorumGrowthDriver {
    /// Runs until the controller ends.
    pub(crate) async fn run(self) {
        let (mut images, mut quorum) = (self.controller.images(), self.controller.quorum_changes());
        let (mut delay, mut logged) = (BACKOFF.first, None);
        loop {
            let image = images.borrow_and_update().clone();
            if !is_change_due(&image, &quorum.borrow_and_update().voters) {
                (delay, logged) = (BACKOFF.first, None);
                if either(images.changed(), quorum.changed()).await.is_err() {
                    return;
                }
                continue;
            }
            if self.controller.is_active() {
                let Err(reason) = self.step(&image).await else { continue };
                if BACKOFF.after(delay) == delay && logged.as_ref() != Some(&reason) {
                    tracing::warn!(reason, "a joined controller cannot become a voter; retrying");
                    logged = Some(reason);
                }
            }
            sleep(delay).await;
            delay = BACKOFF.after(delay);
        }
    }

    /// Makes one change. Only pending voters that respond count: with one of two behind a firewall, the quorum would stay at two voters.
    async fn step(&self, image: &MetadataImage) -> Result<(), String> {
        let voters = self.controller.quorum().voters;
        let (mut ready, mut obstacles) = (Vec::new(), Vec::new());
        for node in pending_voters::in_service(image, &voters) {
            match self.probe(node).await {
                Ok(voter) => ready.push(voter),
                Err(reason) => obstacles.push(format!("node {}: {reason}", node.controller.id)),
            }
        }
        let keys: Vec<ReplicaKey> = ready.iter().map(|voter| voter.key).collect();
        let change = match pending_voters::next_step(&voters, &keys) {
            None => return Err(obstacles.join("; ")),
            Some(Step::Remove(key)) => VoterChange::Remove(key),
            Some(Step::Add(key)) => VoterChange::Add(
                ready.into_iter().find(|it| it.key == key).expect("the key is of a pending voter"),
            ),
        };
        self.controller.followers().change_voters(change).await.map_err(|refusal| refusal.to_string())
    }

    async fn probe(&self, node: PendingVoter<'_>) -> Result<NewVoter, String> {
        let key = node.keys().find(|key| self.controller.followers().is_caught_up(key));
        let key = key.ok_or("it has not caught up with the metadata log")?;
        let endpoint = |it: &RegisteredEndpoint| Endpoint { host: it.host.clone(), port: it.port };
        let listeners = node.controller.listeners.iter();
        let endpoints: Endpoints = listeners.map(|(name, it)| (name.clone(), endpoint(it))).collect();
        let address =
            endpoints.get(&self.listener).ok_or_else(|| format!("it has no listener {}", self.listener))?;
        ApiConnection::open(&address.to_string(), &self.calls).await.map_err(|error| error.to_string())?;
        Ok(NewVoter { key, endpoints, is_caught_up: true, ack_when_committed: true })
    }
}

/// The controller of a node that asks for a vote.
pub(crate) struct AwaitedVote {
    pub(crate) controller: ControllerHandle,
    pub(crate) key: ReplicaKey,
    pub(crate) incarnation_id: Uuid,
}

impl AwaitedVote {
    /// Waits until no change of the voters is due. A cluster thus tolerates a failure as soon as its third node is ready.
    pub(crate) async fn settled(self) {
        let (mut images, mut quorum) = (self.controller.images(), self.controller.quorum_changes());
        if quorum.borrow().voters.is_voter(&self.key) {
            return;
        }
        let settled = async {
            loop {
                let image = images.borrow_and_update().clone();
                let (cluster, id) = (&image.cluster, self.key.id);
                let is_known = cluster.broker(id).is_some_and(|it| it.is_active())
                    && cluster.controller(id).is_some_and(|it| it.incarnation_id == self.incarnation_id);
                let is_due = is_change_due(&image, &quorum.borrow_and_update().voters);
                if is_known && !is_due || either(images.changed(), quorum.changed()).await.is_err() {
                    return;
                }
            }
        };
        if timeout(VOTE_TIMEOUT, settled).await.is_err() {
            tracing::warn!(
                "this controller is not a voter yet: the active controller must reach its controller listener, and logs why it cannot"
            );
        }
    }
}

async fn either<T>(one: impl Future<Output = T>, other: impl Future<Output = T>) -> T {
    tokio::select! {
        biased;
        first = one => first,
        first = other => first,
    }
}
