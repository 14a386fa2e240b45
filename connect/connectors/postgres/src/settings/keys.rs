//! The keys of Debezium that are served.

use connect_model::settings::Key;
use connect_model::transforms::NameAdjustment;

const DAY_MS: i64 = 86_400_000;
const NO_QUEUE: &str = "Without effect: the connector streams, and holds only a few batches.";
const NO_RETRY: &str = "Without effect: the worker tries again without end.";
const FOREIGN: &str = "Without effect, as in Debezium 3 for PostgreSQL.";

pub(crate) const KEYS: &[Key] = &[
    Key::string("topic.prefix", "The first part of all topics, and the name of the offset.").required(),
    Key::string("database.hostname", "The host of the server.").required(),
    Key::int("database.port", "The port of the server.").default("5432").range(1, 65_535),
    Key::string("database.dbname", "The database.").required(),
    Key::string("database.user", "A user with the attribute `REPLICATION`.").required(),
    Key::password("database.password", "The password of the user.").default(""),
    Key::string("database.sslmode", "`allow` and `prefer` use TLS if the server has it. Only `verify-full` checks the host name.")
        .default("prefer")
        .one_of(&["disable", "allow", "prefer", "require", "verify-ca", "verify-full"]),
    Key::string("database.sslrootcert", "A file with the trusted authorities, also for `require`. Without it, `verify-full` trusts those of the system."),
    Key::string("database.sslcert", "A file with the certificate of the client."),
    Key::string("database.sslkey", "A file with the key of the client, in PEM or in PKCS 8 as DER."),
    Key::password("database.sslpassword", "The password of that key."),
    Key::boolean("database.tcpKeepAlive", "Idle connections are probed.").default("true").one_of(&["true"]),
    Key::int("database.query.timeout.ms", "How long a query or a silent stream is waited for; 0 is for ever. Reading a table has no limit.")
        .default("600000")
        .range(0, DAY_MS),
    Key::string("plugin.name", "The decoder in the server.").default("pgoutput").one_of(&["pgoutput"]),
    Key::string("slot.name", "The replication slot. Each connector needs its own.").default("debezium"),
    Key::boolean("slot.failover", "Whether a new slot is copied to standbys, from PostgreSQL 17 on.").default("false"),
    Key::boolean("slot.drop.on.stop", "The slot outlives the connector.").default("false").one_of(&["false"]),
    Key::string("offset.mismatch.strategy", "If the slot is ahead of the offset, `trust_offset` fails, and `trust_greater_lsn` accepts the gap.")
        .default("trust_offset")
        .one_of(&["trust_offset", "trust_greater_lsn"]),
    Key::string("lsn.flush.mode", "With either value, committed offsets are confirmed, and they advance while the tables are idle.")
        .default("connector")
        .one_of(&["connector", "connector_and_driver"]),
    Key::int("status.update.interval.ms", "The longest time between confirmations to the server.").default("10000").range(10, DAY_MS),
    Key::string("publication.name", "The publication.").default("dbz_publication"),
    Key::string("publication.autocreate.mode", "The tables of a new publication. `filtered` also updates the publication at each start.")
        .default("all_tables")
        .one_of(&["all_tables", "filtered", "no_tables", "disabled"]),
    Key::boolean("publish.via.partition.root", "Whether a new publication reports partitions under the name of their parent.").default("false"),
    Key::string("replica.identity.autoset.values", "Entries `PATTERN:FULL`, `:DEFAULT`, `:NOTHING` or `:INDEX name`. The tables are altered at each start."),
    Key::string("schema.include.list", "Patterns of schemas. In all lists, a pattern matches a whole name in either case."),
    Key::string("schema.exclude.list", "Patterns of schemas to leave out."),
    Key::string("table.include.list", "Patterns of `schema.table`, in the order of the snapshot."),
    Key::string("table.exclude.list", "Patterns of tables to leave out."),
    Key::string("column.include.list", "Patterns of `schema.table.column`. Keys always have all their columns."),
    Key::string("column.exclude.list", "Patterns of columns to leave out."),
    Key::string("column.mask.with.", "`N.chars`: patterns of columns whose strings become N asterisks, except in keys."),
    Key::string("column.truncate.to.", "`N.chars`: patterns of columns whose strings and bytes are cut, except in keys."),
    Key::string("message.key.columns", "Other keys than the primary keys: `TABLE:COLUMN,COLUMN;…`, with patterns."),
    Key::string("message.prefix.include.list", "Patterns of the prefixes of `pg_logical_emit_message`."),
    Key::string("message.prefix.exclude.list", "Patterns of prefixes to leave out."),
    Key::list("skipped.operations", "The operations without records.").default("t").one_of(&["c", "u", "d", "t", "none"]),
    Key::boolean("skip.messages.without.change", "Whether an update is left out if `before` equals `after`.").default("false"),
    Key::boolean("tombstones.on.delete", "Whether a tombstone follows each delete.").default("true"),
    Key::string("snapshot.mode", "`initial` reads the tables if there is no offset, `when_needed` also if the slot is lost, and `always` at each start. `initial_only` does not stream.")
        .default("initial")
        .one_of(&["initial", "when_needed", "always", "initial_only", "no_data", "never"]),
    Key::string("snapshot.include.collection.list", "Patterns of the tables in the snapshot, if these are fewer."),
    Key::list("snapshot.select.statement.overrides", "The tables that have their own query.").default(""),
    Key::string("snapshot.select.statement.overrides.", "The query for `schema.table`."),
    Key::string("snapshot.locking.mode", "A snapshot takes only the locks of `SELECT`.").default("none").one_of(&["none"]),
    Key::string("decimal.handling.mode", "The form of `numeric` and `money`.").default("precise").one_of(&["precise", "double", "string"]),
    Key::int("money.fraction.digits", "The scale of precise `money`.").default("2").range(0, 18),
    Key::string("time.precision.mode", "The form of `date`, `time` and `timestamp`.")
        .default("adaptive")
        .one_of(&["adaptive", "adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds"]),
    Key::string("interval.handling.mode", "Microseconds, or ISO 8601.").default("numeric").one_of(&["numeric", "string"]),
    Key::string("binary.handling.mode", "The form of `bytea`.").default("bytes").one_of(&["bytes", "base64", "base64-url-safe", "hex"]),
    Key::string("hstore.handling.mode", "The form of `hstore`.").default("json").one_of(&["json", "map"]),
    Key::boolean("include.unknown.datatypes", "Whether columns of other types appear as the bytes of their text, or are left out with a warning.").default("false"),
    Key::string("unavailable.value.placeholder", "The value of a large column that an update has not changed; `hex:` begins bytes.")
        .default("__debezium_unavailable_value"),
    Key::string("event.converting.failure.handling.mode", "Whether a value that its schema cannot hold fails the task, or becomes null with or without a warning.")
        .default("warn")
        .one_of(&["fail", "warn", "skip"]),
    Key::string("event.processing.failure.handling.mode", "An unreadable change fails the task.").default("fail").one_of(&["fail"]),
    NameAdjustment::key("schema.name.adjustment.mode"),
    NameAdjustment::key("field.name.adjustment.mode"),
    Key::boolean("extended.headers.enabled", "Whether records have the headers `__debezium.context.*`.").default("true"),
    Key::boolean("provide.transaction.metadata", "Whether transactions have records, and changes have the field `transaction`.").default("false"),
    Key::int("heartbeat.interval.ms", "The time between heartbeat records; 0 is none.").default("0").range(0, DAY_MS),
    Key::string("heartbeat.action.query", "A statement that runs with each heartbeat."),
    Key::string("topic.delimiter", "The text between the parts of a topic's name.").default("."),
    Key::string("topic.transaction", "The last part of the topic of transactions.").default("transaction"),
    Key::string("topic.heartbeat.prefix", "The first part of the topic of heartbeats.").default("__debezium-heartbeat"),
    Key::string("topic.heartbeat.name", "The whole name of that topic."),
    Key::int("max.batch.size", "The records after which a batch ends. It also ends after about 4 MiB.").default("2048").range(1, 10_000_000),
    Key::long("max.queue.size", NO_QUEUE),
    Key::long("max.queue.size.in.bytes", NO_QUEUE),
    Key::long("poll.interval.ms", NO_QUEUE),
    Key::long("snapshot.fetch.size", NO_QUEUE),
    Key::int("snapshot.max.threads", "Without effect: tables are read one after the other."),
    Key::long("slot.max.retries", NO_RETRY),
    Key::long("slot.retry.delay.ms", NO_RETRY),
    Key::long("retriable.restart.connector.wait.ms", NO_RETRY),
    Key::string("database.server.name", FOREIGN),
    Key::string("database.server.id", FOREIGN),
    Key::boolean("include.schema.changes", FOREIGN),
    Key::string("database.history.", FOREIGN),
    Key::string("schema.history.internal.", FOREIGN),
];
