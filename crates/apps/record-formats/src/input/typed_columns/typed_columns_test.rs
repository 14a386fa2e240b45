//! Rows get the bytes of the JSON that they mean.

use registry_client::{Encoder, JsonStyle, SchemaChoice, SchemaType};
use schemas::Codec;

use super::row::{Cell, Content, Probe, Row};
use super::{Spelling, TypedColumns};

fn encoder(schema_type: SchemaType, text: &str) -> Encoder {
    Encoder::with_id(1, Codec::new(&schema_type, text, &[]).unwrap(), &SchemaChoice::default()).unwrap()
}

/// Each row has its cells between semicolons, and its JSON.
fn check(encoder: &Encoder, mut typed: TypedColumns, names: &str, rows: &[(&str, &str)]) -> TypedColumns {
    for (row, json) in rows {
        let cells = Vec::from_iter(names.split(';').zip(row.split(';')));
        let encoded = typed.encode(encoder, &cells, JsonStyle::Plain).unwrap();
        assert_eq!(encoded, encoder.encode(json, JsonStyle::Plain).unwrap(), "{row}");
    }
    typed
}

#[test]
fn a_cell_is_a_text_unless_its_column_has_needed_another_type() {
    let avro = encoder(
        SchemaType::Avro,
        r#"{"type":"record","name":"R","fields":[{"name":"text","type":["null","string"]},{"name":"Unit_price","type":["null","double"]},
        {"name":"n","type":"long","default":5},{"name":"day","type":["null",{"type":"int","logicalType":"date"}]},
        {"name":"money","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":3}}]}"#,
    );
    let typed = TypedColumns::new(Spelling { decimal_mark: Some(','), ..Spelling::default() });
    let rows = [
        (";;;;1.234", r#"{"text":"","Unit_price":null,"day":null,"money":1234}"#),
        (
            "1.234;7;-0;20261121;0,5",
            r#"{"text":"1.234","Unit_price":7,"n":0,"day":"2026-11-21","money":0.5}"#,
        ),
        (
            "007;2,5; 1.000 ;21.11.2026;1",
            r#"{"text":"007","Unit_price":2.5,"n":1000,"day":"2026-11-21","money":1}"#,
        ),
        (";; ;2026-11-21;2", r#"{"text":"","Unit_price":null,"day":"2026-11-21","money":2}"#),
    ];
    let typed = check(&avro, typed, "text;Unit price;n;day;money", &rows);
    let other_file = [("3;;4;x", r#"{"text":"x","Unit_price":4,"day":null,"money":3}"#)];
    check(&avro, typed, "money;day;Unit price;text", &other_file);

    let protobuf = encoder(
        SchemaType::Protobuf,
        r#"syntax = "proto3"; message M { bool on_sale = 2; oneof o { int32 a = 1; } }"#,
    );
    let rows = [("t;", r#"{"onSale":true}"#), (";0", r#"{"a":0}"#)];
    check(&protobuf, TypedColumns::default(), "on_sale;a", &rows);
}

#[test]
fn a_condition_of_a_json_schema_decides_each_empty_cell_anew() {
    let schema = r#"{"if":{"properties":{"kind":{"const":"n"}}},"then":{"properties":{"x":{"type":["null","number"]}}}}"#;
    let rows = [("n;", r#"{"kind":"n","x":null}"#), ("t;", r#"{"kind":"t","x":""}"#)];
    check(&encoder(SchemaType::Json, schema), TypedColumns::default(), "kind;x", &rows);
}

#[test]
fn one_pass_finds_all_rejected_cells_and_the_next_row_has_none() {
    let names = Vec::from_iter((0..1200).map(|at| format!("c{at}")));
    let types = [r#"["null","long"],"default":null"#, r#""long","default":1"#, r#""long""#];
    let fields = Vec::from_iter(
        names
            .iter()
            .zip(types.iter().cycle())
            .map(|(name, it)| format!(r#"{{"name":"{name}","type":{it}}}"#)),
    );
    let avro = encoder(
        SchemaType::Avro,
        &format!(r#"{{"type":"record","name":"R","fields":[{}]}}"#, fields.join(",")),
    );
    let texts = Vec::from_iter(names.iter().map(String::as_str).zip(["", "", "7"].into_iter().cycle()));
    let rejected = |typed: &mut TypedColumns| {
        let cells = texts.iter().enumerate().map(|(column, (field, text))| Cell {
            field,
            column,
            content: typed.columns[column].read(text, &Spelling::default()).unwrap(),
        });
        let row = Row {
            cells: cells.filter(|it| !matches!(it.content, Content::Missing)).collect(),
            json_bytes: 0,
        };
        let probe = Probe::new(&row);
        avro.codec().encode_from(&probe, JsonStyle::Plain, &mut Vec::new()).unwrap();
        probe.rejected().len()
    };
    let mut typed = TypedColumns::default();
    typed.lay_out(&avro, &texts, JsonStyle::Plain);
    assert_eq!(rejected(&mut typed), names.len());
    assert_eq!(typed.encode(&avro, &texts, JsonStyle::Plain).unwrap()[5..], [0, 2, 14].repeat(400));
    assert_eq!(rejected(&mut typed), 0);
}
