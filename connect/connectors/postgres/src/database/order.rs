//! The order in which a snapshot reads a table, so that it can continue after any row.

use connector::Fault;
use postgres_connection::{Connection, identifier, literal};

use super::catalog::Listed;
use super::routes::Selection;
use crate::relation::{Cell, Relation, quoted};

/// The primary key, or else the place of the rows in their file. The default has no columns, and cannot be continued.
#[derive(Default)]
pub(crate) struct Order {
    /// Changes whenever the same values would stand for another place.
    pub(crate) identity: String,
    /// The name of each column, and the cast that gives a literal its type and its collation.
    columns: Vec<[String; 2]>,
    pub(crate) is_key: bool,
    /// Whether a type, such as `citext`, can have its operators outside the search path.
    has_foreign_type: bool,
}

impl Order {
    pub(crate) async fn of(connection: &mut Connection, table: &Listed) -> Result<Self, Fault> {
        let oid = table.oid;
        let sql = format!(
            "SELECT attname, '::' || format_type(atttypid, atttypmod) \
                || coalesce(' COLLATE ' || nullif(attcollation, 0)::regcollation::text, ''), \
                (SELECT typnamespace <> 'pg_catalog'::regnamespace FROM pg_type t WHERE t.oid = atttypid) \
             FROM pg_constraint, unnest(conkey) WITH ORDINALITY k(number, rank), pg_attribute \
             WHERE conrelid = {oid} AND contype = 'p' AND attrelid = {oid} AND attnum = number ORDER BY rank"
        );
        let rows = connection.query::<3>(&sql).await?;
        let has_foreign_type = rows.iter().any(|[.., is_foreign]| is_foreign == "t");
        let columns = Vec::from_iter(rows.into_iter().map(|[name, cast, _]| [name, cast]));
        if !columns.is_empty() {
            return Ok(Self {
                identity: format!("{oid} {}", columns.as_flattened().join(" ")),
                columns,
                is_key: true,
                has_foreign_type,
            });
        }
        // `ctid` needs the right to read the whole table, and repeats in partitions.
        let sql = format!(
            "SELECT relfilenode FROM pg_class WHERE oid = {oid} AND relkind = 'r' AND has_table_privilege(oid, 'SELECT')"
        );
        Ok(connection.query(&sql).await?.pop().map_or_else(Self::default, |[file]| Self {
            identity: format!("{oid} in file {file}"),
            columns: vec![["ctid".into(), "::tid".into()]],
            ..Self::default()
        }))
    }

    /// The number of columns.
    pub(crate) fn width(&self) -> usize {
        self.columns.len()
    }

    /// The query for the rows after `last`, which can be empty. The columns of the order come first.
    pub(crate) fn select(
        &self,
        table: &Listed,
        selection: &Selection,
        wanted: &[&str],
        last: &[String],
    ) -> String {
        let own = Vec::from_iter(self.columns.iter().map(|[name, _]| name.as_str()));
        let all = own.iter().chain(wanted.iter().filter(|name| !own.contains(name)));
        let all = Vec::from_iter(all.map(|name| identifier(name)));
        let (order, only) = (all[..own.len()].join(", "), if table.is_partitioned { "" } else { "ONLY " });
        let mut sql = format!("SELECT {} FROM {only}{}", all.join(", "), quoted(&table.name));
        // `coalesce` hides a filter from the indexes, which would return the rows in another order.
        let filters = selection.filters.iter().map(|filter| format!("coalesce({filter}, false)"));
        let conditions =
            Vec::from_iter(filters.chain((!last.is_empty()).then(|| self.is_after(&order, last))));
        if !conditions.is_empty() {
            sql += &format!(" WHERE {}", conditions.join(" AND "));
        }
        if self.is_key {
            sql += &format!(" ORDER BY {order}");
        }
        sql
    }

    /// The query whether a row comes after `last`; `None` if the row does not tell.
    pub(crate) fn comparison(
        &self,
        relation: &Relation,
        row: &[Cell<'_>],
        last: &[String],
    ) -> Option<String> {
        let value = |[name, _]: &[String; 2]| match relation
            .columns
            .iter()
            .zip(row)
            .find(|(column, _)| column.name == name)?
        {
            (_, Cell::Text(text)) => Some((*text).to_owned()),
            _ => None,
        };
        let key: Vec<_> = self.columns.iter().map(value).collect::<Option<_>>()?;
        Some(format!("SELECT {}", self.is_after(&self.literals(&key), last)))
    }

    /// `record_gt` compares as `ORDER BY` does, without the names of operators, but it cannot seek in an index.
    fn is_after(&self, row: &str, last: &[String]) -> String {
        let last = self.literals(last);
        if self.has_foreign_type {
            format!("record_gt(ROW({row}), ROW({last}))")
        } else {
            format!("({row}) > ({last})")
        }
    }

    fn literals(&self, values: &[String]) -> String {
        Vec::from_iter(values.iter().zip(&self.columns).map(|(value, [_, cast])| literal(value) + cast))
            .join(", ")
    }
}
