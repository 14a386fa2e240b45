//! librdkafka's partitioners. Its default puts a key into another partition than Java's clients do.

use std::time::Duration;

use client::TopicMetadata;
use client::producer::partitioner::murmur2;
use record_formats::kcat::key_hash::{crc32, fnv1a};
use tokio::time::Instant;
use types::PartitionIndex;

use crate::settings::Settings;

/// The setting `partitioner`.
pub(super) struct Partitioner {
    /// `None` for `random`.
    hash: Option<fn(&[u8]) -> u32>,
    /// Shorter keys are not hashed, but go to any partition; a null key has the length −1.
    key_length_min: isize,
    /// How long records without a key go to one partition, so that they share batches.
    linger: Duration,
    sticky: Option<(PartitionIndex, Instant)>,
    entropy: io::Entropy,
}

impl Partitioner {
    pub(super) fn new(settings: &Settings, entropy: io::Entropy) -> Self {
        let name = settings.text("partitioner");
        let hash: Option<fn(&[u8]) -> u32> = match name.trim_end_matches("_random") {
            "consistent" => Some(crc32),
            "murmur2" => Some(|key| murmur2(key) & 0x7fff_ffff),
            "fnv1a" => Some(fnv1a),
            _ => None,
        };
        let key_length_min = match name {
            "consistent_random" => 1,
            "murmur2_random" | "fnv1a_random" | "random" => 0,
            _ => -1,
        };
        Self {
            hash,
            key_length_min,
            linger: settings.millis("sticky.partitioning.linger.ms"),
            sticky: None,
            entropy,
        }
    }

    pub(super) fn partition(&mut self, key: Option<&[u8]>, topic: &TopicMetadata) -> PartitionIndex {
        if key.map_or(-1, |key| key.len().cast_signed()) >= self.key_length_min {
            let hashed =
                |hash: fn(&[u8]) -> u32| hash(key.unwrap_or_default()) as usize % topic.partitions.len();
            return self.hash.map_or_else(|| self.any(topic), |hash| PartitionIndex(hashed(hash) as i32));
        }
        let now = Instant::now();
        match self.sticky {
            Some((index, until)) if now < until => index,
            _ => self.sticky.insert((self.any(topic), now + self.linger)).0,
        }
    }

    /// A partition with a leader, if there is one.
    fn any(&self, topic: &TopicMetadata) -> PartitionIndex {
        let led = || topic.partitions.iter().filter(|partition| partition.leader.is_some());
        let chosen = led().nth(self.entropy.below(led().count().max(1) as u64) as usize);
        chosen.map_or(PartitionIndex(0), |partition| partition.index)
    }
}
