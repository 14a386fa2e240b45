//! Finds the deletes and updates that a foreign key carries into a captured table. InnoDB does not log the rows that it changes
//! there, so nothing tells whether there were any.

use std::collections::{BTreeMap, BTreeSet};

use change_events::TableName;
use connector::Fault;
use mysql_connection::{Fields, malformed};

use super::Capture;
use crate::binlog::{Event, Metadata, Rows};
use crate::catalog::ForeignKey;
use crate::values::Wire;

/// MariaDB shows the actions in `referential_constraints` only to users who may write.
const CHILDREN: &str = "SELECT DISTINCT table_schema, table_name FROM information_schema.key_column_usage WHERE referenced_table_name IS NOT NULL";

/// It is valid until the next DDL.
#[derive(Default)]
pub(super) struct Cascades {
    /// The present keys of the server; `None` until they are needed.
    keys: Option<Vec<ForeignKey>>,
    /// By the id in the binlog.
    parents: BTreeMap<u64, Parent>,
}

struct Parent {
    name: TableName,
    cascades_deletes: bool,
    /// The places of the columns whose updates cascade.
    columns: Vec<usize>,
    wires: Vec<Wire>,
}

impl Cascades {
    pub(super) fn forget_tables(&mut self) {
        self.parents.clear();
    }

    /// Takes an event `TABLE_MAP`, of any table.
    pub(super) async fn map(
        &mut self,
        capture: &mut Capture<'_>,
        id: u64,
        event: &Event,
    ) -> Result<(), Fault> {
        if self.keys.is_none() {
            self.keys = Some(keys(capture).await?);
        }
        self.parents.remove(&id);
        let Capture { site, side, definitions, position, .. } = capture;
        let (name, metadata) = event.table_map(site.facts.is_mariadb).ok_or_else(malformed)?;
        let keys = Vec::from_iter(
            self.keys.iter().flatten().filter(|key| definitions.catalog.key(&key.parent) == name),
        );
        if keys.is_empty() {
            return Ok(());
        }
        let names = Vec::from_iter(keys.iter().flat_map(|key| &key.followed_columns));
        let mut definition = definitions.known(&name, &position.place);
        if definition.is_none() && !names.is_empty() {
            // The user need not have permissions on the parent.
            let found = definitions.look_up(*site, side, &name, &position.place).await;
            definition = found.or_else(|fault| if fault.is_temporary() { Err(fault) } else { Ok(None) })?;
        }
        let columns = definition.iter().flat_map(|definition| definition.columns.iter().enumerate());
        let parent = Parent {
            cascades_deletes: keys.iter().any(|key| key.follows_deletes),
            columns: columns
                .filter(|(_, column)| names.iter().any(|name| column.is(name)))
                .map(|(at, _)| at)
                .collect(),
            wires: metadata.iter().flat_map(Metadata::types).map(Wire::hidden).collect(),
            name,
        };
        self.parents.insert(id, parent);
        Ok(())
    }

    /// Handles rows that may have cascaded as a gap.
    pub(super) fn check(
        &self,
        Capture { site, events, .. }: &Capture<'_>,
        rows: &Rows<'_>,
    ) -> Result<(), Fault> {
        let Some(parent) = self.parents.get(&rows.table_id).filter(|parent| parent.cascades(rows)) else {
            return Ok(());
        };
        site.options.gap(
            "a foreign key can cascade a change into a captured table, and the binlog lacks those rows",
            format_args!("{} at {}:{}", parent.name, events.source.file, events.source.pos),
            site.notices,
        )
    }
}

impl Parent {
    fn cascades(&self, rows: &Rows<'_>) -> bool {
        match (rows.checks_keys && rows.has_old, rows.has_new) {
            (false, _) => false,
            (true, false) => self.cascades_deletes,
            (true, true) => !self.columns.is_empty() && self.keeps_columns(rows) != Some(true),
        }
    }

    /// `None` if the rows of the update cannot be read.
    fn keeps_columns(&self, rows: &Rows<'_>) -> Option<bool> {
        (rows.is_whole && !self.wires.is_empty()).then_some(())?;
        let mut fields = Fields(&rows.data);
        while !fields.0.is_empty() {
            let (old, new) = (Wire::row(&self.wires, &mut fields)?, Wire::row(&self.wires, &mut fields)?);
            if self.columns.iter().any(|at| old.get(*at) != new.get(*at)) {
                return Some(false);
            }
        }
        Some(true)
    }
}

async fn keys(Capture { site, side, definitions, .. }: &mut Capture<'_>) -> Result<Vec<ForeignKey>, Fault> {
    let (mut keys, mut captured) = (Vec::new(), BTreeSet::new());
    if site.facts.logs_cascades {
        return Ok(keys);
    }
    for [schema, table] in side.query(CHILDREN).await? {
        let name = definitions.catalog.key(&TableName { schema: schema.into(), table: table.into() });
        let is_captured = site.options.captures(&name)?;
        match side.ddl(&name).await {
            // The user need not have permissions on other tables.
            Err(fault) if !is_captured && !fault.is_temporary() => {}
            ddl => keys.extend(ForeignKey::all_of(&name, &ddl?.unwrap_or_default())),
        }
        captured.extend(is_captured.then_some(name));
    }
    Ok(ForeignKey::reaching(keys, captured))
}
