//! Rules between keys: what keeps a node from starting although each value alone is fine. They are Kafka's.

use crate::node_error::ConfigError;
use crate::node_values::NodeValues;

/// A key, and the keys with its least and its largest value.
const BOUNDED: &[(&str, &str, &str)] = &[
    (
        "group.consumer.heartbeat.interval.ms",
        "group.consumer.min.heartbeat.interval.ms",
        "group.consumer.max.heartbeat.interval.ms",
    ),
    (
        "group.consumer.session.timeout.ms",
        "group.consumer.min.session.timeout.ms",
        "group.consumer.max.session.timeout.ms",
    ),
    (
        "group.consumer.assignment.interval.ms",
        "group.consumer.min.assignment.interval.ms",
        "group.consumer.max.assignment.interval.ms",
    ),
    (
        "group.share.heartbeat.interval.ms",
        "group.share.min.heartbeat.interval.ms",
        "group.share.max.heartbeat.interval.ms",
    ),
    (
        "group.share.session.timeout.ms",
        "group.share.min.session.timeout.ms",
        "group.share.max.session.timeout.ms",
    ),
    (
        "group.share.assignment.interval.ms",
        "group.share.min.assignment.interval.ms",
        "group.share.max.assignment.interval.ms",
    ),
    (
        "group.share.delivery.count.limit",
        "group.share.min.delivery.count.limit",
        "group.share.max.delivery.count.limit",
    ),
    (
        "group.share.partition.max.record.locks",
        "group.share.min.partition.max.record.locks",
        "group.share.max.partition.max.record.locks",
    ),
    (
        "group.share.record.lock.duration.ms",
        "group.share.min.record.lock.duration.ms",
        "group.share.max.record.lock.duration.ms",
    ),
    (
        "group.streams.heartbeat.interval.ms",
        "group.streams.min.heartbeat.interval.ms",
        "group.streams.max.heartbeat.interval.ms",
    ),
    (
        "group.streams.session.timeout.ms",
        "group.streams.min.session.timeout.ms",
        "group.streams.max.session.timeout.ms",
    ),
    (
        "group.streams.assignment.interval.ms",
        "group.streams.min.assignment.interval.ms",
        "group.streams.max.assignment.interval.ms",
    ),
];

/// A key, and one that must be smaller.
const ABOVE: &[(&str, &str)] = &[
    ("group.consumer.session.timeout.ms", "group.consumer.heartbeat.interval.ms"),
    ("group.share.session.timeout.ms", "group.share.heartbeat.interval.ms"),
    ("group.streams.session.timeout.ms", "group.streams.heartbeat.interval.ms"),
];

/// A key, and one that must not be larger.
const AT_LEAST: &[(&str, &str)] = &[
    ("group.share.max.share.sessions", "group.share.max.size"),
    ("group.streams.max.standby.replicas", "group.streams.num.standby.replicas"),
    ("group.streams.max.warmup.replicas", "group.streams.num.warmup.replicas"),
    ("group.streams.task.offset.interval.ms", "group.streams.min.task.offset.interval.ms"),
    ("log.cleaner.max.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"),
    ("replica.lag.time.max.ms", "replica.fetch.wait.max.ms"),
    ("replica.socket.timeout.ms", "replica.fetch.wait.max.ms"),
];

/// Keys that name a codec as batches do.
const CODECS: &[&str] =
    &["offsets.topic.compression.codec", "share.coordinator.state.topic.compression.codec"];

/// Each cleaner thread needs more bytes than these for the keys that it has met.
const DEDUPE_BYTES_PER_THREAD: i64 = 1024 * 1024;

/// Checks them all.
///
/// # Errors
/// The first rule that is broken.
pub(crate) fn check(values: &NodeValues) -> Result<(), ConfigError> {
    for (key, least, largest) in BOUNDED {
        at_least(values, largest, least)?;
        at_least(values, key, least)?;
        if values.long(key) > values.long(largest) {
            let rule = format!("must not be above {largest}, which is {}", values.long(largest));
            return Err(conflict(values, key, rule));
        }
    }
    for (key, smaller) in ABOVE {
        above(values, key, smaller)?;
    }
    for (key, other) in AT_LEAST {
        at_least(values, key, other)?;
    }
    // An idle connection that is never closed outlives every delay.
    if values.long("connections.max.idle.ms") >= 0 {
        above(values, "connections.max.idle.ms", "connection.failed.authentication.delay.ms")?;
    }
    for key in CODECS {
        if !(0..=4).contains(&values.long(key)) {
            let rule = "must be 0 (none), 1 (gzip), 2 (snappy), 3 (lz4) or 4 (zstd)";
            return Err(conflict(values, key, rule.to_owned()));
        }
    }
    if values.list("group.share.assignors").len() != 1 {
        let (key, value) = ("group.share.assignors", values.list("group.share.assignors").join(","));
        return Err(ConfigError::Conflict { key, value, rule: "must name one assignor".to_owned() });
    }
    check_cleaner(values)
}

/// Also for a cleaner that is switched off, as Kafka does.
fn check_cleaner(values: &NodeValues) -> Result<(), ConfigError> {
    let threads = values.long("log.cleaner.threads");
    if threads < 1 {
        return Err(conflict(values, "log.cleaner.threads", "must be at least 1".to_owned()));
    }
    if values.long("log.cleaner.dedupe.buffer.size") / threads <= DEDUPE_BYTES_PER_THREAD {
        let least = threads.saturating_mul(DEDUPE_BYTES_PER_THREAD + 1);
        let rule =
            format!("must be at least {least}, which is 1 MiB and a byte for each of log.cleaner.threads");
        return Err(conflict(values, "log.cleaner.dedupe.buffer.size", rule));
    }
    Ok(())
}

fn above(values: &NodeValues, key: &'static str, smaller: &str) -> Result<(), ConfigError> {
    if values.long(key) > values.long(smaller) {
        return Ok(());
    }
    Err(conflict(values, key, format!("must be above {smaller}, which is {}", values.long(smaller))))
}

fn at_least(values: &NodeValues, key: &'static str, least: &str) -> Result<(), ConfigError> {
    if values.long(key) >= values.long(least) {
        return Ok(());
    }
    Err(conflict(values, key, format!("must be at least {least}, which is {}", values.long(least))))
}

fn conflict(values: &NodeValues, key: &'static str, rule: String) -> ConfigError {
    ConfigError::Conflict { key, value: values.long(key).to_string(), rule }
}
