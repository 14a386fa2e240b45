//! One statement in the history, and its record. Debezium ignores the members that start with `milena`.

use change_events::{TableName, now_us};
use serde_json::{Value as Json, json};

use crate::catalog::Statement;
use crate::gtids::Gtids;
use crate::position::Place;

#[derive(Clone)]
pub(crate) struct Entry {
    /// For DDL of the stream, the GTIDs before it, and the position after it.
    pub(crate) place: Place,
    pub(crate) database: String,
    pub(crate) ddl: String,
    /// Whether it describes the state at its place, and is no event there.
    pub(crate) is_snapshot: bool,
    pub(crate) has_escapes: bool,
    pub(crate) effect: Effect,
}

/// What the DDL of an entry means for the catalog.
#[derive(Clone)]
pub(crate) enum Effect {
    AsWritten,
    /// It has `IF NOT EXISTS`, and may have done nothing.
    MayHaveExisted,
    /// The entry has a comment in its place. It has changed these known tables.
    Omitted(Vec<TableName>),
}

impl Entry {
    pub(crate) fn statement(&self) -> Statement {
        let read = || Statement::read(&self.ddl, &self.database, self.has_escapes);
        match &self.effect {
            Effect::AsWritten => read(),
            Effect::MayHaveExisted => read().without_definition(),
            Effect::Omitted(tables) => Statement::omitted(tables.clone()),
        }
    }

    pub(super) fn read(record: &Json) -> Option<Self> {
        let position = &record["position"];
        let gtids = position["gtids"].as_str().and_then(Gtids::parse);
        let table = |pair: &Json| {
            Some(TableName { schema: pair[0].as_str()?.into(), table: pair[1].as_str()?.into() })
        };
        let effect = match record["milenaOmitted"].as_array() {
            Some(tables) => Effect::Omitted(tables.iter().filter_map(table).collect()),
            None if record["milenaMayHaveExisted"] == true => Effect::MayHaveExisted,
            None => Effect::AsWritten,
        };
        Some(Self {
            place: Place { file: position["file"].as_str()?.into(), pos: position["pos"].as_u64()?, gtids },
            database: record["databaseName"].as_str().unwrap_or_default().into(),
            ddl: record["ddl"].as_str()?.into(),
            is_snapshot: !position["snapshot"].is_null() && position["snapshot"] != false,
            has_escapes: record["milenaNoBackslashEscapes"] != true,
            effect,
        })
    }

    pub(super) fn json(&self, prefix: &str) -> Json {
        let Place { file, pos, gtids } = &self.place;
        let mut record = json!({
            "source": { "server": prefix },
            "position": { "file": file.as_str(), "pos": pos },
            "ts_ms": now_us() / 1000,
            "databaseName": self.database,
            "ddl": self.ddl,
        });
        gtids.iter().for_each(|gtids| record["position"]["gtids"] = gtids.to_string().into());
        self.is_snapshot.then(|| record["position"]["snapshot"] = true.into());
        (!self.has_escapes).then(|| record["milenaNoBackslashEscapes"] = true.into());
        match &self.effect {
            Effect::AsWritten => {}
            Effect::MayHaveExisted => record["milenaMayHaveExisted"] = true.into(),
            Effect::Omitted(tables) => {
                let pair = |name: &TableName| json!([name.schema.as_str(), name.table.as_str()]);
                record["milenaOmitted"] = tables.iter().map(pair).collect();
            }
        }
        record
    }
}
