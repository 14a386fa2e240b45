//! Transforms and predicates, compared with those of Kafka and Debezium; and the chain.

use connect_model::converters::JsonFormat;
use connect_model::settings::{Config, leniently};
use connect_model::transforms::{Chain, PREDICATES, TRANSFORMS};
use connect_model::{Data, Header, Record, Schema, Type, Value};
use serde_json::{Value as Json, json};

use crate::golden::{Exact, class_and_config, compare_except, config, lines, text};

/// The record that GoldenConnect.java makes of an input.
pub fn record(input: &str, exact: &mut Exact) -> Record {
    let (key, value) = input.split_once(" => ").unwrap_or((input, input));
    let names = Data::new(Schema::array(Type::String), Value::Array(vec!["id".into(), "type".into()]));
    Record {
        topic: "shop.public.orders_1".into(),
        partition: Some(3),
        offset: Some(42),
        timestamp_ms: Some(1_798_574_400_123),
        key: exact.read(key).unwrap(),
        value: exact.read(value).unwrap(),
        headers: vec![Header { name: "old".into(), data: names }],
    }
}

pub fn chain(case: &Json) -> Option<Chain> {
    let (class, own) = class_and_config(case);
    let own = own
        .into_iter()
        .chain([("type".into(), class)])
        .map(|(key, value)| (format!("transforms.t.{key}"), value));
    leniently(own.chain(config("transforms=t")).collect::<Config>(), &mut Vec::new(), &mut Chain::new).ok()
}

/// A chain of one transform; `settings` are a class and its keys, between spaces.
pub fn single(settings: &str) -> Chain {
    Chain::new(&config(&format!(
        "transforms=t transforms.t.type={}",
        settings.replace(' ', " transforms.t.")
    )))
    .unwrap()
}

/// The new value of an input as JSON, or the error.
pub fn outcome(chain: &mut Chain, input: &str) -> Result<Json, String> {
    let mut record = record(input, &mut Exact::new());
    assert!(chain.apply(&mut record).map_err(|error| error.to_string())?.is_kept);
    let mut json = Vec::new();
    JsonFormat::default().write(record.value.schema.as_ref(), &record.value.value, &mut json).unwrap();
    Ok(serde_json::from_slice(&json).unwrap())
}

/// Debezium fails at the truncation of an outbox, drops that of a table, and puts in defaults against its setting when it drops fields.
fn expect_known_differences(case: &mut Json) {
    let settings = &case["settings"];
    if text(&settings["type"]).ends_with("EventRouter") && text(&case["input"]).contains(r#""op":"t""#) {
        case["result"] = "dropped".into();
    } else if text(&settings["type"]).ends_with("NewRecordState")
        && text(&case["input"]).contains(r#""op":"t""#)
    {
        case["result"] = "error".into();
    } else if settings["drop.fields.header.name"].is_string()
        && settings["replace.null.with.default"] == "false"
        && let Some(Json::String(value)) = case["result"].get_mut(4)
    {
        *value = value.replace(r#""n":9"#, r#""n":null"#);
    }
}

#[test]
fn transforms_and_predicates_give_the_records_of_java() {
    let (mut exact, mut cases) = (Exact::new(), Vec::new());
    for line in lines("transforms") {
        let inputs = line["inputs"].as_array().unwrap().iter().enumerate();
        cases.extend(inputs.map(|(at, input)| json!({ "settings": line["settings"], "input": input, "result": line["results"][at] })));
    }
    cases.iter_mut().for_each(expect_known_differences);
    // Confluent's classes are not in Maven Central.
    for plugin in TRANSFORMS.iter().filter(|plugin| !plugin.class.starts_with("io.confluent.")) {
        assert!(
            cases.iter().any(|case| case["settings"]["type"] == plugin.class),
            "{} has cases",
            plugin.class
        );
    }
    // A chain lives for all of its inputs, so that its caches are tested.
    let mut chains = std::collections::BTreeMap::new();
    compare_except("transforms", cases, |case| {
        let (mut record, (class, config)) =
            (record(text(&case["input"]), &mut exact), class_and_config(case));
        if let Some(plugin) = PREDICATES.iter().find(|plugin| plugin.class == class) {
            return plugin.build(&config).ok()?(&record).ok().map(Json::Bool);
        }
        let chain = chains.entry((class, config)).or_insert_with(|| chain(case)).as_mut()?;
        if !chain.apply(&mut record).ok()?.is_kept {
            return Some("dropped".into());
        }
        let mut shown = vec![
            record.topic.as_str().into(),
            record.partition.into(),
            record.timestamp_ms.into(),
            exact.show(&record.key)?,
            exact.show(&record.value)?,
        ];
        for header in &record.headers {
            shown.extend([header.name.as_str().into(), exact.show(&header.data)?]);
        }
        Some(shown.into())
    });
}

#[test]
fn the_keys_of_debezium_1_add_fields_of_the_source_and_a_header() {
    let own = "transforms=t transforms.t.type=io.debezium.transforms.UnwrapFromEnvelope \
        transforms.t.add.source.fields=ts_ms transforms.t.operation.header=true";
    let mut chain = leniently(config(own), &mut Vec::new(), &mut Chain::new).unwrap();
    let row = |name, field| json!({"type": "struct", "optional": true, "field": name, "fields": [{"type": "int64", "field": field}]});
    let fields = [
        row("before", "id"),
        row("after", "id"),
        row("source", "ts_ms"),
        json!({"type": "string", "field": "op"}),
    ];
    let schema = json!({"type": "struct", "name": "a.Envelope", "fields": fields});
    let input = format!(r#"1 => {schema} ~ {{"after":{{"id":1}},"source":{{"ts_ms":7}},"op":"c"}}"#);
    let mut record = record(&input, &mut Exact::new());
    assert!(chain.apply(&mut record).unwrap().is_kept);
    assert!(record.value.to_string().contains("id=1,__ts_ms=7"), "{}", record.value);
    assert_eq!(record.headers[1].name, "__debezium-operation");
}

#[test]
fn the_transforms_of_confluent_do_what_its_manual_says() {
    let apply = |settings: &str, input: &str| {
        let own = settings.split(' ').map(|pair| format!(" transforms.t.{pair}"));
        let mut chain =
            Chain::new(&config(&own.fold("transforms=t".to_owned(), |all, pair| all + &pair))).unwrap();
        let mut record = record(input, &mut Exact::new());
        match chain.apply(&mut record) {
            Ok(verdict) if verdict.is_kept => format!("{} {} {}", record.topic, record.key, record.value),
            Ok(_) => "dropped".into(),
            Err(_) => "bad".into(),
        }
    };
    let filter = "type=Filter$Value filter.condition=$[?(@.n>1)] filter.type=";
    for (settings, input, result) in [
        (format!("{filter}include"), r#"1 => {"n":2}"#, "shop.public.orders_1 1 {n=2}"),
        (format!("{filter}exclude"), r#"{"n":2}"#, "dropped"),
        (format!("{filter}exclude"), r#"{"m":2}"#, "bad"),
        (
            format!("{filter}include missing.or.null.behavior=include"),
            "1 => null",
            "shop.public.orders_1 1 null",
        ),
        ("type=Drop$Key".into(), "1", "shop.public.orders_1 null 1"),
        ("type=Drop$Key schema.behavior=validate".into(), r#"{"type":"int32"} ~ 1"#, "bad"),
        ("type=ExtractTopic$Value field=to".into(), r#"1 => {"to":"a"}"#, "a 1 {to=a}"),
        ("type=ExtractTopic$Key".into(), "null => 1", "bad"),
        (
            "type=ExtractTopic$Key skip.missing.or.null=true".into(),
            "null => 1",
            "shop.public.orders_1 null 1",
        ),
        ("type=TombstoneHandler".into(), "1 => null", "dropped"),
    ] {
        assert_eq!(apply(&settings, input), result, "{settings} with {input}");
    }
}

#[test]
fn a_predicate_sees_the_result_of_earlier_transforms() {
    let settings = config(
        "transforms=wrap,wrap.small transforms.wrap.type=HoistField$Value transforms.wrap.field=total
         transforms.wrap.small.type=Filter transforms.wrap.small.predicate=large transforms.wrap.small.negate=true
         predicates=large predicates.large.type=Cel predicates.large.expression=record.value.total>100",
    );
    let mut chain = Chain::new(&settings).unwrap();
    let mut is_kept =
        |input| chain.apply(&mut record(input, &mut Exact::new())).map(|verdict| verdict.is_kept);
    assert_eq!(is_kept(r#"{"type":"int32"} ~ 101"#), Ok(true));
    assert_eq!(is_kept("100"), Ok(false));
    assert_eq!(is_kept("[]").unwrap_err().alias, "large");
}

#[path = "../../../crates/model/java-pattern/tests/java_verdicts.rs"]
mod java_verdicts;

#[test]
fn patterns_match_as_in_java() {
    java_verdicts::check_whole(java_pattern::Options::BACKTRACKING, |pattern, text| {
        Some(connect_model::java::Pattern::new(pattern).ok()?.matches(text).unwrap())
    });
}

#[test]
fn a_look_behind_may_vary_in_length_but_not_repeat() {
    use connect_model::java::Pattern;
    let pattern = Pattern::new(".*(?<!web?)").unwrap();
    assert_eq!(["a-we", "a-web", "a-w"].map(|name| pattern.matches(name).unwrap()), [false, false, true]);
    assert!(Pattern::new("(?!n)*a").unwrap_err().to_string().contains("look-around"));
}
