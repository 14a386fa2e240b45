//! The settings that a mirror gets from its source: the effective ones, because the defaults of the two clusters may differ.

use std::collections::BTreeMap;

use config::{ConfigEntry, TopicKey};

/// These decide which records exist. A mirror has them as its own, so that no change of this cluster's defaults deletes what the source kept.
const PINNED: [&str; 3] = ["cleanup.policy", "retention.bytes", "retention.ms"];
/// These describe the records, and are set where the defaults here differ.
const EFFECTIVE: [&str; 16] = [
    "compression.gzip.level",
    "compression.lz4.level",
    "compression.type",
    "compression.zstd.level",
    "delete.retention.ms",
    "max.compaction.lag.ms",
    "max.decompressed.message.bytes",
    "max.message.bytes",
    AFTER_MAX,
    BEFORE_MAX,
    "message.timestamp.type",
    "min.cleanable.dirty.ratio",
    "min.compaction.lag.ms",
    "segment.bytes",
    "segment.jitter.ms",
    "segment.ms",
];
/// The defaults of these belong to the machines of a cluster. They are copied where the topic itself has them.
const OF_TOPIC: [&str; 7] = [
    "file.delete.delay.ms",
    "flush.messages",
    "flush.ms",
    "index.interval.bytes",
    "preallocate",
    "segment.index.bytes",
    "unclean.leader.election.enable",
];
const AFTER_MAX: &str = "message.timestamp.after.max.ms";
const BEFORE_MAX: &str = "message.timestamp.before.max.ms";
/// Kafka before 3.6 has this in place of the two above (KIP-937).
const DIFFERENCE_MAX: &str = "message.timestamp.difference.max.ms";

/// A setting of the source's topic.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct SourceSetting<'a> {
    pub name: &'a str,
    pub value: &'a str,
    /// It is set for the topic, and not for its brokers.
    pub is_own: bool,
}

/// The settings of a source's topic, sorted out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Copied {
    /// What the mirror gets.
    pub values: BTreeMap<String, String>,
    /// `key=value` for what the topic has itself and is not copied, and for values that this cluster does not take.
    pub left_out: Vec<String>,
}

/// Whether a link sets this key, so that clients may not.
pub fn is_copied(key: &str) -> bool {
    [&PINNED[..], &EFFECTIVE, &OF_TOPIC].iter().any(|keys| keys.contains(&key))
}

/// Sorts out what a source has described.
///
/// # Errors
/// The name of a key that decides about deletions, and is missing or has a value that this cluster does not take.
pub fn copied(described: &[SourceSetting<'_>]) -> Result<Copied, &'static str> {
    let mut copied = Copied::default();
    for SourceSetting { name, value, is_own } in described {
        let keys: &[&str] = match *name {
            DIFFERENCE_MAX if described.iter().all(|it| it.name != AFTER_MAX) => &[AFTER_MAX, BEFORE_MAX],
            name if OF_TOPIC.contains(&name) && !is_own => continue,
            _ if is_copied(name) => &[name],
            _ if *is_own => &[""],
            _ => continue,
        };
        for key in keys {
            match TopicKey::find(key).and_then(|known| known.canonical(value).ok()) {
                Some(value) => drop(copied.values.insert((*key).to_owned(), value)),
                None => copied.left_out.push(format!("{name}={value}")),
            }
        }
    }
    PINNED.into_iter().find(|key| !copied.values.contains_key(*key)).map_or(Ok(copied), Err)
}

/// The values that have to be set on a topic with the effective settings `present`.
pub fn to_set<'a>(
    copied: impl Iterator<Item = (&'a str, &'a str)>,
    present: &[ConfigEntry],
) -> BTreeMap<String, String> {
    let is_there = |key: &str, value: &str| {
        let entry = present.iter().find(|it| it.name == key && it.value.as_deref() == Some(value));
        entry.is_some_and(|it| it.source == config::ConfigSource::Topic || !PINNED.contains(&key))
    };
    let missing = copied.filter(|(key, value)| is_copied(key) && !is_there(key, value));
    missing.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// The keys among a mirror's `own` that its source no longer has. The other copied keys always have a value there.
pub fn to_remove<'a>(copied: &[&str], own: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    own.filter(|key| OF_TOPIC.contains(key) && !copied.contains(key)).collect()
}

#[test]
fn a_setting_that_the_source_has_removed_is_removed() {
    let own = ["flush.ms", "min.insync.replicas", "segment.ms", "unclean.leader.election.enable"];
    assert_eq!(to_remove(&["flush.ms"], own.into_iter()), ["unclean.leader.election.enable"]);
}

#[test]
fn effective_values_are_copied_and_the_rest_is_listed() {
    let described = [
        ("cleanup.policy", "delete", false),
        ("retention.bytes", "-1", false),
        ("retention.ms", "31536000000", false),
        (DIFFERENCE_MAX, "60000", false),
        ("flush.ms", "5", false),
        ("flush.messages", "1", true),
        ("segment.bytes", "1024", false),
        ("min.insync.replicas", "2", true),
        ("message.format.version", "2.1-IV2", false),
    ]
    .map(|(name, value, is_own)| SourceSetting { name, value, is_own });
    let found = copied(&described).unwrap();
    let keys: Vec<_> = found.values.keys().collect();
    assert_eq!(
        keys,
        ["cleanup.policy", "flush.messages", AFTER_MAX, BEFORE_MAX, "retention.bytes", "retention.ms"]
    );
    assert_eq!(found.left_out, ["segment.bytes=1024", "min.insync.replicas=2"]);
    assert_eq!(copied(&described[..2]), Err("retention.ms"));
    assert!([&PINNED[..], &EFFECTIVE, &OF_TOPIC].concat().iter().all(|key| TopicKey::find(key).is_some()));
}
