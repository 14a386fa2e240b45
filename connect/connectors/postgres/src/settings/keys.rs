//! The keys of Debezium's source for PostgreSQL.

use change_events::settings::{KEYS as SHARED, joined};
use connect_model::settings::Key;

const DAY_MS: i64 = 86_400_000;

pub(crate) const KEYS: &[Key] = &joined::<{ OWN.len() + SHARED.len() }>(OWN);

const OWN: &[Key] = &[
    Key::int("database.port", "The port of the server.").default("5432").range(1, 65_535),
    Key::string("database.dbname", "The database.").required(),
    Key::string("database.user", "A user with the attribute `REPLICATION`.").required(),
    Key::string("database.sslmode", "`allow` and `prefer` use TLS if the server accepts the login with it. Only `verify-full` checks the host name. Without a value, it works like `prefer`, but never sends a clear-text password.")
        .one_of(&["disable", "allow", "prefer", "require", "verify-ca", "verify-full"]),
    Key::string("database.sslrootcert", "A file with the trusted authorities, also for `require`. Without it, `verify-full` trusts those of the system."),
    Key::string("database.sslcert", "A file with the certificate of the client."),
    Key::string("database.sslkey", "A file with the key of the client, in PEM or in PKCS 8 as DER."),
    Key::password("database.sslpassword", "The password of that key."),
    Key::boolean("database.tcpKeepAlive", "Idle connections are probed.").default("true").one_of(&["true"]),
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
    Key::boolean("milena.allow.blocked.tables", "Whether the connector sets up a publication or an identity with which the server rejects updates and deletes in a table. It then creates no event trigger.")
        .default("false"),
    Key::string("schema.include.list", "Patterns of schemas."),
    Key::string("schema.exclude.list", "Patterns of schemas to leave out."),
    Key::string("message.prefix.include.list", "Patterns of the prefixes of `pg_logical_emit_message`."),
    Key::string("message.prefix.exclude.list", "Patterns of prefixes to leave out."),
    Key::string("snapshot.mode", "`initial` reads the tables if there is no offset, `when_needed` also if the slot is lost, and `always` at each start. `initial_only` does not stream.")
        .default("initial")
        .one_of(&["initial", "when_needed", "always", "initial_only", "no_data", "never"]),
    Key::string("snapshot.locking.mode", "A snapshot takes only the locks of `SELECT`.").default("none").one_of(&["none"]),
    Key::int("money.fraction.digits", "The scale of precise `money`. Without a value, the scale of the server's currency, and at least 2.").range(0, 18),
    Key::string("time.precision.mode", "The form of `date`, `time` and `timestamp`.")
        .default("adaptive")
        .one_of(&["adaptive", "adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds"]),
    Key::string("interval.handling.mode", "Microseconds with an average month, or ISO 8601. Without a value, exact microseconds, which cannot hold days, months or years.").one_of(&["numeric", "string"]),
    Key::string("hstore.handling.mode", "The form of `hstore`.").default("json").one_of(&["json", "map"]),
    Key::boolean("include.unknown.datatypes", "Whether columns of other types appear as the bytes of their text, or are left out with a warning.").default("true"),
    Key::string("unavailable.value.placeholder", "What replaces a large value that an update has not changed; `hex:` begins bytes. Without a value, the connector selects the value from the table, and writes `__debezium_unavailable_value` only if the row has changed again."),
    Key::boolean("milena.unavailable.as.null", "Whether such a value becomes null if it cannot be selected and its type cannot hold the placeholder, as in Debezium. Otherwise the task fails.")
        .default("false"),
    Key::list(super::reselection::PROCESSORS, "An alias for Debezium's `ReselectColumnsPostProcessor`, which selects the current value for the listed columns, and otherwise leaves the placeholder.").default(""),
    Key::string("post.processors.", "`ALIAS.type`, and `ALIAS.reselect.columns.include.list` or `….exclude.list` with patterns of `schema.table:column`."),
    Key::string("event.processing.failure.handling.mode", "Whether a change whose [old key is uncertain](connect-postgres.md#keys-and-partitions) fails the task, or causes a warning. An unreadable change always fails it.")
        .default("fail")
        .one_of(&["fail", "warn", "skip"]),
    Key::original(include_str!("postgres.keys")),
];
