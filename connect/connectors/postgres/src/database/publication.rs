//! Creates and alters the publication, which selects the changes in the stream. Other readers can share it.

use std::collections::{BTreeMap, BTreeSet};

use connector::{Fault, Notices};
use postgres_connection::{Connection, identifier, literal};

use super::catalog::{self, Listed};
use super::coverage::Coverage;
use super::routes::ALL_TABLES;
use super::{BEGIN_WRITING, guard, identities};
use crate::relation::quoted;
use crate::settings::{Autocreate, Options};

/// The names in `skipped.operations`, and in a publication.
const OPERATIONS: [(&str, &str); 4] = [("c", "insert"), ("u", "update"), ("d", "delete"), ("t", "truncate")];
/// Marks a publication whose operations no administrator has chosen.
const COMMENT: &str = "milena-connect adds the operations that its connectors need";
/// Marks a publication that only the event trigger looks after.
const ADOPTED: &str = "milena-connect keeps its tables writable";

pub(super) struct Publication {
    has_all_tables: bool,
    has_comment: bool,
    /// It belongs to the connector's user, and has no comment. So are those that 0.1.0 and Debezium have created.
    is_unmarked_own: bool,
    operations: BTreeSet<&'static str>,
}

impl Publication {
    pub(super) async fn find(connection: &mut Connection, options: &Options) -> Result<Option<Self>, Fault> {
        let sql = format!(
            "SELECT puballtables, obj_description(oid, 'pg_publication'), pg_get_userbyid(pubowner) = current_user, \
             pubinsert, pubupdate, pubdelete, pubtruncate \
             FROM pg_publication WHERE pubname = {}",
            literal(&options.publication)
        );
        Ok(connection.query::<7>(&sql).await?.pop().map(|[has_all, comment, is_own, flags @ ..]| Self {
            has_all_tables: has_all == "t",
            has_comment: comment == COMMENT,
            is_unmarked_own: comment.is_empty() && is_own == "t",
            operations: OPERATIONS
                .iter()
                .zip(flags)
                .filter_map(|((_, name), flag)| (flag == "t").then_some(*name))
                .collect(),
        }))
    }

    /// The operations that the settings do not skip, and that the server does not send.
    pub(super) fn missing(&self, options: &Options) -> impl Iterator<Item = &'static str> {
        OPERATIONS
            .into_iter()
            .filter(|(letter, name)| !options.skips(letter) && !self.operations.contains(name))
            .map(|(_, name)| name)
    }
}

/// The server looks a publication up as of each change, so this must happen before the slot is created.
/// After a fault, the caller closes the connection, which undoes the change of the publication.
pub(crate) async fn prepare(
    connection: &mut Connection,
    options: &Options,
    version: u32,
    notices: &Notices,
) -> Result<(), Fault> {
    let tables = catalog::tables(connection, options).await?;
    identities::set(connection, options, version, &tables).await?;
    // Connectors that start together must not both create the publication.
    connection
        .execute(&format!("{BEGIN_WRITING}; SELECT pg_advisory_xact_lock(hashtext('milena-connect'))"))
        .await?;
    let found = Publication::find(connection, options).await?;
    let mut sql = definition(found.as_ref(), options, version)?;
    if options.autocreate == Autocreate::Filtered {
        sql += &members(connection, options, &tables, notices).await?;
    }
    if !sql.is_empty() {
        let altered = identities::alter(connection, options, version, ALL_TABLES, &sql).await;
        altered.map_err(|fault| fault.about("publication.autocreate.mode"))?;
    }
    if options.autocreate == Autocreate::AllTables && !options.may_block_tables {
        let condition = format!(
            "puballtables AND (pubupdate OR pubdelete) AND obj_description(oid, 'pg_publication') IN ('{COMMENT}', '{ADOPTED}')"
        );
        if found.is_some_and(|it| it.has_all_tables && it.is_unmarked_own) {
            let mark = format!("COMMENT ON PUBLICATION {} IS '{ADOPTED}'", identifier(&options.publication));
            guard::attempt(connection, &mark, notices).await?;
        }
        guard::install(connection, &condition, notices).await?;
    }
    Coverage::ask(connection, options, version, &tables).await?.check_parents(&tables)?;
    connection.execute("COMMIT").await
}

/// The statements that create the publication, or add operations to it.
fn definition(found: Option<&Publication>, options: &Options, version: u32) -> Result<String, Fault> {
    let name = identifier(&options.publication);
    // Only updates and deletes need a replica identity. An update of a key is reported as a delete, too.
    let mut operations = BTreeSet::from(["insert", "truncate"]);
    operations.extend((!options.skips("u") || !options.skips("d")).then_some("update"));
    operations.extend((!options.skips("d")).then_some("delete"));
    operations.extend(found.iter().flat_map(|found| &found.operations));
    let publish = format!("publish = '{}'", Vec::from_iter(operations).join(","));
    match (options.autocreate, found) {
        (Autocreate::Filtered, Some(found)) if found.has_all_tables => Err(refused(
            options,
            "has all tables, and cannot be filtered",
            "set publication.autocreate.mode=all_tables",
        )),
        (Autocreate::Disabled, None) => {
            Err(refused(options, "does not exist", "create it, or change publication.autocreate.mode"))
        }
        (mode, Some(found))
            if mode != Autocreate::Disabled && found.has_comment && found.missing(options).count() > 0 =>
        {
            Ok(format!("ALTER PUBLICATION {name} SET ({publish});"))
        }
        (_, Some(_)) => Ok(String::new()),
        (mode, None) => Ok(format!(
            "CREATE PUBLICATION {name} {} WITH ({publish}, publish_via_partition_root = {}{}); \
             COMMENT ON PUBLICATION {name} IS '{COMMENT}';",
            if mode == Autocreate::AllTables { "FOR ALL TABLES" } else { "" },
            options.publishes_roots,
            if version >= 18 { ", publish_generated_columns = stored" } else { "" }
        )),
    }
}

/// The statements that add the `tables`, and drop others unless another slot may need them. `SET TABLE` would also erase the column
/// lists and row filters of the tables that stay.
async fn members(
    connection: &mut Connection,
    options: &Options,
    tables: &[Listed],
    notices: &Notices,
) -> Result<String, Fault> {
    if !tables.iter().any(|table| table.is_logged) {
        return Err(refused(
            options,
            "would have no table",
            "create the tables, or correct table.include.list",
        ));
    }
    let sql = "SELECT slot_name FROM pg_replication_slots WHERE database = current_database() AND plugin = 'pgoutput'";
    let slots = connection.query::<1>(sql).await?.into_flattened();
    let has_slot = slots.contains(&options.slot);
    let sql = format!(
        "SELECT prrelid, prrelid::regclass FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid WHERE pubname = {}",
        literal(&options.publication)
    );
    let mut others =
        BTreeMap::from_iter(connection.query(&sql).await?.into_iter().map(|[oid, name]| (oid, name)));
    let added = Vec::from_iter(
        tables.iter().filter(|table| table.is_logged && others.remove(&table.oid.to_string()).is_none()),
    );
    if has_slot && let Some(names) = super::some_of(added.iter().map(|table| &table.name)) {
        notices
            .warn("tables that join the publication", format!("earlier changes may be missing for {names}"));
    }
    let name = identifier(&options.publication);
    let statement = |verb: &str, table: &str| format!("ALTER PUBLICATION {name} {verb} TABLE ONLY {table};");
    let mut sql = String::from_iter(added.iter().map(|table| statement("ADD", &quoted(&table.name))));
    if has_slot && slots.len() == 1 {
        sql.extend(others.values().map(|table| statement("DROP", table)));
    }
    Ok(sql)
}

fn refused(options: &Options, cause: &str, remedy: &str) -> Fault {
    Fault::lasting(format!("the publication {} {cause}", identifier(&options.publication)), remedy)
}
