//! Shared reading.

use client::admin::{ConfigChange, ConfigOperation, ConfigResource, Effect, ResourceType};
use embedded::Milena;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::fixture::{Server, failing_server, node};
use crate::routes::Api;

/// The group `g` begins at the first record.
async fn start(file: &[(&str, &str)]) -> (Milena, Server) {
    let node =
        node().set("group.share.min.heartbeat.interval.ms", 50).set("group.share.heartbeat.interval.ms", 50);
    let node = node.start().unwrap();
    let server = Server::beside(&node, file);
    let change = ConfigChange {
        name: "share.auto.offset.reset".into(),
        operation: ConfigOperation::Set("earliest".into()),
    };
    let changes = [(ConfigResource::new(ResourceType::Group, "g"), vec![change])].into();
    server.admin.incremental_alter_configs(&changes, Effect::Apply).await.unwrap();
    (node, server)
}

#[tokio::test]
async fn a_record_comes_again_until_its_receipt_is_accepted() {
    let (node, mut server) = start(&[]).await;
    let mut other = Server::beside(&node, &[]);
    server.play("POST /topics/t/messages?lines=values < a⏎b⏎c => 200").await;

    let first = server.get("/topics/t/messages?group=g&wait=5m").await["receipt"].to_string();
    other.define("$FIRST", &first);
    other.play(r#"POST /groups/g/ack < {"accept":[$FIRST]} => 409 {"failures":[{"receipt":$FIRST}]}"#).await;
    server.define("$FIRST", &first);
    server
        .play(
            r#"
        GET /topics/t/messages?group=g&from=0 => 400
        GET /topics/t/messages?group= => 400
        POST /groups/g/ack < {"accept":["nonsense"]} => 422
        POST /groups/g/ack < {"accept":[$FIRST],"reject":[$FIRST]} => 422
        POST /groups/g/ack < {"renew":[$FIRST]} => 204
        POST /groups/g/ack < {"release":[$FIRST]} => 204
    "#,
        )
        .await;

    let mut events = server.open("GET /topics/t/messages?group=g $EVENTS", Some(b"")).await;
    for (value, deliveries, outcome) in [("a", 2, "accept"), ("b", 1, "reject"), ("c", 1, "accept")] {
        let record = events.next().await.unwrap();
        assert!(record["value"] == value && record["delivery_count"] == deliveries, "{record}");
        server.play(r#"POST /groups/g/ack < {"accept":[$FIRST]} => 409"#).await;
        server.play(&format!(r#"POST /groups/g/ack < {{"{outcome}":[{}]}} => 204"#, record["receipt"])).await;
    }
    server.play(r#"GET /topics/t/messages?group=g&wait=0 => 200 {"event":"end"}"#).await;
    server.assert_has_served_all_of(Api::Messages);
    server.stop().await.unwrap();
    other
        .play(
            r#"
        POST /topics/t/messages < d => 200
        GET /topics/t/messages?group=g&limit=10&wait=5m => 200 {"value":"d"} {"event":"end"}
    "#,
        )
        .await;
}

#[tokio::test]
async fn a_half_closed_client_is_answered_but_takes_no_record() {
    let (_node, server) = start(&[]).await;
    server.play("POST /topics/t/messages < a => 200").await;
    for (path, is_answered) in [("/", true), ("/topics/t/messages?group=g&wait=5m", false)] {
        let mut socket = TcpStream::connect(server.address).await.unwrap();
        socket.write_all(format!("GET {path} HTTP/1.1\r\n\r\n").as_bytes()).await.unwrap();
        socket.shutdown().await.unwrap();
        let mut answer = String::new();
        socket.read_to_string(&mut answer).await.unwrap();
        assert_eq!(answer.starts_with("HTTP/1.1 200"), is_answered, "{answer}");
    }
    assert_eq!(server.get("/topics/t/messages?group=g&wait=5m").await["delivery_count"], 1);
}

#[tokio::test]
async fn acquired_records_are_sent_although_the_registry_fails() {
    let registry = failing_server().await;
    let (_node, mut server) =
        start(&[("schema.registry.url", &registry), ("schema.registry.max.retries", "0")]).await;
    server.define("$SENT", r#"{"value_base64":"AAAAAP8=","value_error":"…","key_error":null,"registry_error_code":50003,"delivery_count":1,"receipt":"…"}"#);
    server.play(r#"
        POST /topics/t < {"records":[{"key":"YQ==","value":"AAAAAP8="},{"value":"YQ=="},{"value":"AAAAAP8="}]} => 200
        GET /topics/t/messages?schema=decode => 200 {"event":"failure","error_code":50003} "broken"
        GET /topics/t/messages?schema=decode&group=g&limit=3&wait=5m => 200 $SENT {"value":"a","registry_error_code":null} $SENT {"event":"end"}
    "#).await;
}
