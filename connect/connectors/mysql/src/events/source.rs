//! The field `source`: where in the binlog a record comes from.

use change_events::values::{enumeration, optional, structure};
use change_events::{Origin, TableName, VERSION};
use connect_model::Type::{Int32, Int64, String};
use connect_model::{Schema, Text, Value};

/// The origin of the next record.
#[derive(Default)]
pub(crate) struct Source {
    pub(crate) connector: &'static str,
    pub(crate) prefix: Text,
    /// Since 1970.
    pub(crate) time_us: i64,
    pub(crate) server_id: u32,
    pub(crate) gtid: Option<Text>,
    pub(crate) file: Text,
    /// Where the event begins.
    pub(crate) pos: u64,
    /// The number of the row in the event, from 0.
    pub(crate) row: i32,
    pub(crate) thread: Option<i64>,
    pub(crate) query: Option<Text>,
    /// Names a transaction without a GTID.
    pub(crate) begin: (Text, u64),
}

pub(super) fn schema(connector: &str) -> Schema {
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
        ("table", optional(String)),
        ("server_id", Int64.into()),
        ("gtid", optional(String)),
        ("file", String.into()),
        ("pos", Int64.into()),
        ("row", Int32.into()),
        ("thread", optional(Int64)),
        ("query", optional(String)),
    ];
    structure(&format!("io.debezium.connector.{connector}.Source"), fields)
}

impl Origin for Source {
    fn value(&self, name: &TableName, snapshot: Option<&'static str>) -> Value {
        Value::Struct(vec![
            Text::new_static(VERSION).into(),
            Text::new_static(self.connector).into(),
            self.prefix.clone().into(),
            (self.time_us / 1000).into(),
            snapshot.map(Text::new_static).into(),
            name.schema.clone().into(),
            Value::Null,
            self.time_us.into(),
            self.time_us.saturating_mul(1000).into(),
            Some(name.table.clone()).filter(|table| !table.is_empty()).into(),
            i64::from(self.server_id).into(),
            self.gtid.clone().into(),
            self.file.clone().into(),
            self.pos.cast_signed().into(),
            self.row.into(),
            self.thread.into(),
            self.query.clone().into(),
        ])
    }

    fn transaction_id(&self) -> Value {
        self.gtid
            .clone()
            .unwrap_or_else(|| format!("file={},pos={}", self.begin.0, self.begin.1).into())
            .into()
    }

    fn time_us(&self) -> i64 {
        self.time_us
    }
}
