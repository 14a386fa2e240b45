//! Partitions, replicas and logs.

use ::metrics::items::{exported_topics as exported, logs, replicas};
use ::metrics::{Metric, Page};
use metadata::{MetadataImage, PartitionImage};
use types::NodeId;
use types::measures::ReplicaCounts;

use super::PageContent;
use crate::partition::Partition;
use crate::partitions::Partitions;

/// Kafka's label for the fetchers of replicas.
const CLIENT: &str = "Replica";

/// Sums over all partitions.
#[derive(Default)]
struct Sums {
    leaders: u64,
    under_replicated: u64,
    under_min_isr: u64,
    at_min_isr: u64,
    reassigning: u64,
    max_lag: u64,
}

pub(super) fn write(partitions: &Partitions, image: &MetadataImage, content: PageContent, page: &mut Page) {
    let (node, all) = (partitions.metadata().node_id(), partitions.all());
    let mut sums = Sums::default();
    for partition in &all {
        let id = partition.id();
        let state = image.topics.by_id(id.topic_id).and_then(|topic| topic.partition(id.partition));
        // A partition that has just been deleted may still be open.
        let Some(state) = state else { continue };
        let index = id.partition.to_string();
        let mut series =
            Series { labels: [&partition.name().topic, &index], page: &mut *page, is_on: content.partitions };
        let replication = counts(partition, state, node);
        sums.add(partition, state, &replication);
        series.write_log(partition);
        series.write_replication(partition, &replication);
        match replication.is_led {
            true => series.write_exported(partition, state, &replication),
            false => {
                let labels = &[CLIENT, series.labels[0], series.labels[1]];
                if content.partitions {
                    series.page.add(&replicas::FOLLOWER_LAG, labels, partition.traffic().follower_lag());
                }
            }
        }
    }
    for (metric, sum) in [
        (&replicas::LEADERS, sums.leaders),
        (&replicas::UNDER_REPLICATED, sums.under_replicated),
        (&replicas::UNDER_MIN_ISR, sums.under_min_isr),
        (&replicas::AT_MIN_ISR, sums.at_min_isr),
        (&replicas::REASSIGNING, sums.reassigning),
        (&replicas::PARTITIONS, all.len() as u64),
        (&replicas::OFFLINE_REPLICAS, partitions.unopened_logs().len() as u64),
    ] {
        page.add(metric, &[], sum);
    }
    page.add(&replicas::MAX_LAG, &[CLIENT], sums.max_lag);
    let isr_changes = partitions.context().isr_changes();
    page.add(&replicas::ISR_SHRINKS, &[], isr_changes.shrinks());
    page.add(&replicas::ISR_EXPANDS, &[], isr_changes.expands());
    page.add(&replicas::FAILED_ISR_UPDATES, &[], isr_changes.failures());
}

/// The replicas of a partition from its leader's point of view; all zero on a follower, as in Kafka.
fn counts(partition: &Partition, state: &PartitionImage, node: NodeId) -> ReplicaCounts {
    if state.leader != Some(node) {
        return ReplicaCounts::default();
    }
    let minimum = usize::try_from(partition.log().config().min_insync_replicas).unwrap_or(1);
    ReplicaCounts {
        is_led: true,
        all: state.replicas.len(),
        adding: state.adding_replicas.len(),
        in_sync: state.isr.len(),
        min_in_sync: partition.leadership().needed_in_sync(minimum),
    }
}

impl Sums {
    fn add(&mut self, partition: &Partition, state: &PartitionImage, replication: &ReplicaCounts) {
        self.leaders += u64::from(replication.is_led);
        self.under_replicated += u64::from(replication.is_under_replicated());
        self.under_min_isr += u64::from(replication.is_under_min_in_sync());
        self.at_min_isr += u64::from(replication.is_at_min_in_sync());
        self.reassigning += u64::from(replication.is_led && state.is_reassigning());
        if !replication.is_led {
            self.max_lag = self.max_lag.max(partition.traffic().follower_lag());
        }
    }
}

/// The series of one partition, unless they are left out.
struct Series<'a> {
    labels: [&'a str; 2],
    page: &'a mut Page,
    is_on: bool,
}

impl Series<'_> {
    fn add(&mut self, metric: &'static Metric, value: impl ::metrics::Value) {
        if self.is_on {
            self.page.add(metric, &self.labels, value);
        }
    }

    fn write_log(&mut self, partition: &Partition) {
        let (log, offsets) = (partition.log(), partition.log().offsets());
        self.add(&logs::SIZE, log.size());
        self.add(&logs::START_OFFSET, offsets.log_start.0);
        self.add(&logs::END_OFFSET, offsets.log_end.0);
        self.add(&logs::SEGMENTS, log.segment_count());
    }

    fn write_replication(&mut self, partition: &Partition, replication: &ReplicaCounts) {
        let offsets = partition.log().offsets();
        self.add(&replicas::PARTITION_UNDER_REPLICATED, replication.is_under_replicated());
        self.add(&replicas::PARTITION_UNDER_MIN_ISR, replication.is_under_min_in_sync());
        self.add(&replicas::PARTITION_AT_MIN_ISR, replication.is_at_min_in_sync());
        self.add(&replicas::PARTITION_REPLICAS, replication.expected());
        self.add(&replicas::PARTITION_IN_SYNC, replication.in_sync);
        self.add(&replicas::PARTITION_LAST_STABLE_LAG, offsets.high_watermark.0 - offsets.last_stable.0);
    }

    fn write_exported(&mut self, partition: &Partition, state: &PartitionImage, replication: &ReplicaCounts) {
        let offsets = partition.log().offsets();
        self.add(&exported::CURRENT_OFFSET, offsets.high_watermark.0);
        self.add(&exported::OLDEST_OFFSET, offsets.log_start.0);
        self.add(&exported::LEADER, state.leader.map_or(-1, |leader| i64::from(leader.0)));
        self.add(&exported::REPLICAS, state.replicas.len());
        self.add(&exported::IN_SYNC_REPLICAS, replication.in_sync);
        self.add(&exported::UNDER_REPLICATED, replication.is_under_replicated());
        self.add(&exported::LEADER_IS_PREFERRED, state.replicas.first() == state.leader.as_ref());
    }
}
