//! A worker on the runtime of its test, and its REST API. The connector of a test is called `shop`.

use std::future::pending;

use connect_model::settings::Config;
use connect_worker::WorkerSettings;
use serde_json::{Value, json};
use terminal::failure::Failure;
use terminal::loggers::LogFilter;
use tokio::net::TcpSocket;
use web::client::{Client, Full, HttpAddress, Reach, Request, RequestError};

use crate::cluster::{Cluster, text};
use crate::patience::{PATIENCE, awaited};
use crate::scripted::catalog;

pub type Keys<'a> = &'a [(&'a str, &'a str)];

/// The settings of a connector that filters tombstones out, and skips bad records.
pub const FILTER_AND_SKIP: Keys<'_> = &[
    ("errors.tolerance", "all"),
    ("transforms", "drop"),
    ("transforms.drop.type", "org.apache.kafka.connect.transforms.Filter"),
    ("transforms.drop.predicate", "tombstone"),
    ("predicates", "tombstone"),
    ("predicates.tombstone.type", "org.apache.kafka.connect.transforms.predicates.RecordIsTombstone"),
];

/// Longer than any test, so that no timer commits, moves a job or drops a task.
const NEVER_MS: &str = "1800000";

const SETTINGS: Keys<'_> = &[
    ("offset.flush.interval.ms", NEVER_MS),
    ("rebalance.timeout.ms", NEVER_MS),
    ("session.timeout.ms", NEVER_MS),
    ("task.shutdown.graceful.timeout.ms", NEVER_MS),
    // A worker learns of a rebalance by its heartbeat.
    ("heartbeat.interval.ms", "50"),
    ("offset.storage.partitions", "1"),
    ("status.storage.partitions", "1"),
    ("key.converter", "StringConverter"),
    ("value.converter", "StringConverter"),
];

pub struct Worker {
    /// `HOST:PORT`, as in statuses.
    pub id: String,
    running: io::Task<Result<(), Failure>>,
    _reserved_port: TcpSocket,
}

impl Worker {
    /// Returns when the worker has its first assignment.
    pub async fn start(cluster: &Cluster, keys: Keys<'_>) -> Self {
        let (reserved_port, address) = net::reserve_port(0).expect("a port is free");
        let id = address.to_string();
        let addresses = [("bootstrap.servers", cluster.node.bootstrap()), ("listeners", &id)];
        let settings = WorkerSettings::read(&config(&[SETTINGS, &addresses, keys]), &[], &mut Vec::new())
            .expect("the keys are valid");
        let log = LogFilter::new("off".into(), Box::new(|_| ()));
        let running =
            io::spawn(connect_worker::run(settings, catalog(), Vec::new(), log, Box::pin(pending())));
        let worker = Self { id, running, _reserved_port: reserved_port };
        awaited("the start of a worker", async {
            // A starting worker holds the request for some seconds, so this loop does not spin.
            while !matches!(worker.try_request("GET", "/", String::new()).await, Ok((200, _))) {
                if worker.running.is_finished() {
                    panic!("the worker has ended: {:?}", worker.end().await);
                }
            }
            worker
        })
        .await
    }

    /// Waits until the worker ends by itself.
    pub async fn end(self) -> Result<(), Failure> {
        awaited("the end of a worker", self.running).await.expect("the worker does not panic")
    }

    /// Creates `shop`, or replaces its settings.
    pub async fn configure(&self, settings: &[Keys<'_>]) {
        let (status, body) = self.request("PUT", "/connectors/shop/config", json!(config(settings))).await;
        assert!(matches!(status, 200 | 201), "{body}");
    }

    /// Restarts the task 0 of `shop`.
    pub async fn restart_task(&self) {
        let (status, body) = self.request("POST", "/connectors/shop/tasks/0/restart", Value::Null).await;
        assert_eq!(status, 204, "{body}");
    }

    /// The committed offset of the one partition of `shop`, which is a source or a sink.
    pub async fn committed(&self) -> Option<i64> {
        let listed = self.get("/connectors/shop/offsets").await;
        listed["offsets"][0]["offset"].as_object()?.values().next()?.as_i64()
    }

    /// What the task 0 of a connector has dropped.
    pub async fn dropped(&self, connector: &str) -> u64 {
        let page = self.request("GET", "/metrics", Value::Null).await.1;
        let name = format!(r#"milena_connect_task_dropped_total{{connector="{connector}",task="0"}} "#);
        page.lines().find_map(|line| line.strip_prefix(&name)?.parse().ok()).expect("the task has the metric")
    }

    pub async fn get(&self, path: &str) -> Value {
        let (status, body) = self.request("GET", path, Value::Null).await;
        assert_eq!(status, 200, "{body}");
        serde_json::from_str(&body).expect("the answer is JSON")
    }

    /// Returns the status and the body of the answer. Null sends no body.
    pub async fn request(&self, method: &str, path: &str, body: Value) -> (u16, String) {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.try_request(method, path, body).await.expect("the worker answers")
    }

    async fn try_request(
        &self,
        method: &str,
        path: &str,
        body: String,
    ) -> Result<(u16, String), RequestError> {
        let client = Client {
            tls: None,
            proxy: None,
            reach: Reach::Services,
            connect_timeout: PATIENCE,
            answer_timeout: PATIENCE,
        };
        let address = HttpAddress::parse(&format!("http://{}", self.id)).expect("the id is an address");
        let request = Request::builder().method(method).uri(path).header("content-type", "application/json");
        let request = request.body(Full::from(body)).expect("the request is valid");
        let answer = client.send(&address, request).await?;
        Ok((answer.status().as_u16(), text(Some(answer.body()))))
    }
}

/// Of equal keys, the last one counts.
pub fn config(layers: &[Keys<'_>]) -> Config {
    layers.concat().into_iter().map(|(key, value)| (key.into(), value.into())).collect()
}
