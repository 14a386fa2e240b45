//! This replica, and the circumstances of an event.

use std::time::Duration;

use crate::{
    ControlRecordsState, ElectionState, Endpoint, Endpoints, FetchLimits, FollowerTimeouts, ReplicaKey,
    ReplicaLog, StartError,
};

/// This replica, its timeouts, and the way to its controllers.
#[derive(Clone, Debug)]
pub struct LocalReplica {
    /// Its `node.id` and the `directory.id` of the metadata log's directory.
    pub key: ReplicaKey,
    /// Its `cluster.id`.
    pub cluster_id: String,
    /// The advertised endpoints of its controller listeners; empty if it has none, and can never be a voter.
    pub endpoints: Endpoints,
    /// The controllers' listener that it uses, the first of `controller.listener.names`.
    pub listener: String,
    /// `controller.quorum.bootstrap.servers`.
    pub bootstrap_servers: Vec<Endpoint>,
    /// `controller.quorum.auto.join.enable`: whether it becomes a voter by itself.
    pub joins_automatically: bool,
    /// The size limits of its requests.
    pub limits: FetchLimits,
    /// Its timeouts.
    pub timeouts: QuorumTimeouts,
}

impl LocalReplica {
    /// Checks at the start of a controller whether one of the voters could ever be leader.
    ///
    /// # Errors
    /// If there are none, and no address of controllers that may know some; if the only voter is this node with another
    /// directory, which is lost; or if the settings make this node the only voter, and its quorum has others. `election` is the
    /// last one that this replica has noted.
    pub fn check_voters(
        &self,
        records: &ControlRecordsState,
        election: Option<&ElectionState>,
    ) -> Result<(), StartError> {
        let (voters, local) = (records.voters(), self.key.id);
        if voters.is_empty() && self.bootstrap_servers.is_empty() {
            return Err(StartError::NoVoters { local, voters: records.known_to_leader() });
        }
        let is_given_up = records.is_given_up(local).or(election.map(|election| election.is_given_up));
        if voters.is_only_voter(&self.key) && is_given_up == Some(true) {
            return Err(StartError::SecondQuorum { local, voters: records.known_to_leader() });
        }
        let is_lost = !voters.is_empty() && !voters.is_voter(&self.key);
        if is_lost && voters.ids().all(|id| id == self.key.id) {
            return Err(StartError::NotAVoter { local: self.key, voters: voters.to_string() });
        }
        Ok(())
    }
}

/// The timeouts of elections and of requests between voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuorumTimeouts {
    /// `controller.quorum.election.timeout.ms`; a replica waits between one and two of them, at random.
    pub election: Duration,
    /// `controller.quorum.election.backoff.max.ms`: the longest wait of a voter that a resigning leader does not prefer.
    pub election_backoff_max: Duration,
    /// `controller.quorum.request.timeout.ms`: how long a change of the voters may take.
    pub request: Duration,
    /// The timeouts of a follower.
    pub follower: FollowerTimeouts,
}

impl Default for QuorumTimeouts {
    /// Kafka's defaults.
    fn default() -> Self {
        Self {
            election: Duration::from_millis(1000),
            election_backoff_max: Duration::from_millis(1000),
            request: Duration::from_secs(2),
            follower: FollowerTimeouts::default(),
        }
    }
}

impl QuorumTimeouts {
    /// Between one and two election timeouts.
    pub(super) fn random_election(&self, random: u64) -> Duration {
        let millis = u64::try_from(self.election.as_millis()).unwrap_or(u64::MAX);
        self.election + Duration::from_millis(random.checked_rem(millis).unwrap_or_default())
    }
}

/// The circumstances of an event.
#[derive(Clone, Copy)]
pub struct Moment<'a> {
    /// Monotonic time, since an origin that the driver chooses.
    pub now: Duration,
    /// A new random number, for timeouts.
    pub random: u64,
    /// The local log.
    pub log: &'a dyn ReplicaLog,
}
