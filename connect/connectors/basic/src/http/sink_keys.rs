//! The settings of the HTTP sink.

use connect_model::settings::Key;

pub(super) const ON_ERROR: &str = "behavior.on.error";

pub(super) const KEYS: &[Key] = with_endpoint_keys![
    Key::string("http.api.url", "The URL. Its path and query may contain `${topic}` and `${key}`.")
        .required(),
    Key::string("request.method", "The method.").one_of(&["POST", "PUT", "PATCH"]).default("POST"),
    Key::string("request.body.format", "`string` sends strings and bytes as they are.")
        .one_of(&["string", "json"])
        .default("string"),
    Key::int("batch.max.size", "The most records in a request.").default("1").range(1, 10_000),
    Key::boolean("batch.json.as.array", "Whether `json` is an array also with `batch.max.size=1`.")
        .default("true"),
    Key::string("batch.prefix", "For `string`: the beginning of a body.").default(""),
    Key::string(
        "batch.separator",
        "For `string`: what stands between values. An empty one is a line feed."
    )
    .default(","),
    Key::string("batch.suffix", "For `string`: the end of a body.").default(""),
    Key::string(
        "behavior.on.null.values",
        "A tombstone is skipped, becomes a request DELETE, or is a bad record."
    )
    .one_of(&["ignore", "log", "delete", "fail"])
    .default("ignore"),
    Key::string(ON_ERROR, "`log` and `ignore` skip and count bad records, also after any 404.")
        .one_of(&["fail", "log", "ignore"])
        .default("fail"),
    Key::int(
        "max.retries",
        "The attempts after the first. Then a refused record is bad, and a missing answer fails the task. Without a \
         value, the task waits without end."
    )
    .range(0, i32::MAX as i64),
    Key::long("retry.backoff.ms", "The shortest pause before another attempt.").range(0, 3_600_000),
    Key::list(
        "retry.on.status.codes",
        "Further statuses that are tried again, such as `404,409-412`: ten times, or as `max.retries` says."
    )
    .default(""),
    Key::string(
        "milena.idempotency.key",
        "With `position`, the header `Idempotency-Key` is `TOPIC-PARTITION-OFFSET`, for a batch with `-LAST`. `record` \
         adds the id of the topic and a checksum, because offsets recur in a topic that is created again."
    )
    .one_of(&["record", "position"])
    .default("record"),
Key::original(include_str!("confluent.keys")),
];
