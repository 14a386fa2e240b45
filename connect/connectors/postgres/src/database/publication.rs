//! The publication, which selects the tables in the stream, and their replica identities.

use std::collections::BTreeSet;
use std::time::Duration;

use connector::Fault;
use postgres_connection::{Connection, identifier, literal};

use super::catalog::{self, Listed};
use super::{lock_limit, partitions};
use crate::settings::{Autocreate, Identity, Options, first_match};

/// All other users of a table wait behind an `ALTER TABLE` that waits for its lock.
const ALTER_WAIT_MAX: Duration = Duration::from_secs(2);

/// The server looks a publication up as of each change, so this must happen before the slot is created.
pub(crate) async fn prepare(connection: &mut Connection, options: &Options) -> Result<(), Fault> {
    let tables = catalog::tables(connection, options).await?;
    // Connectors that start together must not both create the publication.
    connection
        .execute(
            "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT pg_advisory_xact_lock(hashtext('milena-connect'))",
        )
        .await?;
    if let Some(sql) = statement(connection, options, &tables).await? {
        connection.execute(&sql).await.map_err(|fault| fault.about("publication.autocreate.mode"))?;
    }
    let sql = format!(
        "SELECT schemaname || '.' || tablename FROM pg_publication_tables WHERE pubname = {}",
        literal(&options.publication)
    );
    let published = BTreeSet::from_iter(connection.query(&sql).await?);
    for table in tables.iter().filter(|table| !published.contains(&[table.name.to_string()])) {
        if table.is_partitioned {
            partitions::check(connection, options, table, &published).await?;
        }
        tracing::warn!(table = ?table.name.to_string(), options.publication, "the publication has no changes under this name");
    }
    // A new publication that was refused above is not kept, so that corrected settings create it again.
    connection.execute("COMMIT").await?;
    for table in &tables {
        if let Some(identity) = first_match(&options.identities, &table.name.to_string())? {
            set_identity(connection, table, identity).await?;
        }
    }
    Ok(())
}

/// What makes the publication fit the settings.
async fn statement(
    connection: &mut Connection,
    options: &Options,
    tables: &[Listed],
) -> Result<Option<String>, Fault> {
    let name = identifier(&options.publication);
    let refused = |cause, remedy| Err(Fault::lasting(format!("the publication {name} {cause}"), remedy));
    let sql = format!(
        "SELECT puballtables, prrelid FROM pg_publication p LEFT JOIN pg_publication_rel ON prpubid = p.oid WHERE pubname = {}",
        literal(&options.publication)
    );
    let members = connection.query::<2>(&sql).await?;
    let logged = || tables.iter().filter(|table| table.is_logged);
    let list = Vec::from_iter(logged().map(|table| format!("ONLY {}", table.name.quoted()))).join(", ");
    let content = match (options.autocreate, members.first()) {
        (Autocreate::Filtered, Some([has_all, _])) if has_all == "t" => {
            return refused(
                "has all tables, and cannot be filtered",
                "set publication.autocreate.mode=all_tables",
            );
        }
        (Autocreate::Filtered, _) if list.is_empty() => {
            return refused("would have no table", "create the tables, or correct table.include.list");
        }
        (Autocreate::Filtered, Some(_)) => {
            let present = BTreeSet::from_iter(members.into_iter().map(|[_, oid]| oid));
            let differs = present != logged().map(|table| table.oid.to_string()).collect();
            return Ok(differs.then(|| format!("ALTER PUBLICATION {name} SET TABLE {list}")));
        }
        (_, Some(_)) => return Ok(None),
        (Autocreate::Disabled, None) => {
            return refused("does not exist", "create it, or change publication.autocreate.mode");
        }
        (Autocreate::Filtered, None) => format!("FOR TABLE {list}"),
        (Autocreate::AllTables, None) => "FOR ALL TABLES".into(),
        (Autocreate::NoTables, None) => String::new(),
    };
    Ok(Some(format!(
        "CREATE PUBLICATION {name} {content} WITH (publish_via_partition_root = {})",
        options.publishes_roots
    )))
}

/// `ALTER TABLE` locks the table, so it runs only for a difference.
async fn set_identity(connection: &mut Connection, table: &Listed, identity: &Identity) -> Result<(), Fault> {
    let sql = format!(
        "SELECT upper(t.relreplident::text), i.relname FROM pg_class t LEFT JOIN pg_index ON indrelid = t.oid AND indisreplident \
         LEFT JOIN pg_class i ON i.oid = indexrelid WHERE t.oid = {}",
        table.oid
    );
    let clause = match (identity, connection.query(&sql).await?.pop()) {
        (Identity::Word(word), Some([letter, _])) if !word.starts_with(&letter) => (*word).to_owned(),
        (Identity::Index(name), Some([_, index])) if *name != index => {
            format!("USING INDEX {}", identifier(name))
        }
        _ => return Ok(()),
    };
    let [before] = connection.row("SELECT current_setting('lock_timeout')").await?;
    let (limit, name, before) = (lock_limit(ALTER_WAIT_MAX), table.name.quoted(), literal(&before));
    let sql = format!("{limit}; ALTER TABLE {name} REPLICA IDENTITY {clause}; SET lock_timeout = {before}");
    connection
        .execute(&sql)
        .await
        .map_err(|fault| fault.about(format!("the replica identity of {}", table.name)))
}
