//! What publications send of a table, and under which name.
//!
//! The view `pg_publication_tables` is not used: it locks all tables, so one migration would hold up the stream.

use std::collections::BTreeSet;

use connector::Fault;
use postgres_connection::{Connection, literal, malformed};

use crate::relation::Oid;
use crate::settings::{Options, SnapshotMode};
use crate::values::array_items;

/// The condition on `pg_class` for all tables that store rows of users.
pub(super) const ALL_TABLES: &str = "relkind = 'r' AND relpersistence <> 't' AND oid >= 16384";

/// The part of a table that the publication sends. The default is the whole table.
#[derive(Default)]
pub(crate) struct Selection {
    /// The columns that a column list leaves out, or that are generated and not published.
    pub(crate) withheld: BTreeSet<String>,
    /// Conditions of SQL, all of which a row has to meet.
    pub(crate) filters: BTreeSet<String>,
}

impl Selection {
    pub(crate) async fn of(
        connection: &mut Connection,
        options: &Options,
        version: u32,
        table: Oid,
    ) -> Result<Self, Fault> {
        if options.snapshot_mode == SnapshotMode::InitialOnly {
            return Ok(Self::default());
        }
        let family = format!(
            "oid = ANY (ARRAY(WITH RECURSIVE family(member) AS (SELECT {table}::oid UNION ALL SELECT inhrelid FROM family \
                JOIN pg_inherits ON inhparent = member JOIN pg_class c ON c.oid = inhrelid AND relispartition) TABLE family))"
        );
        let sql = format!(
            "{} SELECT withheld, CASE WHEN sender IN (SELECT above FROM lineage WHERE leaf = {table}) THEN '' \
                ELSE 'tableoid <> ' || leaf || ' OR ' END || pg_get_expr(row_filter, sender) FROM routes WHERE pubname = {}",
            with_routes(version, &family),
            literal(&options.publication)
        );
        let mut selection = Self::default();
        for [withheld, filter] in connection.query(&sql).await? {
            let names = array_items(&withheld, ',').ok_or_else(malformed)?;
            selection.withheld.extend(names.into_iter().flatten().map(String::from));
            selection.filters.extend((!filter.is_empty()).then_some(filter));
        }
        Ok(selection)
    }
}

/// The beginning of a query about the `tables`, which is a condition on `pg_class`. Each such table is a `leaf`.
///
/// - `lineage` has the leaf itself, and each table of which it is a partition, as `above`.
/// - `routes` has a row for each publication of the leaf. Changes have the name of the `sender`, whose `column_list`, `row_filter` and
///   `withheld` columns apply. `entry` is the row of the catalog that has put the leaf into the publication.
pub(super) fn with_routes(version: u32, tables: &str) -> String {
    let generated = if version >= 18 { "pubgencols" } else { "''" };
    // Before version 15, a publication has neither schemas, nor column lists, nor row filters.
    let stand_ins = if version >= 15 {
        ""
    } else {
        "pg_publication_namespace(oid, pnpubid, pnnspid) AS (SELECT 0::oid, 0::oid, 0::oid), pg_publication_rel AS NOT MATERIALIZED \
            (SELECT *, NULL::int2vector AS prattrs, NULL::pg_node_tree AS prqual FROM pg_catalog.pg_publication_rel),"
    };
    format!(
        "WITH RECURSIVE {stand_ins} lineage(leaf, is_logged, above, height) AS ( \
            SELECT oid, relpersistence = 'p', oid, 0 FROM pg_class WHERE {tables} \
            UNION ALL SELECT leaf, is_logged, inhparent, height + 1 FROM lineage \
                JOIN pg_inherits ON inhrelid = above JOIN pg_class c ON c.oid = above AND relispartition), \
         senders AS ( \
            SELECT DISTINCT ON (p.oid, leaf) p.*, leaf, CASE WHEN pubviaroot THEN above ELSE leaf END AS sender, \
                least(r.oid, n.oid, CASE WHEN puballtables THEN p.oid END) AS entry \
            FROM lineage JOIN pg_class c ON c.oid = above CROSS JOIN pg_publication p \
                LEFT JOIN pg_publication_rel r ON (prpubid, prrelid) = (p.oid, above) \
                LEFT JOIN pg_publication_namespace n ON (pnpubid, pnnspid) = (p.oid, relnamespace) \
            WHERE is_logged AND (puballtables OR coalesce(r.oid, n.oid) IS NOT NULL) ORDER BY p.oid, leaf, height DESC), \
         routes AS ( \
            SELECT s.*, prattrs AS column_list, CASE WHEN n.oid IS NULL THEN prqual END AS row_filter, \
                ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = sender AND attnum > 0 AND NOT attisdropped \
                    AND coalesce(attnum <> ALL (prattrs::int2[]), attgenerated NOT IN ('', {generated}))) AS withheld \
            FROM senders s JOIN pg_class c ON c.oid = sender \
                LEFT JOIN pg_publication_rel ON (prpubid, prrelid) = (s.oid, sender) \
                LEFT JOIN pg_publication_namespace n ON (pnpubid, pnnspid) = (s.oid, relnamespace))"
    )
}
