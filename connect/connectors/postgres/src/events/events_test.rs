//! The rules for rows. The suite `connect-postgres` compares whole records with Debezium's.

use std::sync::Arc;

use connect_model::Value;

use super::{Events, Table};
use crate::pgoutput::Operation;
use crate::relation::Cell::{Null, Text, Unchanged};
use crate::relation::{Column, DataType, Relation, TableName};
use crate::settings::tests::options;

fn orders(settings: &[(&str, &str)]) -> (Events, Table) {
    let column = |name: &str, key_rank: Option<usize>| Column {
        name: name.into(),
        data_type: DataType { name: "numeric".into(), modifier: -1, ..DataType::default() },
        is_required: key_rank.is_some(),
        key_rank,
        is_outside_identity: key_rank.is_none(),
        ..Column::default()
    };
    let name = TableName { schema: "../a".into(), table: "orders".into() };
    let options = Arc::new(options(settings).unwrap());
    let table = Table::new(
        Relation { oid: 1, name, columns: vec![column("id", Some(0)), column("price", None)] },
        &options,
    );
    (Events::new(options.clone(), options.pace, [0; 16]), table.unwrap())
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

#[test]
fn a_delete_without_its_key_fails_unless_it_is_skipped() {
    for (skipped, is_ok) in [("t", false), ("d", true)] {
        let (mut events, table) =
            orders(&[("message.key.columns", ".*:price"), ("skipped.operations", skipped)]);
        let old = [Text("1"), Null];
        events.change(&table, Operation::Update, Some(&old), Some(&[Text("2"), Text("5")])).unwrap();
        assert_eq!(events.change(&table, Operation::Delete, Some(&old), None).is_ok(), is_ok);
        assert_eq!(events.count(), 1);
    }
}

#[test]
fn a_mask_on_a_number_is_refused() {
    let options = options(&[("column.mask.with.3.chars", ".*price")]).unwrap();
    let fault = Table::new(orders(&[]).1.relation, &options).err().unwrap();
    assert_eq!(fault.cause, "../a.orders.price is not a string, and cannot be masked");
}

#[test]
fn a_placeholder_is_whole_and_becomes_null_only_on_request() {
    for (decimals, as_null, price) in [
        ("string", "true", Some(Value::from("__debezium_unavailable_value"))),
        ("precise", "true", Some(Value::Null)),
        ("precise", "false", None),
    ] {
        let (events, table) = orders(&[
            ("column.truncate.to.3.chars", ".*price"),
            ("column.exclude.list", ".*id"),
            ("decimal.handling.mode", decimals),
            ("milena.unavailable.as.null", as_null),
        ]);
        let row = table.value(Some(&[Text("1"), Unchanged]), &events.options);
        assert_eq!(row.ok(), price.map(|price| Value::Struct(vec![price])));
    }
}
