//! Whether the archive has each offset that a catalog has called saved.

use std::collections::BTreeMap;
use std::ops::Range;

use protocol::private_messages::catalog::Catalog;
use protocol::private_messages::tail_index::TailPiece;
use types::Uuid;

use crate::chain::chain_of;
use crate::route::uncovered;

/// What the archive has, and what it should have. A whole chain takes the memory of one range for each leader epoch.
#[derive(Debug, Default)]
pub struct Coverage(BTreeMap<(Uuid, i32), PartitionCoverage>);

/// The part of a [`Coverage`] for one partition.
#[derive(Debug, Default)]
pub struct PartitionCoverage {
    /// `topic-index`, if a catalog has called any of its offsets saved.
    pub name: String,
    /// By the epoch of the last saved record. A record of a later epoch at one of these offsets is of a log that has lost the saved one.
    promised: ByEpoch,
    stored: ByEpoch,
    /// As `stored`, without the pieces that stand for damaged offsets.
    intact: ByEpoch,
}

/// Offsets by leader epoch.
type ByEpoch = BTreeMap<i32, Vec<Range<i64>>>;

impl Coverage {
    /// Counts a piece that was read, unless it is of a tail.
    pub fn add_piece(&mut self, piece: &TailPiece) {
        if piece.chain_id > 0 {
            let partition = self.0.entry((piece.topic_id, piece.partition)).or_default();
            let mut end = piece.end_offset;
            for (epoch, start) in piece.epochs.iter().rev().map(|it| (it.epoch, it.offset)).chain([(-1, 0)]) {
                let offsets = start.max(piece.start_offset)..end;
                if offsets.is_empty() {
                    continue;
                }
                end = offsets.start;
                if !piece.is_damaged {
                    add(partition.intact.entry(epoch).or_default(), offsets.clone());
                }
                add(partition.stored.entry(epoch).or_default(), offsets);
            }
        }
    }

    /// Catalogs have to come oldest first, because an erasure takes back what the earlier ones have said.
    pub fn add_catalog(&mut self, catalog: &Catalog) {
        for (_, erased) in self.0.iter_mut().filter(|((id, _), _)| *id == catalog.erased) {
            erased.promised.clear();
        }
        for topic in &catalog.topics {
            for (index, known) in (0..).zip(&topic.partitions).filter(|(_, it)| it.end_offset >= 0) {
                if let Some(chain) = chain_of(&known.chain).filter(|it| it.end_offset > known.start_offset) {
                    let partition = self.0.entry((topic.topic_id, index)).or_default();
                    if partition.name.is_empty() {
                        partition.name = format!("{}-{index}", topic.name);
                    }
                    add(
                        partition.promised.entry(chain.last_epoch).or_default(),
                        known.start_offset..chain.end_offset,
                    );
                }
            }
        }
    }

    /// By topic id and index.
    pub fn partitions(&self) -> impl Iterator<Item = &PartitionCoverage> {
        self.0.values()
    }
}

impl PartitionCoverage {
    /// The saved offsets that no piece has.
    pub fn gaps(&self) -> Vec<Range<i64>> {
        self.missed_in(&self.stored)
    }

    /// The saved offsets whose pieces all say that the source could not read them.
    pub fn damaged(&self) -> Vec<Range<i64>> {
        without(&self.missed_in(&self.intact), &self.gaps())
    }

    fn missed_in(&self, found: &ByEpoch) -> Vec<Range<i64>> {
        let mut missed = Vec::new();
        for (epoch, promised) in &self.promised {
            let left = found.range(..=epoch).fold(promised.clone(), |left, (_, found)| without(&left, found));
            left.into_iter().for_each(|it| add(&mut missed, it));
        }
        missed
    }
}

fn without(ranges: &[Range<i64>], others: &[Range<i64>]) -> Vec<Range<i64>> {
    ranges.iter().flat_map(|it| uncovered(it.clone(), others)).collect()
}

/// Keeps `ranges` sorted, and joins those that touch.
fn add(ranges: &mut Vec<Range<i64>>, mut new: Range<i64>) {
    let index = ranges.partition_point(|it| it.end < new.start);
    while ranges.get(index).is_some_and(|it| it.start <= new.end) {
        let old = ranges.remove(index);
        new = old.start.min(new.start)..old.end.max(new.end);
    }
    ranges.insert(index, new);
}

#[cfg(test)]
mod tests {
    use protocol::private_messages::catalog::{CatalogPartition, CatalogTopic};
    use protocol::private_messages::chain::Chain;
    use protocol::private_messages::tail_index::TailEpoch;

    use super::*;

    #[test]
    fn saved_offsets_are_missed_or_damaged_until_their_topic_is_erased() {
        let topic_id = Uuid::from_halves(1, 1);
        let mut coverage = Coverage::default();
        for (chain_id, start_offset, is_damaged) in
            [(1, 20, false), (1, 0, true), (1, 10, true), (2, 10, false), (0, 30, false), (1, 40, true)]
        {
            let end_offset = start_offset + 10;
            coverage.add_piece(&TailPiece {
                topic_id,
                chain_id,
                start_offset,
                end_offset,
                is_damaged,
                ..Default::default()
            });
        }
        let epochs = vec![TailEpoch { epoch: 7, offset: 30, ..Default::default() }];
        let of_another_history = TailPiece {
            topic_id,
            chain_id: 3,
            start_offset: 20,
            end_offset: 70,
            epochs,
            ..Default::default()
        };
        coverage.add_piece(&of_another_history);
        for (start_offset, end_offset) in [(5, 35), (20, 60)] {
            let chain = crate::encode(&Chain { end_offset, ..Default::default() }).unwrap();
            let partitions = vec![CatalogPartition { start_offset, end_offset, chain, ..Default::default() }];
            let topics = vec![CatalogTopic { topic_id, partitions, ..Default::default() }];
            coverage.add_catalog(&Catalog { topics, ..Default::default() });
        }
        let partition = coverage.partitions().next().unwrap();
        assert_eq!(partition.stored[&-1], [0..30, 40..50]);
        assert_eq!(partition.gaps(), [30..40, 50..60]);
        assert_eq!(partition.damaged(), [5..10, 40..50]);
        coverage.add_catalog(&Catalog { erased: topic_id, ..Default::default() });
        assert!(coverage.partitions().all(|it| it.gaps().is_empty() && it.damaged().is_empty()));
    }
}
