//! `MaskField` and `ReplaceField` hide the fields that they name, or reject the record.

use connect_model::transforms::Chain;
use serde_json::{Value as Json, json};

use crate::golden::{Exact, config};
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
fn a_name_of_the_envelope_also_hides_the_column() {
    let row = json!({"id": "1", "source": "web"});
    for input in inputs(&json!({"op": "u", "source": "db", "before": row, "after": row})) {
        let rest = outcome(&mut single("ReplaceField$Value exclude=source"), &input);
        assert_eq!(rest, Ok(json!({"op": "u", "before": {"id": "1"}, "after": {"id": "1"}})));
    }
}

#[test]
fn a_name_that_matches_nothing_rejects_the_record() {
    for settings in ["MaskField$Value fields", "ReplaceField$Value exclude"] {
        for names in ["emial", "Email", "email,phon", "e_mail", "city", "adress.city", "ssn"] {
            for input in inputs(&json!({"email": "a", "phone": "1", "address": {"city": "b"}})) {
                let error = outcome(&mut single(&format!("{settings}={names}")), &input).unwrap_err();
                assert!(error.contains("should hide"), "{error}");
            }
        }
    }
}

#[test]
fn a_record_without_a_schema_may_omit_a_field_that_has_matched() {
    let passes = |chain: &mut Chain, input: &str| {
        chain.apply(&mut record(input, &mut Exact::new())).map(drop).map_err(|error| error.is_unmatched)
    };
    let [mut chain, mut later] = [(); 2].map(|()| single("MaskField$Value fields=email,ip"));
    let [typed, plain] = inputs(&json!({"id": "1", "shop": {"email": "a"}, "email2": "b"}));
    assert_eq!(passes(&mut chain, &plain), Err(true));
    assert_eq!(passes(&mut chain, r#"{"email":"a"}"#), Err(true));
    assert_eq!(passes(&mut chain, r#"{"ip":"b"}"#), Ok(()));
    assert_eq!(passes(&mut chain, &plain), Ok(()));
    assert_eq!([&typed, r#"{"Email":"a"}"#].map(|input| passes(&mut chain, input)), [Err(false); 2]);

    let matches = chain.take_matches();
    assert_eq!(matches, ["t.email", "t.ip"]);
    later.recall_matches(&|id| matches.iter().any(|known| known == id));
    assert_eq!(passes(&mut later, &plain), Ok(()));
}

#[test]
fn a_mask_whose_predicate_matches_no_topic_of_the_sink_is_rejected() {
    let mask = "transforms.m.type=MaskField$Value transforms.m.fields=email transforms.m.predicate=p \
                predicates=p predicates.p.type=TopicNameMatches";
    let router = "transforms.r.type=RegexRouter transforms.r.regex=.* transforms.r.replacement=other";
    for (settings, is_valid) in [
        ("transforms=m predicates.p.pattern=peo.*".to_owned(), true),
        ("transforms=m predicates.p.pattern=other".to_owned(), false),
        ("transforms=m predicates.p.pattern=other transforms.m.negate=true".to_owned(), true),
        (format!("transforms=r,m predicates.p.pattern=other {router}"), true),
        (format!("transforms=m,r predicates.p.pattern=other {router}"), false),
    ] {
        let mut chain = Chain::new(&config(&format!("{mask} {settings}"))).unwrap();
        assert_eq!(chain.check_topics(&["orders".into(), "people".into()]).is_ok(), is_valid, "{settings}");
    }
}

#[test]
fn tombstones_and_heartbeats_have_nothing_to_hide() {
    let mut chain = single("MaskField$Value fields=email");
    let heartbeat = r#"{"type":"struct","name":"io.debezium.connector.common.Heartbeat","fields":[]} ~ {}"#;
    assert_eq!([heartbeat, "null"].map(|input| outcome(&mut chain, input)), [Ok(json!({})), Ok(Json::Null)]);
}
