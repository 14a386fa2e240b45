//! Settings are stored and shown as they were written. Values of providers are removed from traces and messages.

use connect_model::settings::HIDDEN;
use connector::Fault;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::cluster::{Cluster, DEAD_LETTERS, text};
use crate::scripted::{SINK, SOURCE, Verdict};
use crate::worker::{Worker, config};

const SECRET: &str = "open-sesame";

#[tokio::test]
async fn only_the_task_gets_the_value_of_a_reference() {
    let mut cluster = Cluster::start().await;
    let vault = Vault::new();
    let worker = vault.worker(&cluster).await;
    worker.configure(&[SOURCE, &vault.login()]).await;
    let [task] = cluster.tasks.sources().await;
    assert_eq!(task.login, SECRET);

    // The records of the connector and of its task.
    let mut copies = cluster.values("connect-configs", 2).await;
    for path in ["?expand=info", "/shop", "/shop/config", "/shop/tasks"] {
        copies.push(worker.get(&format!("/connectors{path}")).await.to_string());
    }
    for copy in copies {
        assert!(copy.contains(&vault.reference) && !copy.contains(SECRET), "{copy}");
    }
}

#[tokio::test]
async fn an_unknown_caller_sees_no_secret_and_keeps_those_that_it_returns_hidden() {
    let mut cluster = Cluster::start().await;
    let worker = Worker::start(&cluster, &[]).await;
    let login = format!("db://ann:{SECRET}@host");
    worker.configure(&[SOURCE, &[("login", &login)]]).await;
    drop(cluster.tasks.sources::<1>().await);
    for path in ["?expand=info", "/shop", "/shop/config", "/shop/tasks"] {
        assert_hidden(&worker.get(&format!("/connectors{path}")).await.to_string());
    }

    let mut shown = worker.get("/connectors/shop/config").await;
    let (status, body) = worker.request("PUT", "/connectors/shop/config", shown.clone()).await;
    assert_eq!(status, 200, "{body}");
    assert_hidden(&body);
    let [task] = cluster.tasks.sources().await;
    assert_eq!(task.login, login);

    shown["validation"] = "refuse".into();
    for path in ["/connectors/shop/config", "/connector-plugins/ScriptedSource/config/validate"] {
        assert_hidden(&worker.request("PUT", path, shown.clone()).await.1);
    }
    let moved = json!({ "login": format!("db://ann:{HIDDEN}@other") });
    assert_eq!(worker.request("PATCH", "/connectors/shop/config", moved).await.0, 400);
}

#[tokio::test]
async fn no_trace_has_a_secret() {
    let mut cluster = Cluster::start().await;
    let vault = Vault::new();
    let worker = vault.worker(&cluster).await;
    worker.configure(&[SOURCE, &vault.login(), &[("tasks.max", "2")]]).await;
    let [failing, panicking] = cluster.tasks.sources().await;

    failing.fail(Fault::lasting(format!("{SECRET} is refused"), format!("replace {SECRET}")));
    panicking.panic(SECRET);
    assert_hidden(&cluster.failure("shop-0").await);
    assert_hidden(&cluster.failure("shop-1").await);
}

#[tokio::test]
async fn no_refusal_of_a_request_has_a_secret() {
    let cluster = Cluster::start().await;
    let vault = Vault::new();
    let worker = vault.worker(&cluster).await;

    let invalid = config(&[SOURCE, &vault.login(), &[("name", "shop"), ("validation", "refuse")]]);
    for path in ["/connectors/shop/config", "/connector-plugins/ScriptedSource/config/validate"] {
        assert_hidden(&worker.request("PUT", path, json!(invalid)).await.1);
    }

    let stopped =
        json!({ "name": "shop", "config": config(&[SOURCE, &vault.login()]), "initial_state": "STOPPED" });
    assert_eq!(worker.request("POST", "/connectors", stopped).await.0, 201);
    assert_hidden(&worker.request("DELETE", "/connectors/shop/offsets", Value::Null).await.1);
}

#[tokio::test]
async fn no_dead_letter_and_no_notice_has_a_secret() {
    let mut cluster = Cluster::start().await;
    cluster.produce(&[Some("bad")]).await;
    let vault = Vault::new();
    let worker = vault.worker(&cluster).await;
    let dead_letters = [
        ("errors.tolerance", "all"),
        ("errors.deadletterqueue.topic.name", DEAD_LETTERS),
        ("errors.deadletterqueue.context.headers.enable", "true"),
    ];
    worker.configure(&[SINK, &vault.login(), &dead_letters]).await;

    cluster.tasks.offer(0).await.answer(Verdict::Reject(SECRET));
    let headers = cluster.find(DEAD_LETTERS, |letter| {
        Some(String::from_iter(letter.headers.iter().map(|header| text(header.value))))
    });
    assert_hidden(&headers.await);
    assert_hidden(&cluster.notice("dropped 1: a bad record, kept as a dead letter").await);
}

#[track_caller]
fn assert_hidden(message: &str) {
    assert!(message.contains(HIDDEN) && !message.contains(SECRET), "{message}");
}

/// A directory with the secret in a file.
struct Vault {
    directory: TempDir,
    reference: String,
}

impl Vault {
    fn new() -> Self {
        let directory = tempfile::tempdir().expect("a directory is created");
        std::fs::write(directory.path().join("login"), SECRET).expect("the file is written");
        Self { reference: format!("${{vault:{}:login}}", directory.path().display()), directory }
    }

    /// The setting of a connector that refers to the secret.
    fn login(&self) -> [(&str, &str); 1] {
        [("login", &self.reference)]
    }

    /// Starts a worker with a provider for the directory.
    async fn worker(&self, cluster: &Cluster) -> Worker {
        let directory = self.directory.path().to_string_lossy();
        let keys = [
            ("config.providers", "vault"),
            (
                "config.providers.vault.class",
                "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
            ),
            ("milena.files.directories", &directory),
        ];
        Worker::start(cluster, &keys).await
    }
}
