//! Which controllers get a vote without an operator, so that a cluster that grows with `milena start --join` tolerates the loss of any node.
//!
//! A *pending voter* is a joined broker with a controller that does not vote yet. Two voters tolerate no more failures than one, and stop when
//! either fails, so the second node of a cluster waits for the third. A pending voter with the ID of a voter has replaced that voter's disk.

use config::NodeConfig;
use metadata::{BrokerRegistration, ControllerRegistration, MetadataImage};
use quorum::{ReplicaKey, VoterSet};

/// The setting by which a cluster that started as a single node manages its own replication.
pub const GROWTH_KEY: &str = "milena.replicate.on.growth";

/// The feature by which a controller's registration asks for a vote. Its only level is 0, which every controller accepts and stores. The
/// node's settings have an entry of this name, too, by which commands recognize such a node.
pub(crate) const FEATURE: &str = "milena.joined.controller";

/// Lets the controller of a node whose own settings have [`GROWTH_KEY`], as a join writes it, ask for a vote. The embedded default of that
/// key is not enough: it also applies to quorums that are set up by hand.
pub fn ask_for_vote(config: &mut NodeConfig) {
    let grows = config.properties.get(GROWTH_KEY).is_some_and(|it| it.trim().eq_ignore_ascii_case("true"));
    if grows && config.roles.is_combined() && !config.quorum_bootstrap_servers.is_empty() {
        config.properties.set(FEATURE, "true");
    }
}

/// Whether this controller has asked for a vote.
pub(crate) fn has_asked(controller: &ControllerRegistration) -> bool {
    controller.supported_features.contains_key(FEATURE)
}

/// A node that waits for a vote.
#[derive(Clone, Copy)]
pub(crate) struct PendingVoter<'a> {
    pub(crate) controller: &'a ControllerRegistration,
    broker: &'a BrokerRegistration,
}

impl PendingVoter<'_> {
    /// One of these is its replica of the metadata log: a registration does not say which directory holds that log.
    pub(crate) fn keys(&self) -> impl Iterator<Item = ReplicaKey> {
        self.broker.directories.iter().map(|directory| ReplicaKey::new(self.broker.id, *directory))
    }
}

/// The pending voters that are in service, by ID. A drained node is about to leave, so it is not one.
pub(crate) fn in_service<'a>(image: &'a MetadataImage, voters: &VoterSet) -> Vec<PendingVoter<'a>> {
    let asking = image.cluster.controllers().filter(|controller| has_asked(controller));
    asking
        .filter_map(|controller| {
            Some(PendingVoter { controller, broker: image.cluster.broker(controller.id)? })
        })
        .filter(|it| it.broker.is_active() && it.broker.has_uncordoned_directories())
        .filter(|it| !it.keys().any(|key| voters.is_voter(&key)))
        .collect()
}

/// One change of the voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Removes the entry of a lost disk.
    Remove(ReplicaKey),
    /// Gives a pending voter its vote.
    Add(ReplicaKey),
}

/// The next change on the way to an odd number of voters, three or more; `None` if these pending voters do not get there.
pub(crate) fn next_step(voters: &VoterSet, pending: &[ReplicaKey]) -> Option<Step> {
    if let Some(lost) = pending.iter().find_map(|node| voters.get(node.id)) {
        return Some(Step::Remove(lost.key));
    }
    let is_useful = match voters.len() {
        1 => pending.len() >= 2,
        count => count.is_multiple_of(2),
    };
    pending.first().filter(|_| is_useful).copied().map(Step::Add)
}

/// Whether the voters change as soon as the active controller reaches the pending voters.
pub(crate) fn is_change_due(image: &MetadataImage, voters: &VoterSet) -> bool {
    let pending = in_service(image, voters);
    let keys: Vec<ReplicaKey> = pending.iter().filter_map(|node| node.keys().next()).collect();
    next_step(voters, &keys).is_some()
}

#[cfg(test)]
mod tests {
    use quorum::{Endpoints, KRaftVersion, VoterNode};
    use types::{NodeId, Uuid};

    use super::*;

    fn key(id: i32, disk: u64) -> ReplicaKey {
        ReplicaKey::new(NodeId(id), Uuid::from_halves(7, disk))
    }

    fn voters(ids: &[i32]) -> VoterSet {
        ids.iter().fold(VoterSet::default(), |voters, id| {
            let (endpoints, kraft_versions) = (Endpoints::default(), KRaftVersion::SUPPORTED);
            voters.added(&VoterNode { key: key(*id, 1), endpoints, kraft_versions }).expect("a new ID")
        })
    }

    #[test]
    fn the_second_node_waits_for_the_third_and_a_fourth_stays_pending() {
        let [two, three, four] = [2, 3, 4].map(|id| key(id, 1));
        assert_eq!(next_step(&voters(&[1]), &[two]), None);
        assert_eq!(next_step(&voters(&[1]), &[two, three, four]), Some(Step::Add(two)));
        assert_eq!(next_step(&voters(&[1, 2]), &[three, four]), Some(Step::Add(three)));
        assert_eq!(next_step(&voters(&[1, 2, 3]), &[four]), None);
        assert_eq!(next_step(&voters(&[1, 2]), &[]), None);
    }

    #[test]
    fn a_new_disk_takes_over_the_vote_of_the_lost_one() {
        let new = key(2, 9);
        assert_eq!(next_step(&voters(&[1, 2, 3]), &[new]), Some(Step::Remove(key(2, 1))));
        assert_eq!(next_step(&voters(&[1, 3]), &[new]), Some(Step::Add(new)));
        assert_eq!(next_step(&voters(&[1, 3, 4, 5]), &[new]), Some(Step::Add(new)));
    }
}
