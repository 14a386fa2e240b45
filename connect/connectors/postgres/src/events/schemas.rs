//! The schemas that do not depend on a table.

use std::sync::LazyLock;

use change_events::transaction_block;
use change_events::values::{enumeration, optional, structure};
use connect_model::Type::{Int64, String};
use connect_model::{Schema, Type};

pub(super) static SOURCE: LazyLock<Schema> = LazyLock::new(|| {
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

/// Key and value of a custom message.
pub(super) fn message(content: Type) -> [Schema; 2] {
    let prefix = ("prefix", optional(String));
    let fields = [
        ("op", String.into()),
        ("ts_ms", optional(Int64)),
        ("source", SOURCE.clone()),
        ("transaction", transaction_block()),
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
