//! Clients that close their sending side after the request.

use std::time::Duration;

use tokio::io::AsyncWriteExt;

use super::fixture::{LAST_CHUNK, Server, Wire, check, head};
use crate::Limits;

const NEVER: Duration = Duration::from_secs(86_400);

fn start(half_closed_time: Duration) -> Server {
    Server::limited(Limits { half_closed_time, idle_time: NEVER, ..Limits::default() })
}

async fn half_closed(server: &Server, text: &str) -> Wire {
    let mut wire = server.open(text).await;
    wire.0.shutdown().await.unwrap();
    wire
}

#[tokio::test]
async fn a_half_closed_client_gets_all_of_its_answers_and_then_the_end() {
    let server = start(NEVER);
    for (text, end) in [
        (head("GET /greet/a?half", &[]) + &head("GET /greet/b?half", &[]), "hello b"),
        ("GET /greet/a?half HTTP/1.0\r\n\r\n".to_owned(), "hello a"),
        (head("POST /length?half", &["content-length: 3"]) + "abc", "3 bytes"),
        (head("POST /lines?half", &["content-length: 3"]) + "a\nb", LAST_CHUNK),
        (head("GET /blocking/complete?half", &[]), LAST_CHUNK),
        (head("GET /parts/4000?half", &[]), &"b".repeat(4096)),
    ] {
        assert!(half_closed(&server, &text).await.rest().await.unwrap().ends_with(end), "{text}");
    }
    let mut wire = half_closed(&server, &head("POST /wait?half", &[])).await;
    server.app.waiting.notified().await;
    server.app.released.notify_one();
    check(&wire.rest().await.unwrap(), 200, &["waited"]);
}

#[tokio::test]
async fn a_request_that_the_application_does_not_name_ends_with_the_input() {
    let server = start(NEVER);
    let mut wire = server.open(&head("GET /greet/a?half", &[])).await;
    wire.until("hello a").await;
    wire.send(&head("POST /wait", &[])).await;
    server.app.waiting.notified().await;
    wire.0.shutdown().await.unwrap();
    assert_eq!(wire.rest().await.unwrap(), "");
}

#[tokio::test]
async fn work_for_a_client_that_may_have_gone_ends() {
    let server = start(Duration::from_millis(20));
    for line in ["POST /wait?half", "GET /stream/quiet?half"] {
        let response = half_closed(&server, &head(line, &[])).await.rest().await.unwrap();
        assert!(!response.contains("waited") && !response.ends_with(LAST_CHUNK), "{response}");
    }
    let server = start(NEVER);
    half_closed(&server, &head("GET /stream/flood?half", &[])).await.until("part").await;
    server.app.dropped.notified().await;
}
