//! What this broker keeps where (KIP-113, KIP-827).

use std::collections::BTreeSet;

use ::io::disk::VolumeSpace;
use metadata::MetadataImage;
use types::{TopicIdPartition, TopicPartition};

use super::Partitions;

/// One data directory.
#[derive(Debug)]
pub struct DescribedLogDir {
    /// Where it is, from the root.
    pub path: String,
    /// The space on its volume, or why the directory cannot be read.
    pub space: std::io::Result<VolumeSpace>,
    /// It takes no new replicas (KIP-1066).
    pub is_cordoned: bool,
    /// The replicas in it, by topic and partition.
    pub replicas: Vec<DescribedReplica>,
}

/// One replica's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DescribedReplica {
    /// The partition.
    pub partition: TopicPartition,
    /// Bytes of its batches.
    pub size_bytes: u64,
    /// How far the end of the log is below the high watermark; `None` if the partition is not served here.
    pub offset_lag: Option<i64>,
    /// It is the copy of a log in another directory. Its lag is that behind the end of this log.
    pub is_future: bool,
}

impl Partitions {
    /// Every data directory, in the order of `log.dirs`. Asks the file system. Only the replicas of the `asked` partitions are listed;
    /// `None` stands for all partitions.
    pub fn describe_log_dirs(&self, asked: Option<&BTreeSet<TopicPartition>>) -> Vec<DescribedLogDir> {
        let image = self.metadata.image();
        let described = self.log_dirs.describe_with(asked).into_iter().map(|directory| {
            let replicas = directory.logs.into_iter().map(|(partition, log)| DescribedReplica {
                offset_lag: self.hosts(&image, &partition).then(|| {
                    let offsets = log.offsets();
                    (offsets.high_watermark.0 - offsets.log_end.0).max(0)
                }),
                size_bytes: log.size(),
                partition,
                is_future: false,
            });
            let arriving = directory
                .arriving
                .iter()
                .filter(|it| asked.is_none_or(|asked| asked.contains(it.partition())));
            let copies = arriving.map(|moving| DescribedReplica {
                partition: moving.partition().clone(),
                size_bytes: moving.progress().bytes,
                offset_lag: Some(moving.offset_lag()),
                is_future: true,
            });
            let mut replicas: Vec<_> = replicas.chain(copies).collect();
            replicas.sort_by(|a, b| a.partition.cmp(&b.partition));
            DescribedLogDir {
                path: directory.path.to_string_lossy().into_owned(),
                is_cordoned: directory.is_cordoned && image.metadata_version().has_cordoned_log_dirs(),
                space: directory.space,
                replicas,
            }
        });
        described.collect()
    }

    fn hosts(&self, image: &MetadataImage, partition: &TopicPartition) -> bool {
        image.topics.id_of(&partition.topic).is_some_and(|topic_id| {
            let id = TopicIdPartition { topic_id, partition: partition.partition };
            self.registry.get(&id).is_some()
        })
    }
}
