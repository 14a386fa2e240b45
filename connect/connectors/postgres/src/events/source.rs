//! The field `source`: where in the log a record comes from.

use change_events::{Origin, VERSION};
use connect_model::{Text, Value};
use smol_str::{SmolStrBuilder, format_smolstr};

use crate::position::Lsn;
use crate::relation::TableName;

/// The origin of the next record.
#[derive(Default)]
pub(crate) struct Source {
    pub(super) prefix: Text,
    pub(super) database: Text,
    /// The time of the commit, since 1970.
    pub(crate) time_us: i64,
    pub(crate) xid: Option<i64>,
    pub(crate) lsn: Lsn,
    pub(crate) last_commit: Option<Lsn>,
    /// The server from which the transaction was replicated, and its LSN there.
    pub(crate) origin: Option<(Text, Lsn)>,
}

impl Origin for Source {
    fn value(&self, name: &TableName, snapshot: Option<&'static str>) -> Value {
        Value::Struct(vec![
            Text::new_static(VERSION).into(),
            Text::new_static("postgresql").into(),
            self.prefix.clone().into(),
            (self.time_us / 1000).into(),
            snapshot.map(Text::new_static).into(),
            self.database.clone().into(),
            self.sequence().into(),
            self.time_us.into(),
            self.time_us.saturating_mul(1000).into(),
            name.schema.clone().into(),
            name.table.clone().into(),
            self.xid.into(),
            self.lsn.0.into(),
            Value::Null,
            self.origin.as_ref().map(|(name, _)| name.clone()).into(),
            self.origin.as_ref().map(|(_, lsn)| lsn.0).into(),
        ])
    }

    fn transaction_id(&self) -> Value {
        format_smolstr!("{}:{}", self.xid.unwrap_or_default(), self.lsn.0).into()
    }

    fn time_us(&self) -> i64 {
        self.time_us
    }
}

impl Source {
    /// It is made for each record, and so without the machinery of `format!`.
    fn sequence(&self) -> Text {
        let (mut first, mut second, mut text) =
            (itoa::Buffer::new(), itoa::Buffer::new(), SmolStrBuilder::new());
        let (quote, commit) = self.last_commit.map_or(("", "null"), |lsn| ("\"", first.format(lsn.0)));
        for part in ["[", quote, commit, quote, ",\"", second.format(self.lsn.0), "\"]"] {
            text.push_str(part);
        }
        text.finish()
    }
}
