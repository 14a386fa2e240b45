//! An estimate of what a topic costs in each storage mode, without the machines. Producers are taken to be spread evenly over the zones, and
//! consumers to read in their own zones.

use config::{Prices, StorageMode};

use crate::usage::{GIB, MONTH};

const MIB: f64 = (1 << 20) as f64;
const OBJECT_BYTES: f64 = 8.0 * MIB;
const PART_BYTES: f64 = 25.0 * MIB;
const DISKLESS_SEGMENT_BYTES: f64 = 256.0 * MIB;
const DISKLESS_SEGMENT_SECONDS: f64 = 3600.0;
/// A pointer has 104 bytes. The rest is an allowance for its share of the requests between brokers.
const SENT_POINTER_BYTES: f64 = 200.0;
/// One put in twenty is doubled.
const PUTS_PER_OBJECT: f64 = 1.05;
/// The batches, the indexes and the manifest.
const PUTS_PER_SEGMENT: f64 = 3.0;

/// A topic and its cluster. Rates are per second.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Workload {
    /// The bytes that producers write.
    pub byte_rate: f64,
    /// The batches that they write.
    pub batch_rate: f64,
    /// The bytes of the other diskless topics, which share the objects.
    pub other_byte_rate: f64,
    /// Their batches.
    pub other_batch_rate: f64,
    /// The size of one replica of each partition, wherever the records are.
    pub bytes: f64,
    /// The part of `bytes` that the local retention keeps on disks.
    pub local_bytes: f64,
    /// `segment.bytes`.
    pub segment_bytes: f64,
    /// The number of partitions.
    pub partitions: f64,
    /// The mean number of replicas of a partition.
    pub replicas: f64,
    /// The mean number of those that are not in their leader's zone.
    pub distant_replicas: f64,
    /// The mean number of zones in which a partition has replicas.
    pub served_zones: f64,
    /// The zones of the cluster; at least 1.
    pub zones: f64,
    /// The brokers that would write shared objects.
    pub writers: f64,
    /// `milena.diskless.linger.ms` in seconds.
    pub linger_seconds: f64,
}

/// The costs of 30 days, in the currency of the prices.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Bill {
    /// The bytes that cross zones.
    pub cross_zone_bytes: f64,
    /// Their cost.
    pub zones: f64,
    /// The used space on the brokers' disks.
    pub disks: f64,
    /// The space in remote storage.
    pub bucket: f64,
    /// The requests to remote storage.
    pub requests: f64,
}

impl Bill {
    /// The sum of the costs.
    pub fn total(&self) -> f64 {
        self.zones + self.disks + self.bucket + self.requests
    }
}

impl Workload {
    /// The bill if the rates and the size stay as they are. A topic that is switching counts as tiered.
    pub fn bill(&self, mode: StorageMode, prices: Prices) -> Bill {
        let crossings = (self.zones - 1.0) / self.zones + self.distant_replicas;
        let copies = |segment_rate: f64| {
            (segment_rate * PUTS_PER_SEGMENT + self.byte_rate / PART_BYTES) * prices.writes / 1000.0
        };
        let (cross_zone_rate, disk_bytes, bucket_bytes, requests) = match mode {
            StorageMode::Local => (self.byte_rate * crossings, self.bytes * self.replicas, 0.0, 0.0),
            StorageMode::Recalling | StorageMode::Tiered | StorageMode::Draining => (
                self.byte_rate * crossings,
                self.local_bytes * self.replicas,
                self.bytes,
                copies(self.byte_rate / self.segment_bytes.max(1.0)),
            ),
            StorageMode::Diskless => {
                let segment_bytes = self.segment_bytes.clamp(1.0, DISKLESS_SEGMENT_BYTES);
                let segment_rate = (self.partitions / DISKLESS_SEGMENT_SECONDS)
                    .min(self.batch_rate)
                    .max(self.byte_rate / segment_bytes);
                let shared_bytes = (self.byte_rate * DISKLESS_SEGMENT_SECONDS).min(self.bytes);
                let unserved = (1.0 - self.served_zones / self.zones).max(0.0);
                (
                    self.batch_rate * SENT_POINTER_BYTES * crossings + self.byte_rate * unserved,
                    shared_bytes.min(self.partitions * segment_bytes) * self.served_zones,
                    self.bytes + shared_bytes,
                    copies(segment_rate) + self.shared_requests(prices),
                )
            }
        };
        let cross_zone_bytes = cross_zone_rate * MONTH.as_secs_f64();
        Bill {
            cross_zone_bytes,
            zones: cross_zone_bytes / GIB * prices.zones,
            disks: disk_bytes / GIB * prices.disk,
            bucket: bucket_bytes / GIB * prices.storage,
            requests: requests * MONTH.as_secs_f64(),
        }
    }

    /// The topic's share, by its bytes, of what the requests for shared objects cost in a second.
    fn shared_requests(&self, prices: Prices) -> f64 {
        if self.batch_rate <= 0.0 || self.byte_rate <= 0.0 {
            return 0.0;
        }
        let (bytes, batches) =
            (self.byte_rate + self.other_byte_rate, self.batch_rate + self.other_batch_rate);
        // A broker waits for a first batch, and then lingers.
        let writers = self.writers.max(1.0);
        let objects = (writers / (writers / batches + self.linger_seconds)).max(bytes / OBJECT_BYTES);
        let readers = (self.served_zones - 1.0).max(0.0);
        let of_object = (PUTS_PER_OBJECT * prices.writes + readers * prices.reads) / 1000.0;
        self.byte_rate * (objects * of_object / bytes + readers * prices.download / GIB)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const AWS: Prices =
        Prices { storage: 0.023, writes: 0.005, reads: 0.0004, download: 0.0, disk: 0.08, zones: 0.02 };

    /// Six brokers in three zones keep seven days, and six hours of them on disks.
    fn workload(byte_rate: f64, batch_bytes: f64) -> Workload {
        Workload {
            byte_rate,
            batch_rate: byte_rate / batch_bytes,
            bytes: byte_rate * 7.0 * 86_400.0,
            local_bytes: byte_rate * 6.0 * 3600.0,
            segment_bytes: GIB,
            partitions: 1000.0,
            replicas: 3.0,
            distant_replicas: 2.0,
            served_zones: 3.0,
            zones: 3.0,
            writers: 6.0,
            linger_seconds: 0.25,
            ..Workload::default()
        }
    }

    fn bills(workload: Workload) -> [Bill; 3] {
        [StorageMode::Local, StorageMode::Tiered, StorageMode::Diskless].map(|mode| workload.bill(mode, AWS))
    }

    #[test]
    fn a_busy_topic_costs_least_without_disks() {
        let parts = |it: Bill| [it.zones, it.disks, it.bucket, it.requests].map(|cost| cost.round() as u32);
        let expected = [[13_824, 14_515, 0, 0], [13_824, 518, 1391, 57], [169, 60, 1399, 444]];
        assert_eq!(bills(workload(GIB / 10.0, 16_384.0)).map(parts), expected);
    }

    #[test]
    fn a_slow_topic_pays_for_its_puts_unless_a_busy_one_shares_them() {
        let slow = Workload { partitions: 6.0, ..workload(100_000.0, 4000.0) };
        let [local, _, alone] = bills(slow);
        let [.., shared] = bills(Workload { other_byte_rate: 1e8, other_batch_rate: 6000.0, ..slow });
        assert!(shared.total() < local.total() && local.total() < alone.requests);
    }

    #[test]
    fn the_pointers_of_tiny_batches_cost_more_than_the_batches() {
        let [_, tiered, diskless] = bills(workload(1e7, 100.0));
        assert!(diskless.zones > tiered.zones);
    }

    #[test]
    fn an_empty_topic_costs_nothing() {
        assert_eq!(bills(Workload { zones: 1.0, ..Workload::default() }), [Bill::default(); 3]);
    }
}
