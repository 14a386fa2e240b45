//! Whether the changes of the captured tables reach the connector: the publication must send them under a name in the lists.

use std::collections::{BTreeMap, BTreeSet};

use connector::Fault;
use postgres_connection::{Connection, literal, number};

use super::catalog::Listed;
use super::routes::{ALL_TABLES, with_routes};
use crate::relation::Oid;
use crate::settings::Options;

#[derive(Default)]
pub(super) struct Coverage {
    /// The names of all tables, captured or not.
    names: BTreeMap<Oid, String>,
    /// The tables under whose names changes arrive, each with its entry in the publication.
    entries: BTreeMap<Oid, Oid>,
    /// The captured tables, and partitions of them, whose changes do not arrive.
    silent: BTreeSet<Oid>,
    /// The captured tables all of whose changes have the names of partitions that the lists leave out.
    lone_parents: BTreeSet<Oid>,
}

impl Coverage {
    pub(super) async fn ask(
        connection: &mut Connection,
        options: &Options,
        version: u32,
        tables: &[Listed],
    ) -> Result<Self, Fault> {
        let sql = format!(
            "{} SELECT above::regclass, above, l.leaf, coalesce(sender, 0), entry \
             FROM lineage l LEFT JOIN routes r ON r.leaf = l.leaf AND pubname = {}",
            with_routes(version, ALL_TABLES),
            literal(&options.publication)
        );
        let captured = BTreeSet::from_iter(tables.iter().map(|table| table.oid));
        let mut coverage = Self::default();
        let mut heard = BTreeSet::new();
        for [name, above, leaf, sender, entry] in connection.query(&sql).await? {
            let above: Oid = number(&above)?;
            let leaf: Oid = number(&leaf)?;
            let sender: Oid = number(&sender)?;
            coverage.names.insert(above, name);
            if captured.contains(&sender) {
                coverage.entries.insert(sender, number(&entry)?);
                heard.insert(above);
            } else if captured.contains(&above) {
                coverage.silent.insert(leaf);
                coverage.lone_parents.extend((sender == leaf).then_some(above));
            }
        }
        coverage.lone_parents.retain(|parent| !heard.contains(parent));
        Ok(coverage)
    }

    /// Fails if the lists would drop all changes of a partitioned table.
    pub(super) fn check_parents(&self, tables: &[Listed]) -> Result<(), Fault> {
        let Some(table) = tables.iter().find(|table| self.lone_parents.contains(&table.oid)) else {
            return Ok(());
        };
        Err(Fault::lasting(
            format!(
                "the changes of {} have the names of its partitions, which the lists leave out",
                table.name
            ),
            "include the partitions, or set publish.via.partition.root=true (publish_via_partition_root in an existing publication)",
        ))
    }

    /// The tables whose changes are wanted, and do not arrive.
    pub(super) fn silent(&self) -> impl Iterator<Item = &String> {
        self.silent.iter().filter_map(|table| self.names.get(table))
    }

    /// The tables that have left the publication or the lists. One that has returned to the publication has a new entry.
    pub(super) fn left_since<'a>(&'a self, earlier: &'a Self) -> impl Iterator<Item = &'a String> {
        let changed = earlier.entries.iter().filter(|(table, entry)| self.entries.get(table) != Some(entry));
        changed.filter_map(|(table, _)| self.names.get(table))
    }
}
