//! The keys of Debezium's sources for MySQL and MariaDB.

use change_events::settings::{KEYS as SHARED, joined};
use connect_model::settings::Key;

use crate::history;

const TLS_MODES: &[&str] = &[
    "disabled",
    "preferred",
    "required",
    "verify_ca",
    "verify_identity",
    "disable",
    "trust",
    "verify-ca",
    "verify-full",
];

pub(crate) const KEYS: &[Key] = &joined::<{ OWN.len() + SHARED.len() }>(OWN);

const OWN: &[Key] = &[
    Key::int("database.port", "The port of the server.").default("3306").range(1, 65_535),
    Key::string("database.user", "A user with `SELECT`, `RELOAD`, `REPLICATION SLAVE` and `REPLICATION CLIENT`.").required(),
    Key::long("database.server.id", "The id as a replica, which no other replica or connector may have. Without a value, it is random.").range(1, u32::MAX as i64),
    Key::string("database.ssl.mode", "`preferred` uses TLS if the server has it. The last four are MariaDB's names. Without a value, it works like `preferred`, but never sends the password itself.").one_of(TLS_MODES),
    Key::boolean("database.allowPublicKeyRetrieval", "Whether `caching_sha2_password` may encrypt the password with the key of an unverified server.").default("false"),
    Key::boolean("driver.allowPublicKeyRetrieval", "Another name of that key.").default("false"),
    Key::string("database.ssl.truststore", "A file with the trusted authorities, in PEM, PKCS12 or JKS. Without it, those of the system count."),
    Key::password("database.ssl.truststore.password", "The password of that file."),
    Key::string("database.ssl.keystore", "A file with the key and the certificate of the client."),
    Key::password("database.ssl.keystore.password", "The password of that file."),
    Key::string("database.include.list", "Patterns of databases."),
    Key::string("database.exclude.list", "Patterns of databases to leave out."),
    Key::string("snapshot.mode", "`initial` reads the tables if there is no offset, `when_needed` also if the binlog is purged, and `always` at each start. `initial_only` does not stream. `no_data` begins at the end of the binlog, and `never` at its beginning.")
        .default("initial")
        .one_of(&["initial", "when_needed", "always", "initial_only", "no_data", "recovery", "never"]),
    Key::string("snapshot.locking.mode", "With `minimal`, MySQL's writers wait while a snapshot takes its position. With `none`, changes of that moment can be repeated, and without GTIDs missed. MariaDB needs no lock.")
        .default("minimal")
        .one_of(&["minimal", "none"]),
    Key::long("snapshot.lock.timeout.ms", "How long that lock is waited for, before the next attempt.").default("10000").range(1, 86_400_000),
    Key::string(history::TOPIC, "The topic with the DDL so far. Without a value, `schemahistory.` and `topic.prefix`."),
    Key::string(history::SERVERS, "Its brokers. Without a value, the worker's brokers."),
    Key::string(history::PRODUCER, "Settings of the client that writes to these brokers, such as credentials."),
    Key::string(history::CONSUMER, "Settings of the client that reads from them."),
    Key::boolean("schema.history.internal.store.only.captured.tables.ddl", "Whether snapshots and the topic of schema changes leave other tables out.").default("false"),
    Key::boolean("include.schema.changes", "Whether the DDL of tables and databases goes to the topic with the name `topic.prefix`.").default("true"),
    Key::boolean("include.query", "Whether `source.query` has the statement, if the server logs it. It also shows masked columns.").default("false"),
    Key::string("inconsistent.schema.handling.mode", "Whether the changes of a table whose definition cannot be found fail the task, or are dropped and counted.")
        .default("fail")
        .one_of(&["fail", "warn", "skip"]),
    Key::string("event.processing.failure.handling.mode", "Whether [changes that the binlog lacks or has undone](connect-mysql.md#changes-that-the-binlog-lacks) fail the task, or are counted.")
        .default("fail")
        .one_of(&["fail", "warn", "skip"]),
    Key::string("time.precision.mode", "The form of `DATE`, `TIME` and `DATETIME`.")
        .default("adaptive_time_microseconds")
        .one_of(&["adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds"]),
    Key::boolean("enable.time.adjuster", "Whether the years 0 to 100 count as 2000 to 2069, and 1970 to 2000.").default("false"),
    Key::string("bigint.unsigned.handling.mode", "With `long`, values from 2⁶³ on become negative; `precise` gives decimals. Without a value, the field is an int64, and such a value fails the task.").one_of(&["long", "precise"]),
    Key::original(include_str!("mysql.keys")),
];
