//! Every topic key of Apache Kafka 4.4.0 with its broker synonyms.

use crate::node_key::KeyType::*;
use crate::node_key::Support::{NoEffect, NotYet, Refused};
use crate::node_key::Valid::*;
use crate::topic_key::Unit::{Hours, MillisOrForever, Minutes, Same};
use crate::topic_key::{BrokerSynonym, TopicKey, Unit, topic_key};

const fn of(name: &'static str, unit: Unit) -> BrokerSynonym {
    BrokerSynonym { name, unit }
}

const TIERED: &str = "tiered storage";
pub(crate) const LEADER_THROTTLED: &str = "leader.replication.throttled.replicas";
pub(crate) const FOLLOWER_THROTTLED: &str = "follower.replication.throttled.replicas";

/// Keys whose values name replicas; they have a validity of their own.
pub(crate) fn is_throttled_replicas(name: &str) -> bool {
    name == LEADER_THROTTLED || name == FOLLOWER_THROTTLED
}

#[rustfmt::skip]
pub(crate) const KEYS: &[TopicKey] = &[
    topic_key("cleanup.policy", List, Some("delete"), ListOfOrEmpty(&["compact", "delete"]),
        &[of("log.cleanup.policy", Same)],
        "What happens to old records: `delete` removes old segments, and `compact` keeps only the last record of each key. Both can be set; an empty value keeps all records."),
    topic_key("compression.gzip.level", Int, Some("-1"), BetweenOrMinusOne(1, 9),
        &[of("compression.gzip.level", Same)],
        "The compression level of gzip, if compression.type is gzip; -1 means the default of the library."),
    topic_key("compression.lz4.level", Int, Some("9"), Between(1, 17),
        &[of("compression.lz4.level", Same)],
        "The compression level of lz4, if compression.type is lz4; 9 selects the fast compressor, all others are slower ones that compress more."),
    topic_key("compression.type", Text, Some("producer"), OneOf(&["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"]),
        &[of("compression.type", Same)],
        "The codec of the batches on disk; `producer` keeps the codec of the producer."),
    topic_key("compression.zstd.level", Int, Some("3"), Between(-131_072, 22),
        &[of("compression.zstd.level", Same)],
        "The compression level of zstd, if compression.type is zstd."),
    topic_key("delete.retention.ms", Long, Some("86400000"), AtLeast(0),
        &[of("log.cleaner.delete.retention.ms", Same)],
        "How long a tombstone stays in a compacted log, so that readers from the beginning can still read it."),
    topic_key("errors.deadletterqueue.group.enable", Boolean, Some("false"), Any, &[],
        "Whether share groups may write records that they cannot deliver to this topic.").but(NotYet("share groups")),
    topic_key("file.delete.delay.ms", Long, Some("60000"), AtLeast(0),
        &[of("log.segment.delete.delay.ms", Same)],
        "The delay before the files of a deleted segment are removed from the disk."),
    topic_key("flush.messages", Long, Some("9223372036854775807"), AtLeast(1),
        &[of("log.flush.interval.messages", Same)],
        "The number of records after which the log is flushed to disk."),
    topic_key("flush.ms", Long, Some("9223372036854775807"), AtLeast(0),
        &[of("log.flush.interval.ms", Same), of("log.flush.scheduler.interval.ms", Same)],
        "The maximum time before a record is flushed to disk."),
    topic_key(FOLLOWER_THROTTLED, List, Some(""), Any, &[],
        "Replicas that fetch with a limited rate, as partition:broker; * means all."),
    topic_key("index.interval.bytes", Int, Some("4096"), AtLeast(0),
        &[of("log.index.interval.bytes", Same)],
        "The number of bytes in the log between two entries of its index."),
    TopicKey {
        is_internal: true,
        ..topic_key("internal.segment.bytes", Int, None, Any, &[],
            "Overrides segment.bytes without its lower limit; for tests.")
    },
    topic_key(LEADER_THROTTLED, List, Some(""), Any, &[],
        "Replicas from which others fetch with a limited rate, as partition:broker; * means all."),
    topic_key("local.retention.bytes", Long, Some("-2"), AtLeast(-2),
        &[of("log.local.retention.bytes", Same)],
        "The size of the part of a tiered partition that stays on the local disk; -2 means retention.bytes.").but(NotYet(TIERED)),
    topic_key("local.retention.ms", Long, Some("-2"), AtLeast(-2),
        &[of("log.local.retention.ms", Same)],
        "How long records of a tiered partition stay on the local disk; -2 means retention.ms.").but(NotYet(TIERED)),
    topic_key("max.compaction.lag.ms", Long, Some("9223372036854775807"), AtLeast(1),
        &[of("log.cleaner.max.compaction.lag.ms", Same)],
        "The maximum time before a record is included in compaction."),
    topic_key("max.decompressed.message.bytes", Int, Some("2147483639"), Between(1, 2_147_483_639),
        &[of("max.decompressed.message.bytes", Same)],
        "The size of the largest record that producers may send in a compressed batch, after it is decompressed."),
    topic_key("max.message.bytes", Int, Some("1048588"), AtLeast(0),
        &[of("message.max.bytes", Same)],
        "The maximum size of a record batch, as it is stored on disk."),
    topic_key("message.timestamp.after.max.ms", Long, Some("3600000"), AtLeast(0),
        &[of("log.message.timestamp.after.max.ms", Same)],
        "How far the timestamp of a record can be in the future; ignored for LogAppendTime."),
    topic_key("message.timestamp.before.max.ms", Long, Some("9223372036854775807"), AtLeast(0),
        &[of("log.message.timestamp.before.max.ms", Same)],
        "How far the timestamp of a record can be in the past; ignored for LogAppendTime."),
    topic_key("message.timestamp.type", Text, Some("CreateTime"), OneOf(&["CreateTime", "LogAppendTime"]),
        &[of("log.message.timestamp.type", Same)],
        "Whether the timestamp of a record is set by the producer or by the broker."),
    topic_key("min.cleanable.dirty.ratio", Double, Some("0.5"), BetweenDoubles(0.0, 1.0),
        &[of("log.cleaner.min.cleanable.ratio", Same)],
        "The part of a log that must be new before the log is compacted again."),
    topic_key("min.compaction.lag.ms", Long, Some("0"), AtLeast(0),
        &[of("log.cleaner.min.compaction.lag.ms", Same)],
        "The minimum time before a record can be removed by compaction."),
    topic_key("min.insync.replicas", Int, Some("1"), AtLeast(1),
        &[of("min.insync.replicas", Same)],
        "The number of replicas that must have a record before it is acknowledged with acks=all."),
    topic_key("preallocate", Boolean, Some("false"), Any,
        &[of("log.preallocate", Same)],
        "Whether the file of a segment gets its full size when it is created.").but(NoEffect("segment files grow with their data")),
    topic_key("remote.copy.lag.bytes", Long, Some("-1"), AtLeast(-1),
        &[of("log.remote.copy.lag.bytes", Same)],
        "How much newer data a partition has before a segment is copied to remote storage; -1 means local.retention.bytes.").but(NotYet(TIERED)),
    topic_key("remote.copy.lag.ms", Long, Some("0"), AtLeast(-1),
        &[of("log.remote.copy.lag.ms", Same)],
        "How old a segment is before it is copied to remote storage; -1 means local.retention.ms.").but(NotYet(TIERED)),
    topic_key("remote.log.copy.disable", Boolean, Some("false"), Any, &[],
        "Whether copying to remote storage is stopped. Existing remote data can still be read.").but(NotYet(TIERED)),
    topic_key("remote.log.delete.on.disable", Boolean, Some("false"), Any, &[],
        "Whether remote data is deleted when remote storage is disabled.").but(NotYet(TIERED)),
    topic_key("remote.storage.enable", Boolean, Some("false"), Any, &[],
        "Whether old segments are moved to remote storage.").but(Refused(TIERED)),
    topic_key("retention.bytes", Long, Some("-1"), Any,
        &[of("log.retention.bytes", Same)],
        "The size of a partition above which old segments are deleted; -1 means no limit."),
    topic_key("retention.ms", Long, Some("604800000"), AtLeast(-1),
        &[of("log.retention.ms", MillisOrForever), of("log.retention.minutes", Minutes), of("log.retention.hours", Hours)],
        "How long records are kept; -1 means forever."),
    topic_key("segment.bytes", Int, Some("1073741824"), AtLeast(1_048_576),
        &[of("log.segment.bytes", Same)],
        "The size at which a new segment begins."),
    topic_key("segment.index.bytes", Int, Some("10485760"), AtLeast(4),
        &[of("log.index.size.max.bytes", Same)],
        "The size of an offset index at which a new segment begins."),
    topic_key("segment.jitter.ms", Long, Some("0"), AtLeast(0),
        &[of("log.roll.jitter.ms", Same), of("log.roll.jitter.hours", Hours)],
        "The maximum random time by which segment.ms is shortened, so that logs do not all begin new segments at the same time."),
    topic_key("segment.ms", Long, Some("604800000"), AtLeast(1),
        &[of("log.roll.ms", Same), of("log.roll.hours", Hours)],
        "The age at which a new segment begins, even if the current one is not full."),
    topic_key("unclean.leader.election.enable", Boolean, Some("false"), Any,
        &[of("unclean.leader.election.enable", Same)],
        "Whether a replica outside the ISR can become the leader if no other is available. Records may be lost."),
];
