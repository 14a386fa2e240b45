//! The records in the topic of schema changes: DDL, and the definitions after it.

use change_events::values::{optional, structure};
use change_events::{Origin, TableName, now_us};
use connect_model::Type::{Boolean, Int32, Int64, String};
use connect_model::{Schema, Value};
use connector::Fault;

use super::{Events, source};
use crate::catalog::{Catalog, Column, Definition, Literal, Statement};
use crate::history::Entry;
use crate::settings::Options;

/// The numbers of `java.sql.Types`. Other types are `OTHER`.
const JDBC_TYPES: [(i32, &str); 15] = [
    (-7, "bit"),
    (5, "tinyint smallint boolean"),
    (4, "mediumint int year"),
    (-5, "bigint"),
    (6, "float"),
    (8, "double"),
    (3, "decimal"),
    (91, "date"),
    (92, "time"),
    (93, "datetime"),
    (2014, "timestamp"),
    (1, "char enum set"),
    (12, "varchar tinytext text mediumtext longtext"),
    (-2, "binary"),
    (2004, "tinyblob blob mediumblob longblob"),
];

pub(crate) struct SchemaChanges([Schema; 2]);

impl SchemaChanges {
    pub(crate) fn new(connector: &str) -> Self {
        let texts = || Schema::array(String).optional();
        let column = [
            ("name", String.into()),
            ("jdbcType", Int32.into()),
            ("nativeType", optional(Int32)),
            ("typeName", String.into()),
            ("typeExpression", optional(String)),
            ("charsetName", optional(String)),
            ("length", optional(Int32)),
            ("scale", optional(Int32)),
            ("position", Int32.into()),
            ("optional", optional(Boolean)),
            ("autoIncremented", optional(Boolean)),
            ("generated", optional(Boolean)),
            ("comment", optional(String)),
            ("defaultValueExpression", optional(String)),
            ("enumValues", texts()),
        ];
        let columns = Schema::array(structure("io.debezium.connector.schema.Column", column));
        let table = [
            ("defaultCharsetName", optional(String)),
            ("primaryKeyColumnNames", texts()),
            ("columns", columns),
            ("comment", optional(String)),
        ];
        let change = [
            ("type", String.into()),
            ("id", String.into()),
            ("table", structure("io.debezium.connector.schema.Table", table).optional()),
        ];
        let value = [
            ("source", source::schema(connector)),
            ("ts_ms", Int64.into()),
            ("databaseName", optional(String)),
            ("schemaName", optional(String)),
            ("ddl", optional(String)),
            ("tableChanges", Schema::array(structure("io.debezium.connector.schema.Change", change))),
        ];
        let name = |role: &str| format!("io.debezium.connector.{connector}.SchemaChange{role}");
        Self([structure(&name("Key"), [("databaseName", String)]), structure(&name("Value"), value)])
    }

    /// Adds a record for each table of the statement, or one for its database. `catalog` has applied the statement.
    pub(crate) fn add(
        &self,
        events: &mut Events,
        entry: &Entry,
        statement: &Statement,
        catalog: &Catalog,
        options: &Options,
    ) -> Result<(), Fault> {
        let mut emit = |name: &TableName, changes: Vec<Value>| {
            let (source, database) = (
                events.source.value(name, entry.is_snapshot.then_some("true")),
                Value::from(name.schema.clone()),
            );
            let value = vec![
                source,
                (now_us() / 1000).into(),
                database.clone(),
                Value::Null,
                entry.ddl.as_str().into(),
                Value::Array(changes),
            ];
            let headers = events.headers().to_vec();
            let record = events.plain(options.prefix.clone(), &self.0, database, value);
            (record.partition, record.headers) = (Some(0), headers);
        };
        if !options.has_schema_changes {
            return Ok(());
        }
        for (name, kind) in statement.tables() {
            let name = catalog.key(name);
            if options.describes(&name)? {
                let (id, table) =
                    (format!("\"{}\".\"{}\"", name.schema, name.table), catalog.get(&name).map(table));
                emit(&name, vec![Value::Struct(vec![kind.into(), id.into(), table.into()])]);
            }
        }
        match statement.database() {
            Some(name) if options.captures_database(name)? => {
                emit(&TableName { schema: name.into(), ..TableName::default() }, Vec::new())
            }
            _ => {}
        }
        Ok(())
    }
}

fn table(definition: &Definition) -> Value {
    let key = definition.key().into_iter().map(|at| definition.columns[at].name.as_str().into());
    let columns = (1..).zip(&definition.columns).map(|(position, own)| column(position, own));
    Value::Struct(vec![
        definition.charset.as_str().into(),
        Value::Array(key.collect()),
        Value::Array(columns.collect()),
        Value::Null,
    ])
}

fn column(position: i32, column: &Column) -> Value {
    let jdbc = JDBC_TYPES.iter().find(|(_, names)| names.split(' ').any(|name| name == column.kind));
    let name = Value::from(format!(
        "{}{}",
        column.kind.to_uppercase(),
        if column.is_unsigned { " UNSIGNED" } else { "" }
    ));
    let default = match &column.default {
        Some(Literal::Text(text)) => Some(text.as_str()),
        Some(Literal::Now) => Some("1970-01-01 00:00:00"),
        Some(Literal::Bytes(_)) | None => None,
    };
    let labels =
        Vec::from_iter(column.labels.iter().map(|label| format!("'{}'", label.replace('\'', "''")).into()));
    Value::Struct(vec![
        column.name.as_str().into(),
        jdbc.map_or(if column.kind == "varbinary" { -3 } else { 1111 }, |(number, _)| *number).into(),
        Value::Null,
        name.clone(),
        name,
        Some(column.charset.as_str()).filter(|charset| !charset.is_empty()).into(),
        column.length.map(u32::cast_signed).into(),
        column.scale.map(u32::cast_signed).into(),
        position.into(),
        (!column.is_required).into(),
        column.is_counter.into(),
        (column.is_generated || column.is_counter).into(),
        Value::Null,
        default.into(),
        (!labels.is_empty()).then_some(Value::Array(labels)).into(),
    ])
}
