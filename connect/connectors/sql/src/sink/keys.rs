//! The keys of the three classes.

use connect_model::settings::{Key, Placeholder, Rounding};

use crate::times::ZONE_DOC;
use crate::url::{PASSWORD, URL};
use crate::{BACKOFF, ENDLESS, QUOTING};

const MODE: Key =
    Key::string("insert.mode", "`upsert` and `update` need a primary key. `multi` is the same as `insert`.")
        .one_of(&["insert", "upsert", "update", "multi"])
        .default("insert");
const OFFSETS: Key = Key::string(
    "milena.offsets.table",
    "A table for the offsets. With it, each record is written exactly once.",
);
const ROUNDING: Key = Rounding::key(
    "The values that a column may round, with a warning: `approximate` are floats and times. Others are bad records.",
);
const RETRIES: &str = "For how many of these pauses a row waits if a foreign key rejects it. A task waits for its database without end.";
const BATCH: Key =
    Key::int("batch.size", "The most records in a transaction.").default("3000").range(0, 1_000_000);
const KEY_MODE: &str = "Where the primary key comes from.";
const KEY_MODES: &[&str] = &["none", "kafka", "record_key", "record_value", "record_header"];
const KEY_FIELDS: &str = "The fields of the primary key; by default all. For `kafka`, and for a key that is not a struct, the names of the columns.";
const ONE_CONNECTION: &str = "A task has one connection.";
const IN_ORDER: &str = "A task writes every change, in order, with many rows in a statement.";
const NO_CLASSES: &str = "The worker runs no Java classes.";

macro_rules! sink_keys {
    ($($key:expr,)*) => {
        keys![
            Key::string("table.name.format", "The table. Dots divide schema and table, also those of the topic.").default("${topic}"),
            MODE,
            Key::string("pk.mode", KEY_MODE).one_of(KEY_MODES).default("none"),
            Key::list("pk.fields", KEY_FIELDS).default(""),
            Key::boolean("delete.enabled", "Whether a tombstone deletes its row. Otherwise it is a bad record.").default("false"),
            Key::list("fields.whitelist", "The fields of the value that are written; by default all.").default(""),
            Key::boolean("auto.create", "Whether missing tables are created.").default("false"),
            Key::boolean("auto.evolve", "Whether missing columns are added.").default("false"),
            OFFSETS,
            ROUNDING,
            Placeholder::READER_KEY,
            BATCH,
            $($key,)*
            Key::long("retry.backoff.ms", BACKOFF).range(0, 3_600_000),
            Key::int("max.retries", RETRIES).default("10").range(0, i32::MAX as i64),
        ]
    };
}

pub(super) const CONFLUENT: &[Key] = sink_keys![
    Key::string("quote.sql.identifiers", QUOTING).one_of(&["always", "never"]).default("always"),
    Key::boolean("replace.null.with.default", "Whether null becomes the default of its schema.")
        .default("false"),
    Key::list("table.types", "The target can be any table or view.").refused_unless(&[
        "TABLE",
        "VIEW",
        "PARTITIONED TABLE",
        "TABLE,VIEW",
        "TABLE,PARTITIONED TABLE",
        "PARTITIONED TABLE,TABLE"
    ]),
    Key::string("date.timezone", "Dates have no zone.").refused_unless(&["UTC"]),
    Key::original(include_str!("confluent.keys")),
    Key::boolean("trim.sensitive.log", "Messages about rejected rows show no values.")
        .refused_unless(&["false", "true"]),
];

pub(super) const AIVEN: &[Key] = sink_keys![
    Key::boolean("sql.quote.identifiers", QUOTING).default("true"),
    Key::boolean(
        "table.name.normalize",
        "Whether `_` replaces all but ASCII letters and digits in the name of a table."
    )
    .default("false"),
    Key::list("topics.to.tables.mapping", "Pairs `TOPIC:TABLE`, which precede the format.").default(""),
];

pub(super) const DEBEZIUM: &[Key] = &[
    URL,
    Key::string("connection.username", "The user, unless the URL has one."),
    PASSWORD,
    Key::string(
        "collection.name.format",
        "The table, with `${topic}` and `${source.FIELD}`. The dots of the topic become `_`.",
    )
    .default("${topic}"),
    Key::string("table.name.format", "The former name of that key."),
    MODE,
    Key::string("primary.key.mode", KEY_MODE).one_of(KEY_MODES).default("none"),
    Key::list("primary.key.fields", KEY_FIELDS).default(""),
    Key::boolean(
        "delete.enabled",
        "Whether deletes and tombstones remove their rows, or are skipped. Without a value, they are bad records.",
    ),
    Key::boolean(
        "truncate.enabled",
        "Whether a truncation removes all rows, or is skipped. Without a value, it is a bad record.",
    ),
    Key::string("schema.evolution", "With `basic`, missing tables and columns are created.")
        .one_of(&["none", "basic"])
        .default("none"),
    Key::list(
        "field.include.list",
        "The fields that are written, as `FIELD` or `TOPIC:FIELD`; by default all.",
    )
    .default(""),
    Key::list("field.exclude.list", "The fields that are not written.").default(""),
    Key::boolean("quote.identifiers", QUOTING).default("false"),
    Key::string("use.time.zone", ZONE_DOC).default("UTC"),
    Key::string("database.time_zone", "The former name of that key."),
    OFFSETS,
    ROUNDING,
    Placeholder::READER_KEY,
    BATCH,
    Key::long("flush.retry.delay.ms", BACKOFF).range(0, 3_600_000),
    Key::int("flush.max.retries", RETRIES).default("5").range(0, i32::MAX as i64),
    Key::boolean("connection.restart.on.errors", ENDLESS).refused_unless(&["false", "true"]),
    Key::int("connection.pool.min_size", ONE_CONNECTION).idle(),
    Key::int("connection.pool.max_size", ONE_CONNECTION).idle(),
    Key::int("connection.pool.acquire_increment", ONE_CONNECTION).idle(),
    Key::long("connection.pool.timeout", ONE_CONNECTION).idle(),
    Key::boolean("use.reduction.buffer", IN_ORDER).idle(),
    Key::boolean("dialect.postgres.unnest.insert.enabled", IN_ORDER).idle(),
    Key::string("dialect.postgres.postgis.schema", "Types are found by `currentSchema` in the URL.")
        .refused_unless(&["public"]),
    Key::class("collection.naming.strategy", NO_CLASSES)
        .refused_unless(&["io.debezium.sink.naming.DefaultCollectionNamingStrategy"]),
    Key::class("column.naming.strategy", NO_CLASSES)
        .refused_unless(&["io.debezium.connector.jdbc.naming.DefaultColumnNamingStrategy"]),
    Key::string("hibernate.", NO_CLASSES).refused_unless(&[]),
    Key::original(include_str!("debezium.keys")),
];
