//! Keys of Kafka Streams and its clients that would have no effect here, or would break a guarantee.

/// The keys, separated by spaces, and what to do instead.
const REFUSALS: &[(&str, &str)] = &[
    ("group.id", "the group has the name that `Builder::new` gives to the application"),
    ("transactional.id", "each worker has its own with processing.guarantee=exactly_once_v2"),
    ("enable.auto.commit auto.commit.interval.ms", "workers commit after commit.interval.ms"),
    ("allow.auto.create.topics", "source topics are never created"),
    ("max.poll.records poll.ms", "workers adapt their turns to the speed of their tasks"),
    ("buffer.memory fetch.max.bytes buffered.records.per.partition", "it follows from memory.max.bytes"),
    ("cache.max.bytes.buffering", "its name is now statestore.cache.max.bytes"),
    ("partitioner.class partitioner.ignore.keys", "use `Topic::partition_by`"),
    ("bootstrap.controllers", "applications connect to brokers"),
    ("group.protocol", "it is a setting of the application, and has no prefix"),
    (
        "num.standby.replicas max.warmup.replicas acceptable.recovery.lag rack.aware.assignment.tags \
         session.timeout.ms heartbeat.interval.ms",
        "it needs group.protocol=classic. A streams group has such settings itself, as in \
         `milena config set group APPLICATION streams.num.standby.replicas=1`",
    ),
    (
        "partition.assignment.strategy group.remote.assignor task.assignor.class",
        "the assignor cannot be replaced",
    ),
    ("probing.rebalance.interval.ms", "a task moves as soon as its warm-up has caught up"),
    ("default.key.serde default.value.serde", "each type has a codec, and `Topic::with_codecs` names others"),
    (
        "topology.optimization",
        "use `Store::source_as_changelog`, `Stream::self_join`, and clones of a repartitioned stream",
    ),
    ("default.timestamp.extractor", "use `Topic::time`"),
    (
        "deserialization.exception.handler processing.exception.handler production.exception.handler \
         default.deserialization.exception.handler default.production.exception.handler \
         errors.dead.letter.queue.topic.name",
        "use `Builder::on_decoding_error`, `on_processing_error` and `on_producing_error`",
    ),
];

pub(super) fn reason(key: &str) -> Option<&'static str> {
    REFUSALS.iter().find(|(keys, _)| keys.split(' ').any(|known| known == key)).map(|(_, reason)| *reason)
}
