//! The state that results from the control records of the metadata log: voter sets and versions, by offset.

use std::collections::{BTreeMap, BTreeSet};

use types::{NodeId, Offset};

use crate::{ControlRecord, KRaftVersion, VoterSet};

/// Voters and `kraft.version` at every offset between the newest snapshot and the log's end. Unlike metadata, they take
/// effect as soon as they are in the log, committed or not (KIP-853).
#[derive(Clone, Debug)]
pub struct ControlRecordsState {
    /// Used until the log contains voters.
    static_voters: VoterSet,
    /// Voter sets by the offset of their record; those of a snapshot have the last offset that it contains, −1 for the
    /// snapshot that formatting creates.
    voters: BTreeMap<Offset, VoterSet>,
    /// Versions by the offset of their record.
    kraft_versions: BTreeMap<Offset, KRaftVersion>,
    /// The voters that each leader knew, by the offset of the record that opens its epoch.
    known_to_leaders: BTreeMap<Offset, BTreeSet<NodeId>>,
}

/// A `kraft.version` in the log that this node does not support.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("kraft.version {level} at offset {offset} of the metadata log is not supported (0 and 1 are)")]
pub struct UnsupportedKRaftVersion {
    /// The level found.
    pub level: i16,
    /// Where it was found.
    pub offset: Offset,
}

impl ControlRecordsState {
    /// The state of an empty log whose configuration contains these voters.
    pub fn new(static_voters: VoterSet) -> Self {
        let (voters, kraft_versions, known_to_leaders) = Default::default();
        Self { static_voters, voters, kraft_versions, known_to_leaders }
    }

    /// Applies one control record at `offset`: while the log is loaded, and after each append. Records of a snapshot
    /// have the last offset that it contains.
    ///
    /// # Errors
    /// A `kraft.version` that this node does not support: it cannot know the voters, and must not start.
    pub fn replay(&mut self, offset: Offset, record: &ControlRecord) -> Result<(), UnsupportedKRaftVersion> {
        match record {
            ControlRecord::Voters(record) => {
                self.voters.insert(offset, VoterSet::from_record(record));
            }
            ControlRecord::KRaftVersion(record) => {
                let level = record.k_raft_version;
                let version =
                    KRaftVersion::from_level(level).ok_or(UnsupportedKRaftVersion { level, offset })?;
                self.kraft_versions.insert(offset, version);
            }
            ControlRecord::LeaderChange(record) => {
                let voters = record.voters.iter().map(|voter| NodeId(voter.voter_id)).collect();
                self.known_to_leaders.insert(offset, voters);
            }
            ControlRecord::SnapshotHeader(_) | ControlRecord::SnapshotFooter(_) => {}
        }
        Ok(())
    }

    /// The current voters.
    pub fn voters(&self) -> &VoterSet {
        self.voters.last_key_value().map_or(&self.static_voters, |(_, voters)| voters)
    }

    /// The offset of the record with the current voters; `None` if they come from the configuration.
    pub fn voters_offset(&self) -> Option<Offset> {
        self.voters.last_key_value().map(|(offset, _)| *offset)
    }

    /// Whether the last leader in the log did not know this voter of a static quorum: the node's `controller.quorum.voters` is out
    /// of date. `None` if the log does not tell.
    pub fn is_given_up(&self, id: NodeId) -> Option<bool> {
        if self.kraft_version().is_dynamic() {
            return Some(false);
        }
        let (_, known) = self.known_to_leaders.last_key_value()?;
        (!known.is_empty()).then(|| !known.contains(&id))
    }

    /// The voters that the last leader in the log knew; empty if the log does not tell.
    pub fn known_to_leader(&self) -> Vec<NodeId> {
        self.known_to_leaders
            .last_key_value()
            .map_or_else(Vec::new, |(_, known)| known.iter().copied().collect())
    }

    /// The current `kraft.version`.
    pub fn kraft_version(&self) -> KRaftVersion {
        self.kraft_versions.last_key_value().map(|(_, version)| *version).unwrap_or_default()
    }

    /// The voters at `offset` according to the log, which a snapshot that ends there must contain.
    pub fn voters_at(&self, offset: Offset) -> Option<&VoterSet> {
        self.voters.range(..=offset).next_back().map(|(_, voters)| voters)
    }

    /// The `kraft.version` at `offset`.
    pub fn kraft_version_at(&self, offset: Offset) -> KRaftVersion {
        self.kraft_versions.range(..=offset).next_back().map(|(_, version)| *version).unwrap_or_default()
    }

    /// A snapshot replaces the whole log.
    pub(crate) fn begin_anew(&mut self) {
        self.forget_from(Offset(i64::MIN));
    }

    /// Removes entries that are only valid before `offset`, after a snapshot there has replaced the older log.
    pub fn forget_before(&mut self, offset: Offset) {
        forget_before(&mut self.voters, offset);
        forget_before(&mut self.kraft_versions, offset);
        forget_before(&mut self.known_to_leaders, offset);
    }

    /// Removes entries from `offset` on, after the log was truncated there.
    pub fn forget_from(&mut self, offset: Offset) {
        self.voters.split_off(&offset);
        self.kraft_versions.split_off(&offset);
        self.known_to_leaders.split_off(&offset);
    }
}

/// Drops entries before `offset`, except the last of them, which is still valid at `offset`.
fn forget_before<T>(history: &mut BTreeMap<Offset, T>, offset: Offset) {
    if let Some(in_force) = history.range(..=offset).next_back().map(|(known, _)| *known) {
        *history = history.split_off(&in_force);
    }
}

#[cfg(test)]
mod tests {
    use protocol::records::k_raft_version_record::KRaftVersionRecord;
    use protocol::records::leader_change_message::{LeaderChangeMessage, Voter};
    use types::Uuid;

    use super::*;
    use crate::{Endpoints, ReplicaKey, VoterNode};

    fn voters(port: u16) -> ControlRecord {
        let voter = VoterNode {
            key: ReplicaKey::new(NodeId(1), Uuid::from_halves(0, 7)),
            endpoints: Endpoints::single("CONTROLLER", "localhost", port),
            kraft_versions: (0, 1),
        };
        ControlRecord::Voters([voter].into_iter().collect::<VoterSet>().to_record())
    }

    fn version(k_raft_version: i16) -> ControlRecord {
        ControlRecord::KRaftVersion(KRaftVersionRecord { k_raft_version, ..Default::default() })
    }

    #[test]
    fn voters_and_versions_are_known_at_every_offset() {
        let mut state = ControlRecordsState::new(VoterSet::default());
        for (offset, record) in [(-1, version(1)), (-1, voters(1)), (10, voters(2))] {
            state.replay(Offset(offset), &record).expect("a known version");
        }
        let port = |state: &ControlRecordsState, offset| {
            let voters = state.voters_at(Offset(offset))?;
            voters.iter().next()?.endpoints.get("CONTROLLER").map(|endpoint| endpoint.port)
        };
        assert_eq!((port(&state, 9), port(&state, 10), port(&state, 99)), (Some(1), Some(2), Some(2)));
        assert_eq!(state.kraft_version_at(Offset(5)), KRaftVersion::Dynamic);
        assert_eq!(state.kraft_version_at(Offset(-2)), KRaftVersion::Static);
        state.forget_before(Offset(20));
        assert_eq!((port(&state, 9), port(&state, 20)), (None, Some(2)));
        assert_eq!(state.kraft_version_at(Offset(20)), KRaftVersion::Dynamic, "still in force");
        assert!(state.replay(Offset(30), &version(2)).is_err());
    }
    #[test]
    fn a_static_voter_that_the_last_leader_does_not_know_is_given_up() {
        let leader_change = |voters: &[i32]| {
            let voter = |id: &i32| Voter { voter_id: *id, ..Default::default() };
            let voters = voters.iter().map(voter).collect();
            ControlRecord::LeaderChange(LeaderChangeMessage { voters, ..Default::default() })
        };
        let mut state = ControlRecordsState::new(VoterSet::default());
        assert_eq!(state.is_given_up(NodeId(2)), None, "nobody has led yet");
        for (offset, voters) in [(0, &[1, 2, 3][..]), (10, &[1])] {
            state.replay(Offset(offset), &leader_change(voters)).expect("a known version");
        }
        assert_eq!([1, 2, 3].map(|id| state.is_given_up(NodeId(id))), [false, true, true].map(Some));
        state.replay(Offset(11), &version(1)).expect("a known version");
        assert_eq!(state.is_given_up(NodeId(2)), Some(false), "the log contains the voters");
        state.forget_from(Offset(10));
        assert_eq!(state.is_given_up(NodeId(2)), Some(false), "the record was truncated");
    }
}
