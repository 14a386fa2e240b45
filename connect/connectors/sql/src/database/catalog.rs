//! The tables and the columns that a database has.

use super::{Error, Session};
use crate::dialect::Dialect;

/// A column of a table.
pub(crate) struct Declared {
    pub(crate) name: String,
    /// In lower case, such as `timestamp with time zone[]`.
    pub(crate) type_name: String,
    pub(crate) is_required: bool,
    /// Whether the database counts its values up.
    pub(crate) is_serial: bool,
    /// Whether the database computes it of other columns, and so takes no value.
    pub(crate) is_computed: bool,
}

impl Session {
    /// Empty if the table is missing.
    pub(crate) async fn columns(&mut self, path: &[String]) -> Result<Vec<Declared>, Error> {
        let dialect = self.dialect;
        let mut parts = Vec::from_iter(path.iter().map(|part| dialect.text(part)));
        let table = parts.pop().unwrap_or_default();
        let query = match dialect {
            Dialect::Postgres => format!(
                "SELECT attname, format_type(coalesce(nullif(typbasetype, 0), atttypid), NULL), attnotnull,
                    attidentity <> '' OR pg_get_expr(adbin, adrelid) LIKE 'nextval(%', attgenerated <> ''
                FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
                    LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
                WHERE attrelid = to_regclass({}) AND attnum > 0 ORDER BY attnum",
                dialect.text(&dialect.path(path))
            ),
            Dialect::MySql => format!(
                "SELECT column_name, data_type, is_nullable = 'NO', extra LIKE '%auto_increment%',
                    generation_expression <> ''
                FROM information_schema.columns WHERE table_schema = {} AND table_name = {table}
                ORDER BY ordinal_position",
                parts.pop().as_deref().unwrap_or("DATABASE()")
            ),
            Dialect::Sqlite => format!(
                "SELECT name, type, `notnull` OR is_rowid, is_rowid, hidden > 1 FROM
                (SELECT *, pk AND type LIKE 'integer' AND max(pk) OVER () = 1 AS is_rowid FROM pragma_table_xinfo({table}))"
            ),
        };
        let column = |[name, type_name, flags @ ..]: [String; 5]| {
            let [is_required, is_serial, is_computed] = flags.map(|flag| flag == "t" || flag == "1");
            Declared { name, type_name: type_name.to_lowercase(), is_required, is_serial, is_computed }
        };
        Ok(self.query(&query).await?.into_iter().map(column).collect())
    }

    /// Catalog, schema, name and JDBC's type of all tables of users, in order. The patterns are those of `LIKE`. A database of
    /// MySQL is both catalog and schema.
    pub(crate) async fn tables(&mut self, catalogs: &str, schemas: &str) -> Result<Vec<[String; 4]>, Error> {
        let all = self.dialect.pick([
            "SELECT current_database() c, nspname s, relname n, CASE relkind WHEN 'r' THEN 'TABLE' WHEN 'v' THEN 'VIEW'
                WHEN 'p' THEN 'PARTITIONED TABLE' WHEN 'm' THEN 'MATERIALIZED VIEW' WHEN 'f' THEN 'FOREIGN TABLE' END k
            FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname !~ '^(pg_|information_schema$)'",
            "SELECT table_schema c, table_schema s, table_name n,
                CASE table_type WHEN 'VIEW' THEN 'VIEW' WHEN 'SEQUENCE' THEN NULL ELSE 'TABLE' END k
            FROM information_schema.tables
            WHERE table_schema NOT IN ('information_schema', 'mysql', 'performance_schema', 'sys')",
            "SELECT 'main' c, 'main' s, name n, upper(type) k FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*'",
        ]);
        let [catalogs, schemas] = [catalogs, schemas].map(|pattern| self.dialect.text(pattern));
        self.query(&format!("SELECT * FROM ({all}) t WHERE c LIKE {catalogs} AND s LIKE {schemas} AND k IS NOT NULL ORDER BY s, n")).await
    }
}
