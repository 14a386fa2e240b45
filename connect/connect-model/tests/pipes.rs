//! The steps of pipes, and the masks that they share with the sources of changes.

use std::collections::BTreeMap;

use bytes::Bytes;
use connect_model::settings::{Config, Settings};
use connect_model::transforms::pipe::{Headers, Input, Pipe, Stop, Written};
use connect_model::transforms::{Chain, Mask, SaltedHash};
use connect_model::{Schema, Text, Value};
use serde_json::{Value as Json, json};

type Record = [Option<String>; 2];

const SECRET: (&str, &str) = ("hash.secret", "pepper-and-salt");

fn try_pipe(settings: &[(&str, &str)]) -> Result<Pipe, String> {
    let pairs = settings.iter().chain(&[("to", "out")]).map(|(key, value)| ((*key).into(), (*value).into()));
    let config = Config::from_iter(pairs);
    let read = Settings::read(&[Pipe::KEYS, Chain::KEYS].concat(), &config);
    read.and_then(|settings| Pipe::new("in", &settings, &config)).map_err(|problems| problems.to_string())
}

fn pipe(settings: &[(&str, &str)]) -> Pipe {
    try_pipe(settings).unwrap()
}

/// The outputs of a record, with the tombstone that a task would add. An empty text is null.
fn pass_with(pipe: &mut Pipe, key: &str, value: &str, headers: &Headers) -> Result<Vec<Record>, Stop> {
    let [key, value] = [key, value].map(|text| (!text.is_empty()).then(|| Bytes::from(text.to_owned())));
    let mut outputs = Vec::new();
    for value in [value.as_ref(), None] {
        let input = Input { partition: 0, offset: 0, timestamp_ms: None, key: key.as_ref(), value, headers };
        let Some(output) = pipe.apply(input, [None, None])? else { break };
        outputs.push([(output.key, input.key), (output.value, value)].map(|part| match part {
            (Written::Same, bytes) => bytes.map(|it| String::from_utf8(it.to_vec()).unwrap()),
            (Written::Bytes(bytes), _) => bytes.map(|it| String::from_utf8(it.to_vec()).unwrap()),
            (Written::Registered(_), _) => unreachable!("nothing was decoded"),
        }));
        if !output.needs_tombstone {
            break;
        }
    }
    Ok(outputs)
}

fn pass(pipe: &mut Pipe, key: &str, value: &str) -> Result<Vec<Record>, Stop> {
    pass_with(pipe, key, value, &Vec::new())
}

fn value(pipe: &mut Pipe, input: &str) -> String {
    pass(pipe, "", input).unwrap().remove(0)[1].clone().unwrap()
}

fn parsed(text: &Option<String>) -> Json {
    text.as_ref().map_or(Json::Null, |text| serde_json::from_str(text).unwrap())
}

fn is_unsafe(result: Result<Vec<Record>, Stop>, words: &str) -> bool {
    matches!(result, Err(Stop::Unsafe { cause, .. }) if cause.contains(words))
}

fn is_bad(result: Result<Vec<Record>, Stop>, words: &str) -> bool {
    matches!(result, Err(Stop::Bad(error)) if error.to_string().contains(words))
}

fn hash(text: &str) -> String {
    let mut value = text.into();
    Mask::Hash(SaltedHash::new("SHA-256", SECRET.1).unwrap()).apply(&mut value).unwrap();
    value.as_str().unwrap().to_owned()
}

/// A record with an embedded schema, whose fields are `NAME:TYPE` and optional.
fn typed(fields: &[&str], payload: Json) -> String {
    let field = |text: &&str| {
        text.split_once(':').map(|(name, kind)| json!({"field": name, "type": kind, "optional": true}))
    };
    json!({"schema": {"type": "struct", "fields": Json::from_iter(fields.iter().map(field))}, "payload": payload}).to_string()
}

#[test]
fn members_that_no_step_changes_keep_their_order_and_their_text() {
    let mut pipe =
        pipe(&[("where", "value.total > 10.0"), ("mask", "who.email,items.pin"), ("drop", "card")]);
    let input = r#"{"z":1e3, "total":10.50,"who":{"n":"\u00e9","email":"a@b.c"},"card":{"n":1},"items":[{"pin":7,"p":0.10},{}],"big":12345678901234567890123}"#;
    let output = r#"{"z":1e3, "total":10.50,"who":{"n":"\u00e9","email":"****"},"items":[{"pin":0,"p":0.10},{}],"big":12345678901234567890123}"#;
    assert_eq!(value(&mut pipe, input), output);
    assert_eq!(pass(&mut pipe, "k", r#"{"total":3}"#), Ok(Vec::new()));
    assert_eq!(pass(&mut pipe, "k", ""), Ok(vec![[Some("k".into()), None]]));
}

#[test]
fn no_way_of_writing_a_member_escapes_its_mask() {
    let mut pipe = pipe(&[("where", "size(value) > 0"), ("mask", "who.email")]);
    for input in [
        r#"{"who":{"email":"SECRET"}}"#,
        r#"{"who":{"em\u0061il":"SECRET"}}"#,
        r#"{"who":{"email":"SECRET","email":"SECRET"},"who":{"email":"SECRET"}}"#,
        r#"{"who":{"email":"SECRET"},"who":{}}"#,
        r#"{"who.email":"SECRET"}"#,
        r#"{"who":[[{"email":"SECRET"}],{"email":["SECRET"]},{"email":{"at":"SECRET"}}]}"#,
        "\u{feff} { \"who\" : { \"email\" : \"SECRET\" } } ",
        r#"{"payload":{"who":{"email":"SECRET"}},"schema":null}"#,
        r#"{"op":"u","before":{"who":{"email":"SECRET"}},"after":{"who":{"email":"SECRET"}}}"#,
    ] {
        assert!(!value(&mut pipe, input).contains("SECRET"), "{input}");
    }
    for (input, words) in [
        (r#"{"who":{"E-Mail":"SECRET"}}"#, "it has E-Mail"),
        (r#"{"Who":{"email":"SECRET"}}"#, "it has Who.email"),
        (r#"{"data":[{"who":{"email":"SECRET"}}]}"#, "it has data.who.email"),
        (r#"{"who_email":"SECRET"}"#, "it has who_email"),
        (r#"{"who":"{\"email\":\"SECRET\"}"}"#, "inside a string"),
        (r#"{"who":{"email":"SECRET"}} x"#, "not a JSON object"),
        (r#"[{"who":{"email":"SECRET"}}]"#, "not a JSON object"),
        (r#"{"schema":{"type":"int8"},"payload":{"who":{"email":"SECRET"}}}"#, "not a valid int8"),
    ] {
        assert!(is_bad(pass(&mut pipe, "", input), words), "{input}");
    }
}

#[test]
fn nothing_passes_until_a_path_has_matched_and_later_tasks_know_that_it_has() {
    let (mut first, mut second) = (pipe(&[("drop", "card")]), pipe(&[("drop", "card")]));
    assert!(is_unsafe(pass(&mut first, "", r#"{"id":1}"#), "no record has the field card"));
    assert_eq!(value(&mut first, r#"{"id":2,"card":"x"}"#), r#"{"id":2}"#);
    let facts: Vec<Text> = first.take_facts();
    second.recall(&|id| facts.iter().any(|fact| fact == id));
    assert_eq!(value(&mut second, r#"{"id":1}"#), r#"{"id":1}"#);
    assert_eq!(value(&mut pipe(&[("drop", "card?")]), r#"{"id":1}"#), r#"{"id":1}"#);
}

#[test]
fn a_schema_may_lack_a_hidden_field_but_not_rename_it() {
    let (mut pipe, old) =
        (pipe(&[("mask", "email"), ("set.n", "1")]), typed(&["id:int32"], json!({"id": 1})));
    assert!(is_unsafe(pass(&mut pipe, "", &old), "the schema has no field email"));
    assert!(
        value(&mut pipe, &typed(&["id:int32", "email:string"], json!({"email": "a@b.c"}))).contains("****")
    );
    assert!(pass(&mut pipe, "", &old).is_ok());
    assert!(is_unsafe(
        pass(&mut pipe, "", &typed(&["id:int32", "mail:string"], json!({}))),
        "no field email"
    ));
    let text = typed(&["who:string"], json!({"who": "{\"email\":1}"}));
    assert!(is_unsafe(pass(&mut self::pipe(&[("mask", "who.email?")]), "", &text), "not a plain record"));
}

#[test]
fn a_key_does_not_show_a_hidden_field() {
    let (row, key) = (r#"{"email":"a@b.c"}"#, r#"{"email":"a@b.c"}"#);
    for step in ["mask", "drop"] {
        assert!(is_unsafe(pass(&mut pipe(&[(step, "email")]), key, row), "the key has it"));
        assert!(is_unsafe(pass(&mut pipe(&[(step, "email")]), key, ""), "the key has it"));
    }
    let hashed = Some(format!(r#"{{"email":"{}"}}"#, hash("a@b.c")));
    let mut hashing = pipe(&[("hash", "email"), SECRET]);
    assert_eq!(pass(&mut hashing, key, row), Ok(vec![[hashed.clone(), hashed.clone()]]));
    assert_eq!(pass(&mut hashing, key, ""), Ok(vec![[hashed, None]]));

    for key in ["a@b.c", "A@B.c", "user:a@b.c", r#"{"login":"a@b.c"}"#] {
        let mut masking = pipe(&[("mask", "email")]);
        assert!(is_unsafe(pass(&mut masking, key, row), "shows its value"), "{key}");
        assert!(is_unsafe(pass(&mut masking, key, ""), "shows its value"), "{key}");
    }
    let binary = pass(&mut pipe(&[("mask", "id")]), "\0\0\0\0\0\0\0\x11", r#"{"id":17}"#);
    let header =
        pass_with(&mut pipe(&[("mask", "email")]), "", row, &vec![("to".into(), Some("a@b.c".into()))]);
    assert!(is_unsafe(binary, "shows its value") && is_unsafe(header, "shows its value"));
    let with = |keys| {
        pass(&mut pipe(&[("mask", "email"), ("key", keys), SECRET]), "a@b.c", row).unwrap()[0][0].clone()
    };
    assert_eq!([with("keep"), with("hash")], [Some("a@b.c".into()), Some(hash("a@b.c"))]);
}

#[test]
fn a_record_without_a_key_or_a_run_that_kept_keys_does_not_end_the_checks() {
    let (row, mut masking) = (r#"{"email":"a@b.c"}"#, pipe(&[("mask", "email")]));
    assert!(pass(&mut masking, "", row).is_ok());
    assert!(is_unsafe(pass(&mut masking, "a@b.c", row), "shows its value"));

    let mut keeping = pipe(&[("mask", "email"), ("key", "keep")]);
    let mut hashing = pipe(&[("mask", "email"), ("key", "hash"), SECRET]);
    let headers = vec![("to".into(), Some("a@b.c".into()))];
    assert!(pass_with(&mut keeping, "k", row, &headers).is_ok());
    let facts = keeping.take_facts();
    hashing.recall(&|id| facts.iter().any(|fact| fact == id));
    assert!(is_unsafe(pass_with(&mut hashing, "k", row, &headers), "shows its value"));
}

#[test]
fn a_header_that_only_some_records_have_does_not_show_a_hidden_field() {
    let (row, mut masking) = (r#"{"email":"a@b.c"}"#, pipe(&[("mask", "email")]));
    let headers = |pairs: &[(&'static str, &'static str)]| {
        Headers::from_iter(pairs.iter().map(|(name, value)| ((*name).into(), Some((*value).into()))))
    };
    assert!(pass_with(&mut masking, "", row, &headers(&[("trace", "1")])).is_ok());
    let both = headers(&[("to", "x"), ("trace", "2"), ("to", "a@b.c")]);
    assert!(is_unsafe(pass_with(&mut masking, "", row, &both), "the header to shows its value"));

    // A later task knows that this is chance.
    let (facts, mut later) = (masking.take_facts(), pipe(&[("mask", "email")]));
    let chance = headers(&[("trace", "a@b.c")]);
    assert!(pass_with(&mut later, "", row, &chance).is_err());
    later.recall(&|id| facts.iter().any(|fact| fact == id));
    assert!(pass_with(&mut later, "", row, &chance).is_ok());
}

#[test]
fn an_optional_path_does_not_miss_another_spelling_in_a_schema() {
    let record = typed(&["phone_no:string"], json!({ "phone_no": "555" }));
    assert!(is_unsafe(pass(&mut pipe(&[("mask", "phoneNo?")]), "", &record), "misses the field phone_no"));
    assert!(pass(&mut pipe(&[("mask", "phoneNo?,phone_no")]), "", &record).is_ok());
}

/// A record with an embedded schema, whose field `pay` is a union.
fn with_union(branches: &[Json], chosen: usize, payload: &Json) -> String {
    let name = |at| format!("{}.field.{at}", Schema::JSON_UNION);
    let mut branches = branches.to_vec();
    for (at, branch) in branches.iter_mut().enumerate() {
        (branch["field"], branch["optional"]) = (name(at).into(), true.into());
    }
    let schema = structure(&[json!({"field": "pay", "type": "struct", "fields": branches})]);
    json!({"schema": schema, "payload": {"pay": {name(chosen): payload}}}).to_string()
}

fn structure(fields: &[Json]) -> Json {
    json!({"type": "struct", "fields": fields})
}

#[test]
fn no_other_branch_of_a_union_carries_a_hidden_field() {
    let card = |name| structure(&[json!({"field": name, "type": "string"})]);
    let string = json!({"type": "string"});
    let branches = [card("pan"), string.clone(), json!({"type": "map", "keys": string, "values": string})];
    let (mut masking, secret) = (pipe(&[("mask", "pay.pan")]), json!({"pan": "SECRET"}));
    assert!(!value(&mut masking, &with_union(&branches, 0, &secret)).contains("SECRET"));
    assert!(value(&mut masking, &with_union(&branches, 1, &json!("cash"))).contains("cash"));
    let in_string = with_union(&branches, 1, &secret.to_string().into());
    assert!(is_bad(pass(&mut masking, "", &in_string), "inside a string"));
    assert!(is_bad(pass(&mut masking, "", &with_union(&branches, 2, &secret)), "inside a map"));

    let spelled = with_union(&[card("pan"), card("PAN")], 1, &json!({"PAN": "SECRET"}));
    assert!(is_unsafe(pass(&mut masking, "", &spelled), "misses the field pay.PAN"));
    assert!(!value(&mut pipe(&[("mask", "pay.pan,pay.PAN")]), &spelled).contains("SECRET"));
}

#[test]
fn an_optional_path_is_searched_only_below_its_last_step_that_exists() {
    let inner = |name, field| json!({"field": name, "type": "struct", "optional": true, "fields": [field]});
    let string = |name| json!({"field": name, "type": "string"});
    let schema =
        structure(&[inner("customer", string("name")), inner("shop", inner("office", string("phone")))]);
    let record = json!({"schema": schema, "payload": {}}).to_string();
    assert!(pass(&mut pipe(&[("mask", "customer.phone?")]), "", &record).is_ok());
    for path in ["shop.phone?", "store.office.phone?"] {
        assert!(is_unsafe(pass(&mut pipe(&[("mask", path)]), "", &record), "shop.office.phone"), "{path}");
    }
}

#[test]
fn many_names_of_headers_do_not_end_their_check() {
    let (row, mut masking) = (r#"{"email":"a@b.c"}"#, pipe(&[("mask", "email")]));
    for number in 0..1000 {
        assert!(
            pass_with(&mut masking, "", row, &vec![(number.to_string().into(), Some("x".into()))]).is_ok()
        );
    }
    assert!(masking.take_facts().len() < 300);
    let shown = pass_with(&mut masking, "", row, &vec![("to".into(), Some("a@b.c".into()))]);
    assert!(is_unsafe(shown, "the header to shows its value"));
}

#[test]
fn a_renamed_column_in_change_events_without_a_schema_stops_the_pipe() {
    let event = |column: &str| format!(r#"{{"op":"c","before":null,"after":{{"{column}":"a@b.c"}}}}"#);
    let mut masking = pipe(&[("mask", "email")]);
    assert!(pass(&mut masking, "", &event("email")).is_ok());
    assert!(is_unsafe(pass(&mut masking, "", &event("contact")), "no column email"));
    assert!(pass(&mut masking, "", r#"{"op":"d","before":{"id":1},"after":null}"#).is_ok());
}

#[test]
fn a_new_field_does_not_copy_an_object_with_a_hidden_one() {
    let mut copying = pipe(&[("set.buyer", "value.customer"), ("mask", "customer.email")]);
    assert!(is_bad(pass(&mut copying, "", r#"{"customer":{"email":"a@b.c"}}"#), "would copy email"));
    let mut other = pipe(&[("set.seller", "value.shop"), ("mask", "customer.email")]);
    let output = value(&mut other, r#"{"customer":{"email":"a@b.c"},"shop":{"email":"s"}}"#);
    assert_eq!(parsed(&Some(output))["seller"], json!({"email": "s"}));
}

#[test]
fn the_placeholder_for_an_unchanged_value_is_not_masked() {
    let mut pipe = pipe(&[("mask", "a,b"), ("truncate", "c:1"), ("unavailable.value.placeholder", "same")]);
    let row = r#"{"a":["same"],"b":"__debezium_unavailable_value","c":"same"}"#;
    assert_eq!(value(&mut pipe, row), row);
    assert_eq!(value(&mut pipe, r#"{"a":{"same":"x"},"b":"x","c":"xy"}"#), r#"{"a":{},"b":"****","c":"x"}"#);
}

/// Avro writes the length 24 as the digit 0, and the integer 17 as 0x22.
#[test]
fn a_key_whose_schema_has_no_subject_is_searched_for_the_value() {
    for (key, field) in [("0abcdefghijkl@example.com", r#""abcdefghijkl@example.com""#), ("\x22", "17")] {
        let outputs =
            pass(&mut pipe(&[("mask", "a")]), &format!("\0\0\0\0\x01{key}"), &format!(r#"{{"a":{field}}}"#));
        assert!(is_unsafe(outputs, "shows its value"), "{field}");
    }
}

#[test]
fn a_value_that_equals_its_key_by_chance_stops_nothing() {
    let mut pipe = pipe(&[("mask", "amount")]);
    assert!(pass(&mut pipe, "1", r#"{"amount":25}"#).is_ok());
    assert!(pass(&mut pipe, "2", r#"{"amount":2}"#).is_ok());
}

#[test]
fn fields_are_set_from_the_original_row_and_get_a_type_before_their_first_value() {
    let sets = [
        ("set.domain", r#"value.email == null ? null : value.email.split("@")[1]"#),
        ("set.n", "value.n * 2"),
    ];
    let mut pipe = pipe(&[sets[0], sets[1], ("mask", "email")]);
    assert_eq!(value(&mut pipe, r#"{"n":2,"email":"a@b.c"}"#), r#"{"n":4,"email":"****","domain":"b.c"}"#);
    let output = parsed(&Some(value(&mut pipe, &typed(&["n:int8", "email:string"], json!({"n": 3})))));
    let types =
        Vec::from_iter(output["schema"]["fields"].as_array().unwrap().iter().map(|it| it["type"].clone()));
    assert_eq!(
        (types, &output["payload"]),
        (
            vec![json!("int8"), json!("string"), json!("string")],
            &json!({"n": 6, "email": null, "domain": null})
        )
    );
    assert!(is_bad(
        pass(&mut pipe, "", &typed(&["n:int8", "email:string"], json!({"n": 100}))),
        "does not fit"
    ));
    assert_eq!(
        value(&mut self::pipe(&[("set.a.b", "[1, value.x]")]), r#"{"x":1.50}"#),
        r#"{"x":1.50,"a":{"b":[1,1.5]}}"#
    );
}

#[test]
fn transforms_come_after_the_masks() {
    let copy = [("transforms", "k"), ("transforms.k.type", "ValueToKey"), ("transforms.k.fields", "email")];
    let outputs = pass(&mut pipe(&[&copy[..], &[("mask", "email")]].concat()), "", r#"{"email":"a@b.c"}"#);
    assert_eq!(outputs, Ok(vec![[0; 2].map(|_| Some(r#"{"email":"****"}"#.to_owned()))]));
}

#[test]
fn a_record_that_leaves_the_filter_deletes_its_key_in_a_compacted_topic() {
    let mut pipe = pipe(&[("where", "value.open"), ("where.tombstones", "true")]);
    assert_eq!(pass(&mut pipe, "7", r#"{"open":false}"#), Ok(vec![[Some("7".into()), None]]));
    let (key, value) = (Bytes::from("7"), Bytes::from(r#"{"open":false}"#));
    let headers = &vec![("to".into(), Some("a@b.c".into()))];
    let input =
        Input { partition: 0, offset: 0, timestamp_ms: None, key: Some(&key), value: Some(&value), headers };
    assert_eq!(pipe.apply(input, [None, None]).unwrap().unwrap().headers, Some(Vec::new()));
}

/// Applies random changes to a table, and the output of their events to a copy.
#[test]
fn the_output_of_change_events_is_the_change_log_of_the_selected_rows() {
    let columns = json!([{"field": "id", "type": "int32"}, {"field": "land", "type": "string"}, {"field": "email", "type": "string", "optional": true}]);
    let row_field =
        |name| json!({"field": name, "type": "struct", "optional": true, "name": "Row", "fields": columns});
    let envelope = json!({"type": "struct", "fields": [row_field("before"), row_field("after"), {"field": "op", "type": "string"}]});
    for (has_full_before, has_schema) in [(true, true), (true, false), (false, true), (false, false)] {
        let mut pipe = pipe(&[("where", r#"value.land == "DE""#), ("mask", "after.email")]);
        let (mut table, mut copy, mut chance) = (BTreeMap::<u64, Json>::new(), BTreeMap::new(), 1_u64);
        for _ in 0..2000 {
            chance = chance.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let (id, land) = (chance >> 60, ["DE", "US", "CA"][(chance >> 32) as usize % 3]);
            let after = (!(chance >> 20).is_multiple_of(4))
                .then(|| json!({"id": id, "land": land, "email": "SECRET"}));
            let old = table.remove(&id);
            let (operation, before) = match (old.clone(), &after) {
                (None, None) => continue,
                (None, Some(_)) => ("c", None),
                (Some(_), Some(_)) => ("u", old.filter(|_| has_full_before)),
                (Some(_), None) if has_full_before => ("d", old),
                (Some(_), None) => ("d", Some(json!({"id": id, "land": "", "email": null}))),
            };
            table.extend(after.clone().map(|row| (id, row)));
            let event = json!({"op": operation, "before": before, "after": after});
            let event = if has_schema { json!({"schema": envelope, "payload": event}) } else { event };
            for [_, value] in pass(&mut pipe, &json!({"id": id}).to_string(), &event.to_string()).unwrap() {
                assert!(
                    ["SECRET", "US", "CA"].iter().all(|it| !value.iter().any(|text| text.contains(it))),
                    "{value:?}"
                );
                let event = if has_schema { parsed(&value)["payload"].take() } else { parsed(&value) };
                match event["op"].as_str() {
                    Some("d") => _ = copy.remove(&event["before"]["id"].as_u64().unwrap()),
                    Some(_) => _ = copy.insert(id, event["after"].clone()),
                    None => assert!(!copy.contains_key(&id), "a tombstone follows a delete"),
                }
            }
            let selected = table.iter().filter(|(_, row)| row["land"] == "DE");
            assert_eq!(
                copy,
                selected.map(|(id, _)| (*id, json!({"id": id, "land": "DE", "email": "****"}))).collect()
            );
        }
    }
}

#[test]
fn invalid_steps_are_rejected_by_name() {
    for (settings, words) in [
        (&[("where", "country == 1")][..], "write `value.country`"),
        (&[("hash", "email")], "hash.secret: "),
        (&[("mask", "a"), ("drop", "a?")], "hidden twice"),
        (&[("mask", "a..b")], "mask: a path"),
        (&[("truncate", "a")], "PATH:N"),
        (&[("mask", "a"), ("set.a.b", "1")], "another step"),
        (&[("transforms", "r"), ("transforms.r.type", "TimestampRouter")], "cannot route"),
        (
            &[("transforms", "d"), ("transforms.d.type", "org.example.DebeziumTransform")],
            "upsert-mode-enabled",
        ),
    ] {
        assert!(try_pipe(settings).err().is_some_and(|problem| problem.contains(words)), "{settings:?}");
    }
}

/// The first result is in Debezium's tests. The second is that of `printf salthello | sha256sum`.
#[test]
fn hashes_are_those_of_debezium() {
    let hashed = |is_serialized| {
        let (mut hash, mut value) = (SaltedHash::new("SHA-256", "salt").unwrap(), Value::from("hello"));
        hash.is_serialized = is_serialized;
        Mask::Hash(hash).apply(&mut value).map(|()| value).unwrap()
    };
    assert_eq!(hashed(true), "af5843a0f0e728ab0332c8888b6e1190bfb79e584f0d40538de8f10df6ef29c6".into());
    assert_eq!(hashed(false), "cd31b3b98ece60cb739c0bf770b2de892ae0ad133f645513c3d83f08757a843a".into());
}
