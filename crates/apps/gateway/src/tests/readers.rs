//! Many readers, and the limits that they meet.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use client::admin::Admin;
use client::consumer::{ConsumerInterceptor, PartitionRecords};
use connection::logins::{LoginLimits, Logins};

use super::fixture::{Server, failing_server, node};
use crate::Settings;

/// Counts the polls of all consumers.
#[derive(Clone, Debug, Default)]
struct Polls(Arc<AtomicUsize>);

impl ConsumerInterceptor for Polls {
    fn on_consume(&self, _: &PartitionRecords) {
        self.0.fetch_add(1, Ordering::SeqCst);
    }
}

/// A server with the topic `t` of two partitions.
async fn counting(node: &embedded::Milena, file: &[(&str, &str)]) -> (Server, Polls) {
    let (polls, mut settings) = (Polls::default(), Settings::read(file).unwrap());
    settings.consumer = settings.consumer.interceptor(polls.clone());
    let client = node.client("test");
    let server = Server::with_settings(
        node,
        Logins::shared(client.config().clone()),
        Admin::new(client),
        settings,
        &[],
    );
    server.create("t", 2).await;
    (server, polls)
}

#[tokio::test]
async fn readers_of_a_topic_that_is_never_quiet_come_to_share_one_consumer() {
    let node = node().start().unwrap();
    let (server, polls) = counting(&node, &[]).await;
    let mut streams = Vec::new();
    for _ in 0..8 {
        streams.push(server.open("GET /topics/t/messages?wait=forever", Some(b"")).await);
    }
    for offset in 0..10_000 {
        server.play("POST /topics/t/messages?partition=0 < a => 200").await;
        for stream in &mut streams {
            assert_eq!(stream.next().await.unwrap()["offset"], offset);
        }
        if polls.0.swap(0, Ordering::SeqCst) == 1 {
            return;
        }
    }
    panic!("each record is still fetched several times");
}

#[tokio::test]
async fn readers_beyond_the_limits_of_shared_consumers_fetch_alone_and_miss_nothing() {
    let node = node().start().unwrap();
    let limits = [("milena.shared.fetchers.max", "1"), ("milena.shared.bytes.max", "1000")];
    let (server, polls) = counting(&node, &limits).await;
    let (mut streams, mut offset) = (Vec::new(), 0);
    // Two pairs of readers, which would have a shared consumer each.
    for partitions in ["0", "0,1", "0", "0,1"] {
        streams.push(
            server
                .open(&format!("GET /topics/t/messages?wait=forever&partition={partitions}"), Some(b""))
                .await,
        );
    }
    let mut fetches_of = async |value: &str| {
        server.play(&format!("POST /topics/t/messages?partition=0 < {value} => 200")).await;
        for stream in &mut streams {
            assert_eq!(stream.next().await.unwrap()["offset"], offset);
        }
        offset += 1;
        assert!(offset < 10_000, "no readers share a consumer");
        polls.0.swap(0, Ordering::SeqCst)
    };
    while fetches_of("a").await > 3 {}
    for _ in 0..50 {
        assert!(fetches_of("a").await >= 3);
    }
    assert!(fetches_of(&"a".repeat(1000)).await > 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn readers_that_wait_for_a_turn_and_join_a_moving_tail_get_each_record_once() {
    let (_node, server) =
        Server::with_node(&[("milena.fetchers.max", "1"), ("consumer.max.poll.records", "2")]).await;
    let mut streams = Vec::new();
    for round in 0..200 {
        server
            .play(&format!("POST /topics/t/messages?partition={}&lines=values < a⏎b⏎c => 200", round % 2))
            .await;
        if round % 20 == 0 {
            let mut stream = server.open("GET /topics/t/messages?wait=forever", Some(b"")).await;
            streams.push((stream.next().await.unwrap(), stream));
        }
    }
    for (mut record, mut stream) in streams {
        let mut next = [0, 0];
        loop {
            let index = usize::from(record["partition"] == 1);
            assert_eq!(record["offset"], next[index]);
            next[index] += 1;
            if next == [300, 300] {
                break;
            }
            record = stream.next().await.unwrap();
        }
    }
}

#[tokio::test]
async fn an_event_source_is_told_to_try_again_when_the_server_has_too_many_streams() {
    let (_node, server) = Server::with_node(&[("milena.streams.max", "1")]).await;
    let _upload = server.open("POST /topics/t/messages $NDJSON", None).await;
    server.play(r#"
        GET /topics/t/messages => 429
        GET /topics/t/messages $EVENTS => 200 {"event":"failure","error_code":429,"message":"…streams"} "broken"
        GET /topics/missing/messages $EVENTS => 404
    "#).await;
}

#[tokio::test]
async fn an_event_source_is_told_to_try_again_when_no_broker_checks_its_login() {
    let (node, brokers) = (node().start().unwrap(), failing_server().await);
    let settings = [
        ("bootstrap.servers", &*brokers),
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
        ("default.api.timeout.ms", "200"),
        ("request.timeout.ms", "200"),
    ];
    let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned()));
    let logins = Logins::from_settings(&settings, LoginLimits::default()).unwrap();
    let mut server = Server::start(&node, logins, Admin::new(node.client("test")), &[]);
    let pair = format!("ann:{}", connection::secret().unwrap());
    server.define(" $ANN", &format!("\nauthorization: Basic {}", types::base64::encode(pair.as_bytes())));
    server
        .play(r#"GET /topics/t/messages $ANN $EVENTS => 200 {"event":"failure","error_code":503} "broken""#)
        .await;
}
