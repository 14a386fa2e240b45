//! The three topics, compared with what Kafka's stores write and replay.

use connect_model::Map;
use connect_model::converters::JsonFormat;
use connect_model::settings::Config;
use connect_model::topics::{ConfigRecord, ConfigTable, Encoded, KeyOrder, Restart, StatusRecord, offsets};
use serde_json::{Value as Json, json};

use crate::golden::{bytes, compare, latin, lines, text};

fn config_record(line: &Json) -> ConfigRecord {
    ConfigRecord::decode(text(&line["key"]).as_bytes(), bytes(&line["value"]).as_deref()).unwrap()
}

fn shown(record: &Encoded) -> Json {
    json!({ "key": latin(Some(&record.key)), "value": latin(record.value.as_deref()) })
}

#[test]
fn configs_and_statuses_have_the_bytes_of_java() {
    for line in lines("configs") {
        assert_eq!(shown(&config_record(&line).encode()), line);
    }
    let restart = ConfigRecord::Restart("shop-1".into(), Restart { include_tasks: false, only_failed: true });
    assert!(lines("configs").contains(&shown(&restart.encode())));
    for line in lines("statuses") {
        let record =
            StatusRecord::decode(text(&line["key"]).as_bytes(), bytes(&line["value"]).as_deref()).unwrap();
        assert_eq!(shown(&record.encode()), line);
    }
}

#[test]
fn settings_keep_the_order_of_their_request_until_a_patch() {
    let config = Config::from_iter(["a", "b", "name", "q"].map(|key| (key.to_owned(), String::new())));
    let written =
        |order| ConfigRecord::Connector("c".into(), Some((config.clone(), order))).encode().value.unwrap();
    let order = KeyOrder::of_request(br#"{"name":"c","config":{"b":"","q":"","gone":null,"a":""}}"#);
    assert_eq!(written(order.clone()), br#"{"properties":{"b":"","q":"","a":"","name":""}}"#);
    // In a table of eight, name has the place 0, q and a have 1, and b has 2.
    let patched = order.patched(&config, &KeyOrder::default(), &config);
    assert_eq!(written(patched), br#"{"properties":{"name":"","q":"","a":"","b":""}}"#);
}

#[test]
fn offsets_have_the_bytes_of_java() {
    compare(lines("offsets"), |case| {
        let value = |json: &Json| JsonFormat::default().read(None, json.to_string().as_bytes()).unwrap();
        let map: Map =
            case["input"].as_array()?.iter().map(|entry| (text(&entry[0]), value(&entry[1]))).collect();
        let (key, offset) =
            (offsets::encode_key("shop-1", Some(&map)).ok()?, offsets::encode_value(&map).ok()?);
        assert_eq!(offsets::decode_key(&key), Ok(("shop-1".into(), Some(map.clone().in_java_order()))));
        assert_eq!(offsets::decode_value(Some(&offset)), Ok(Some(map.in_java_order())));
        Some(json!([latin(Some(&key)), latin(Some(&offset))]))
    });
}

#[test]
fn a_topic_with_gaps_gives_the_table_of_java() {
    let records: Vec<_> = lines("configs").iter().map(config_record).collect();
    compare(lines("tables"), |case| {
        let mut table = ConfigTable::default();
        for at in case["input"].as_array()? {
            table.replay(records[at.as_u64()? as usize].clone());
        }
        let connector = table.connectors().get("shop-1").map(|connector| {
            let tasks: Vec<_> = connector.tasks.iter().map(|task| &**task).collect();
            json!([
                *connector.config,
                connector.applied_config.as_deref(),
                table.target_state("shop-1").name(),
                tasks
            ])
        });
        let fencing = table.fencing("shop-1");
        Some(json!([connector, fencing.task_count, fencing.is_pending]))
    });
}

#[test]
fn a_commit_of_tasks_that_were_never_written_is_inconsistent() {
    let mut table = ConfigTable::default();
    table.replay(ConfigRecord::Connector("a".into(), Some(Default::default())));
    table.replay(ConfigRecord::Commit("a".into(), u32::MAX));
    assert!(table.connectors()["a"].is_inconsistent);
}
