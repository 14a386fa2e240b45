//! Registries on embedded clusters, asked over HTTP. The expected responses are model-labelled.

mod faults;
mod fencing;
mod histories;
mod long_work;
mod nodes;
mod rights;
mod routes;

use std::net::TcpListener;
use std::sync::Arc;
use std::time::Duration;

use client::NetworkClient;
use client::admin::Admin;
use client::producer::{Producer, ProducerRecord};
use embedded::Milena;
use schemas::json::Quoted;
use tokio::sync::{oneshot, watch};
use tokio::time::{interval, timeout};
use web::client::{Client, Full, HttpAddress, Reach, Request};

use crate::store::Store;
use crate::topic::{self, Loading, Topic};
use crate::{Setup, serve};

/// A limit for slow machines; a successful test does not need it.
const PATIENCE: Duration = Duration::from_secs(120);

fn broker() -> Milena {
    Milena::builder().set("offsets.topic.num.partitions", 1).start().unwrap()
}

/// A table that follows the topic, without a node around it.
async fn store(broker: &Milena) -> Arc<Store> {
    let (published, mut loading) = watch::channel(Loading::Waiting(String::new()));
    io::spawn(topic::read(Topic::new(Arc::default(), broker.client("reader").config().clone()), published));
    let loaded = loading.wait_for(|it| matches!(it, Loading::Done(_))).await.unwrap().clone();
    let Loading::Done(store) = loaded else { unreachable!() };
    store
}

/// A node of a registry.
struct Node {
    url: String,
    stop: oneshot::Sender<()>,
    task: io::Task<Result<(), String>>,
}

impl Node {
    fn start(bootstrap: &str) -> Self {
        Self::with(bootstrap, |_| {})
    }

    fn with(bootstrap: &str, change: impl FnOnce(&mut Setup)) -> Self {
        let mut setup = Setup::plain(bootstrap, TcpListener::bind("127.0.0.1:0").unwrap()).unwrap();
        setup.settings.request_time = PATIENCE;
        setup.settings.catch_up_time = PATIENCE;
        setup.settings.group.heartbeat_interval = Duration::from_millis(100);
        let (url, (stop, stopped)) = (format!("http://127.0.0.1:{}", setup.port), oneshot::channel());
        change(&mut setup);
        Self { url, stop, task: io::spawn(serve(setup, Box::pin(async { _ = stopped.await }))) }
    }

    async fn stop(self) {
        drop(self.stop);
        self.task.await.unwrap().unwrap();
    }

    async fn ask(&self, request: &str) -> String {
        self.ask_with(&[], request).await
    }

    /// Sends `METHOD PATH [BODY]`. Returns the body of a response 200, else the error code or the status, and the message.
    async fn ask_with(&self, headers: &[(&str, &str)], request: &str) -> String {
        let mut words = request.splitn(3, ' ');
        let mut built = Request::builder().method(words.next().unwrap()).uri(words.next().unwrap());
        for (name, value) in headers {
            built = built.header(*name, *value);
        }
        let built = built.body(Full::new(quoted(words.next().unwrap_or_default()).into())).unwrap();
        let client = Client {
            tls: None,
            proxy: None,
            reach: Reach::Services,
            connect_timeout: PATIENCE,
            answer_timeout: PATIENCE,
        };
        let (head, body) =
            client.send(&HttpAddress::parse(&self.url).unwrap(), built).await.unwrap().into_parts();
        match head.status.as_str() {
            "200" => String::from_utf8(body.to_vec()).unwrap(),
            "204" => "204".to_owned(),
            status => {
                let error = registry::parse_json(&body).unwrap();
                let told = format!("{} {}", error.get("error_code").unwrap(), error.get("message").unwrap());
                assert!(told.starts_with(status), "{status} with {told}");
                told
            }
        }
    }

    async fn play(&self, script: &str) {
        self.play_with(&[], script).await;
    }

    /// Each line is `REQUEST => RESPONSE`.
    async fn play_with(&self, headers: &[(&str, &str)], script: &str) {
        for line in script.trim().lines() {
            let (request, expected) = line.trim().split_once(" => ").unwrap();
            let found = self.ask_with(headers, request).await;
            assert!(fits(&found, expected), "{request:.300}\n   found {found}\nexpected {expected}");
        }
    }

    /// Repeats a request until it has this response.
    async fn until(&self, request: &str, expected: &str) {
        until(async || fits(&self.ask(request).await, expected)).await;
    }
}

async fn until(condition: impl AsyncFn() -> bool) {
    let mut ticks = interval(Duration::from_millis(20));
    let waiting = async {
        while !condition().await {
            ticks.tick().await;
        }
    };
    timeout(PATIENCE, waiting).await.expect("the condition comes true");
}

/// `…` stands for any text.
fn fits(found: &str, expected: &str) -> bool {
    let expected = quoted(expected);
    let mut parts = expected.split('…');
    let rest = found.strip_prefix(parts.next().unwrap());
    let Some(last) = parts.next_back() else { return rest == Some("") };
    let rest = rest.and_then(|rest| parts.try_fold(rest, |rest, part| Some(rest.split_once(part)?.1)));
    rest.is_some_and(|rest| rest.ends_with(last))
}

/// Text between backticks becomes a JSON string.
fn quoted(text: &str) -> String {
    let parts = text.split('`').enumerate();
    parts.map(|(at, part)| if at % 2 == 1 { Quoted(part).to_string() } else { part.to_owned() }).collect()
}

/// Writes to the topic as another program does.
async fn intrude(bootstrap: &str, key: &str, value: Option<&str>) {
    let (producer, value) = (Producer::builder(bootstrap).build().unwrap(), value.map(quoted));
    let (key, value) = (Some(key.as_bytes()), value.as_deref().map(str::as_bytes));
    let record = ProducerRecord { topic: "_schemas", key, value, ..ProducerRecord::default() };
    producer.send(record).await.unwrap().wait().await.unwrap();
}

/// Writes version 1 of a subject as another registry does.
async fn intrude_schema(bootstrap: &str, subject: &str, id: i32, primitive: &str) {
    let key = format!(r#"{{"keytype":"SCHEMA","subject":"{subject}","version":1,"magic":1}}"#);
    let value = format!(r#"{{"subject":"{subject}","version":1,"id":{id},"schema":`"{primitive}"`}}"#);
    intrude(bootstrap, &key, Some(&value)).await;
}

async fn create_topic(client: NetworkClient, partitions: i32, policy: &str) {
    let topic = client::admin::NewTopic {
        name: "_schemas".to_owned(),
        partitions: Some(partitions),
        configs: vec![("cleanup.policy".to_owned(), policy.to_owned())],
        ..Default::default()
    };
    let created = Admin::new(client).create_topics(&[topic], client::admin::Effect::Apply).await.unwrap();
    assert!(created["_schemas"].is_ok(), "{created:?}");
}
