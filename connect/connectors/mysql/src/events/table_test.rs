//! Values that Debezium changes fail the task, unless its key asks for that.

use change_events::TableName;
use connect_model::Value;
use connector::{Fault, Notices};

use super::Table;
use crate::catalog::Catalog;
use crate::settings::tests::options;
use crate::values::Cell;

const LENIENT: (&str, &str) = ("event.converting.failure.handling.mode", "warn");

fn row(declaration: &str, text: &str, settings: &[(&str, &str)]) -> Result<Value, Fault> {
    let mut definition =
        Catalog::definition(&format!("create table t (a {declaration}) charset utf8mb4")).unwrap();
    definition.columns[0].has_doubtful_labels = declaration.contains('?');
    let (name, options) = (TableName { schema: "d".into(), table: "t".into() }, options(settings));
    let mut table = Table::new(&name, definition, &options, &Notices::default())?;
    Ok(table.row(&[Cell::Text(text.into())], &options)?.after)
}

#[test]
fn a_value_that_would_change_fails_and_names_the_key_that_allows_it() {
    for (declaration, ordinary, harmed, (key, value), changed) in [
        (
            "bigint unsigned",
            "9223372036854775807",
            "18446744073709551615",
            ("bigint.unsigned.handling.mode", "long"),
            Value::Int64(-1),
        ),
        ("date", "2023-02-28", "0000-00-00", LENIENT, Value::Null),
        ("date not null", "2023-02-28", "2023-00-10", LENIENT, Value::Int32(0)),
        ("date", "2024-02-29", "2023-02-31", LENIENT, Value::Null),
        ("enum('?','ok')", "ok", "?", LENIENT, "?".into()),
    ] {
        assert!(row(declaration, ordinary, &[]).is_ok(), "{ordinary}");
        let remedy = row(declaration, harmed, &[]).unwrap_err().remedy.unwrap();
        assert!(remedy.contains(&format!("{key}={value}")), "{remedy}");
        assert_eq!(row(declaration, harmed, &[(key, value)]), Ok(Value::Struct(vec![changed])));
    }
}

#[test]
fn an_early_year_moves_only_on_request() {
    assert_eq!(row("date", "0070-01-02", &[]), Ok(Value::Struct(vec![Value::Int32(-693_959)])));
    assert_eq!(
        row("date", "0070-01-02", &[("enable.time.adjuster", "true")]),
        Ok(Value::Struct(vec![Value::Int32(1)]))
    );
}
