//! The suite `connect-mysql` compares all types with Debezium and with the servers. These are the cells that need no server.

use connect_model::Value;
use mysql_common::constants::ColumnType::{self, *};
use mysql_connection::Fields;

use super::{Cell, Charset, Wire};
use crate::catalog::{Catalog, Column};
use crate::settings::tests::options;

fn column(declaration: &str) -> Column {
    Catalog::definition(&format!("create table t (a {declaration}) charset utf8mb4"))
        .unwrap()
        .columns
        .remove(0)
}

fn decoded(declaration: &str, kind: ColumnType, details: &[u8], bytes: &[u8]) -> Option<String> {
    let wire = [Wire::of((kind, details.into()), &column(declaration), Charset::named("").unwrap())?];
    Wire::row(&wire, &mut Fields(&[&[0], bytes].concat())).map(|cells| format!("{:?}", cells[0]))
}

#[test]
fn the_cells_that_the_library_misreads_are_right() {
    for (declaration, kind, details, bytes, wanted) in [
        ("time(2)", MYSQL_TYPE_TIME2, &[2][..], &[0x7f, 0xff, 0xfe, 0xce][..], r#"Text("-00:00:01.50")"#),
        ("year", MYSQL_TYPE_YEAR, &[], &[0], "Integer(0)"),
        ("timestamp", MYSQL_TYPE_TIMESTAMP2, &[0], &[0xff; 4], r#"Text("2106-02-07 06:28:15")"#),
        ("mediumint", MYSQL_TYPE_INT24, &[], &[0xff; 3], "Integer(-1)"),
        ("binary(3)", MYSQL_TYPE_STRING, &[254, 3], &[1, 7], "Bytes([7, 0, 0])"),
    ] {
        assert_eq!(decoded(declaration, kind, details, bytes).as_deref(), Some(wanted));
    }
}

#[test]
fn another_type_a_short_row_and_an_unknown_label_give_no_cell() {
    assert_eq!(decoded("bigint", MYSQL_TYPE_LONG, &[], &[0; 4]), None);
    assert_eq!(decoded("text", MYSQL_TYPE_BLOB, &[4], &[0xff; 5]), None);
    assert_eq!(decoded("enum('a')", MYSQL_TYPE_ENUM, &[247, 1], &[2]), None);
}

#[test]
fn a_value_arrives_unchanged_or_not_at_all() {
    let value = |mode, declaration, text: &str| {
        let options = options(&[("time.precision.mode", mode), ("decimal.handling.mode", "string")]);
        options.modes.mapping(&column(declaration)).unwrap().0.value(&Cell::Text(text.into()))
    };
    assert_eq!(value("microseconds", "time", "-838:59:59.5"), Some(Value::Int64(-3_020_399_500_000)));
    assert_eq!(value("connect", "time", "25:00:00"), None);
    assert_eq!(value("connect", "date", "2023-02-29"), None);
    assert_eq!(value("connect", "date", "0001-01-01"), Some(Value::Date(-719_162)));
    assert_eq!(value("connect", "decimal(5,2) zerofill", "000.50"), Some("0.50".into()));
}
