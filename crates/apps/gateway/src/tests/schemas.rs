//! Records with schemas, through a real registry.

use std::future::pending;
use std::net::TcpListener;

use embedded::Milena;
use serde_json::Value;

use super::fixture::{Server, node};
use super::v2::PROMPT;

/// Starts a registry, and returns its URL.
pub(super) fn registry(node: &Milena, change: impl FnOnce(&mut registry_service::Setup)) -> String {
    let mut setup =
        registry_service::Setup::plain(node.bootstrap(), TcpListener::bind("127.0.0.1:0").unwrap()).unwrap();
    change(&mut setup);
    let url = format!("http://127.0.0.1:{}", setup.port);
    io::spawn(registry_service::serve(setup, Box::pin(pending())));
    url
}

#[tokio::test(flavor = "multi_thread")]
async fn each_api_reads_what_the_others_write_in_each_schema_type() {
    let node = node().start().unwrap();
    let url = registry(&node, |_| {});
    let mut server = Server::beside(&node, &[&PROMPT[..], &[("schema.registry.url", &url)]].concat());
    for (id, format, schema, data) in [
        (
            "1",
            "AVRO",
            r#"{"type":"record","name":"R","fields":[{"name":"n","type":["null","int"]}]}"#,
            r#"{"n":{"int":7}}"#,
        ),
        ("2", "JSONSCHEMA", r#"{"type":"object","properties":{"n":{"type":"integer"}}}"#, r#"{"n":7}"#),
        ("3", "PROTOBUF", r#"syntax = "proto3"; message R { int32 n = 1; }"#, r#"{"n":7}"#),
    ] {
        server.define("$ID", id);
        server.define("$DATA", data);
        server.define("$SCHEMA", &Value::from(schema).to_string());
        server.play(&r#"
            POST /topics/FORMAT $FORMAT < {"records":[{"value":$DATA}]} => 422 {"error_code":42202}
            POST /topics/FORMAT $FORMAT < {"value_schema":"{","records":[{}]} => 422 {"error_code":42205}
            until POST /topics/FORMAT $FORMAT < {"value_schema":$SCHEMA,"records":[{"value":$DATA}]} => 200 {"value_schema_id":$ID}
            POST /topics/FORMAT $FORMAT < {"value_schema_id":$ID,"records":[{"key":1}]} => 422 {"error_code":42201}
            POST /topics/FORMAT $FORMAT < {"value_schema_id":$ID,"records":[{"value":{"n":"x"}}]} => 422 {"error_code":42203}
            POST $V3/topics/FORMAT/records < {"value":{"data":$DATA}}{"value":{"schema_version":9,"data":1}}
                => 200 {"value":{"type":"FORMAT","subject":"FORMAT-value","schema_id":$ID,"schema_version":1}} {"error_code":42207}
            POST /topics/FORMAT/messages?schema=encode < {"n":7} => 200 {"offset":2}
            POST /topics/FORMAT/messages?schema=1 < {"n":"x"} => 422 {"message":"…/n"}
            GET /topics/FORMAT/messages?schema=decode => 200 {"value":{"n":7},"value_schema_id":$ID} {"value":{"n":7}} {"value":{"n":7}} {}
            POST /consumers/g < {"name":"i","format":"FORMAT"} => 200
            POST $INSTANCE/subscription < {"topics":["FORMAT"]} => 204
            GET $INSTANCE/records $FORMAT => 200 [{"value":$DATA},{"value":$DATA},{"value":$DATA}]
            DELETE $INSTANCE => 204
        "#.replace("FORMAT", format)).await;
    }
    server.play(r#"
        POST /topics/t $AVRO < {"value_schema_id":3,"records":[{}]} => 422 {"error_code":42205}
        POST $V3/topics/t/records < {"key":{"type":"AVRO","schema":"\"string\"","data":"a"}} => 200 {"key":{"subject":"t-key"}}
        POST /topics/t/messages?key_schema&schema=id:1 $NDJSON < {"key":"7","value":{"n":null}} => 200 {"offset":1}
        POST /topics/t/messages $NDJSON < {"key":"plain","value_base64":"AAAAAP8="} => 200
        GET /topics/t/messages?schema=decode
            => 200 {"key":"a"} {"key":"7","key_schema_id":4} {"key":"plain","key_error":null,"value_base64":"AAAAAP8=","value_error":"…255"} {}
    "#).await;
    Server::beside(&node, &[("schema.registry.url", &url), ("auto.register.schemas", "false")])
        .play(
            r#"
        POST /topics/t $AVRO < {"key_schema":"\"string\"","records":[{}]} => 200
        POST /topics/t $AVRO < {"value_schema":"\"int\"","records":[{}]} => 422 {"error_code":42207}
    "#,
        )
        .await;
}
