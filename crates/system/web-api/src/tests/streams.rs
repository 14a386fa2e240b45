//! Streams in both directions.

use std::time::Duration;

use tokio::io::AsyncWriteExt;

use super::fixture::{LAST_CHUNK, Server, check, head};
use crate::{Limits, Settings};

#[tokio::test]
async fn lines_are_answered_while_the_request_is_still_sent() {
    let server = Server::start(Settings::default());
    let mut wire = server.open("").await;
    for _ in 0..2 {
        wire.send(&head("POST /lines", &["transfer-encoding: chunked", "expect: 100-continue"])).await;
        check(&wire.until("\r\n\r\n").await, 100, &[]);
        wire.send("4\r\na\nb\r\r\n").await;
        check(&wire.until("<a>").await, 200, &[]);
        wire.send("3\r\n\n\nc\r\n0\r\n\r\n").await;
        for part in ["<b>", "<>", "<c>", LAST_CHUNK] {
            wire.until(part).await;
        }
    }
}

#[tokio::test]
async fn a_line_that_is_cut_off_or_too_long_is_no_line() {
    let server = Server::limited(Limits { body_bytes_max: 4, ..Limits::default() });
    for rest in ["b", "bbbbb\n"] {
        let mut wire = server.open(&(head("POST /lines", &["content-length: 99"]) + "aaaa\n" + rest)).await;
        wire.until("<aaaa>").await;
        wire.0.shutdown().await.unwrap();
        assert_eq!(wire.rest().await.unwrap(), "\r\n");
    }
}

#[tokio::test]
async fn only_a_complete_stream_looks_complete() {
    let server = Server::start(Settings::default());
    for end in ["complete", "broken", "panic"] {
        let response = server.ask(&format!("GET /stream/{end}"), &[]).await;
        check(&response, 200, &["part"]);
        assert_eq!(response.ends_with(LAST_CHUNK), end == "complete");
        let mut old = server.open(&format!("GET /stream/{end} HTTP/1.0\r\n\r\n")).await;
        assert_eq!(old.rest().await.is_ok(), end == "complete", "{end}");
    }
}

#[tokio::test]
async fn a_writer_is_dropped_when_its_client_goes_or_does_not_read() {
    let server = Server::limited(Limits { transfer_time: Duration::from_millis(20), ..Limits::default() });
    server.open(&head("GET /stream/quiet", &[])).await.until("part\r\n").await;
    server.app.dropped.notified().await;
    let mut slow = server.open(&head("GET /stream/flood", &[])).await;
    server.app.dropped.notified().await;
    assert!(slow.rest().await.is_err());
}

#[tokio::test]
async fn a_quiet_stream_of_events_gets_comments_and_outlasts_the_idle_time() {
    let server = Server::start(Settings::default());
    let mut wire = server.open(&head("GET /events", &[])).await;
    check(&wire.until("data: first\n\n").await, 200, &["text/event-stream"]);
    tokio::time::pause();
    for _ in 0..10 {
        wire.until(":\n\n").await;
    }
}

#[test]
fn a_stream_of_events_needs_at_most_30_kilobytes() {
    const STREAMS: i64 = 50;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let server = runtime.block_on(async { Server::start(Settings::default()) });
    let mut wires = Vec::new();
    let allocated = allocation_counter::measure(|| {
        runtime.block_on(async {
            for _ in 0..STREAMS {
                let mut wire = server.open(&head("GET /events", &["host: localhost"])).await;
                wire.until("first").await;
                wires.push(wire);
            }
        });
    });
    let each = allocated.bytes_current / STREAMS;
    println!("{each} bytes for each stream");
    assert!(each <= 30_000);
}
