//! The settings of the HTTP sink.

use connect_model::settings::Key;

pub(super) const ON_ERROR: &str = "behavior.on.error";
const FORMAT: &str = "Whether the text becomes a JSON string.";
const REPLICAS: &str = "The replicas of a new topic. Without a value, the default of the cluster.";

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
    .default("fail"),
    Key::string(ON_ERROR, "`log` and `ignore` skip and count bad records, also after any 404.")
        .one_of(&["fail", "log", "ignore"])
        .default("fail"),
    Key::int(
        "max.retries",
        "The attempts after the first. Then a rejected record is bad, and a missing response fails the task. Without a \
         value, the task waits without end."
    )
    .range(0, i32::MAX as i64),
    Key::long("retry.backoff.ms", "The shortest pause before another attempt.").range(0, 3_600_000),
    Key::list(
        "retry.on.status.codes",
        "Additional statuses that are retried, such as `404,409-412`: ten times, or as `max.retries` says."
    )
    .default(""),
    Key::string("reporter.bootstrap.servers", "The cluster for reports: a record for each record that was sent, with its place in the headers `input_record_*`. This key or the name of a topic switches them on. Without a value, the worker's cluster."),
    Key::string("reporter.result.topic.name", "The topic for the first 128 KiB of each successful response; an empty name is none. Without a value, `${connector}-success`."),
    Key::string("reporter.error.topic.name", "The topic for bad records. Without a value, `${connector}-error`."),
    Key::string("report.errors.as", "Whether that topic gets the reason, or the body of the response.").one_of(&["error_string", "http_response"]).default("error_string"),
    Key::string("reporter.result.topic.value.format", FORMAT).one_of(&["json", "string"]).default("json"),
    Key::string("reporter.error.topic.value.format", FORMAT).one_of(&["json", "string"]).default("json"),
    Key::int("reporter.result.topic.partitions", "The partitions of a new topic.").default("1").range(1, 10_000),
    Key::int("reporter.error.topic.partitions", "The partitions of a new topic.").default("1").range(1, 10_000),
    Key::short("reporter.result.topic.replication.factor", REPLICAS),
    Key::short("reporter.error.topic.replication.factor", REPLICAS),
    Key::string("reporter.admin.", "Settings of the client that creates these topics, such as credentials."),
    Key::string("reporter.producer.", "Settings of the client that writes to them."),
    Key::original(include_str!("confluent.keys")),
];
