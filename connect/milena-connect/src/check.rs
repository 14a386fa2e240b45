//! The worker's part of `milena connector check`: it judges settings without a cluster.

use connect_model::settings::{Config, Problem, Problems, Remark};
use connect_worker::{NewConnector, WorkerSettings};
use connector::Catalog;
use serde_json::{Value, json};
use terminal::failure::Failure;

/// Reads a JSON array of settings from standard input, and prints an array with the remarks and refusals of each.
pub(crate) fn run(worker: &WorkerSettings, has_file: bool) -> Result<(), Failure> {
    let configs: Vec<Config> = serde_json::from_reader(std::io::stdin().lock())
        .map_err(|error| Failure::usage("config-syntax", error))?;
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(connection::no_threads)?;
    let catalog = connection::block_on(&runtime, crate::with_plug_ins(worker));
    let verdicts =
        Value::from_iter(configs.into_iter().map(|config| verdict(config, worker, &catalog, has_file)));
    serde_json::to_writer(std::io::stdout().lock(), &verdicts)
        .map_err(|error| Failure::runtime("worker-failed", error))
}

/// Settings without a class are those of a worker. Without the file of `worker`, its providers are unknown.
fn verdict(config: Config, worker: &WorkerSettings, catalog: &Catalog, has_file: bool) -> Value {
    let mut remarks = Vec::new();
    let provided =
        Vec::from_iter(config.iter().filter(|(_, value)| value.contains("${")).map(|(key, _)| key.clone()));
    let checked = if config.contains_key("connector.class") {
        // The body of a PUT has no name.
        let name = config.get("name").map_or("unnamed", String::as_str).to_owned();
        let connector = NewConnector::named(&name, config).map_err(|reason| Problems::of("name", reason));
        connector.and_then(|connector| connector.check(worker, catalog, &mut remarks))
    } else if ["bootstrap.servers", "group.id"].iter().any(|key| config.contains_key(*key)) {
        WorkerSettings::read(&config, &[], &mut remarks).map(drop)
    } else {
        Err(Problems::of(
            "connector.class",
            "needs a value, in JSON or properties; the file of a worker needs bootstrap.servers",
        ))
    };
    let refusal = |Problem { key, message, .. }| match provided.contains(&key) && !has_file {
        true => {
            json!({ "level": "warning", "key": key, "message": "it and what depends on it are not checked without the worker's providers: add --worker" })
        }
        false => json!({ "level": "refused", "key": key, "message": message }),
    };
    checked
        .err()
        .unwrap_or_default()
        .0
        .into_iter()
        .map(refusal)
        .chain(remarks.iter().map(Remark::json))
        .collect()
}
