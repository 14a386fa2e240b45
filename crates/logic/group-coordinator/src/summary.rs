//! A group in a few words, for the page of metrics.

use types::{Offset, TopicPartition};

use crate::GroupShard;
use crate::groups::AnyGroup;

/// A group, and the offsets that it has committed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupSummary {
    /// Its id.
    pub group_id: String,
    /// `classic`, `consumer`, `share` or `streams`.
    pub protocol: &'static str,
    /// Its state, such as `Stable`.
    pub state: &'static str,
    /// The number of its members.
    pub members: usize,
    /// Committed offsets, in no order.
    pub committed: Vec<(TopicPartition, Offset)>,
}

impl GroupShard {
    /// Every group of this shard, in no order, with changes that are not committed yet.
    pub fn summaries(&self) -> Vec<GroupSummary> {
        let summary = |(id, group): (&str, &AnyGroup)| {
            let group = group.as_group();
            let (protocol, state, members) = (group.type_name(), group.state_name(), group.member_count());
            let committed = self.offsets().committed(id);
            let committed = committed.map(|(partition, offset)| (partition.clone(), offset)).collect();
            GroupSummary { group_id: id.to_owned(), protocol, state, members, committed }
        };
        self.groups().iter().map(summary).collect()
    }
}
