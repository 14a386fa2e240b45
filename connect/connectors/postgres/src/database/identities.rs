//! Replica identities. The server refuses the application's updates and deletes in a table whose identity does not fit a publication
//! of them. Such a table is *blocked*.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use connector::Fault;
use postgres_connection::{Connection, identifier, literal};

use super::catalog::Listed;
use super::routes::with_routes;
use super::{BEGIN_WRITING, lock_limit, some_of};
use crate::relation::quoted;
use crate::settings::{Identity, Options, first_match};

/// All other users of a table wait behind an `ALTER TABLE` that waits for its lock.
const ALTER_WAIT_MAX: Duration = Duration::from_secs(2);

pub(super) const REMEDY: &str = "give each table a primary key or REPLICA IDENTITY FULL (replica.identity.autoset.values), \
    leave it out of the publication (publication.autocreate.mode=filtered), or publish only inserts (skipped.operations=u,d,t); \
    the publication must send all columns of an identity, also generated ones";

/// Applies `replica.identity.autoset.values`. Each table has its own transaction, so that no lock is held during the wait for another.
pub(super) async fn set(
    connection: &mut Connection,
    options: &Options,
    version: u32,
    tables: &[Listed],
) -> Result<(), Fault> {
    for (table, clause) in differences(connection, options, tables).await? {
        let [before] = connection.row(&format!("{BEGIN_WRITING}; SHOW lock_timeout")).await?;
        let sql = format!(
            "{}; ALTER TABLE {} REPLICA IDENTITY {clause}",
            lock_limit(ALTER_WAIT_MAX),
            quoted(&table.name)
        );
        alter(connection, options, version, &format!("relkind = 'r' AND oid = {}", table.oid), &sql)
            .await
            .map_err(|fault| fault.about(format!("the replica identity of {}", table.name)))?;
        connection.execute(&format!("SET lock_timeout = {}; COMMIT", literal(&before))).await?;
    }
    Ok(())
}

/// The tables that lack the identity of the settings, each with that identity in SQL.
pub(super) async fn differences<'a>(
    connection: &mut Connection,
    options: &Options,
    tables: &'a [Listed],
) -> Result<Vec<(&'a Listed, String)>, Fault> {
    let mut found = Vec::new();
    if options.identities.is_empty() {
        return Ok(found);
    }
    let sql = "SELECT t.oid, upper(t.relreplident::text), i.relname FROM pg_class t \
        LEFT JOIN pg_index ON indrelid = t.oid AND indisreplident LEFT JOIN pg_class i ON i.oid = indexrelid WHERE t.relkind IN ('r', 'p')";
    let rows = connection.query(sql).await?.into_iter();
    let present = BTreeMap::from_iter(rows.map(|[oid, letter, index]| (oid, (letter, index))));
    for table in tables {
        let Some((letter, index)) = present.get(&table.oid.to_string()) else { continue };
        match first_match(&options.identities, &table.name.to_string())? {
            Some(Identity::Word(word)) if !word.starts_with(letter) => {
                found.push((table, (*word).to_owned()))
            }
            Some(Identity::Index(name)) if name != index => {
                found.push((table, format!("USING INDEX {}", identifier(name))))
            }
            _ => {}
        }
    }
    Ok(found)
}

/// Runs `sql` in the open transaction. Fails if that blocks one of the `tables`, which is a condition on `pg_class`.
pub(super) async fn alter(
    connection: &mut Connection,
    options: &Options,
    version: u32,
    tables: &str,
    sql: &str,
) -> Result<(), Fault> {
    let before = blocked(connection, version, tables, None).await?;
    connection.execute(sql).await?;
    match some_of(&blocked(connection, version, tables, None).await? - &before) {
        Some(names) if !options.may_block_tables => Err(Fault::lasting(
            format!("the server would reject the application's updates and deletes in {names}"),
            format!("{REMEDY}. If rows are only inserted there, set milena.allow.blocked.tables=true"),
        )),
        _ => Ok(()),
    }
}

/// The names of those `tables` that the `publication` blocks, or else any publication.
pub(super) async fn blocked(
    connection: &mut Connection,
    version: u32,
    tables: &str,
    publication: Option<&str>,
) -> Result<BTreeSet<String>, Fault> {
    let sql = format!(
        "{} SELECT leaf::regclass FROM routes JOIN pg_class c ON c.oid = leaf, LATERAL ( \
            SELECT array_agg(attname) AS names FROM pg_attribute WHERE attrelid = leaf AND (relreplident = 'f' OR attnum IN ( \
                SELECT unnest((indkey::int2[])[0:indnkeyatts - 1]) FROM pg_index WHERE indrelid = leaf AND indisvalid AND indimmediate \
                AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END))) i \
         WHERE pubname = {} AND (pubupdate OR pubdelete) AND (i.names IS NULL \
            OR column_list IS NOT NULL AND relreplident = 'f' \
            OR (column_list IS NOT NULL OR {version} >= 18) AND i.names && withheld \
            OR row_filter IS NOT NULL AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = sender AND attname <> ALL (i.names) \
                AND row_filter::text LIKE '%:varattno ' || attnum || ' %'))",
        with_routes(version, tables),
        publication.map_or("pubname".into(), literal)
    );
    Ok(connection.query::<1>(&sql).await?.into_iter().flatten().collect())
}
