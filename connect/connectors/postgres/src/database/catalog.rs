//! Tables, columns and types from the system catalog.

use connector::{Fault, Notices};
use postgres_connection::{Connection, malformed, number};

use super::routes::Selection;
use crate::relation::{Column, DataType, Oid, Relation, TableName, namesake};
use crate::settings::Options;
use crate::values::array_items;

/// How deeply domains and arrays may be nested.
const DEPTH_MAX: usize = 32;

pub(crate) struct Listed {
    pub(crate) oid: Oid,
    pub(crate) name: TableName,
    pub(crate) is_partitioned: bool,
    pub(crate) is_logged: bool,
}

/// The captured tables, in the order of `table.include.list`, and then by name.
pub(crate) async fn tables(connection: &mut Connection, options: &Options) -> Result<Vec<Listed>, Fault> {
    let sql = "SELECT c.oid, nspname, relname, relkind, relpersistence FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace \
        WHERE relkind IN ('r', 'p') AND nspname !~ '^pg_' AND nspname <> 'information_schema' ORDER BY 2, 3";
    let mut tables = Vec::new();
    for [oid, schema, table, kind, persistence] in connection.query(sql).await? {
        let name = TableName { schema: schema.into(), table: table.into() };
        if options.captures(&name)? {
            let rank = options.tables.included.position(&name.to_string())?;
            tables.push((
                rank,
                Listed {
                    oid: number(&oid)?,
                    name,
                    is_partitioned: kind == "p",
                    is_logged: persistence == "p",
                },
            ));
        }
        tokio::task::coop::consume_budget().await;
    }
    tables.sort_by_key(|(rank, _)| *rank);
    Ok(tables.into_iter().map(|(_, table)| table).collect())
}

/// `schema.table.column` for all columns of the tables.
pub(super) async fn column_paths(
    connection: &mut Connection,
    tables: &[Listed],
) -> Result<Vec<String>, Fault> {
    let oids = Vec::from_iter(tables.iter().map(|table| table.oid.to_string())).join(",");
    let sql = format!(
        "SELECT concat_ws('.', nspname, relname, attname) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid \
         JOIN pg_namespace n ON n.oid = relnamespace WHERE attrelid = ANY ('{{{oids}}}') AND attnum > 0 AND NOT attisdropped"
    );
    Ok(connection.query::<1>(&sql).await?.into_flattened())
}

pub(crate) async fn describe(
    connection: &mut Connection,
    table: &Listed,
    selection: &Selection,
) -> Result<Relation, Fault> {
    let mut columns = columns(connection, table.oid).await?;
    let withheld =
        columns.extract_if(.., |column| selection.withheld.contains(column.name.as_str())).collect();
    with_types(connection, Relation { oid: table.oid, name: table.name.clone(), columns, withheld }).await
}

/// Adds what the stream does not tell. The catalog can be newer than the stream, and can lack the table.
pub(crate) async fn complete(
    connection: &mut Connection,
    options: &Options,
    version: u32,
    notices: &Notices,
    mut relation: Relation,
) -> Result<Relation, Fault> {
    let mut present = columns(connection, relation.oid).await?;
    let is_unsent = |column: &Column| namesake(&relation.columns, column).is_none();
    if present.iter().any(is_unsent) {
        let names = Selection::of(connection, options, version, relation.oid).await?.withheld;
        relation.withheld = present
            .extract_if(.., |column| is_unsent(column) && names.contains(column.name.as_str()))
            .collect();
    }
    relation.complete(&present, notices);
    with_types(connection, relation).await
}

/// Without a primary key, the key is a unique index on plain columns.
async fn columns(connection: &mut Connection, table: Oid) -> Result<Vec<Column>, Fault> {
    let sql = format!(
        "SELECT attname, atttypid, atttypmod, attnotnull, pg_get_expr(adbin, adrelid), array_position(places, attnum), attgenerated, \
            attnum = ANY (places) AND NOT indimmediate \
         FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum) LEFT JOIN ( \
            SELECT (indkey::int2[])[0:indnkeyatts - 1] AS places, indimmediate FROM pg_index JOIN pg_class c ON c.oid = indexrelid \
            WHERE indrelid = {table} AND indisunique AND indisvalid AND indexprs IS NULL AND indpred IS NULL \
            ORDER BY NOT indisprimary, NOT indisreplident, relname LIMIT 1) k ON true \
         WHERE attrelid = {table} AND attnum > 0 AND NOT attisdropped ORDER BY attnum"
    );
    let column = |[name, type_oid, modifier, is_required, default, rank, generated, defers]: [String; 8]| {
        Ok(Column {
            name: name.into(),
            type_oid: number(&type_oid)?,
            data_type: DataType { modifier: number(&modifier)?, ..DataType::default() },
            is_required: is_required == "t",
            is_generated: !generated.is_empty(),
            default,
            key_rank: rank.parse().ok(),
            is_deferrable: defers == "t",
            ..Column::default()
        })
    };
    connection.query(&sql).await?.into_iter().map(column).collect()
}

/// Looks up the types of the columns.
pub(crate) async fn with_types(
    connection: &mut Connection,
    mut relation: Relation,
) -> Result<Relation, Fault> {
    let oids = Vec::from_iter(relation.columns.iter().map(|column| column.type_oid.to_string())).join(",");
    let sql = format!(
        "WITH RECURSIVE used(oid) AS (SELECT unnest('{{{oids}}}'::oid[]) \
            UNION SELECT greatest(typbasetype, typelem) FROM pg_type JOIN used USING (oid)) \
         SELECT oid, typname, CASE WHEN typinput = 'array_in'::regproc THEN 'a' ELSE typtype END, greatest(typbasetype, typelem), \
            CASE WHEN typname = 'money' AND typtype = 'b' THEN scale(0::money::numeric) ELSE typtypmod END, \
            ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder) \
         FROM pg_type t JOIN used USING (oid)"
    );
    let types = connection.query(&sql).await?;
    for column in &mut relation.columns {
        column.data_type = resolve(&types, &column.type_oid.to_string(), column.data_type.modifier, 0)?;
    }
    Ok(relation)
}

fn resolve(types: &[[String; 6]], oid: &str, modifier: i32, depth: usize) -> Result<DataType, Fault> {
    let Some([_, name, class, inner, own_modifier, labels]) =
        types.iter().find(|row| row[0] == oid && depth < DEPTH_MAX)
    else {
        // The type has been dropped, as migrations do with enums. Its values are kept.
        return Ok(DataType { name: "text".into(), modifier: -1, ..DataType::default() });
    };
    let mut found = DataType { modifier: modifier.max(number(own_modifier)?), ..DataType::default() };
    match class.as_str() {
        "d" => found = DataType { is_domain: true, ..resolve(types, inner, found.modifier, depth + 1)? },
        "a" => found.element = Some(Box::new(resolve(types, inner, modifier, depth + 1)?)),
        "e" => {
            let labels = array_items(labels, ',').ok_or_else(malformed)?;
            found.labels = Some(labels.into_iter().flatten().map(Into::into).collect());
        }
        "c" => {}
        _ => found.name = name.into(),
    }
    Ok(found)
}
