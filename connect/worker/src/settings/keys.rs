//! The keys in the file of a worker, besides those of Kafka's clients and of the HTTP server.

use connect_model::settings::Key;
use connection::logins::LoginDemand;

const DAY_MS: i64 = 86_400_000;
const REPLICAS: &str = "The replicas of the new topic. Without a value 3, or as many as there are brokers; -1 is the default of the cluster.";
const FURTHER: &str = "Additional settings of the new topic.";
const OF_CONVERTER: &str = "The settings of that converter.";

pub(super) const STRICT: &str = "milena.strict.keys";

/// The settings of a worker.
pub const WORKER_KEYS: &[Key] = &[
    Key::list("bootstrap.servers", "Brokers of the cluster.").default("localhost:9092"),
    Key::string("group.id", "The group of the workers. Each group needs its own three topics.")
        .default("connect-cluster"),
    Key::list("listeners", "The URLs of the REST API. One beyond loopback needs authentication.")
        .default("http://127.0.0.1:8083"),
    Key::string(
        "listeners.https.ssl.",
        "TLS of the listeners. Without any such key, the keys `ssl.*` count.",
    ),
    Key::list("admin.listeners", "Other URLs for `/admin`. An empty list switches `/admin` off."),
    Key::string("admin.listeners.https.ssl.", "TLS of those listeners."),
    Key::string("rest.advertised.host.name", "The host in `worker_id`. Workers never connect to each other."),
    Key::int("rest.advertised.port", "The port in `worker_id`.").range(1, 65_535),
    Key::string("rest.advertised.listener", "The listener for `worker_id`.").one_of(&["http", "https"]),
    Key::string(
        LoginDemand::KEY,
        "When callers must authenticate. With `auto`, they must if the worker has credentials of its own or listens beyond loopback. With `never`, everybody who can connect may do everything.",
    )
    .one_of(LoginDemand::VALUES)
    .default(LoginDemand::VALUES[0]),
    Key::string(
        "milena.team.",
        "[Teams](connect.md#teams) that manage their own connectors: `NAME.prefix`, `NAME.classes`, `NAME.directories`, `NAME.sasl.mechanism` and `NAME.sasl.jaas.config`.",
    ),
    Key::string(
        "milena.audit.",
        "The [audit trail](audit.md) of changes: `kinds`, `topic`, `file` and `interval.ms`, as in a node.",
    ),
    Key::list(
        "milena.files.directories",
        "Where the settings of connectors may name files. Without a value the working directory, unless that is `/`.",
    ),
    Key::string(
        "plugin.path",
        "Directories with [plugins](connect-plug-ins.md), separated by commas. JAR files in them are not loaded.",
    ),
    Key::string("config.storage.topic", "The topic for the settings of connectors.")
        .default("connect-configs"),
    Key::int("config.storage.partitions", "The topic has one partition, as with Java's workers.").idle(),
    Key::short("config.storage.replication.factor", REPLICAS),
    Key::string("config.storage.", FURTHER),
    Key::string("offset.storage.topic", "The topic for the offsets of sources.").default("connect-offsets"),
    Key::int("offset.storage.partitions", "The partitions of the new topic.").default("25"),
    Key::short("offset.storage.replication.factor", "As for the first topic."),
    Key::string("offset.storage.", FURTHER),
    Key::string("status.storage.topic", "The topic for states.").default("connect-status"),
    Key::int("status.storage.partitions", "The partitions of the new topic.").default("5"),
    Key::short("status.storage.replication.factor", "As for the first topic."),
    Key::string("status.storage.", FURTHER),
    Key::class("key.converter", "The format of keys.").default("JsonConverter"),
    Key::string("key.converter.", OF_CONVERTER),
    Key::class("value.converter", "The format of values.").default("JsonConverter"),
    Key::string("value.converter.", OF_CONVERTER),
    Key::class("header.converter", "The format of headers.").default("SimpleHeaderConverter"),
    Key::string("header.converter.", OF_CONVERTER),
    Key::string("producer.", "Settings for the producers of tasks."),
    Key::string("consumer.", "Settings for the consumers of tasks."),
    Key::string("admin.", "Settings for the admin clients of tasks."),
    Key::string(
        "connector.client.config.override.policy",
        "Which settings of clients a connector may override.",
    )
    .one_of(&["All", "None", "Principal", "Allowlist"])
    .default("All"),
    Key::list("connector.client.config.override.allowlist", "The keys for `Allowlist`.").default(""),
    Key::string(
        "exactly.once.source.support",
        "Whether sources write in transactions. In a running group, set `preparing` on all workers first.",
    )
    .one_of(&["disabled", "preparing", "enabled"])
    .default("disabled"),
    Key::long("offset.flush.interval.ms", "The longest time between commits.")
        .default("60000")
        .range(1, DAY_MS),
    Key::long("task.shutdown.graceful.timeout.ms", "The time of a task for its last commit.")
        .default("5000")
        .range(0, DAY_MS),
    Key::int(
        "session.timeout.ms",
        "The silence after which the tasks of a worker move. It is also the default of sinks.",
    )
    .default("10000")
    .range(1, DAY_MS),
    Key::int("heartbeat.interval.ms", "The time between heartbeats. It is also the default of sinks.")
        .default("1000")
        .range(1, DAY_MS),
    Key::int("rebalance.timeout.ms", "How long a rebalance waits for a worker.")
        .default("60000")
        .range(1, DAY_MS),
    Key::boolean("topic.creation.enable", "Whether the worker creates topics for sources: those of captured tables, and by `topic.creation.*`.").default("true"),
    Key::boolean("topic.tracking.enable", "Whether the worker notes the topics of each connector.")
        .default("true"),
    Key::boolean("topic.tracking.allow.reset", "Whether users may reset those notes.").default("true"),
    Key::list("config.providers", "Names for `${NAME:…}` in the settings of the worker and of connectors."),
    Key::string(
        "config.providers.",
        "`NAME.class` is Kafka's provider for files, directories or variables; `NAME.param.*` limits it.",
    ),
    Key::string(
        "milena.bus.allowed.addresses",
        "The addresses and ranges, such as `10.1.0.0/16`, that webhooks of [buses](event-bus.md) may have besides public ones. Without a value loopback, if the worker has no authentication and listens only there.",
    ),
    Key::list(
        "milena.bus.retry.delays.ms",
        "The five pauses between the attempts of an event. The last one repeats.",
    )
    .default("5000,300000,1800000,7200000,18000000"),
    Key::long(
        "milena.bus.rights.interval.ms",
        "How often the permissions of the authors of rules and sources are checked, and whether these users still exist.",
    )
    .default("5000")
    .range(100, DAY_MS),
    Key::string(
        "milena.bus.ssl.",
        "Kafka's keys for TLS, for all webhooks. Without them, the certificates of the system count.",
    ),
    Key::string(
        "milena.bus.schema.registry.",
        "`url` and the other keys of a registry's client. Without them, rules use the registry that the cluster knows.",
    ),
    Key::string("milena.bus.aws.account", "The account in the ARNs and the envelopes of EventBridge.")
        .default("000000000000"),
    Key::string("milena.bus.aws.region", "The region in them.").default("us-east-1"),
    Key::boolean(STRICT, "Whether the worker and its connectors are rejected for [keys that would get a note or a warning](connect.md#configs-for-java).")
        .default("false"),
    Key::string("rest.host.name", "Of Kafka 2: the host in `listeners`."),
    Key::string("rest.port", "Of Kafka 2: the port in `listeners`. Alone, it stays on loopback."),
    Key::list("rest.extension.classes", "Java classes are not loaded. They usually add authentication, so users must authenticate if there are any."),
    Key::original(include_str!("worker.keys")),
];
