//! The rules for rows. The suite `connect-postgres` compares whole records with Debezium's.

use std::sync::Arc;

use connect_model::Value;
use connect_model::converters::JsonFormat;
use connector::Notices;

use super::{Events, Table};
use crate::pgoutput::Operation;
use crate::relation::Cell::{Null, Text, Unchanged};
use crate::relation::{Column, DataType, Relation, TableName};
use crate::settings::tests::options;

const LENIENT: &[(&str, &str)] = &[("event.converting.failure.handling.mode", "warn")];

fn orders(settings: &[(&str, &str)]) -> (Events, Table) {
    altered(settings, &Notices::default(), |_| {})
}

fn altered(settings: &[(&str, &str)], notices: &Notices, alter: impl Fn(&mut Relation)) -> (Events, Table) {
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
    let columns = vec![column("id", Some(0)), column("price", None)];
    let mut relation = Relation { name, columns, ..Relation::default() };
    alter(&mut relation);
    let table = Table::new(relation, &options, notices);
    (Events::new(options.clone(), options.pace, [0; 16]), table.unwrap())
}

#[test]
fn a_new_key_gives_a_delete_a_tombstone_and_an_insert() {
    let (mut events, mut table) = orders(&[]);
    for old in [Text("1"), Null] {
        events.change(&mut table, Operation::Update, Some(&[old, Null]), Some(&[Text("2"), Null])).unwrap();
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
    for (settings, row, is_ok) in
        [(LENIENT, ["1", "NaN"], true), (LENIENT, ["NaN", "1"], false), (&[], ["1", "NaN"], false)]
    {
        let (mut events, mut table) = orders(settings);
        assert_eq!(events.read(&mut table, &row.map(Text), "true").is_ok(), is_ok, "{settings:?} {row:?}");
    }
}

#[test]
fn an_unchanged_value_is_selected_again_unless_a_placeholder_is_set() {
    let strings = ("decimal.handling.mode", "string");
    for (settings, is_selected, placeholder) in [
        (&[strings][..], true, "__debezium_unavailable_value"),
        (&[strings, ("unavailable.value.placeholder", "gone")], false, "gone"),
    ] {
        let (events, table) = orders(settings);
        assert_eq!(events.options.reselection.includes(&table.relation.name, "price"), Ok(is_selected));
        let row = table.value(Some(&[Text("1"), Unchanged]), &events.options);
        assert_eq!(row, Ok(Value::Struct(vec!["1".into(), placeholder.into()])));
    }
}

#[test]
fn an_update_fails_if_the_replica_identity_lacks_the_key() {
    let key = ("message.key.columns", ".*:price");
    for (settings, operation, is_ok) in [
        (&[key][..], Operation::Update, false),
        (&[key], Operation::Insert, true),
        (&[], Operation::Update, true),
        (&[key, ("skipped.operations", "d")], Operation::Update, true),
        (&[key, ("event.processing.failure.handling.mode", "warn")], Operation::Update, true),
    ] {
        let (events, table) = orders(settings);
        let checked = table.check_update(operation, &events.options, &Notices::default());
        assert_eq!(checked.is_ok(), is_ok, "{settings:?}");
    }
}

#[test]
fn a_delete_without_its_key_fails_unless_it_is_skipped() {
    for (skipped, is_ok) in [("t", false), ("d", true)] {
        let (mut events, mut table) =
            orders(&[("message.key.columns", ".*:price"), ("skipped.operations", skipped)]);
        let old = [Text("1"), Null];
        events.change(&mut table, Operation::Update, Some(&old), Some(&[Text("2"), Text("5")])).unwrap();
        assert_eq!(events.change(&mut table, Operation::Delete, Some(&old), None).is_ok(), is_ok);
        assert_eq!(events.count(), 1);
    }
}

#[test]
fn a_mask_on_a_number_is_refused() {
    let options = options(&[("column.mask.with.3.chars", ".*price")]).unwrap();
    let fault = Table::new(orders(&[]).1.relation, &options, &Notices::default()).err().unwrap();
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
            ("column.include.list", ".*price"),
            ("decimal.handling.mode", decimals),
            ("milena.unavailable.as.null", as_null),
        ]);
        let row = table.value(Some(&[Text("1"), Unchanged]), &events.options);
        assert_eq!(row.ok(), price.map(|price| Value::Struct(vec![price])));
    }
}

#[test]
fn null_stays_null_in_a_column_with_a_default() {
    for (name, default, cell, drops) in [
        ("timestamp", "now()", Null, 0),
        ("int4", "7", Null, 0),
        ("timestamp", "now()", Text("294276-12-31"), 1),
    ] {
        let notices = Notices::default();
        let (mut events, mut table) = altered(LENIENT, &notices, |relation| {
            relation.columns[1].data_type.name = name.into();
            relation.columns[1].default = default.into();
        });
        let with_default = table.shape.envelope.clone();
        events.change(&mut table, Operation::Delete, Some(&[Text("1"), Null]), None).unwrap();
        assert_eq!(table.shape.envelope, with_default);
        events.read(&mut table, &[Text("1"), cell], "true").unwrap();
        assert_ne!(table.shape.envelope, with_default);
        let mut out = Vec::new();
        JsonFormat::default()
            .write(Some(&table.shape.envelope), &events.take()[2].value.value, &mut out)
            .unwrap();
        assert!(String::from_utf8(out).unwrap().contains(r#""price":null"#));
        assert_eq!(notices.dropped_count(), drops);
    }
}

#[test]
fn a_currency_with_more_digits_than_requested_gives_a_warning() {
    for (modifier, warnings) in [(2, 0), (3, 1)] {
        let notices = Notices::default();
        altered(&[("money.fraction.digits", "2")], &notices, |relation| {
            relation.columns[1].data_type =
                DataType { name: "money".into(), modifier, ..DataType::default() };
        });
        assert_eq!(notices.lines().len(), warnings);
    }
}

#[test]
fn an_update_to_zero_is_a_change_whether_the_old_value_is_null_or_unknown() {
    let old = [Text("1"), Null];
    let new = [Text("1"), Text("0")];
    for is_unknown in [false, true] {
        let (mut events, mut table) =
            altered(&[("skip.messages.without.change", "true")], &Notices::default(), |relation| {
                relation.columns[1].is_required = true;
                relation.columns[1].is_outside_identity = is_unknown;
                assert_eq!(relation.admits(Some(&old), Some(&new)), is_unknown);
                *relation = relation.clone().admitting(Some(&old), Some(&new));
            });
        events.change(&mut table, Operation::Update, Some(&old), Some(&new)).unwrap();
        let records = events.take();
        let Some(Value::Struct(before)) = records[0].value.field("before") else { panic!("no old row") };
        assert_eq!(before[1].is_null(), !is_unknown);
    }
}

#[test]
fn a_part_of_a_key_is_no_key() {
    let notices = Notices::default();
    let (mut events, mut table) = altered(&[], &notices, |relation| {
        relation.withheld.push(Column { key_rank: Some(1), ..Column::default() });
    });
    events.read(&mut table, &[Text("1"), Null], "true").unwrap();
    assert!(events.take()[0].key.value.is_null());
    assert_eq!(notices.lines().len(), 1);
}

#[test]
fn a_row_that_leaves_a_deferrable_key_does_not_delete_its_successor() {
    // The row at `from` moves to 2, and then a row moves from 2 to 3.
    for (from, xid, price, expected, is_doubtful) in [
        ("1", 1, "20", "dcc", false),
        ("1", 1, "10", "dcdc", true),
        ("1", 2, "10", "dcdc", false),
        ("2", 1, "10", "udc", false),
    ] {
        let (mut events, mut table) = altered(&[], &Notices::default(), |relation| {
            relation.columns[0].is_deferrable = true;
            relation.columns[1].is_outside_identity = false;
        });
        let mut doubts = Vec::new();
        for (xid, ids, price) in [(1_u32, [from, "2"], "10"), (xid, ["2", "3"], price)] {
            let [old, new] = ids.map(|id| [Text(id), Text(price)]);
            events.source.xid = Some(xid.into());
            doubts.push(table.leaves_doubtful_key(xid, Some(&old), Some(&new), &events.options).is_some());
            events.change(&mut table, Operation::Update, Some(&old), Some(&new)).unwrap();
        }
        let found =
            String::from_iter(events.take().iter().filter_map(|record| record.value.field("op")?.as_str()));
        assert_eq!((found.as_str(), doubts), (expected, vec![false, is_doubtful]));
    }
}
