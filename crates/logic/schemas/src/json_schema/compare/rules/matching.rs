//! Gives as many of the writer's branches as possible a compatible branch of the reader: a maximum bipartite matching.
//!
//! Branches with the same text or position are tried first, so an ordinary change to a long list does not compare all with all.

use std::collections::{BTreeMap, VecDeque};

use super::Check;
use crate::json_schema::model::NodeId;

/// For each position in a list of branches, the position of its partner in the other list.
struct Partners {
    of_writer: Vec<Option<usize>>,
    of_reader: Vec<Option<usize>>,
}

impl Partners {
    /// Returns the former partner of `writer`.
    fn join(&mut self, writer: usize, reader: usize) -> Option<usize> {
        self.of_reader[reader] = Some(writer);
        self.of_writer[writer].replace(reader)
    }
}

impl Check<'_, '_> {
    /// The branches of the writer and of the reader that are left without a partner. One of the lists is empty if
    /// the shorter side can be matched whole.
    pub(super) fn unmatched(&mut self, writers: &[NodeId], readers: &[NodeId]) -> (Vec<NodeId>, Vec<NodeId>) {
        let mut partners =
            Partners { of_writer: vec![None; writers.len()], of_reader: vec![None; readers.len()] };
        let (written, read) = (self.writers, self.readers);
        let by_text: BTreeMap<u64, usize> =
            (0..readers.len()).filter_map(|at| Some((read[readers[at]].fingerprint?, at))).collect();
        let same_text =
            (0..writers.len()).filter_map(|at| Some((at, *by_text.get(&written[writers[at]].fingerprint?)?)));
        let same_position = (0..writers.len()).zip(0..readers.len());
        let mut free_readers = readers.len();
        for (writer, reader) in same_text.chain(same_position) {
            let are_free = partners.of_writer[writer].is_none() && partners.of_reader[reader].is_none();
            if are_free && self.is_compatible(writers[writer], readers[reader]) {
                partners.join(writer, reader);
                free_readers -= 1;
            }
        }
        let waiting: Vec<_> = (0..writers.len()).filter(|at| partners.of_writer[*at].is_none()).collect();
        let (mut failures, spare_writers) = (0, writers.len().saturating_sub(readers.len()));
        for (searches, writer) in waiting.iter().enumerate() {
            if free_readers == 0 || failures > spare_writers || self.pairs.is_exhausted() {
                break;
            }
            // If a shared definition has broken all branches, the first search proves it, once its pairs are checked.
            if searches == 1 && self.pairs.postpone() {
                return (Vec::new(), Vec::new());
            }
            if self.find_partner(*writer, writers, readers, &mut partners) {
                free_readers -= 1;
            } else {
                failures += 1;
            }
        }
        (without_partner(writers, &partners.of_writer), without_partner(readers, &partners.of_reader))
    }

    /// Finds a partner for `start`, for which other writers may have to change theirs. The search is breadth first.
    fn find_partner(
        &mut self,
        start: usize,
        writers: &[NodeId],
        readers: &[NodeId],
        partners: &mut Partners,
    ) -> bool {
        let mut wanted_by = vec![None; readers.len()];
        let (mut queue, mut free) = (VecDeque::from([start]), None);
        while let Some(writer) = queue.pop_front().filter(|_| free.is_none() && !self.pairs.is_exhausted()) {
            // All readers are asked for at once, or the matching would be repeated for each one that fails.
            for (reader, id) in readers.iter().enumerate() {
                if self.is_compatible(writers[writer], *id) && wanted_by[reader].is_none() {
                    wanted_by[reader] = Some(writer);
                    match partners.of_reader[reader] {
                        Some(rival) => queue.push_back(rival),
                        None => free = free.or(Some(reader)),
                    }
                }
            }
        }
        while let Some(reader) = free {
            free = wanted_by[reader].and_then(|writer| partners.join(writer, reader));
        }
        partners.of_writer[start].is_some()
    }
}

fn without_partner(branches: &[NodeId], partners: &[Option<usize>]) -> Vec<NodeId> {
    branches.iter().zip(partners).filter(|(_, partner)| partner.is_none()).map(|(id, _)| *id).collect()
}
