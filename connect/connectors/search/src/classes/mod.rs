//! The classes, and the keys that they share.

/// The shared keys, around those of a class.
macro_rules! with_shared_keys {
    ($($key:expr),* $(,)?) => {
        &[
            Key::list("connection.url", "The URLs of nodes. A task changes to the next node after a failure.").required(),
            Key::string("connection.username", "The user for Basic authentication."),
            Key::password("connection.password", "The password of that user."),
            Key::boolean("key.ignore", "Whether the id of a document is `TOPIC+PARTITION+OFFSET` instead of the key.").default("false"),
            Key::list("topic.key.ignore", "Topics for which `key.ignore` is true.").default(""),
            Key::boolean("schema.ignore", "Whether the server infers the mapping, although records have a schema.").default("false"),
            Key::list("topic.schema.ignore", "Topics for which `schema.ignore` is true.").default(""),
            Key::boolean("compact.map.entries", "Whether a map with string keys is an object, or an array of `key` and `value`.")
                .default("true"),
            Key::boolean("drop.invalid.message", "Whether the task continues after a record that cannot become a document.").default("false"),
            Key::string("behavior.on.malformed.documents", "With `ignore` and `warn`, the task continues after a rejected document.")
                .one_of(&["fail", "report", "warn", "ignore"])
                .default("fail"),
            Key::string("behavior.on.version.conflict", super::CONFLICT).one_of(&["fail", "report", "warn", "ignore"]),
            Key::boolean(crate::provenance::KEY, "Whether an index remembers its topics, and rejects one that was recreated.")
                .default("true"),
            Key::list("topic.index.map", "Of earlier releases: pairs `TOPIC:INDEX`, for topics whose index has another name.").default(""),
            $($key,)*
            Key::int("batch.size", "The most records in a request.").default("2000").range(1, 1_000_000),
            Key::int("bulk.size.bytes", "The most bytes in a request with several records; -1 is 100 MiB.").default("5242880"),
            Key::boolean("connection.compression", "Whether documents are sent with gzip.").default("false"),
            Key::int("connection.timeout.ms", "The time for a connection.").default("10000").range(1, 3_600_000),
            Key::int("read.timeout.ms", "The timeout for a complete response.").default("30000").range(1, 3_600_000),
            Key::string("proxy.host", "A proxy for all requests. Without a value, the worker's variable `https_proxy` counts."),
            Key::int("proxy.port", "Its port.").default("8080").range(1, 65_535),
            Key::string("proxy.username", "The user for Basic authentication at the proxy."),
            Key::password("proxy.password", "The password of that user."),
            Key::string("type.name", "The servers no longer have types.").idle(),
            Key::int("max.in.flight.requests", "A task sends one request at a time.").idle(),
            Key::long("linger.ms", "A task sends the records of each poll immediately.").idle(),
            Key::int("max.buffered.records", "The most records that await a response.").default("20000").range(1, i32::MAX as i64),
            Key::long("flush.timeout.ms", "The time for all requests of a batch, which is then sent again.").range(1, 86_400_000),
            Key::int("max.retries", "The attempts after the first, before the task fails. Without a value, it waits without end.")
                .range(0, i32::MAX as i64),
            Key::long("retry.backoff.ms", "The shortest pause after a transient failure.").default("100").range(0, 3_600_000),
        ]
    };
}

pub(crate) mod aiven;
pub(crate) mod confluent;
#[cfg(test)]
mod requests_test;

use connect_model::settings::Key;

const CONFLICT: &str = "With `fail` and `report`, a record is bad if the stored document has precedence. The default is `fail`, or \
                        `warn` for versions from a header.";
const TLS: &str = "Kafka's settings `ssl.*`. Without a trust store, the authorities of the machine count.";
const METHOD: &str = "Whether a record replaces its document, or only the fields that it has.";
const EXISTING: &str = "Whether the targets exist already, and their kind. The task then creates none.";
const PAIRS: &str = "Those targets, as pairs `TOPIC:NAME`.";
const ON_NULL: Key = Key::string(
    "behavior.on.null.values",
    "A tombstone is skipped, deletes its document, or is a bad record.",
)
.one_of(&["ignore", "delete", "fail"])
.default("fail");
