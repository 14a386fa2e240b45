//! The figures from which commands estimate the cost of a topic (`tiering::Workload`). Those of a topic are this broker's part of a sum.

use std::collections::{BTreeMap, BTreeSet};

use config::StorageMode;
use metadata::{MetadataImage, PartitionImage, TopicImage};
use types::TopicIdPartition;
use waits::Report;

use super::Diskless;
use super::figures::zone_of;
use crate::load_meter::LoadMeter;
use crate::partition::Partition;

impl Diskless {
    /// Adds the facts of this broker, and then those of each topic.
    pub(super) fn add_workloads(
        &self,
        image: &MetadataImage,
        topics: &[(&TopicImage, StorageMode)],
        meter: &LoadMeter,
        report: &mut Report,
    ) {
        let config = self.tier.config();
        let config::Prices { storage, writes, reads, download, disk, zones } = config.prices;
        report.list("prices", [storage, writes, reads, download, disk, zones].iter().map(f64::to_string));
        report.number("linger ms", config.diskless_linger.as_millis() as i64);
        let zones: BTreeSet<_> = image.cluster.brokers().map(|it| it.rack.as_deref()).collect();
        report.number("zones", zones.len() as i64);
        // With several zones, followers take batches, too.
        let is_entry = |it: &Partition| zones.len() > 1 || it.led_epoch().is_some();
        let (mut entries, mut bytes, mut batches) = (0, 0, 0);
        for partition in self.leaders.partitions.all().iter().filter(|it| it.is_diskless() && is_entry(it)) {
            let rates = partition.led_epoch().map(|_| rates(partition, meter)).unwrap_or_default();
            (entries, bytes, batches) = (entries + 1, bytes + rates.0, batches + rates.1);
        }
        for (name, number) in [("entries", entries), ("bytes a second", bytes), ("batches an hour", batches)]
        {
            report.number(name, number.cast_signed());
        }
        for (topic, mode) in topics {
            report.text("topic", &*topic.name);
            report.text("storage mode", mode.name());
            report.number("partitions", topic.partitions.len() as i64);
            let mut sums = BTreeMap::<_, u64>::new();
            for (index, state) in topic.partitions.iter() {
                let Some(partition) =
                    self.leaders.partitions.get(&TopicIdPartition { topic_id: topic.id, partition: *index })
                else {
                    continue;
                };
                let bytes = partition.known_tier().map(|it| it.activity.lock().bytes).unwrap_or_default();
                let of_replica = [
                    ("entries", is_entry(&partition).into()),
                    ("bytes across zones", bytes.across_zones),
                    ("bytes without zone", bytes.unknown_zone),
                ];
                for (name, number) in of_replica
                    .into_iter()
                    .chain(of_leader(image, &partition, state, meter).into_iter().flatten())
                {
                    *sums.entry(name).or_default() += number;
                }
            }
            sums.into_iter().for_each(|(name, sum)| report.number(name, sum.cast_signed()));
        }
    }
}

/// `None` at a follower, and at a leader that does not know yet what remote storage has.
fn of_leader(
    image: &MetadataImage,
    partition: &Partition,
    state: &PartitionImage,
    meter: &LoadMeter,
) -> Option<[(&'static str, u64); 9]> {
    partition.led_epoch()?;
    let (log, config, (byte_rate, batch_rate)) =
        (partition.log(), partition.log().config(), rates(partition, meter));
    let bytes =
        log.only_local_bytes() + if log.is_tiered() { partition.tier_summary()?.stored.bytes } else { 0 };
    // A negative local retention is none, or the whole retention.
    let by_time =
        u64::try_from(config.local_retention_ms).map_or(bytes, |ms| byte_rate.saturating_mul(ms) / 1000);
    let local_bytes = u64::try_from(config.local_retention_bytes).unwrap_or(bytes).min(by_time).min(bytes);
    let (here, zones) =
        (zone_of(image, state.leader?), state.replicas.iter().map(|node| zone_of(image, *node)));
    let served: BTreeSet<_> = zones.clone().collect();
    Some([
        ("partitions led", 1),
        ("bytes a second", byte_rate),
        ("batches an hour", batch_rate),
        ("bytes", bytes),
        ("local bytes", local_bytes),
        ("segment bytes", config.segment_bytes.unsigned_abs().into()),
        ("replicas", state.replicas.len() as u64),
        ("distant replicas", zones.filter(|zone| *zone != here).count() as u64),
        ("served zones", served.len() as u64),
    ])
}

/// The bytes of a second, and the batches of an hour.
fn rates(partition: &Partition, meter: &LoadMeter) -> (u64, u64) {
    let (bytes, counts) = (meter.rates(partition.name()).bytes_in, partition.traffic().counts());
    let batch_bytes = counts.bytes_in / counts.produces.max(1);
    (bytes, (bytes * 3600).checked_div(batch_bytes).unwrap_or(0))
}
