//! A publication reports a change under the name of either the partition or its parent. The lists must capture that name.

use std::collections::BTreeSet;

use connector::Fault;
use postgres_connection::Connection;

use super::catalog::Listed;
use crate::relation::{Relation, TableName};
use crate::settings::Options;

/// For a partitioned table that is not among the `published` names. Fails if the lists would drop all its changes.
pub(super) async fn check(
    connection: &mut Connection,
    options: &Options,
    table: &Listed,
    published: &BTreeSet<[String; 1]>,
) -> Result<(), Fault> {
    let mut partitions = names(connection, &format!("pg_partition_tree({})", table.oid)).await?;
    partitions.retain(|name| published.contains(&[name.to_string()]));
    if partitions.is_empty() || captures_any(options, &partitions)? {
        return Ok(());
    }
    Err(Fault::lasting(
        format!("the changes of {} have the names of its partitions, which the lists leave out", table.name),
        "include the partitions, or set publish.via.partition.root=true (publish_via_partition_root in an existing publication)",
    ))
}

/// For a table in the stream that is not captured. It can be newer than the last [`check`], or be left out on purpose.
pub(crate) async fn warn_of_captured_parent(
    connection: &mut Connection,
    options: &Options,
    relation: &Relation,
) -> Result<(), Fault> {
    let parents = names(connection, &format!("pg_partition_ancestors({})", relation.oid)).await?;
    if captures_any(options, &parents)? {
        tracing::warn!(table = ?relation.name.to_string(), "the lists leave out the changes of a partition of a captured table");
    }
    Ok(())
}

async fn names(connection: &mut Connection, call: &str) -> Result<Vec<TableName>, Fault> {
    let sql = format!(
        "SELECT nspname, relname FROM {call} JOIN pg_class c ON c.oid = relid JOIN pg_namespace n ON n.oid = relnamespace"
    );
    let rows = connection.query(&sql).await?.into_iter();
    Ok(rows.map(|[schema, table]| TableName { schema: schema.into(), table: table.into() }).collect())
}

fn captures_any(options: &Options, names: &[TableName]) -> Result<bool, Fault> {
    names.iter().try_fold(false, |found, name| Ok(found || options.captures(name)?))
}
