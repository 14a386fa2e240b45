//! The keys of the two classes.

use connect_model::settings::Key;

use crate::{ENDLESS, QUOTING};

const INITIAL: &str =
    "Without an offset, reading begins at this time in milliseconds since 1970; -1 is the present.";
const TIME_MS_MAX: i64 = i32::MAX as i64;

macro_rules! source_keys {
    ($($key:expr,)*) => {
        keys![
            Key::string("mode", "How new rows are found. `bulk` reads all rows in each poll.")
                .one_of(&["bulk", "incrementing", "timestamp", "timestamp+incrementing"])
                .required(),
            Key::string("incrementing.column.name", "A column of rising integers; by default the one that the database counts up.").default(""),
            Key::list("timestamp.column.name", "Columns with the time of the last change. The first one that is not null counts.").default(""),
            Key::long("timestamp.delay.interval.ms", "How old a timestamp must be. Rows keep their order if it exceeds the longest transaction.").default("0"),
            Key::boolean("validate.non.null", "Whether these columns of a table must be `NOT NULL`, and a query must have values in them. Otherwise rows without a value are not read.").default("true"),
            Key::string("topic.prefix", "It precedes the name of a table, and is the whole topic of a query.").default(""),
            Key::string("query", "A `SELECT` that is read instead of tables."),
            Key::list("table.whitelist", "The tables, with or without their schemas; by default all.").default(""),
            Key::list("table.blacklist", "The tables that are not read.").default(""),
            Key::list("table.types", "The kinds of tables that are read.")
                .one_of(&["TABLE", "VIEW", "PARTITIONED TABLE", "MATERIALIZED VIEW", "FOREIGN TABLE"])
                .default("TABLE"),
            Key::string("catalog.pattern", "A pattern of `LIKE` for databases; by default that of the URL."),
            Key::string("schema.pattern", "A pattern of `LIKE` for schemas."),
            Key::int("poll.interval.ms", "The pause between two polls of a table.").default("5000").range(1, TIME_MS_MAX),
            Key::long("table.poll.interval.ms", "How often the connector looks for new tables.").default("60000").range(1, TIME_MS_MAX),
            Key::int("batch.max.rows", "The most rows in a batch.").default("100").range(1, 1_000_000),
            Key::string("numeric.mapping", "Whether a `NUMERIC` of up to 18 digits becomes an integer or, with `best_fit`, a double. The last value makes doubles of longer fractions, too.")
                .one_of(&["none", "precision_only", "best_fit", "best_fit_eager_double"]),
            Key::string("timestamp.granularity", "The form of timestamps in records. `connect_logical` cuts them to milliseconds, and any value does so for times of day. Without a value, finer ones fail the task.")
                .one_of(&["connect_logical", "micros_long", "micros_string", "micros_iso_datetime_string", "nanos_long", "nanos_string", "nanos_iso_datetime_string"]),
            Key::boolean("numeric.precision.mapping", "The former way to choose `precision_only`.").default("false"),
            Key::boolean("milena.check.continuity", "Whether each poll first looks for unread rows up to its position, and for a replaced table.").default("true"),
            Key::long("milena.late.commit.ms", "For how long after a row was read, polls look for earlier rows that are committed late.").default("300000").range(0, TIME_MS_MAX),
            $($key,)*
        ]
    };
}

pub(super) const CONFLUENT: &[Key] = source_keys![
    Key::list("table.include.list", "Regular expressions for the names of tables with their schemas.")
        .default(""),
    Key::list("table.exclude.list", "Regular expressions for the tables that are not read.").default(""),
    Key::list(
        "incrementing.column.mapping",
        "Pairs `EXPRESSION:COLUMN` for tables with another incrementing column."
    )
    .default(""),
    Key::list(
        "timestamp.columns.mapping",
        "Pairs `EXPRESSION:[COLUMN|COLUMN]` for tables with other timestamps."
    )
    .default(""),
    Key::long("timestamp.initial", INITIAL),
    Key::string("query.suffix", "It follows each query, as in `LIMIT 10000`.").default(""),
    Key::string("quote.sql.identifiers", QUOTING).one_of(&["always", "never"]).default("always"),
    Key::string("transaction.isolation.mode", "Each poll is one statement.").refused_unless(&[
        "DEFAULT",
        "READ_COMMITTED",
        "REPEATABLE_READ"
    ]),
    Key::int("query.retry.attempts", ENDLESS).idle(),
    Key::original(include_str!("confluent.keys")),
];

pub(super) const AIVEN: &[Key] = source_keys![
    Key::long("timestamp.initial.ms", INITIAL),
    Key::long("incrementing.initial", "Without an offset, reading begins after this number."),
    Key::boolean("sql.quote.identifiers", QUOTING).default("true"),
    Key::boolean("table.names.qualify", "Queries name the schema of each table.").refused_unless(&["true"]),
];
