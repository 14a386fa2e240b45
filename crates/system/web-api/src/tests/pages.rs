//! Servers of pages, and servers on a thread of their own.

use std::io::ErrorKind;
use std::time::Duration;

use io::Blocking;

use super::fixture::{App, LAST_CHUNK, Server, Wire, check, head};
use crate::{Limits, ServerThread, Settings};

fn pages(limits: Limits) -> Server {
    Server::start(Settings { limits, ..Settings::for_pages() })
}

#[tokio::test]
async fn a_connection_for_pages_serves_one_request() {
    let server = pages(Limits::default());
    let mut wire = server.open(&head("GET /parts/2", &[])).await;
    check(&wire.rest().await.unwrap(), 200, &["connection: close", "content-length: 8192\r\n", "ab"]);
    let response = server.ask("HEAD /parts/2", &[]).await;
    assert!(response.contains("content-length: 8192\r\n") && response.ends_with("\r\n\r\n"), "{response}");
}

#[tokio::test]
async fn hosts_and_origins_of_pages_are_left_to_the_application() {
    let server = pages(Limits::default());
    for header in ["host: other.example", "origin: http://other.example", "sec-fetch-mode: no-cors"] {
        let response = server.ask("GET /greet/a", &[header]).await;
        check(&response, 200, &["nosniff"]);
        assert!(!response.contains("access-control"), "{response}");
    }
    check(&server.ask("OPTIONS /length", &["access-control-request-method: PUT"]).await, 405, &[]);
}

#[tokio::test]
async fn only_a_complete_download_has_an_orderly_end() {
    let server = pages(Limits::default());
    assert!(server.ask("GET /blocking/complete", &[]).await.ends_with(&format!("part{LAST_CHUNK}")));
    let reset = Some(ErrorKind::ConnectionReset);
    for version in ["1.0", "1.1"] {
        for (end, error) in [("complete", None), ("broken", reset), ("panic", reset)] {
            let mut wire = server.open(&format!("GET /blocking/{end} HTTP/{version}\r\n\r\n")).await;
            assert_eq!(wire.rest().await.err().map(|error| error.kind()), error, "{end} in {version}");
        }
    }
}

#[tokio::test]
async fn a_blocking_writer_outlasts_silent_connections_and_counts_until_it_returns() {
    let server = pages(Limits { connections_max: 3, streams_max: 1, ..Limits::default() });
    let mut reader = server.open(&head("GET /blocking/flood", &[])).await;
    reader.until("part").await;
    let mut silent = Vec::new();
    for _ in 0..10 {
        silent.push(server.open("").await);
    }
    check(&server.ask("GET /greet/a", &[]).await, 200, &[]);
    server.app.released.notify_one();
    reader.until("more").await;
    drop(reader);
    server.app.waiting.notified().await;
    let refused = server.ask("GET /stream/complete", &[]).await;
    server.app.released.notify_one();
    check(&refused, 429, &["too many streams"]);
    while !server.ask("GET /stream/complete", &[]).await.ends_with(LAST_CHUNK) {}
}

#[tokio::test]
async fn a_dropped_server_answers_running_requests_and_breaks_blocking_streams() {
    let app = App::new();
    let socket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = socket.local_addr().unwrap();
    let limits = Limits { stop_time: Duration::from_secs(3600), ..Limits::default() };
    let settings = Settings { limits, ..Settings::for_pages() };
    let thread = ServerThread::start("test").unwrap();
    let serving = thread.serve(vec![socket], settings, app.clone()).unwrap();
    let mut silent = Wire::open(address, "").await;
    let mut stream = Wire::open(address, &head("GET /blocking/endless", &[])).await;
    stream.until("part").await;
    let mut running = Wire::open(address, &head("POST /wait", &[])).await;
    app.waiting.notified().await;
    let stopped = Blocking::Threads.spawn(|| drop((serving, thread)));
    let ends = (silent.rest().await.ok(), stream.rest().await.ok());
    app.released.notify_one();
    assert_eq!(ends, (Some(String::new()), None));
    check(&running.rest().await.unwrap(), 200, &["waited"]);
    stopped.await.unwrap();
    assert_eq!(std::sync::Arc::strong_count(&app), 1, "nothing of the server is left");
}

#[tokio::test]
async fn slow_readers_keep_no_probe_from_the_application() {
    let server = pages(Limits { unsent_bytes_max: 100_000, ..Limits::default() });
    let _slow = server.open(&head("GET /stream/flood", &[])).await;
    while !server.ask("GET /greet/a", &[]).await.contains("bytes in flight") {}
    check(&server.ask("GET /greet/probe", &[]).await, 200, &[]);
}
