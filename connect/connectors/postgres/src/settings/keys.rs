//! The keys of Debezium that are served.

use connect_model::settings::Key;
use connect_model::transforms::NameAdjustment;

const DAY_MS: i64 = 86_400_000;
const NO_RETRY: &str = "The worker tries again without end.";
const NO_HISTORY: &str = "The connector for PostgreSQL keeps no history of schemas.";

pub(crate) const KEYS: &[Key] = &[
    Key::string("topic.prefix", "The first part of all topics, and the name of the offset.").required(),
    Key::string("database.hostname", "The host of the server.").required(),
    Key::int("database.port", "The port of the server.").default("5432").range(1, 65_535),
    Key::string("database.dbname", "The database.").required(),
    Key::string("database.user", "A user with the attribute `REPLICATION`.").required(),
    Key::password("database.password", "The password of the user.").default(""),
    Key::string("database.sslmode", "`allow` and `prefer` use TLS if the server accepts the login with it. Only `verify-full` checks the host name.")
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
    Key::int("status.update.interval.ms", "The longest time between confirmations to the server, and the usual time between checks of the publication.").default("10000").range(10, DAY_MS),
    Key::string("publication.name", "The publication.").default("dbz_publication"),
    Key::string("publication.autocreate.mode", "The tables of a new publication. `filtered` also updates the publication at each start.")
        .default("all_tables")
        .one_of(&["all_tables", "filtered", "no_tables", "disabled"]),
    Key::boolean("publish.via.partition.root", "Whether a new publication reports partitions under the name of their parent.").default("false"),
    Key::string("replica.identity.autoset.values", "Entries `PATTERN:FULL`, `:DEFAULT`, `:NOTHING` or `:INDEX name`. The tables are altered at each start."),
    Key::boolean("milena.allow.blocked.tables", "Whether the connector sets up a publication or an identity with which the server refuses updates and deletes in a table. It then creates no event trigger.")
        .default("false"),
    Key::boolean("milena.follow.publication", "Whether the snapshot has only the rows and columns that the publication sends, and a key needs all its columns there.")
        .default("true"),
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
    Key::boolean("milena.unavailable.as.null", "Whether such a column becomes null if its type cannot hold the placeholder, as in Debezium. Otherwise the task fails.")
        .default("false"),
    Key::boolean("milena.null.changes.schema", "Whether a field loses its default, or becomes optional, at its first null. Otherwise null can become the default or a zero.")
        .default("true"),
    Key::string("event.converting.failure.handling.mode", "Whether a value that its schema cannot hold fails the task, or becomes null and is counted.")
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
    Key::int("max.batch.size", "The most records in a batch. It also ends after about 4 MiB, and without exactly once at 128.")
        .default("2048")
        .range(1, 10_000_000),
    Key::int("max.queue.size", "The most records that wait for Kafka. They are two batches.").range(2, i32::MAX as i64),
    Key::long("max.queue.size.in.bytes", "The size of those two batches; 0 is 8 MiB, which is also the most.").default("0"),
    Key::long("poll.interval.ms", "The least time between batches that are not full. Without a value 1, or 20 with exactly once.")
        .range(1, DAY_MS),
    Key::int("snapshot.fetch.size", "The most rows in a batch of the snapshot; 0 is `max.batch.size`.").default("0"),
    Key::long("retriable.restart.connector.wait.ms", "The first pause after a temporary fault.").range(1, DAY_MS),
    Key::string("database.server.name", "The former name of `topic.prefix`, with which it has to agree."),
    Key::int("snapshot.max.threads", "Tables are read one after the other.").refused_unless(&["1"]),
    Key::int("slot.max.retries", NO_RETRY).refused_unless(&["6"]),
    Key::long("slot.retry.delay.ms", "`retriable.restart.connector.wait.ms` sets all pauses.").refused_unless(&["10000"]),
    Key::string("database.server.id", "It is a key of the connector for MySQL.").refused_unless(&[]),
    Key::boolean("include.schema.changes", "PostgreSQL reports no DDL, so no topic has the changes of schemas.").refused_unless(&["false"]),
    Key::string("database.history.", NO_HISTORY).refused_unless(&[]),
    Key::string("schema.history.internal.", NO_HISTORY).refused_unless(&[]),
];
