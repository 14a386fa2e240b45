//! Tells when partitions are read to their end, as `enable.partition.eof` does in librdkafka.

use types::{Offset, TopicPartition};

use crate::consumer::Consumer;

impl Consumer {
    /// Same as [`Self::current_lag`], but with `read_committed` only up to the last stable offset, and `None`
    /// while requests for the partition fail.
    #[doc(hidden)]
    pub fn readable_lag(&self, partition: &TopicPartition) -> Option<i64> {
        self.shared.machine().readable_lag(partition)
    }

    /// Waits until `poll` has returned all records of some assigned partitions, and returns these with their
    /// end offsets. The end is that of the last Fetch response: the high watermark, or with `read_committed`
    /// the last stable offset. Only ends for which `is_new` holds count, so that a caller can leave out those
    /// that it knows.
    ///
    /// It does not poll: use it beside [`Self::poll`], as in `tokio::select!`. The future can be dropped at
    /// any time.
    pub async fn reached_ends(
        &self,
        is_new: impl Fn(&TopicPartition, Offset) -> bool,
    ) -> Vec<(TopicPartition, Offset)> {
        let mut changes = self.shared.for_application.subscribe();
        loop {
            let mut ends = self.shared.machine().reached_ends();
            ends.retain(|(partition, end)| is_new(partition, *end));
            if !ends.is_empty() {
                return ends;
            }
            // The channel cannot be closed, because `self` owns its sender.
            drop(changes.changed().await);
        }
    }
}
