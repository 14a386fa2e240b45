//! A server, and scripts of requests with their expected answers.

use std::collections::BTreeSet;
use std::net::{SocketAddr, TcpListener};

use client::admin::{Admin, Effect, NewTopic};
use connection::logins::Logins;
use embedded::Milena;
use serde_json::Value;
use tokio::sync::oneshot;
use types::Mutex;

use super::described;
use super::wire::Wire;
use crate::routes::Api;
use crate::{Settings, Setup};

pub(super) const BODY_BYTES_MAX: usize = 2 << 20;

pub(super) struct Server {
    pub(super) address: SocketAddr,
    pub(super) admin: Admin,
    /// Words in requests and scripts, with what they stand for.
    words: Vec<(&'static str, String)>,
    /// The routes that have answered with success.
    served: Mutex<BTreeSet<String>>,
    stop: oneshot::Sender<()>,
    task: io::Task<Result<(), String>>,
}

pub(super) fn node() -> embedded::Builder {
    Milena::builder().set("group.initial.rebalance.delay.ms", 0).set("offsets.topic.num.partitions", 1)
}

/// The address of a server that closes each connection at once.
pub(super) async fn failing_server() -> String {
    let socket = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = socket.local_addr().unwrap().to_string();
    io::spawn(async move { while socket.accept().await.is_ok() {} });
    address
}

impl Server {
    /// With the topic `t`, on a node that keeps records of any age.
    pub(super) async fn without_retention() -> (Milena, Self) {
        let node = node().set("log.retention.ms", -1).start().unwrap();
        let server = Self::beside(&node, &[]);
        server.create("t", 2).await;
        (node, server)
    }

    /// With the topic `t`, which has two partitions.
    pub(super) async fn with_node(file: &[(&str, &str)]) -> (Milena, Self) {
        let node = node().start().unwrap();
        let server = Self::beside(&node, file);
        server.create("t", 2).await;
        (node, server)
    }

    pub(super) fn beside(node: &Milena, file: &[(&str, &str)]) -> Self {
        let client = node.client("test");
        Self::start(node, Logins::shared(client.config().clone()), Admin::new(client), file)
    }

    pub(super) fn start(node: &Milena, logins: Logins, admin: Admin, file: &[(&str, &str)]) -> Self {
        Self::with_settings(node, logins, admin, Settings::read(file).unwrap(), file)
    }

    /// `file` has the settings of the HTTP server.
    pub(super) fn with_settings(
        node: &Milena,
        logins: Logins,
        admin: Admin,
        settings: Settings,
        file: &[(&str, &str)],
    ) -> Self {
        let socket = TcpListener::bind("127.0.0.1:0").unwrap();
        let (address, (stop, stopped)) = (socket.local_addr().unwrap(), oneshot::channel());
        let http = web_api::Settings { has_logins: logins.everybody().is_none(), ..Default::default() };
        let mut http = http.read(&|key| Some(file.iter().find(|it| it.0 == key)?.1.to_owned())).unwrap();
        http.limits.body_bytes_max = BODY_BYTES_MAX;
        let setup = Setup {
            settings,
            http,
            sockets: vec![socket],
            logins,
            trail: Default::default(),
            registry_url: None,
        };
        let task = io::spawn(crate::serve(setup, Box::pin(async { _ = stopped.await })));
        let mut words = vec![
            ("$V3", format!("/v3/clusters/{}", node.cluster_id())),
            ("$INSTANCE", "/consumers/g/instances/i".to_owned()),
            (" $EVENTS", "\naccept: text/event-stream".to_owned()),
            (" $NDJSON", "\ncontent-type: application/x-ndjson".to_owned()),
        ];
        for word in [" $BINARY", " $JSONSCHEMA", " $JSON", " $AVRO", " $PROTOBUF"] {
            let media_type = format!("application/vnd.kafka.{}.v2+json", word[2..].to_lowercase());
            words.push((word, format!("\ncontent-type: {media_type}\naccept: {media_type}")));
        }
        Self { address, admin, words, served: Mutex::default(), stop, task }
    }

    pub(super) fn define(&mut self, word: &'static str, meaning: &str) {
        self.words.insert(0, (word, meaning.to_owned()));
    }

    fn expanded(&self, text: &str) -> String {
        self.words.iter().fold(text.to_owned(), |text, (word, meaning)| text.replace(word, meaning))
    }

    pub(super) async fn create(&self, name: &str, partitions: i32) {
        let topic = NewTopic { name: name.to_owned(), partitions: Some(partitions), ..NewTopic::default() };
        let id = self.admin.create_topics(&[topic], Effect::Apply).await.unwrap()[name].clone().unwrap().id;
        while !self.admin.list_topics().await.unwrap().iter().any(|topic| topic.id == id) {}
    }

    pub(super) async fn open(&self, request: &str, body: Option<&[u8]>) -> Wire {
        Wire::open(self.address, &self.expanded(request), body).await
    }

    /// The status, and the lines of the answer. A broken answer has `"broken"` as its last line.
    pub(super) async fn ask(&self, request: &str, body: impl AsRef<[u8]>) -> (u16, Vec<Value>) {
        let (mut wire, mut lines) = (self.open(request, Some(body.as_ref())).await, Vec::new());
        while let Some(line) = wire.next().await {
            lines.push(line);
        }
        let route = described::check(&self.expanded(request), wire.status, &lines);
        self.served.lock().extend(route.filter(|_| wire.status < 300));
        lines.extend((wire.is_complete == Some(false)).then(|| "broken".into()));
        (wire.status, lines)
    }

    /// The first line of a successful answer.
    pub(super) async fn get(&self, path: &str) -> Value {
        let (status, mut lines) = self.ask(&format!("GET {path}"), "").await;
        assert_eq!(status, 200, "{path}: {lines:?}");
        lines.swap_remove(0)
    }

    /// Runs lines of the form `REQUEST < BODY => STATUS ANSWER…`; `⏎` in a body is a line feed. An answer may have more fields than
    /// the script shows. A line with `until ` in front is repeated until it holds. A line that begins with `=>` continues the one before.
    pub(super) async fn play(&self, script: &str) {
        let script =
            script.trim().lines().map(str::trim).collect::<Vec<_>>().join("\n").replace("\n=>", " =>");
        for line in script.lines() {
            let (request, expected) = line.trim_start_matches("until ").split_once(" => ").expect(line);
            let (request, body) = request.split_once(" < ").unwrap_or((request, ""));
            let expected = values(&self.expanded(expected));
            let began = tokio::time::Instant::now();
            loop {
                let (status, lines) = self.ask(request, self.expanded(body).replace('⏎', "\n")).await;
                let lines = Value::from(lines);
                if expected[0] == status && (expected.len() == 1 || has(&lines, &expected[1..].into())) {
                    break;
                }
                assert!(
                    line.starts_with("until ") && began.elapsed().as_secs() < 60,
                    "{line}\ngets {status} {lines}"
                );
            }
        }
    }

    pub(super) fn assert_has_served_all_of(&self, api: Api) {
        let all = described::table().filter(|(of, _)| *of == api).map(|(_, route)| described::name(route));
        assert_eq!(all.filter(|name| !self.served.lock().contains(name)).collect::<Vec<_>>(), [""; 0]);
    }

    pub(super) async fn stop(self) -> Result<(), String> {
        drop(self.stop);
        self.task.await.unwrap()
    }
}

impl Wire {
    /// Reads as many lines or events as `expected` has values.
    pub(super) async fn expect(&mut self, expected: &str) {
        for expected in values(expected) {
            let found = self
                .next()
                .await
                .unwrap_or_else(|| self.is_complete.map(|it| if it { "complete" } else { "broken" }).into());
            assert!(has(&found, &expected), "{found} is not {expected}");
        }
    }
}

fn values(text: &str) -> Vec<Value> {
    serde_json::Deserializer::from_str(text).into_iter().map(|value| value.expect(text)).collect()
}

/// Objects may have more fields than expected, and a text that is expected with `…` in front may have more around it.
fn has(found: &Value, expected: &Value) -> bool {
    match (found, expected) {
        (Value::Object(_), Value::Object(fields)) => {
            fields.iter().all(|(name, field)| has(&found[name], field))
        }
        (Value::Array(found), Value::Array(items)) => {
            found.len() == items.len() && found.iter().zip(items).all(|(found, item)| has(found, item))
        }
        (Value::String(found), Value::String(text)) if text.starts_with('…') => {
            found.contains(text.trim_start_matches('…'))
        }
        _ => found == expected,
    }
}
