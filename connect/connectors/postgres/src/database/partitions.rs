//! A publication reports a change under the name of either the partition or its parent. The lists must capture that name.

use std::collections::BTreeSet;

use connector::Fault;
use postgres_connection::{Connection, literal, number};

use super::catalog::{self, Listed};
use crate::relation::{Oid, TableName};
use crate::settings::{Options, SnapshotMode};

/// Whether a table is a partition of a captured one.
pub(crate) async fn has_captured_parent(
    connection: &mut Connection,
    options: &Options,
    table: Oid,
) -> Result<bool, Fault> {
    let sql = format!(
        "SELECT nspname, relname FROM pg_partition_ancestors({table}) JOIN pg_class c ON c.oid = relid \
         JOIN pg_namespace n ON n.oid = relnamespace"
    );
    connection.query(&sql).await?.into_iter().try_fold(false, |found, [schema, table]| {
        Ok(found || options.captures(&TableName { schema: schema.into(), table: table.into() })?)
    })
}

/// The tables of a snapshot. No row is in two of them.
pub(crate) async fn of_snapshot(
    connection: &mut Connection,
    options: &Options,
) -> Result<Vec<Listed>, Fault> {
    let (mut tables, mut wanted) = (catalog::tables(connection, options).await?, BTreeSet::new());
    for table in &tables {
        wanted.extend(options.snapshot_tables.allows(&table.name.to_string())?.then_some(table.oid));
    }
    let chosen = choose(&wanted, &pairs(connection, options, &tables).await?);
    let has_query = |table: &&Listed| options.snapshot_queries.contains_key(&table.name.to_string());
    if let Some(table) =
        tables.iter().filter(has_query).find(|it| wanted.contains(&it.oid) && !chosen.contains(&it.oid))
    {
        return Err(Fault::lasting(
            format!(
                "{} has its own query, but its rows are read with its parent or its partitions",
                table.name
            ),
            "give the query to those tables, or leave them out of snapshot.include.collection.list",
        ));
    }
    tables.retain(|table| chosen.contains(&table.oid));
    Ok(tables)
}

/// A table, a partition at any depth below it, and whether changes have the name of that partition.
type Pair = (Oid, Oid, bool);

async fn pairs(
    connection: &mut Connection,
    options: &Options,
    tables: &[Listed],
) -> Result<Vec<Pair>, Fault> {
    if !tables.iter().any(|table| table.is_partitioned) {
        return Ok(Vec::new());
    }
    let sql = format!(
        "WITH listed(oid) AS (SELECT unnest('{{{}}}'::oid[])) \
         SELECT relid::oid, l.oid, {} AND l.oid IN (SELECT c.oid FROM pg_publication_tables JOIN pg_namespace n ON nspname = schemaname \
            JOIN pg_class c ON (relnamespace, relname) = (n.oid, tablename) WHERE pubname = {}) \
         FROM listed l, pg_partition_ancestors(l.oid) WHERE relid::oid <> l.oid AND relid::oid IN (TABLE listed)",
        Vec::from_iter(tables.iter().map(|table| table.oid.to_string())).join(","),
        options.snapshot_mode != SnapshotMode::InitialOnly,
        literal(&options.publication)
    );
    let mut pairs = Vec::new();
    for [above, below, is_published] in connection.query(&sql).await? {
        pairs.push((number(&above)?, number(&below)?, is_published == "t"));
    }
    Ok(pairs)
}

/// Where wanted tables overlap, rows are read under the name of their changes, or else under the highest table.
fn choose(wanted: &BTreeSet<Oid>, pairs: &[Pair]) -> BTreeSet<Oid> {
    let pairs = || pairs.iter().copied().filter(|(above, ..)| wanted.contains(above));
    let overlaps = pairs().filter(|(_, below, is_published)| *is_published && wanted.contains(below));
    let replaced = BTreeSet::from_iter(overlaps.map(|(above, ..)| above));
    let added = pairs().filter(|(above, _, is_published)| *is_published && replaced.contains(above));
    let covered =
        BTreeSet::from_iter(pairs().filter(|(above, ..)| !replaced.contains(above)).map(|pair| pair.1));
    let all = wanted.iter().copied().chain(added.map(|pair| pair.1));
    all.filter(|table| !replaced.contains(table) && !covered.contains(table)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_three_levels_only_the_one_with_the_changes_is_read() {
        for published in 1..=3 {
            let pairs = [(1, 2), (1, 3), (2, 3)].map(|(above, below)| (above, below, below == published));
            assert_eq!(choose(&[1, 2, 3].into(), &pairs), [published].into());
        }
    }

    #[test]
    fn all_partitions_replace_a_parent_that_overlaps_with_one() {
        let pairs = [(1, 2, true), (1, 3, true)];
        assert_eq!(choose(&[1, 2].into(), &pairs), [2, 3].into());
        assert_eq!(choose(&[1].into(), &pairs), [1].into());
    }
}
