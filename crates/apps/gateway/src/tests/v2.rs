//! Version 2 without schemas.

use super::fixture::Server;
use crate::routes::Api;

/// A poll waits for its first records, and no longer.
pub(super) const PROMPT: [(&str, &str); 3] = [
    ("fetch.min.bytes", "0"),
    ("consumer.request.timeout.ms", "60000"),
    ("consumer.auto.offset.reset", "earliest"),
];

#[tokio::test]
async fn every_route_answers() {
    let (_node, mut server) = Server::with_node(&PROMPT).await;
    server.define("$T1", r#""topic":"t","partition":1"#);
    server.play(r#"
        GET / => 200 {}
        POST / => 200 {}
        GET /brokers => 200 {"brokers":[1]}
        GET /topics => 200 ["t"]
        GET /topics/t => 200 {"name":"t","configs":{"cleanup.policy":"delete"},"partitions":[{},{}]}
        GET /topics/u => 404 {"error_code":40401}
        GET /topics/t/partitions => 200 [{"partition":0},{"partition":1}]
        GET /topics/t/partitions/1 => 200 {"leader":1,"replicas":[{"broker":1,"leader":true,"in_sync":true}]}
        GET /topics/t/partitions/2 => 404 {"error_code":40402}
        POST /topics/t/partitions/1 $BINARY < {"records":[{"value":"YQ=="},{"value":"?"}]} => 400 {"message":"…record 1"}
        POST /topics/t $BINARY < {"records":[{"partition":1},{"partition":2}]} => 404 {"error_code":40402}
        POST /topics/t $JSON < {"records":[]} => 422
        POST /topics/t $NDJSON < {} => 415
        POST /topics/t $JSON < {"records":[{"key":"k","value":{"a": [1]},"partition":"1"}]} => 200 {"offsets":[{"partition":1,"offset":0}]}
        POST /topics/t/partitions/1 $BINARY < {"records":[{"value":"Nw=="},{"value":"\/w=="}]} => 200 {"offsets":[{"offset":1},{"offset":2}]}
        GET /topics/t/partitions/1/offsets => 200 {"beginning_offset":0,"end_offset":3}
        POST /consumers/g < {"format":"xml"} => 422 {"error_code":42204}
        POST /consumers/g < {"name":"i","format":"json","auto.commit.enable":false} => 200 {"base_uri":"http://localhost$INSTANCE"}
        POST /consumers/g < {"name":"i"} => 409 {"error_code":40902}
        GET $INSTANCE/records => 409 {"error_code":40903}
        POST $INSTANCE/subscription < {"topic_pattern":"("} => 400
        POST $INSTANCE/subscription < {"topic_pattern":"t.*"} => 204
        POST $INSTANCE/assignments < {"partitions":[{$T1}]} => 409 {"error_code":40903}
        GET $INSTANCE/records $BINARY => 406 {"error_code":40601}
        GET $INSTANCE/records?max_bytes=1 $JSON => 200 [{$T1,"offset":0,"key":"k","value":{"a":[1]}}]
        GET $INSTANCE/subscription => 200 {"topics":["t"]}
        POST $INSTANCE/offsets => 200 []
        GET $INSTANCE/offsets < {"partitions":[{$T1}]} => 200 {"offsets":[{$T1,"offset":1}]}
        GET $INSTANCE/records => 200 [{"value":7}]
        GET $INSTANCE/records => 408 {"error_code":40801,"message":"…t-1 at offset 2"}
        GET $INSTANCE/records => 408
        POST $INSTANCE/offsets < {"offsets":[{$T1,"offset":1,"metadata":"m"}]} => 200
        GET $INSTANCE/offsets < {"partitions":[{$T1}]} => 200 {"offsets":[{"offset":2,"metadata":"m"}]}
        DELETE $INSTANCE/subscription => 204
        POST $INSTANCE/positions < {"offsets":[{$T1,"offset":1}]} => 409
        POST $INSTANCE/assignments < {"partitions":[{$T1}]} => 204
        GET $INSTANCE/assignments => 200 {"partitions":[{$T1}]}
        POST $INSTANCE/positions < {"offsets":[{$T1,"offset":1}]} => 204
        GET $INSTANCE/records => 200 [{"offset":1}]
        POST $INSTANCE/positions < {"timestamps":[{$T1,"timestamp":"2020-01-01T00:00:00Z"}]} => 204
        GET $INSTANCE/records?max_bytes=1 => 200 [{"offset":0}]
        POST $INSTANCE/positions/beginning < {"partitions":[{$T1}]} => 204
        GET $INSTANCE/records?max_bytes=1 => 200 [{"offset":0}]
        POST $INSTANCE/positions/end < {"partitions":[]} => 204
        GET $INSTANCE/records?timeout=100 => 200 []
        DELETE $INSTANCE => 204
        DELETE $INSTANCE => 404 {"error_code":40403}
    "#).await;
    server.assert_has_served_all_of(Api::V2);
}

#[tokio::test]
async fn a_stop_commits_only_what_was_returned_and_leaves_the_group() {
    let (node, server) = Server::with_node(&PROMPT).await;
    server
        .play(
            r#"
        POST /topics/t/partitions/0 < {"records":[{"value":"YQ=="},{"value":"Yg=="}]} => 200
        POST /consumers/g < {"name":"i"} => 200
        POST $INSTANCE/subscription < {"topics":["t"]} => 204
        GET $INSTANCE/records?max_bytes=1 => 200 [{"key":null,"value":"YQ=="}]
    "#,
        )
        .await;
    server.stop().await.unwrap();
    Server::beside(&node, &[])
        .play(
            r#"
        until GET $V3/consumer-groups/g => 200 {"state":"EMPTY"}
        GET $V3/consumer-groups/g/lags/t/partitions/0 => 200 {"current_offset":1,"lag":1}
        GET /topics/t/messages?group=g&wait=5m => 200 {"event":"failure","message":"…another kind"} "broken"
    "#,
        )
        .await;
}

#[tokio::test]
async fn instances_are_limited_and_expire() {
    let (node, server) = Server::with_node(&[("milena.consumers.max", "1")]).await;
    server
        .play("POST /consumers/g => 200\nPOST /consumers/g => 429\nGET /topics/t/messages?group=q => 429")
        .await;
    Server::beside(&node, &[("milena.consumers.max", "1"), ("consumer.instance.timeout.ms", "20")])
        .play(
            r#"
        POST /consumers/g < {"name":"i"} => 200
        until POST /consumers/g => 200
        GET $INSTANCE/subscription => 404
    "#,
        )
        .await;
}

#[tokio::test]
async fn records_are_committed_automatically_only_after_their_answer() {
    let (_node, mut server) =
        Server::with_node(&[PROMPT[2], ("consumer.auto.commit.interval.ms", "1")]).await;
    server.define("$T0", r#"{"partitions":[{"topic":"t","partition":0}]}"#);
    server
        .play(
            r#"
        POST /topics/t/messages?partition=0 < a => 200
        POST /consumers/g < {"name":"i"} => 200
        POST $INSTANCE/assignments < $T0 => 204
        POST $INSTANCE/offsets < {"offsets":[{"topic":"t","partition":0,"offset":-1}]} => 200
        until GET $INSTANCE/records => 200 [{"offset":0}]
        GET $INSTANCE/offsets < $T0 => 200 {"offsets":[{"offset":0}]}
        POST /topics/t/messages?partition=0 < b => 200
        until GET $INSTANCE/records?timeout=200 => 200 [{"offset":1}]
        until GET $INSTANCE/offsets < $T0 => 200 {"offsets":[{"offset":1}]}
        DELETE $INSTANCE/subscription => 204
        until GET $INSTANCE/offsets < $T0 => 200 {"offsets":[{"offset":2}]}
    "#,
        )
        .await;
}
