//! Requests with whole bodies, their refusals, and the stop.

use std::time::Duration;

use super::fixture::{LAST_CHUNK, Server, check, head};
use crate::{Limits, Settings, TrustedProxy};

#[tokio::test]
async fn one_connection_serves_many_requests_also_after_a_panic() {
    let server = Server::start(Settings::default());
    let mut wire = server.open(&(head("GET /greet/a%2Fb+c/?end=+%21", &[]) + &head("GET /panic", &[]))).await;
    check(&wire.until("hello a/b+c !").await, 200, &[]);
    check(&wire.until("tells why").await, 500, &["sorry"]);
    wire.send(&head("HEAD /stream/quiet", &[])).await;
    check(&wire.until("\r\n\r\n").await, 200, &[]);
    for _ in 0..2 {
        wire.send(&head("PUT /length", &["content-length: 3", "expect: 100-continue"])).await;
        check(&wire.until("\r\n\r\n").await, 100, &[]);
        wire.send("abc").await;
        check(&wire.until("3 bytes").await, 200, &[]);
    }
}

#[tokio::test]
async fn the_application_words_the_refusals() {
    let server = Server::start(Settings::default());
    for (line, header, status, part) in [
        ("GET /greet/", "a: b", 404, "nothing"),
        ("GET /length", "a: b", 405, "allow: POST, PUT\r\n"),
        ("PUT /user", "a: b", 405, "allow: GET, HEAD\r\n"),
        ("GET /greet/%ff", "a: b", 400, "UTF-8"),
        ("GET /greet/a?end=%ff", "a: b", 400, "UTF-8"),
        ("GET /greet/a", "accept: image/png", 406, "text/plain"),
        ("GET /user", "authorization: Basic !", 401, "www-authenticate: Basic"),
        ("GET /greet/a", "host: other.example", 403, "other.example"),
        ("POST /length", "origin: http://other.example", 403, "origin"),
        ("GET /greet/a", "sec-fetch-mode: no-cors", 403, "origin"),
        ("POST /length", "expect: 100-continue\r\ncontent-length: 99999999999", 413, "8388608"),
    ] {
        check(&server.ask(line, &[header]).await, status, &["sorry", part]);
    }
    check(&server.ask("GET /greet/a", &[&format!("a: {}", "b".repeat(200_000))]).await, 431, &[]);
}

#[tokio::test]
async fn listed_origins_and_proxies_are_believed() {
    let server = Server::start(Settings {
        has_logins: true,
        origins: vec!["https://a.example".to_owned()],
        trusted_proxies: vec![TrustedProxy::parse("127.0.0.1").unwrap()],
        ..Settings::default()
    });
    let (origin, allowed) = ("origin: https://a.example", "allow-origin: https://a.example");
    let asked =
        [origin, "access-control-request-method: PUT", "access-control-request-headers: authorization"];
    check(
        &server.ask("OPTIONS /length", &asked).await,
        204,
        &[allowed, "methods: PUT", "allow-headers: authorization"],
    );
    check(&server.ask("GET /user", &[origin]).await, 401, &[allowed, "vary: origin", "credentials: true"]);
    check(&server.ask("GET /user", &["origin: https://a.example:1"]).await, 403, &[]);
    let proxied = ["host: any.example", "authorization: Bearer a", "x-forwarded-for: 192.0.2.1"];
    check(&server.ask("GET /user", &proxied).await, 200, &["None at 192.0.2.1"]);

    let open = Server::start(Settings { origins: vec!["*".to_owned()], ..Settings::default() });
    let response = open.ask("GET /greet/a", &[origin]).await;
    assert!(response.contains("allow-origin: *") && !response.contains("credentials"), "{response}");
}

#[tokio::test]
async fn a_stop_waits_only_for_running_requests() {
    let server = Server::limited(Limits { stop_time: Duration::from_secs(3600), ..Limits::default() });
    let mut idle = server.open("").await;
    let mut events = server.open(&head("GET /events", &[])).await;
    events.until("first").await;
    let mut running = server.open(&head("POST /wait", &[])).await;
    server.app.waiting.notified().await;
    server.app.stop.notify_one();
    assert_eq!(idle.rest().await.unwrap(), "");
    assert!(!events.rest().await.unwrap().contains(LAST_CHUNK));
    server.app.released.notify_one();
    check(&running.rest().await.unwrap(), 200, &["waited", "connection: close"]);
    server.task.await.unwrap().unwrap();
}

#[tokio::test]
async fn a_stream_that_outlasts_the_stop_is_cut_off() {
    let server = Server::limited(Limits { stop_time: Duration::ZERO, ..Limits::default() });
    let mut wire = server.open("GET /stream/quiet HTTP/1.0\r\n\r\n").await;
    wire.until("part").await;
    server.app.stop.notify_one();
    server.task.await.unwrap().unwrap();
    assert!(wire.rest().await.is_err());
}

#[tokio::test]
async fn http_1_0_is_kept_alive_only_after_a_response_with_a_length() {
    let server = Server::start(Settings::default());
    let request = |path| format!("GET {path} HTTP/1.0\r\nconnection: keep-alive\r\n\r\n");
    let mut wire = server.open(&request("/greet/a")).await;
    let whole = wire.until("hello a").await;
    assert!(whole.contains("keep-alive") && whole.contains("content-length: 7"), "{whole}");
    wire.send(&request("/stream/complete")).await;
    let stream = wire.rest().await.unwrap();
    assert!(!stream.contains("keep-alive") && stream.ends_with("part"), "{stream}");
}
