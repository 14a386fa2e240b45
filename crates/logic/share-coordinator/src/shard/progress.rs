//! The progress of the share groups of a shard, for the metrics.

use super::ShareShard;
use crate::{SharePartitionKey, ShareState};

impl ShareShard {
    /// The share partitions that have a start offset, with their states but without batches.
    pub fn progress(&self) -> Vec<(SharePartitionKey, ShareState)> {
        let begun = self.entries.iter().filter(|(_, entry)| entry.snapshot.state.start_offset.0 >= 0);
        begun
            .map(|(key, entry)| (key.clone(), ShareState { batches: Vec::new(), ..entry.snapshot.state }))
            .collect()
    }
}
