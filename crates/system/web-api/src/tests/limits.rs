//! The limits of bodies, connections, streams and silence.

use std::time::Duration;

use super::fixture::{Server, check, head};
use crate::Limits;

fn post(path: &str, bytes: usize) -> String {
    head(&format!("POST {path}"), &[&format!("content-length: {bytes}")]) + &"a".repeat(bytes)
}

#[tokio::test]
async fn a_client_that_sends_too_much_gets_its_refusal() {
    let server = Server::limited(Limits { body_bytes_max: 4, ..Limits::default() });
    check(&server.open(&post("/length", 4)).await.until("bytes").await, 200, &[]);
    let chunked = head("POST /length", &["transfer-encoding: chunked"]) + "3\r\nabc\r\n2\r\nde\r\n";
    for request in [post("/length", 1 << 20), chunked] {
        check(&server.open(&request).await.rest().await.unwrap(), 413, &["connection: close"]);
    }
}

#[tokio::test]
async fn only_bytes_that_have_arrived_are_in_flight() {
    let server = Server::limited(Limits { in_flight_bytes_max: 100_000, ..Limits::default() });
    let _silent = server.open(&head("POST /length", &["content-length: 100000"])).await;
    let mut large = server.open(&post("/wait", 116_000)).await;
    server.app.waiting.notified().await;
    check(&server.open(&post("/length", 50_000)).await.until("bytes").await, 429, &["retry-after: 1"]);
    check(&server.open(&post("/length", 16_000)).await.until("bytes").await, 200, &[]);
    server.app.released.notify_one();
    large.until("waited").await;
    check(&server.open(&post("/length", 116_000)).await.until("bytes").await, 200, &[]);
}

#[tokio::test]
async fn requests_are_refused_while_too_much_is_unsent() {
    let server = Server::limited(Limits { unsent_bytes_max: 100_000, ..Limits::default() });
    let slow = server.open(&head("GET /stream/flood", &[])).await;
    while !server.ask("GET /greet/a", &[]).await.contains("bytes in flight") {}
    drop(slow);
    server.app.dropped.notified().await;
    check(&server.ask("GET /greet/a", &[]).await, 200, &[]);
}

#[tokio::test]
async fn silent_clients_make_room_and_busy_ones_do_not() {
    let server = Server::limited(Limits { connections_max: 3, ..Limits::default() });
    let mute = server.open("GET /gr").await;
    let mut idle = server.open(&head("GET /greet/a", &[])).await;
    idle.until("hello a").await;
    let mut bodiless =
        server.open(&head("POST /length", &["content-length: 1", "expect: 100-continue"])).await;
    bodiless.until("\r\n\r\n").await;
    let mut busy = Vec::new();
    for mut silent in [mute, idle, bodiless] {
        let mut wire = server.open(&head("GET /events", &[])).await;
        wire.until("first").await;
        busy.push(wire);
        assert_eq!(silent.rest().await.unwrap_or_default(), "");
    }
    check(&server.ask("GET /greet/a", &[]).await, 429, &["too many connections", "retry-after"]);
}

#[tokio::test]
async fn a_stream_that_ends_makes_room_for_another() {
    let server = Server::limited(Limits { streams_max: 1, ..Limits::default() });
    let mut first = server.open(&head("GET /stream/quiet", &[])).await;
    first.until("part").await;
    check(&server.ask("GET /events", &[]).await, 429, &["too many streams", "retry-after"]);
    drop(first);
    server.app.dropped.notified().await;
    check(&server.ask("GET /stream/complete", &[]).await, 200, &[]);
}

#[tokio::test]
async fn a_head_has_a_limit() {
    let server = Server::limited(Limits { head_bytes_max: 8192, ..Limits::default() });
    for (bytes, status) in [(8000, 200), (40_000, 431)] {
        check(&server.ask("GET /greet/a", &[&format!("a: {}", "b".repeat(bytes))]).await, status, &[]);
    }
}

#[tokio::test]
async fn a_whole_response_is_freed_if_it_is_not_read_in_time() {
    let transfer_time = Duration::from_secs(3600);
    let server =
        Server::limited(Limits { transfer_time, response_time: Duration::ZERO, ..Limits::default() });
    let mut slow = server.open(&head("GET /parts/50000", &[])).await;
    server.app.dropped.notified().await;
    assert!(slow.rest().await.is_err());
}

#[tokio::test]
async fn silence_has_a_time_limit() {
    let short = Duration::from_millis(20);
    let server = Server::limited(Limits { transfer_time: short, ..Limits::default() });
    check(&server.ask("POST /length", &["content-length: 1"]).await, 408, &["sorry"]);
    let server = Server::limited(Limits { idle_time: short, ..Limits::default() });
    for sent in [String::new(), head("GET /greet/a", &[]), head("POST /lines", &["content-length: 1"])] {
        let _closed = server.open(&sent).await.rest().await;
    }
}
