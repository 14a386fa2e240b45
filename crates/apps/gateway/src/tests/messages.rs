//! Milena's own routes, without groups and schemas.

use client::producer::{Producer, ProducerRecord};
use types::{Offset, TopicPartition};

use super::fixture::{BODY_BYTES_MAX, Server, node};

#[tokio::test]
async fn any_bytes_come_back_with_their_key_headers_and_time() {
    let (_node, server) = Server::without_retention().await;
    server
        .ask("POST /topics/new/messages?key=%C3%A4&timestamp=2026-01-01\nKafka-Header-Trace: 7", b"\xff\0\n")
        .await;
    server.play(r#"
        GET /topics/new/messages
            => 200 {"key":"ä","value":null,"value_base64":"/wAK","timestamp":1767225600000,"headers":[{"key":"trace","value":"7"}]} {"event":"end"}
        POST /topics/new/messages?key_base64=+w== < a⏎b => 200 {"partition":0,"offset":1}
        GET /topics/new/messages?from=1&limit=1 $EVENTS => 200 {"event":"start"} {"key_base64":"+w==","value":"a\nb"} {"event":"end"}
        GET /topics/new/messages?from=-1&encoding=base64 => 200 {"value_base64":"YQpi"} {}
        GET /topics/new/messages?from=2026-01-02 => 200 {"offset":1} {}
        GET /topics/new/messages?from=99&wait=10ms => 200 {"next":"…,0:2"}
    "#).await;
}

#[tokio::test]
async fn each_line_has_its_own_result_before_the_body_ends() {
    let (_node, server) = Server::with_node(&[]).await;
    let mut upload = server.open("POST /topics/t/messages?partition=1&key=k $NDJSON", None).await;
    upload.send("\u{feff}{\"value\": {\"b\": 1.10, \"a\": 2}}\r\n\n{\"id\":1}\n{\"key\":").await;
    upload
        .expect(
            r#"{"line":1,"partition":1,"offset":0} {"line":3,"error_code":400,"message":"…?lines=values"}"#,
        )
        .await;
    upload.send("\"own\"}").await;
    upload.send("").await;
    upload.expect(r#"{"line":4,"offset":1} "complete""#).await;
    server.play(r#"
        POST /topics/t/messages?partition=1&lines=values < {"id":1}⏎ => 200 {"offset":2}
        GET /topics/t/messages => 200 {"key":"k","value":"{\"b\":1.10,\"a\":2}"} {"key":"own","value":null} {"value":"{\"id\":1}"} {}
        GET /topics/t/messages?partition=0 => 200 {"event":"end"}
    "#).await;
}

#[tokio::test]
async fn a_page_ends_behind_its_last_record_also_within_a_fetch() {
    let (_node, server) = Server::with_node(&[]).await;
    server
        .play(
            r#"
        POST /topics/new/messages?lines=values < a⏎b⏎c => 200 {"offset":0} {"offset":1} {"offset":2}
        GET /topics/new/messages?limit=1 => 200 {"value":"a"} {"next":"…,0:1"}
        GET /topics/new/messages?from=1&limit=1 => 200 {"value":"b"} {"next":"…,0:2"}
    "#,
        )
        .await;
}

#[tokio::test]
async fn bad_requests_are_refused_with_their_reason() {
    let (_node, mut server) = Server::with_node(&[]).await;
    server.define("$LARGE", &"x".repeat(BODY_BYTES_MAX));
    server.define("$DEEP", &"[".repeat(100_000));
    server.play(r#"
        GET /topics/missing/messages => 404 {"error_code":40401}
        GET /topics/t/messages?partition=2 => 404 {"error_code":40402}
        GET /topics/t/messages?form=latest => 400 {"message":"…from"}
        GET /topics/t/messages?after=7 => 400
        GET /topics/t/messages?wait=99999999999999999 => 400
        GET /topics/t/messages?from=-9223372036854775808 => 200
        GET /topics/t/messages?schema=decode => 422 {"message":"…--registry"}
        POST /topics/a%20b/messages => 400
        POST /topics/t/messages?partition=-1 => 404
        POST /topics/t/messages < $LARGE => 413
        POST /topics/t/messages?lines=values < a⏎$LARGE!⏎b => 200 {"offset":0} {"error_code":413} "broken"
        POST /topics/t/messages $NDJSON < {"value":$DEEP⏎{"timestamp":-5} => 200 {"error_code":400} {"error_code":400}
        POST /topics/t $JSON < {"records":[{"value":$DEEP => 422
        POST /consumers/g < {"name":$DEEP => 400
        POST $V3/topics/t/records < {"value":{"data":$DEEP}}{"value":"$LARGE"} => 200 {"error_code":400} {"error_code":413} "broken"
        PUT /topics/t/messages => 405
    "#).await;
}

#[tokio::test]
async fn a_stream_continues_on_another_server_and_tells_what_was_removed_meanwhile() {
    let (node, first) = Server::with_node(&[]).await;
    let mut second = Server::beside(&node, &[]);
    let mut events = first.open("GET /topics/t/messages?from=latest $EVENTS", Some(b"")).await;
    second.play("POST /topics/t/messages?partition=0 < a => 200").await;
    events.expect(r#"{"event":"start"} {"value":"a"}"#).await;
    first.stop().await.unwrap();
    while events.next().await.is_some() {}
    events.expect(r#""broken""#).await;

    second.play("POST /topics/t/messages?partition=1&lines=values < b⏎c⏎d => 200").await;
    second.admin.delete_records(&[(TopicPartition::new("t", 1), Some(Offset(2)))].into()).await.unwrap();
    let request = format!("GET /topics/t/messages?from=latest $EVENTS\nlast-event-id: {}", events.id);
    let mut events = second.open(&request, Some(b"")).await;
    events
        .expect(r#"{} {"event":"gap","reason":"removed","partition":1,"from":0,"to":2} {"value":"d"}"#)
        .await;

    second.define("$ID", &events.id);
    second.define("$BEYOND", &events.id.replace(",1:3", ",1:30"));
    second
        .play(
            r#"
        GET /topics/t/messages?after=$BEYOND => 200 {"reason":"truncated","from":30,"to":3} {"next":"$ID"}
        DELETE $V3/topics/t => 204
    "#,
        )
        .await;
    events.expect(r#"{"event":"failure","error_code":40401} "broken""#).await;
    second.create("t", 1).await;
    second
        .play(
            r#"
        POST /topics/t/messages?partition=0 < new => 200
        GET /topics/t/messages?after=$ID => 200 {"reason":"recreated"} {"value":"new"} {}
    "#,
        )
        .await;
}

#[tokio::test]
async fn a_cursor_goes_back_to_where_a_new_leader_has_used_its_offsets_again() {
    let disk = embedded::EphemeralDisk::new();
    let first = node().on(&disk).start().unwrap();
    let server = Server::beside(&first, &[]);
    server.play("POST /topics/t/messages?lines=values < a⏎b => 200").await;
    let end = server.get("/topics/t/messages?from=latest").await;
    let topic_id = end["next"].as_str().unwrap().strip_suffix(",0:2:0").unwrap();
    server.stop().await.unwrap();
    first.stop().await.unwrap();

    let second = node().on(&disk).start().unwrap();
    let mut server = Server::beside(&second, &[]);
    server.define("$AFTER", &format!("GET /topics/t/messages?after={topic_id}"));
    server.play("until GET /topics/t/messages => 200 {} {} {}").await;
    let renewed = server.get("/topics/t/messages?from=latest").await;
    assert_ne!(renewed, end);
    // The offsets 3 to 5 in the epoch 0 are those of readers whose last records the first leader has lost.
    server.define("$AGAIN", r#"{"reason":"truncated","to":2} {"value":"c"} {"value":"d"} {"event":"end"}"#);
    server.define("$RENEWED", &renewed.to_string());
    server
        .play(
            r#"
        $AFTER,0:2:0 => 200 $RENEWED
        POST /topics/t/messages?lines=values < c⏎d => 200
        $AFTER,0:2:0 => 200 {"value":"c"} {"value":"d"} {}
        $AFTER,0:3:0 => 200 $AGAIN
        $AFTER,0:4:0 => 200 $AGAIN
        $AFTER,0:5:0 => 200 $AGAIN
        $AFTER,0:4:0&limit=2 $EVENTS => 200 {"event":"start"} $AGAIN
        $AFTER,0:3 => 200 {"value":"d"} {}
        $AFTER,0:1:99&limit=1 => 200 {"reason":"truncated","to":0} {"value":"a"} {}
    "#,
        )
        .await;
}

#[tokio::test]
async fn waiting_streams_find_new_partitions_and_a_slow_one_misses_nothing() {
    let (_node, mut server) = Server::with_node(&[("consumer.max.poll.records", "5")]).await;
    let mut streams = Vec::new();
    for _ in 0..2 {
        streams.push(server.open("GET /topics/t/messages?wait=forever", Some(b"")).await);
    }
    server.define("$MANY", &format!("{}\n", "x".repeat(4000)).repeat(500));
    // The streams become one tail while the last request waits for records that never come.
    server
        .play(
            r#"
        PATCH $V3/topics/t < {"partitions_count":3} => 200
        until GET /topics/t/messages?partition=2&wait=3s => 200 {"event":"end"}
    "#,
        )
        .await;
    server.play(&"POST /topics/t/messages?partition=2&lines=values < $MANY => 200\n".repeat(4)).await;
    for stream in &mut streams {
        for offset in 0..2000 {
            assert_eq!(stream.next().await.unwrap()["offset"], offset);
        }
    }
}

#[tokio::test]
async fn a_response_ends_before_an_open_transaction_and_behind_an_aborted_one() {
    let (node, server) = Server::with_node(&[]).await;
    let producer = Producer::builder(node.bootstrap()).set("transactional.id", "x").build().unwrap();
    let mut producer = producer.init_transactions().await.unwrap();
    let transaction = producer.begin().await.unwrap();
    let record = ProducerRecord { topic: "t", partition: Some(0.into()), ..ProducerRecord::default() };
    transaction.send(record).await.unwrap().wait().await.unwrap();
    server.play(r#"GET /topics/t/messages => 200 {"event":"end","open_transactions":[0]}"#).await;
    transaction.abort().await.unwrap();
    server
        .play(
            r#"
        until GET /topics/t/messages => 200 {"next":"…,0:2:0,1:0","open_transactions":null}
        GET /topics/t/messages?isolation=read_uncommitted => 200 {"offset":0} {"next":"…,0:2:0,1:0"}
    "#,
        )
        .await;
}

#[tokio::test]
async fn a_record_that_retention_would_delete_is_rejected() {
    let (_node, server) = Server::with_node(&[]).await;
    let script = r#"
        POST /topics/t/messages?timestamp=2017-01-01 < old => 400 {"message":"…retention.ms"}
        POST $V3/topics/t/records < {"timestamp":"2017-01-01T00:00:00Z"} => 200 {"message":"…retention.ms"}
        GET /topics/t/messages => 200 {"event":"end"}
    "#;
    server.play(script).await;
}
