//! Assigns a category to each setting of a topic or a broker. The words in a setting's name decide the category, so settings of later Kafka
//! versions get a category, too.

/// The categories, each with its keywords. A keyword must match whole dot-separated parts of a setting's name. The
/// first matching category wins.
const CATEGORIES: &[(&str, &[&str])] = &[
    ("security", &["ssl", "sasl", "security", "token", "acl", "authorizer", "principal", "users", "reauth"]),
    ("tiered storage", &["remote", "local.retention", "tiered"]),
    ("transactions", &["transaction", "transactional", "txn", "producer.id"]),
    ("groups", &["group", "share", "offsets", "offset.metadata", "deadletterqueue"]),
    ("quotas", &["quota", "throttled"]),
    ("metrics", &["metric", "metrics", "telemetry"]),
    ("cluster", &["controller", "metadata", "broker", "node", "roles", "balance"]),
    ("compaction", &["cleaner", "compaction", "cleanable", "delete.retention"]),
    ("retention", &["retention", "cleanup", "delete.delay"]),
    ("replication", &["replica", "replicas", "replication", "leader"]),
    ("records", &["message", "compression"]),
    ("storage", &["log", "segment", "index", "flush", "preallocate", "dir"]),
    (
        "network",
        &[
            "listener",
            "listeners",
            "socket",
            "connection",
            "connections",
            "network",
            "queued",
            "fetch",
            "request",
        ],
    ),
];

const OTHER: &str = "other";

pub(super) fn of(key: &str) -> &'static str {
    let key = format!(".{key}.");
    let is_about = |words: &[&str]| words.iter().any(|word| key.contains(&format!(".{word}.")));
    CATEGORIES.iter().find(|(_, words)| is_about(words)).map_or(OTHER, |(name, _)| name)
}

#[cfg(test)]
mod tests {
    use config::TopicKey;

    use super::*;

    #[test]
    fn every_setting_of_topics_has_a_category() {
        let names = TopicKey::all().iter().map(|it| it.key.name);
        assert_eq!(names.filter(|name| of(name) == OTHER).collect::<Vec<_>>(), [""; 0]);
    }

    #[test]
    fn the_narrower_category_counts() {
        for (key, category) in [
            ("retention.ms", "retention"),
            ("delete.retention.ms", "compaction"),
            ("local.retention.ms", "tiered storage"),
            ("offsets.retention.minutes", "groups"),
            ("sasl.login.class", "security"),
            ("listener.name.inner.ssl.protocol", "security"),
            ("num.io.threads", OTHER),
        ] {
            assert_eq!(of(key), category, "{key}");
        }
    }
}
