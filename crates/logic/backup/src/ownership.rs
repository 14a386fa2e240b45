//! Who owns the objects under a source id. A copy of a cluster's disks has the same ids, so ids prove nothing.
//!
//! The owner writes random *stamps* into its ledger, and the latest one into the *owner marker* in the store. A cluster whose ledger has
//! that stamp continues the history that has last used the store. An older disk, or a copy that has gone its own way, never gets it.

use std::fmt;

use protocol::private_messages::marker::Marker;
use types::{NodeId, Offset, Uuid};

/// What a cluster may do with the objects under its source id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// It writes and deletes them.
    Owner,
    /// It writes, but deletes nothing: its metadata have lost their end, so a topic that they lack may never have been deleted.
    Forgetful,
    /// It only reads, and takes no records that would need the store.
    Replaced(Replacement),
}

/// Why a cluster is not the owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replacement {
    /// A restore has given the objects to the cluster with this source id.
    Adopted(Uuid),
    /// The store has been used by a history that this cluster's ledger lacks.
    Overtaken,
    /// The cluster had found one of these before its start, and cannot read the markers now.
    Remembered,
    /// Only this broker is not: its store has no owner marker, and is not the store of that other broker.
    OtherStore(NodeId),
}

/// What a cluster has, read after the owner marker.
#[derive(Clone, Copy, Debug)]
pub struct Evidence<'a> {
    /// Whether its ledger has the marker's stamp.
    pub has_stamp: bool,
    /// The end of each partition of its ledger; `None` for one that cannot be read, and by which nobody can act.
    pub ledger_ends: &'a [Option<Offset>],
    /// The last offset of its metadata log.
    pub metadata_offset: Offset,
    /// The offset and the incarnation id of each broker's registration.
    pub registrations: &'a [(Offset, Uuid)],
}

impl Standing {
    /// The standing of a cluster that is not adopted.
    pub fn of(marker: &Marker, evidence: Evidence<'_>) -> Self {
        let mut ends = evidence.ledger_ends.iter().zip(&marker.ledger_ends);
        // A log that has lost its end soon reaches the marker's offset again, but with processes that the marker's writer has not seen.
        let is_unseen = |(offset, id): &(Offset, Uuid)| {
            offset.0 <= marker.metadata_offset && !marker.incarnations.contains(id)
        };
        let is_rewritten = !marker.incarnations.is_empty() && evidence.registrations.iter().any(is_unseen);
        if !evidence.has_stamp || ends.any(|(own, marked)| own.is_some_and(|own| own.0 < *marked)) {
            Self::Replaced(Replacement::Overtaken)
        } else if marker.has_lost_metadata
            || is_rewritten
            || evidence.metadata_offset.0 < marker.metadata_offset
        {
            Self::Forgetful
        } else {
            Self::Owner
        }
    }

    /// `None` if the cluster may write.
    pub fn replacement(self) -> Option<Replacement> {
        match self {
            Self::Replaced(replacement) => Some(replacement),
            Self::Owner | Self::Forgetful => None,
        }
    }
}

impl fmt::Display for Replacement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Adopted(adopter) => write!(
                f,
                "a restore has given this cluster's objects to the cluster with the source id {adopter}; move the clients there"
            ),
            Self::OtherStore(node) => write!(
                f,
                "this broker's store is not that of broker {node}; give all brokers the same bucket and rsm.config.key.prefix"
            ),
            Self::Remembered => f.write_str(
                "this cluster was not the owner before its start, and cannot read the store now; milena storage check says why",
            ),
            Self::Overtaken => f.write_str(
                "the store is newer than this cluster's disks, which are a copy, are outdated, or have lost __remote_log_metadata; if no other cluster runs in its place: milena backup --take-over",
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_cluster_with_all_that_the_marker_names_is_the_owner() {
        let marker = Marker { ledger_ends: vec![5, 7], metadata_offset: 90, ..Default::default() };
        let overtaken = Standing::Replaced(Replacement::Overtaken);
        for (has_stamp, second_end, metadata_offset, standing) in [
            (true, Some(7), 90, Standing::Owner),
            (true, None, 99, Standing::Owner),
            (false, Some(700), 9000, overtaken),
            (true, Some(6), 90, overtaken),
            (true, Some(7), 89, Standing::Forgetful),
        ] {
            let ledger_ends = &[Some(Offset(5)), second_end.map(Offset)];
            let evidence = Evidence {
                has_stamp,
                ledger_ends,
                metadata_offset: Offset(metadata_offset),
                registrations: &[],
            };
            assert_eq!(Standing::of(&marker, evidence), standing, "{evidence:?}");
        }
        let [seen, new] = [1, 2].map(|number| Uuid::from_halves(1, number));
        let marker = Marker { incarnations: vec![seen], ..marker };
        for (offset, standing) in [(90, Standing::Forgetful), (91, Standing::Owner)] {
            let registrations = &[(Offset(3), seen), (Offset(offset), new)];
            let evidence =
                Evidence { has_stamp: true, ledger_ends: &[], metadata_offset: Offset(500), registrations };
            assert_eq!(Standing::of(&marker, evidence), standing);
        }
    }
}
