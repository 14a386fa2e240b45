//! The schemas that do not depend on a table.

use std::sync::LazyLock;

use connect_model::Type::{Int64, String};
use connect_model::{Schema, Type};

use crate::values::{enumeration, structure};

static SOURCE: LazyLock<Schema> = LazyLock::new(|| {
    let labels = "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental";
    let fields = [
        ("version", String.into()),
        ("connector", String.into()),
        ("name", String.into()),
        ("ts_ms", Int64.into()),
        ("snapshot", enumeration(labels).optional().with_default("false")),
        ("db", String.into()),
        ("sequence", optional(String)),
        ("ts_us", optional(Int64)),
        ("ts_ns", optional(Int64)),
        ("schema", String.into()),
        ("table", String.into()),
        ("txId", optional(Int64)),
        ("lsn", optional(Int64)),
        ("xmin", optional(Int64)),
        ("origin", optional(String)),
        ("origin_lsn", optional(Int64)),
    ];
    structure("io.debezium.connector.postgresql.Source", fields)
});

static BLOCK: LazyLock<Schema> = LazyLock::new(|| {
    structure("event.block", [("id", String), ("total_order", Int64), ("data_collection_order", Int64)])
        .optional()
});

/// The places of `source` in an envelope, and of `snapshot` in it.
pub(super) const SNAPSHOT_PATH: (usize, usize) = (2, 4);

pub(super) fn envelope(name: &str, row: Schema) -> Schema {
    let fields = [
        ("before", row.clone()),
        ("after", row),
        ("source", SOURCE.clone()),
        ("transaction", BLOCK.clone()),
        ("op", String.into()),
        ("ts_ms", optional(Int64)),
        ("ts_us", optional(Int64)),
        ("ts_ns", optional(Int64)),
    ];
    structure(name, fields).with_version(2)
}

/// Key and value of a custom message.
pub(super) fn message(content: Type) -> [Schema; 2] {
    let prefix = ("prefix", optional(String));
    let fields = [
        ("op", String.into()),
        ("ts_ms", optional(Int64)),
        ("source", SOURCE.clone()),
        ("transaction", BLOCK.clone()),
        (
            "message",
            structure(
                "io.debezium.connector.postgresql.Message",
                [prefix.clone(), ("content", optional(content))],
            ),
        ),
    ];
    [
        structure("io.debezium.connector.postgresql.MessageKey", [prefix]),
        structure("io.debezium.connector.postgresql.MessageValue", fields),
    ]
}

/// Key and value of the begin or the end of a transaction.
pub(super) fn transaction() -> [Schema; 2] {
    let collection = structure("event.collection", [("data_collection", String), ("event_count", Int64)]);
    let fields = [
        ("status", String.into()),
        ("id", String.into()),
        ("event_count", optional(Int64)),
        ("data_collections", Schema::array(collection.optional()).optional()),
        ("ts_ms", Int64.into()),
    ];
    [
        structure("io.debezium.connector.common.TransactionMetadataKey", [("id", String)]),
        structure("io.debezium.connector.common.TransactionMetadataValue", fields),
    ]
}

/// Key and value of a heartbeat.
pub(super) fn heartbeat() -> [Schema; 2] {
    [
        structure("io.debezium.connector.common.ServerNameKey", [("serverName", String)]),
        structure("io.debezium.connector.common.Heartbeat", [("ts_ms", Int64)]),
    ]
}

fn optional(kind: Type) -> Schema {
    Schema::from(kind).optional()
}
