//! What v2 and v3 do with data, as Confluent's REST Proxy 8.3.1 does, and what the own routes do only on request.

use serde_json::{Value, json};

use super::fixture::{Server, node};
use super::schemas::registry;
use super::v2::PROMPT;

const WITHOUT_RULES: (&str, &str) = ("milena.confluent.rules", "false");

#[tokio::test(flavor = "multi_thread")]
async fn a_json_key_has_one_spelling_and_one_partition() {
    let (node, server) = Server::with_node(&[]).await;
    server.create("towns", 12).await;
    server.play(r#"
        POST /topics/towns $JSON < {"records":[{"key":"Köln"},{"key":"K\u00f6ln"},{"key":"Z\u00fcrich"},{"key":"\u5927\u962a"}]}
            => 200 {"offsets":[{"partition":7},{"partition":7},{"partition":9},{"partition":0}]}
        POST $V3/topics/towns/records < {"key":{"type":"JSON","data":"Malm\u00f6"}} => 200 {"partition_id":8}
        POST /topics/t/messages?partition=0&normalize_keys=true $NDJSON < {"key":["\u00f6"]} => 200
        POST /topics/t/messages?partition=0 $NDJSON < {"key":["\u00f6"]} => 200
    "#).await;
    Server::beside(&node, &[WITHOUT_RULES])
        .play(
            r#"
        POST /topics/t/partitions/0 $JSON < {"records":[{"key":["\u00f6"]}]} => 200
        GET /topics/t/messages => 200 {"key":"[\"ö\"]"} {"key":"[\"\\u00f6\"]"} {"key":"[\"\\u00f6\"]"} {}
    "#,
        )
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn missing_data_is_no_tombstone() {
    let (node, server) = Server::with_node(&[]).await;
    server.play(r#"
        POST $V3/topics/t/records < {"value":{"type":"JSON"}}{"value":{}}{"key":{}}{"value":{"data":null}}{"value":null}
            => 200 {"error_code":400} {"error_code":400} {"error_code":400} {"error_code":200} {"error_code":200}
        POST $V3/topics/t/records:batch < {"entries":[{"id":"1","value":{}}]} => 207 {"successes":[]}
    "#).await;
    Server::beside(&node, &[WITHOUT_RULES])
        .play(r#"POST $V3/topics/t/records < {"value":{}} => 200 {"error_code":200}"#)
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn numbers_and_flags_may_have_quotes() {
    let (_node, server) = Server::with_node(&PROMPT).await;
    server.play(r#"
        POST $V3/topics < {"topic_name":"a","partitions_count":"3","replication_factor":"1","validate_only":"true"} => 200 {"partitions_count":3}
        POST $V3/topics < {"topic_name":"a","partitions_count":"many"} => 422
        PATCH $V3/topics/t < {"partitions_count":"3"} => 200 {"partitions_count":3}
        POST /consumers/g < {"name":"i"} => 200
        POST $INSTANCE/assignments < {"partitions":[{"topic":"t","partition":"0"}]} => 204
        POST $INSTANCE/offsets < {"offsets":[{"topic":"t","partition":"0","offset":"0"}]} => 200
        POST $INSTANCE/positions < {"offsets":[{"topic":"t","partition":0,"offset":"0"}]} => 204
    "#).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn formats_and_defaults_follow_the_route_and_unknown_fields_are_always_rejected() {
    let node = node().start().unwrap();
    let url = registry(&node, |_| {});
    let file = [("schema.registry.url", &*url), WITHOUT_RULES];
    let mut server = Server::beside(&node, &file[..1]);
    server.define(
        "$TABLE",
        &json!(r#"{"properties":{"at":{"format":"date-time"},"seats":{"default":4}}}"#).to_string(),
    );
    server.define(
        "$BILL",
        &json!(r#"{"type":"record","name":"B","fields":[{"name":"id","type":"int"}]}"#).to_string(),
    );
    server.play(r#"
        until POST /topics/t $JSONSCHEMA < {"value_schema":$TABLE,"records":[{"value":{}}]} => 200
        POST /topics/t $JSONSCHEMA < {"value_schema_id":1,"records":[{"value":{"at":"yesterday"}}]} => 422 {"error_code":42203}
        POST $V3/topics/t/records < {"value":{"data":{"at":"yesterday"}}} => 200 {"error_code":42203}
        POST /topics/t/messages?schema&formats_and_defaults=true < {} => 200
        POST /topics/t/messages?schema < {"at":"yesterday"} => 200
        POST /topics/b $AVRO < {"value_schema":$BILL,"records":[{"value":{"id":2}}]} => 200
        POST /topics/b $AVRO < {"value_schema_id":2,"records":[{"value":{"note":"new","id":2}}]} => 422 {"message":"…note"}
        POST $V3/topics/b/records < {"value":{"data":{"note":"new","id":2}}} => 200 {"error_code":42203}
        POST /topics/b $AVRO < {"value_schema_id":2,"records":[{"value":{"note":"new"}}]} => 422
        POST /topics/b/messages?schema < {"id":2,"note":"new"} => 422
    "#).await;
    Server::beside(&node, &file).play(r#"
        POST /topics/t $JSONSCHEMA < {"value_schema_id":1,"records":[{"value":{"at":"yesterday"}}]} => 200
        POST /topics/b $AVRO < {"value_schema_id":2,"records":[{"value":{"id":2,"note":"new"}}]} => 422
        GET /topics/t/messages?schema=decode => 200 {"value":{"seats":4}} {"value":{"seats":4}} {"value":{"seats":null}} {"value":{"seats":null}} {}
        GET /topics/b/messages?schema=decode => 200 {"value":{"id":2}} {}
    "#).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn hard_values_are_stored_unchanged_by_each_api() {
    let (_node, server) = Server::with_node(&[]).await;
    let texts = hard_values::texts().into_iter().map(|text| json!(text).to_string());
    let doubles = hard_values::doubles().into_iter().map(|number| json!(number).to_string());
    let all =
        Vec::from_iter(texts.chain(doubles).chain(hard_values::integers()).chain(hard_values::decimals()));
    let data = format!("[false,{}]", all.join(","));
    for (request, body) in [
        ("POST /topics/t $JSON", format!(r#"{{"records":[{{"value":{data}}}]}}"#)),
        ("POST $V3/topics/t/records", format!(r#"{{"value":{{"type":"JSON","data":{data}}}}}"#)),
        ("POST /topics/t/messages $NDJSON", format!(r#"{{"value":{data}}}"#)),
    ] {
        assert_eq!(server.ask(request, body).await.0, 200);
    }
    let (_, lines) = server.ask("GET /topics/t/messages", "").await;
    assert_eq!(Vec::from_iter(lines.iter().filter_map(|line| line.get("value"))), [&Value::from(data); 3]);
}
