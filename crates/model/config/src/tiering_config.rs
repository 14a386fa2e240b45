//! The settings of tiered storage (KIP-405), apart from those of its store.

use std::time::Duration;

use crate::node_error::ConfigError;
use crate::node_key::{KeyType, Valid, Value, implemented};
use crate::node_values::NodeValues;
use crate::properties::Properties;

/// How a broker with tiered storage works.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TieringConfig {
    /// `remote.log.manager.task.interval.ms`.
    pub interval: Duration,
    /// `milena.tiering.sweep.interval.ms`.
    pub sweep_interval: Duration,
    /// `remote.log.manager.task.retry.backoff.ms`: the first pause after a failure of the store.
    pub backoff: Duration,
    /// `remote.log.manager.task.retry.backoff.max.ms`.
    pub backoff_max: Duration,
    /// `remote.log.manager.copier.thread.pool.size`: segments that are copied at one time.
    pub copies_max: u32,
    /// `remote.log.manager.expiration.thread.pool.size`: partitions whose segments are deleted at one time.
    pub removals_max: u32,
    /// `remote.log.reader.threads`: downloads at one time.
    pub reads_max: u32,
    /// `remote.log.reader.max.pending.tasks`: downloads that wait for these.
    pub waiting_reads_max: usize,
    /// `remote.log.manager.copy.max.bytes.per.second` (KIP-956).
    pub copy_rate: u64,
    /// `remote.log.manager.fetch.max.bytes.per.second` (KIP-956).
    pub fetch_rate: u64,
    /// `remote.fetch.max.wait.ms` (KIP-1018).
    pub fetch_wait: Duration,
    /// `remote.list.offsets.request.timeout.ms` (KIP-1075).
    pub list_offsets_timeout: Duration,
    /// `remote.log.index.file.cache.total.size.bytes`: what downloads may take of the local disks.
    pub cache_bytes: u64,
    /// `remote.log.metadata.custom.metadata.max.bytes`.
    pub custom_metadata_bytes_max: usize,
    /// `follower.fetch.last.tiered.offset.enable` (KIP-1023).
    pub follows_from_tiers_end: bool,
    /// `milena.tiering.disk.reserve.bytes`.
    pub disk_reserve_bytes: u64,
    /// `milena.diskless.linger.ms`.
    pub diskless_linger: Duration,
    /// `milena.diskless.fallback.enable`.
    pub diskless_fallback: bool,
    /// `milena.backup.interval.ms`; zero means never. If it is `None`, the topics decide.
    pub catalog_interval: Option<Duration>,
    /// `milena.backup.archive.interval.ms`.
    pub archive_interval: Duration,
    /// `milena.backup.retention.ms`.
    pub backup_retention: Duration,
    /// `milena.backup.plaintext.secrets`.
    pub saves_plaintext_secrets: bool,
    /// `milena.backup.tail.interval.ms`; zero means never.
    pub tail_interval: Duration,
    /// How `__remote_log_metadata` is created.
    pub ledger_topic: LedgerTopicConfig,
    /// `milena.tiering.price.…`.
    pub prices: Prices,
}

/// The keys `rlmm.config.remote.log.metadata.topic.…`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct LedgerTopicConfig {
    pub num_partitions: i32,
    pub replication_factor: i16,
    pub min_isr: i64,
    pub retention_ms: i64,
}

/// What remote storage costs, in any currency.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Prices {
    /// A GiB for a month.
    pub storage: f64,
    /// 1,000 requests that write or list.
    pub writes: f64,
    /// 1,000 requests that read.
    pub reads: f64,
    /// A GiB that is read.
    pub download: f64,
    /// A GiB of a broker's disk for a month.
    pub disk: f64,
    /// A GiB that is sent to another zone.
    pub zones: f64,
}

/// `None` without tiered storage.
pub(crate) fn tiering(
    values: &NodeValues,
    properties: &Properties,
) -> Result<Option<TieringConfig>, ConfigError> {
    if !properties.has_tiering() {
        return Ok(None);
    }
    let (number, count) = (|name| values.long(name).unsigned_abs(), |name| values.int(name).unsigned_abs());
    let millis = |name| Duration::from_millis(number(name));
    Ok(Some(TieringConfig {
        interval: millis("remote.log.manager.task.interval.ms"),
        sweep_interval: millis("milena.tiering.sweep.interval.ms"),
        backoff: millis("remote.log.manager.task.retry.backoff.ms"),
        backoff_max: millis("remote.log.manager.task.retry.backoff.max.ms"),
        copies_max: count("remote.log.manager.copier.thread.pool.size"),
        removals_max: count("remote.log.manager.expiration.thread.pool.size"),
        reads_max: count("remote.log.reader.threads"),
        waiting_reads_max: count("remote.log.reader.max.pending.tasks") as usize,
        copy_rate: number("remote.log.manager.copy.max.bytes.per.second"),
        fetch_rate: number("remote.log.manager.fetch.max.bytes.per.second"),
        fetch_wait: millis("remote.fetch.max.wait.ms"),
        list_offsets_timeout: millis("remote.list.offsets.request.timeout.ms"),
        cache_bytes: number("remote.log.index.file.cache.total.size.bytes"),
        custom_metadata_bytes_max: count("remote.log.metadata.custom.metadata.max.bytes") as usize,
        follows_from_tiers_end: values.boolean("follower.fetch.last.tiered.offset.enable"),
        disk_reserve_bytes: number("milena.tiering.disk.reserve.bytes"),
        diskless_linger: Duration::from_millis(count("milena.diskless.linger.ms").into()),
        diskless_fallback: values.boolean("milena.diskless.fallback.enable"),
        catalog_interval: values
            .optional_long("milena.backup.interval.ms")
            .map(|ms| Duration::from_millis(ms.unsigned_abs())),
        archive_interval: millis("milena.backup.archive.interval.ms"),
        backup_retention: millis("milena.backup.retention.ms"),
        saves_plaintext_secrets: values.boolean("milena.backup.plaintext.secrets"),
        tail_interval: millis("milena.backup.tail.interval.ms"),
        ledger_topic: ledger_topic(values, properties)?,
        prices: Prices {
            storage: values.double("milena.tiering.price.storage"),
            writes: values.double("milena.tiering.price.writes"),
            reads: values.double("milena.tiering.price.reads"),
            download: values.double("milena.tiering.price.download"),
            disk: values.double("milena.tiering.price.disk"),
            zones: values.double("milena.tiering.price.zones"),
        },
    }))
}

/// Unless they are set, a cluster that is too small for three replicas of its offsets does not need three of this topic.
fn ledger_topic(values: &NodeValues, properties: &Properties) -> Result<LedgerTopicConfig, ConfigError> {
    let number = |name: &str, key_type, low, default| {
        let name = format!("{}remote.log.metadata.topic.{name}", properties.ledger_prefix());
        let key = implemented("", key_type, None, Valid::AtLeast(low));
        match properties.get(&name).map(|text| key.parse(text)) {
            Some(Ok(Value::Number(number))) => Ok(number),
            Some(Err(ConfigError::Invalid { value, expected, .. })) => {
                Err(ConfigError::Invalid { key: name, value, expected })
            }
            _ => Ok(default),
        }
    };
    let replicas = values.long("offsets.topic.replication.factor").min(3);
    let replicas = number("replication.factor", KeyType::Short, 1, replicas)?;
    Ok(LedgerTopicConfig {
        num_partitions: number("num.partitions", KeyType::Int, 1, 50)? as i32,
        replication_factor: replicas as i16,
        min_isr: number("min.isr", KeyType::Short, 1, if replicas < 3 { 1 } else { 2 })?,
        retention_ms: number("retention.ms", KeyType::Long, -1, -1)?,
    })
}

/// What stays on the local disk is a part of the `whole` retention, and is copied before it is deleted. `keys` are those of the local
/// retention and of the lag of copies.
pub(crate) fn check_local_retention(
    [key, lag_key]: [&'static str; 2],
    whole: i64,
    local: i64,
    lag: i64,
) -> Result<(), ConfigError> {
    if whole > -1 && (local == -1 || local > whole) {
        let rule = format!("must not be above the total retention, which is {whole}");
        return Err(ConfigError::Conflict { key, value: local.to_string(), rule });
    }
    if local >= 0 && lag > local {
        let rule = format!("must not be above the local retention, which is {local}");
        return Err(ConfigError::Conflict { key: lag_key, value: lag.to_string(), rule });
    }
    Ok(())
}

/// `milena.diskless.zones`: each zone with a range of addresses.
pub(crate) fn client_zones(values: &NodeValues) -> Result<Vec<(String, String)>, ConfigError> {
    const KEY: &str = "milena.diskless.zones";
    let parse = |rule: &str| {
        let (zone, range) = rule.rsplit_once('=').filter(|(zone, _)| !zone.is_empty())?;
        let (address, bits) = range.split_once('/')?;
        let (address, bits): (core::net::IpAddr, u8) = (address.parse().ok()?, bits.parse().ok()?);
        let is_valid = address == address.to_canonical() && bits <= if address.is_ipv4() { 32 } else { 128 };
        is_valid.then(|| (zone.to_owned(), format!("{address}/{bits}")))
    };
    let invalid = |value| ConfigError::Invalid {
        key: KEY.to_owned(),
        value,
        expected: "a zone and a range, such as a=10.0.0.0/20".to_owned(),
    };
    values.list(KEY).into_iter().map(|rule| parse(&rule).ok_or_else(|| invalid(rule))).collect()
}

/// `milena.backup.topics`. A pattern that no topic can match, or a broker without a store, would save nothing without a word.
pub(crate) fn backup_topics(
    values: &NodeValues,
    properties: &Properties,
) -> Result<Vec<String>, ConfigError> {
    const KEY: &str = "milena.backup.topics";
    let patterns = values.list(KEY);
    let is_pattern = |entry: &String| {
        let pattern = entry.strip_prefix('!').unwrap_or(entry);
        pattern != ".*" && pattern.bytes().all(|it| it.is_ascii_alphanumeric() || b"._-*".contains(&it))
    };
    let rule = if patterns.is_empty() {
        return Ok(patterns);
    } else if !patterns.iter().all(is_pattern) || patterns.iter().all(|it| it.starts_with('!')) {
        "must select topics by names or patterns with *, as in *,!logs-*; it takes no regular expressions"
    } else if !properties.has_tiering() {
        "needs a bucket, with remote.log.storage.system.enable=true"
    } else {
        return Ok(patterns);
    };
    Err(ConfigError::Conflict { key: KEY, value: patterns.join(","), rule: rule.to_owned() })
}
