//! The schemas that depend neither on a table nor on a database.

use std::sync::LazyLock;

use connect_model::Schema;
use connect_model::Type::{Int64, String};

use crate::values::{optional, structure};

static BLOCK: LazyLock<Schema> = LazyLock::new(|| {
    structure("event.block", [("id", String), ("total_order", Int64), ("data_collection_order", Int64)])
        .optional()
});

/// The schema of the field `transaction`.
pub fn transaction_block() -> Schema {
    BLOCK.clone()
}

/// The places of `source` in an envelope, and of `snapshot` in it.
pub(super) const SNAPSHOT_PATH: (usize, usize) = (2, 4);

pub(super) fn envelope(name: &str, row: Schema, source: Schema) -> Schema {
    let fields = [
        ("before", row.clone()),
        ("after", row),
        ("source", source),
        ("transaction", BLOCK.clone()),
        ("op", String.into()),
        ("ts_ms", optional(Int64)),
        ("ts_us", optional(Int64)),
        ("ts_ns", optional(Int64)),
    ];
    structure(name, fields).with_version(2)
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
