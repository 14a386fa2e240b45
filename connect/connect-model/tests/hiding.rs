//! `MaskField` and `ReplaceField` hide the fields that they name, or reject the record.

use serde_json::{Value as Json, json};

use crate::golden::Exact;
use crate::transforms::{outcome, record, single};

/// Puts a row into a record.
type Around = fn(Json) -> Json;

fn schema_of(value: &Json) -> Json {
    let field = |(name, value): (&String, &Json)| {
        let mut schema = schema_of(value);
        schema["field"] = name.as_str().into();
        schema
    };
    match value {
        Json::Object(members) => {
            json!({"type": "struct", "fields": Vec::from_iter(members.iter().map(field))})
        }
        Json::Array(items) => json!({"type": "array", "items": schema_of(&items[0])}),
        _ => json!({"type": "string", "optional": true}),
    }
}

/// With and without a schema.
fn inputs(value: &Json) -> [String; 2] {
    [format!("{} ~ {value}", schema_of(value)), value.to_string()]
}

#[test]
fn a_name_finds_nested_fields_and_both_rows_of_a_change_event() {
    let (plain, masked, bare) =
        (json!({"id": "1", "email": "a"}), json!({"id": "1", "email": ""}), json!({"id": "1"}));
    let update: Around = |row| json!({"op": "u", "before": row, "after": row});
    let cases: [(&str, Around); 7] = [
        ("email", |row| row),
        ("email", update),
        ("after.email", update),
        ("before.email,after.email", update),
        ("email", |row| json!({"op": "d", "before": row, "after": null})),
        ("order.buyer.email", |row| json!({"order": {"buyer": row, "email": "shop"}})),
        ("people.email", |row| json!({"people": [row, row]})),
    ];
    for (names, around) in cases {
        for input in inputs(&around(plain.clone())) {
            let hidden = |settings: &str| outcome(&mut single(&format!("{settings}={names}")), &input);
            assert_eq!(hidden("MaskField$Value fields"), Ok(around(masked.clone())), "{names} in {input}");
            assert_eq!(hidden("ReplaceField$Value exclude"), Ok(around(bare.clone())), "{names} in {input}");
        }
    }
}

#[test]
fn a_field_of_the_envelope_is_not_taken_for_a_column() {
    for input in inputs(&json!({"op": "c", "source": "db", "after": {"source": "web"}})) {
        let rest = outcome(&mut single("ReplaceField$Value exclude=source"), &input);
        assert_eq!(rest, Ok(json!({"op": "c", "after": {"source": "web"}})));
    }
}

#[test]
fn a_name_that_matches_nothing_rejects_the_record() {
    for settings in ["MaskField$Value fields", "ReplaceField$Value exclude"] {
        for names in ["emial", "Email", "email,phon", "e_mail", "city", "adress.city"] {
            for input in inputs(&json!({"email": "a", "phone": "1", "address": {"city": "b"}})) {
                let error = outcome(&mut single(&format!("{settings}={names}")), &input).unwrap_err();
                assert!(error.contains("should hide"), "{error}");
            }
        }
    }
}

#[test]
fn only_a_record_without_a_schema_may_omit_a_field() {
    let mut chain = single("MaskField$Value fields=email,ip");
    let mut warns = |input: &str| {
        chain.apply(&mut record(input, &mut Exact::new())).map(|verdict| verdict.warning.is_some()).ok()
    };
    let [typed, plain] = inputs(&json!({"id": "1"}));
    assert_eq!(warns(&typed), None);
    assert_eq!(warns(&plain), Some(true));
    assert_eq!(warns(r#"{"email":"a","ip":"b"}"#), Some(false));
    assert_eq!(warns(&plain), Some(false));
    assert_eq!(warns(r#"{"Email":"a"}"#), None);
    let mut chain = single("MaskField$Value fields=phone,phone2");
    assert_eq!(outcome(&mut chain, r#"{"phone":"1"}"#), Ok(json!({"phone": ""})));
}

#[test]
fn tombstones_and_heartbeats_have_nothing_to_hide() {
    let mut chain = single("MaskField$Value fields=email");
    let heartbeat = r#"{"type":"struct","name":"io.debezium.connector.common.Heartbeat","fields":[]} ~ {}"#;
    assert_eq!([heartbeat, "null"].map(|input| outcome(&mut chain, input)), [Ok(json!({})), Ok(Json::Null)]);
}
