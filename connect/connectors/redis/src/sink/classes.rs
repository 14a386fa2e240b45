//! The classes of Redis Inc. and of Jeremy Custenborder, with their keys.

use std::time::Duration;

use connect_model::settings::{Key, Plugin};
use connector::{Class, Kind};

use super::layout::TTL;
use super::target::Target;
use super::task::RedisSink;

/// The classes of this crate. Their short name `RedisSink` selects the first.
pub static CLASSES: [&Class; 2] = [&OF_REDIS, &OF_CUSTENBORDER];

const CHARSET: Key = Key::string("redis.charset", "The encoding of strings.").one_of(&["UTF-8"]);
const PASSWORD: Key = Key::password("redis.password", "The password for authentication.");
const SINGLE: &str = "Redis Cluster is not supported.";
const SERIAL: &str = "A task has one connection, and sends one batch at a time.";

static OF_REDIS: Class = Class {
    plugin: Plugin {
        class: "com.redis.kafka.connect.RedisSinkConnector",
        summary: "Writes records to streams, hashes and the other types of Redis. At least once, and with `dedupe.id` exactly once.",
        keys: &[
            Key::string("redis.uri", "Such as `redis://HOST:6379/0`, or `rediss://` for TLS."),
            Key::string("redis.host", "The host, if there is no `redis.uri`.").default("localhost"),
            Key::int("redis.port", "The port of that host.").default("6379").range(1, 65_535),
            Key::string("redis.username", "The user for authentication."),
            PASSWORD,
            Key::string("redis.type", "What a record becomes. Without a value it is `STREAM`.").one_of(&[
                "STREAM",
                "HASH",
                "STRING",
                "JSON",
                "LIST",
                "SET",
                "ZSET",
                "TIMESERIES",
            ]),
            Key::string("redis.command", "The form of `redis.type` in version 0.9 of Java's connector.")
                .one_of(&[
                    "XADD", "HSET", "SET", "JSONSET", "LPUSH", "RPUSH", "SADD", "ZADD", "TSADD", "DEL",
                ]),
            Key::string(
                "redis.keyspace",
                "The key of a collection, or the prefix of other keys. If it is left out, it is `${topic}`.",
            ),
            Key::string("redis.key", "The former name of `redis.keyspace`."),
            Key::string("redis.separator", "What stands between that prefix and the key of the record.")
                .default(":"),
            Key::int(
                TTL,
                "The seconds until a key expires; -1 is never. A header with this name has precedence.",
            )
            .default("-1"),
            Key::int("redis.wait.replicas", "How many replicas must confirm each batch.")
                .default("0")
                .range(0, 1000),
            Key::int("redis.wait.timeout", "The milliseconds for that confirmation.")
                .default("1000")
                .range(1, 3_600_000),
            Key::int("redis.timeout", "The seconds for a reply.").default("60").range(1, 86_400),
            Key::boolean("redis.tls", "Whether the connection has TLS.").default("false"),
            Key::string(
                "redis.cacert",
                "A PEM file with the trusted authorities, in place of those of the machine.",
            ),
            Key::string("redis.key.cert", "A PEM file with the certificate of the client."),
            Key::string("redis.key.file", "A PEM file with its private key."),
            Key::password("redis.key.password", "The password of that key."),
            Key::boolean("redis.insecure", "Whether any certificate is accepted, which is unsafe.")
                .default("false"),
            Key::boolean("redis.cluster", SINGLE).one_of(&["false"]),
            CHARSET,
            Key::boolean(
                "redis.multiexec",
                "With either value, no other client sees Redis in the middle of a batch.",
            ),
            Key::int("redis.pool", SERIAL).idle(),
            Key::original(include_str!("redis.keys")),
        ],
        create: |settings| {
            Ok(Box::new(RedisSink { settings: settings.clone(), read: Target::of_redis, retry_delay: None }))
        },
    },
    kind: Kind::Sink,
    task_class: "com.redis.kafka.connect.sink.RedisSinkTask",
    defaults: &[],
};

static OF_CUSTENBORDER: Class = Class {
    plugin: Plugin {
        class: "com.github.jcustenborder.kafka.connect.redis.RedisSinkConnector",
        summary: "Sets the key of each record to its value in Redis, and deletes the key for a tombstone.",
        keys: &[
            Key::string("redis.hosts", "One `HOST:PORT`.").default("localhost:6379"),
            PASSWORD,
            Key::int("redis.database", "The number of the database.").default("1"),
            Key::int("redis.operation.timeout.ms", "The time for a reply.")
                .default("10000")
                .range(1, 3_600_000),
            Key::int("redis.socket.connect.timeout.ms", "The time for a connection.")
                .default("10000")
                .range(1, 3_600_000),
            Key::boolean("redis.ssl.enabled", "Whether the connection has TLS.").default("false"),
            Key::string("redis.ssl.truststore.path", "The trusted authorities, as JKS or PKCS12."),
            Key::password("redis.ssl.truststore.password", "The password of the trust store."),
            Key::string("redis.ssl.keystore.path", "The key of the client, as JKS or PKCS12."),
            Key::password("redis.ssl.keystore.password", "The password of the key store."),
            Key::string("redis.client.mode", SINGLE).one_of(&["Standalone"]),
            CHARSET,
            Key::boolean("redis.auto.reconnect.enabled", "A task always connects again.").one_of(&["true"]),
            Key::boolean("redis.socket.tcp.no.delay.enabled", "Commands are always sent immediately.")
                .one_of(&["true"]),
            Key::boolean("redis.socket.keep.alive.enabled", "Idle connections are not probed.")
                .one_of(&["false"]),
            Key::string("redis.ssl.provider", "It selects a Java library.").idle(),
            Key::int("redis.request.queue.size", SERIAL).idle(),
            Key::int("redis.connection.attempts", "A task waits for its server without end.")
                .refused_unless(&["3"]),
            Key::int("redis.connection.retry.delay.ms", "The first pause after a transient failure.")
                .range(1, 3_600_000),
        ],
        create: |settings| {
            let retry_delay =
                settings.optional("redis.connection.retry.delay.ms")?.map(Duration::from_millis);
            Ok(Box::new(RedisSink { settings: settings.clone(), read: Target::of_custenborder, retry_delay }))
        },
    },
    kind: Kind::Sink,
    task_class: "com.github.jcustenborder.kafka.connect.redis.RedisSinkTask",
    defaults: &[],
};
