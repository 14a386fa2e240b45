//! The rules for rows. The suite `connect-postgres` compares whole records with Debezium's.

use std::sync::Arc;

use connect_model::Value;

use super::{Events, Table};
use crate::pgoutput::Operation;
use crate::relation::Cell::{Null, Text};
use crate::relation::{Column, DataType, Relation, TableName};
use crate::settings::tests::options;

fn orders(settings: &[(&str, &str)]) -> (Events, Table) {
    let column = |name: &str, key_rank: Option<usize>| Column {
        name: name.into(),
        data_type: DataType { name: "numeric".into(), modifier: -1, ..DataType::default() },
        is_required: key_rank.is_some(),
        key_rank,
        ..Column::default()
    };
    let name = TableName { schema: "../a".into(), table: "orders".into() };
    let options = Arc::new(options(settings).unwrap());
    let table = Table::new(
        Relation { oid: 1, name, columns: vec![column("id", Some(0)), column("price", None)] },
        &options,
    );
    (Events::new(options, [0; 16]), table.unwrap())
}

#[test]
fn a_new_key_gives_a_delete_a_tombstone_and_an_insert() {
    let (mut events, table) = orders(&[]);
    for old in [Text("1"), Null] {
        events.change(&table, Operation::Update, Some(&[old, Null]), Some(&[Text("2"), Null])).unwrap();
    }
    let records = events.take();
    let operations =
        Vec::from_iter(records.iter().map(|record| record.value.field("op").and_then(Value::as_str)));
    assert_eq!(operations, [Some("d"), None, Some("c"), Some("u")]);
    assert_eq!(records[0].headers[0].data, records[2].key);
    assert_eq!(records[0].topic, "shop..._a.orders");
}

#[test]
fn a_bad_value_becomes_null_only_where_that_is_allowed() {
    for (mode, row, is_ok) in
        [("warn", ["1", "NaN"], true), ("warn", ["NaN", "1"], false), ("fail", ["1", "NaN"], false)]
    {
        let (mut events, table) = orders(&[("event.converting.failure.handling.mode", mode)]);
        assert_eq!(events.read(&table, &row.map(Text), "true").is_ok(), is_ok, "{mode} {row:?}");
    }
}
