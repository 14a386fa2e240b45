//! The keys that the worker reads in the settings of every connector.

use connect_model::settings::Key;

const OF_CONVERTER: &str = "The settings of that converter, which then inherits none from the worker.";

/// The keys of all connectors, besides those of transforms.
pub const COMMON_KEYS: &[Key] = &[
    Key::string("name", "The name, which is unique in the group.").required(),
    Key::string("connector.class", "The class. Its package and the suffix `Connector` can be left out.")
        .required(),
    Key::int("tasks.max", "The most tasks.").default("1").range(1, 1000),
    Key::boolean("tasks.max.enforce", "No connector exceeds `tasks.max`, with either value.").default("true"),
    Key::class("key.converter", "The format of keys, in place of the worker's."),
    Key::string("key.converter.", OF_CONVERTER),
    Key::class("value.converter", "The format of values, in place of the worker's."),
    Key::string("value.converter.", OF_CONVERTER),
    Key::class("header.converter", "The format of headers, in place of the worker's."),
    Key::string("header.converter.", OF_CONVERTER),
    Key::string(
        "config.action.reload",
        "For values that expire, which those of the three providers never do.",
    )
    .one_of(&["none", "restart"])
    .default("restart"),
    Key::string("errors.tolerance", "Whether a bad record fails the task, or is skipped.")
        .one_of(&["none", "all"])
        .default("none"),
    Key::long(
        "errors.retry.timeout",
        "How many milliseconds a converter waits for its registry before the task fails; -1 is for ever.",
    )
    .default("-1"),
    Key::long("errors.retry.delay.max.ms", "The longest pause between attempts after a transient failure.")
        .default("10000")
        .range(1, 86_400_000),
    Key::boolean(
        "errors.log.enable",
        "Whether each bad record is logged. Otherwise the 1st, 2nd, 4th and so on are.",
    )
    .default("false"),
    Key::boolean(
        "errors.log.include.messages",
        "Whether the log shows the first 1000 characters of a bad value.",
    )
    .default("false"),
    Key::string("producer.override.", "Settings for the producer of a source, or of dead letters."),
    Key::string("admin.override.", "Settings for the client that creates topics."),
    Key::original(include_str!("connector.keys")),
];

/// The further keys of sources.
pub const SOURCE_KEYS: &[Key] = &[
    Key::string("exactly.once.support", "`required` rejects a worker or a class without it.")
        .one_of(&["requested", "required"])
        .default("requested"),
    Key::string(
        "transaction.boundary",
        "A transaction ends after each batch, after a time, or where the connector says.",
    )
    .one_of(&["poll", "interval", "connector"])
    .default("poll"),
    Key::long(
        "transaction.boundary.interval.ms",
        "That time. Without a value the worker's `offset.flush.interval.ms`.",
    )
    .range(0, 86_400_000),
    Key::string(
        "offsets.storage.topic",
        "An additional topic for the offsets of this connector, which has precedence over the worker's.",
    ),
    Key::list(
        "topic.creation.groups",
        "Names of rules for new topics. The first that fits counts, and `default` is the last.",
    )
    .default(""),
    Key::string(
        "topic.creation.",
        "`RULE.include` and `RULE.exclude` with patterns, `RULE.partitions`, `RULE.replication.factor`, and settings of topics. `cleanup.policy` and `retention.*` replace the [defaults for captured tables](connect.md#topics-of-captured-tables).",
    ),
    Key::original("idle It counts only in the settings of a worker.\n  topic.creation.enable"),
];

/// The further keys of sinks.
pub const SINK_KEYS: &[Key] = &[
    Key::list("topics", "The topics to read.").default(""),
    Key::string("topics.regex", "A pattern, in place of `topics`.").default(""),
    Key::string(
        "consumer.override.",
        "Settings for the consumer. Its group is `connect-NAME`, and it reads committed records. Without `auto.offset.reset`, it starts at the earliest offset, and fails if records expire before it reads them.",
    ),
    Key::string("errors.deadletterqueue.topic.name", "The topic that gets a copy of each bad record.")
        .default(""),
    Key::short(
        "errors.deadletterqueue.topic.replication.factor",
        "Its replicas, if it is new; -1 is the default of the cluster.",
    )
    .default("-1"),
    Key::boolean(
        "errors.deadletterqueue.context.headers.enable",
        "Whether the headers `__connect.errors.*` tell origin and cause.",
    )
    .default("false"),
];
