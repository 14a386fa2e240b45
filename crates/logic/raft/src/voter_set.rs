//! The voters of the metadata quorum.

use std::collections::BTreeMap;
use std::fmt;

use protocol::records::voters_record::{self, VotersRecord};
use types::NodeId;

use crate::{Endpoint, Endpoints, ReplicaKey};

/// One voter as a `VotersRecord` describes it (KIP-853).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterNode {
    /// Its node and directory.
    pub key: ReplicaKey,
    /// The endpoints of its controller listeners.
    pub endpoints: Endpoints,
    /// The levels of `kraft.version` it serves, lowest and highest.
    pub kraft_versions: (i16, i16),
}

/// The voters by node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoterSet(BTreeMap<NodeId, VoterNode>);

impl VoterSet {
    /// The voters that `controller.quorum.voters` lists, each with its endpoint on the first controller listener.
    pub fn of_addresses(listener: &str, voters: impl IntoIterator<Item = (NodeId, Endpoint)>) -> Self {
        voters
            .into_iter()
            .map(|(id, endpoint)| VoterNode {
                key: ReplicaKey { id, directory_id: None },
                endpoints: [(listener.to_owned(), endpoint)].into_iter().collect(),
                kraft_versions: (0, 0),
            })
            .collect()
    }

    /// The voters' ids, ascending.
    pub fn ids(&self) -> impl Iterator<Item = NodeId> {
        self.0.keys().copied()
    }

    /// The voters, ascending by id.
    pub fn iter(&self) -> impl Iterator<Item = &VoterNode> {
        self.0.values()
    }

    /// The voter on this node.
    pub fn get(&self, id: NodeId) -> Option<&VoterNode> {
        self.0.get(&id)
    }

    /// The number of voters.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether this replica is a voter.
    pub fn is_voter(&self, replica: &ReplicaKey) -> bool {
        self.0.get(&replica.id).is_some_and(|voter| voter.key.admits(replica))
    }

    /// Whether this replica is the whole quorum.
    pub fn is_only_voter(&self, replica: &ReplicaKey) -> bool {
        self.len() == 1 && self.is_voter(replica)
    }

    /// The set with another voter; `None` if a node of this id is a voter, with any directory.
    pub fn added(&self, voter: &VoterNode) -> Option<Self> {
        let mut voters = self.0.clone();
        voters.insert(voter.key.id, voter.clone()).is_none().then_some(Self(voters))
    }

    /// The set without this voter; `None` if it is not a voter, or the last one.
    pub fn removed(&self, key: &ReplicaKey) -> Option<Self> {
        let is_voter = self.0.get(&key.id).is_some_and(|voter| voter.key == *key);
        (is_voter && self.len() > 1).then(|| self.iter().filter(|voter| voter.key != *key).cloned().collect())
    }

    /// The set with this voter's description replaced; `None` if it is not a voter or nothing would change.
    pub fn updated(&self, voter: &VoterNode) -> Option<Self> {
        let known = self.0.get(&voter.key.id)?;
        if !known.key.admits(&voter.key) || known == voter {
            return None;
        }
        let mut voters = self.0.clone();
        voters.insert(voter.key.id, voter.clone());
        Some(Self(voters))
    }

    /// The set of a static quorum with this description of a voter, also if its directory is another one than before;
    /// `None` if the node is not a voter.
    pub fn described(&self, voter: &VoterNode) -> Option<Self> {
        let mut voters = self.0.clone();
        voters.insert(voter.key.id, voter.clone()).is_some().then_some(Self(voters))
    }

    /// The set as the record in the log.
    pub fn to_record(&self) -> VotersRecord {
        VotersRecord { voters: self.iter().map(voter_to_record).collect(), ..VotersRecord::default() }
    }

    /// The set from a record in the log; a later entry of a node replaces an earlier one.
    pub fn from_record(record: &VotersRecord) -> Self {
        record.voters.iter().map(voter_from_record).collect()
    }
}

impl fmt::Display for VoterSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let voters: Vec<String> = self.iter().map(|voter| voter.key.to_string()).collect();
        f.write_str(&voters.join(", "))
    }
}

impl FromIterator<VoterNode> for VoterSet {
    fn from_iter<I: IntoIterator<Item = VoterNode>>(voters: I) -> Self {
        Self(voters.into_iter().map(|voter| (voter.key.id, voter)).collect())
    }
}

fn voter_to_record(voter: &VoterNode) -> voters_record::Voter {
    let endpoints = voter.endpoints.iter().map(|(name, endpoint)| voters_record::Endpoint {
        name: name.to_owned(),
        host: endpoint.host.clone(),
        port: endpoint.port,
        ..Default::default()
    });
    voters_record::Voter {
        voter_id: voter.key.id.0,
        voter_directory_id: voter.key.directory_id_or_zero(),
        endpoints: endpoints.collect(),
        k_raft_version_feature: voters_record::KRaftVersionFeature {
            min_supported_version: voter.kraft_versions.0,
            max_supported_version: voter.kraft_versions.1,
            ..Default::default()
        },
        ..Default::default()
    }
}

fn voter_from_record(record: &voters_record::Voter) -> VoterNode {
    let feature = &record.k_raft_version_feature;
    let endpoints = record
        .endpoints
        .iter()
        .map(|known| (known.name.clone(), Endpoint { host: known.host.clone(), port: known.port }));
    VoterNode {
        key: ReplicaKey::new(NodeId(record.voter_id), record.voter_directory_id),
        endpoints: endpoints.collect(),
        kraft_versions: (feature.min_supported_version, feature.max_supported_version),
    }
}
