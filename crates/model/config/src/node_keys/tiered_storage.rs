//! Segments kept in remote storage (KIP-405).

use crate::node_key::KeyType::*;
use crate::node_key::Mark::*;
use crate::node_key::Valid::*;
use crate::node_key::{NodeKey, implemented, no_effect, only};

/// The `remote.log.storage.manager.class.name` of Aiven's plug-in.
pub const AIVEN_PLUG_IN: &str = "io.aiven.kafka.tieredstorage.RemoteStorageManager";
/// That of the directory with which Kafka tests tiered storage.
pub const LOCAL_TIERED_STORAGE: &str = "org.apache.kafka.server.log.remote.storage.LocalTieredStorage";
const TOPIC_BASED: &str =
    "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager";

const CLASS: &str = "no class is loaded";
const EVEN: &str = "each transfer waits until those before it are paid for";
const TASKS: &str = "this work needs no threads";

#[rustfmt::skip]
pub(super) const KEYS: &[NodeKey] = &[
    implemented("follower.fetch.last.tiered.offset.enable", Boolean, Some("false"), Any).with(&[Dynamic]),
    implemented("log.local.retention.bytes", Long, Some("-2"), AtLeast(-2)),
    implemented("log.local.retention.ms", Long, Some("-2"), AtLeast(-2)),
    implemented("log.remote.copy.lag.bytes", Long, Some("-1"), AtLeast(-1)).with(&[Dynamic]),
    implemented("log.remote.copy.lag.ms", Long, Some("0"), AtLeast(-1)).with(&[Dynamic]),
    implemented("remote.fetch.max.wait.ms", Int, Some("500"), AtLeast(1)).with(&[Dynamic]),
    implemented("remote.list.offsets.request.timeout.ms", Long, Some("30000"), AtLeast(1)).with(&[Dynamic]),
    implemented("remote.log.index.file.cache.total.size.bytes", Long, Some("1073741824"), AtLeast(1)).with(&[Dynamic]),
    no_effect("remote.log.index.file.cache.ttl.ms", Long, Some("900000"), AtLeast(-1), "what is not read any more is dropped within a minute").with(&[Internal]),
    implemented("remote.log.manager.copier.thread.pool.size", Int, Some("10"), AtLeast(1)).with(&[Dynamic, Threads]),
    implemented("remote.log.manager.copy.max.bytes.per.second", Long, Some("9223372036854775807"), AtLeast(1)).with(&[Dynamic]),
    no_effect("remote.log.manager.copy.quota.window.num", Int, Some("11"), AtLeast(1), EVEN),
    no_effect("remote.log.manager.copy.quota.window.size.seconds", Int, Some("1"), AtLeast(1), EVEN),
    implemented("remote.log.manager.expiration.thread.pool.size", Int, Some("10"), AtLeast(1)).with(&[Dynamic, Threads]),
    implemented("remote.log.manager.fetch.max.bytes.per.second", Long, Some("9223372036854775807"), AtLeast(1)).with(&[Dynamic]),
    no_effect("remote.log.manager.fetch.quota.window.num", Int, Some("11"), AtLeast(1), EVEN),
    no_effect("remote.log.manager.fetch.quota.window.size.seconds", Int, Some("1"), AtLeast(1), EVEN),
    no_effect("remote.log.manager.follower.thread.pool.size", Int, Some("2"), AtLeast(1), TASKS).with(&[Dynamic, Threads]),
    implemented("remote.log.manager.task.interval.ms", Long, Some("30000"), AtLeast(1)),
    implemented("remote.log.manager.task.retry.backoff.max.ms", Long, Some("30000"), AtLeast(1)).with(&[Internal]),
    implemented("remote.log.manager.task.retry.backoff.ms", Long, Some("500"), AtLeast(1)).with(&[Internal]),
    no_effect("remote.log.manager.task.retry.jitter", Double, Some("0.2"), BetweenDoubles(0.0, 0.5), "a broker repeats one request at a time").with(&[Internal]),
    no_effect("remote.log.manager.thread.pool.size", Int, Some("2"), AtLeast(1), TASKS),
    implemented("remote.log.metadata.custom.metadata.max.bytes", Int, Some("128"), AtLeast(0)),
    only("remote.log.metadata.manager.class.name", Text, Some(TOPIC_BASED), NotEmpty, &[TOPIC_BASED]),
    no_effect("remote.log.metadata.manager.class.path", Text, None, Any, CLASS),
    implemented("remote.log.metadata.manager.impl.prefix", Text, Some("rlmm.config."), NotEmpty),
    no_effect("remote.log.metadata.manager.listener.name", Text, None, NotEmpty, "brokers reach __remote_log_metadata on the listener for brokers"),
    implemented("remote.log.reader.max.pending.tasks", Int, Some("100"), AtLeast(1)),
    implemented("remote.log.reader.threads", Int, Some("10"), AtLeast(1)).with(&[Dynamic, Threads]),
    only("remote.log.storage.manager.class.name", Text, None, NotEmpty, &[AIVEN_PLUG_IN, LOCAL_TIERED_STORAGE]),
    no_effect("remote.log.storage.manager.class.path", Text, None, Any, CLASS),
    implemented("remote.log.storage.manager.impl.prefix", Text, Some("rsm.config."), NotEmpty),
    implemented("remote.log.storage.system.enable", Boolean, Some("false"), Any),
];
