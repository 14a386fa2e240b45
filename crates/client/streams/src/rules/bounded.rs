//! When a bounded run is over.
//!
//! Inputs from outside end where they ended at the start. Topics that the topology writes itself have no end
//! that is known in advance, and with a foreign-key join they form a circle. But an offset is committed only
//! after the output of its records is written. So if the committed offsets have reached ends that were read
//! *later*, no record is on its way in any instance.

use std::collections::BTreeMap;

use types::{Offset, TopicPartition};

pub(crate) type PartitionOffsets = BTreeMap<TopicPartition, Offset>;

/// What was seen, in the order of the fields.
#[derive(Clone, Debug)]
pub(crate) struct Observation {
    /// The number of local commits, if all local tasks were at rest.
    pub rest_before: Option<u64>,
    /// The committed offsets of the group, without those of tasks that have open async calls.
    pub committed: PartitionOffsets,
    /// The high watermarks of the inputs that the topology writes.
    pub inner_ends: PartitionOffsets,
    /// As `rest_before`.
    pub rest_after: Option<u64>,
}

impl Observation {
    pub fn is_over(&self, outer_ends: &PartitionOffsets) -> bool {
        let is_reached = |(partition, end)| self.committed.get(partition).is_some_and(|offset| offset >= end);
        self.rest_before.is_some()
            && self.rest_before == self.rest_after
            && outer_ends.iter().chain(&self.inner_ends).all(is_reached)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn offsets(offsets: &[(&str, i64)]) -> PartitionOffsets {
        offsets.iter().map(|(topic, offset)| (TopicPartition::new(*topic, 0), Offset(*offset))).collect()
    }

    fn is_over(committed: &[(&str, i64)], [rest_before, rest_after]: [Option<u64>; 2]) -> bool {
        let (committed, inner_ends) = (offsets(committed), offsets(&[("inner", 9)]));
        Observation { rest_before, committed, inner_ends, rest_after }.is_over(&offsets(&[("outer", 5)]))
    }

    #[test]
    fn all_inputs_must_be_committed_to_their_ends() {
        assert!(is_over(&[("outer", 5), ("inner", 9)], [Some(1); 2]));
        assert!(is_over(&[("outer", 6), ("inner", 9)], [Some(1); 2]), "another instance has a later end");
        assert!(!is_over(&[("outer", 4), ("inner", 9)], [Some(1); 2]));
        assert!(!is_over(&[("outer", 5), ("inner", 8)], [Some(1); 2]));
        assert!(!is_over(&[("outer", 5)], [Some(1); 2]));
    }

    #[test]
    fn local_tasks_must_rest_throughout() {
        for rest in [[None, None], [Some(1), None], [Some(1), Some(2)]] {
            assert!(!is_over(&[("outer", 5), ("inner", 9)], rest));
        }
    }
}
