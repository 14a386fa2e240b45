//! The worker's part of `milena connector check`: it judges settings without a cluster.

use connect_model::settings::{Config, Problem, Problems, Remark};
use connect_worker::{NewConnector, WorkerSettings};
use connector::Catalog;
use serde_json::{Value, json};
use terminal::failure::Failure;

/// Reads a JSON array of settings from standard input, and prints an array with the remarks and refusals of each.
pub(crate) fn run(worker: &WorkerSettings) -> Result<(), Failure> {
    let configs: Vec<Config> = serde_json::from_reader(std::io::stdin().lock())
        .map_err(|error| Failure::usage("config-syntax", error))?;
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(connection::no_threads)?;
    let catalog = connection::block_on(&runtime, crate::with_plug_ins(worker));
    let verdicts = Value::from_iter(configs.into_iter().map(|config| verdict(config, worker, &catalog)));
    serde_json::to_writer(std::io::stdout().lock(), &verdicts)
        .map_err(|error| Failure::runtime("worker-failed", error))
}

/// Settings without a class are those of a worker.
fn verdict(config: Config, worker: &WorkerSettings, catalog: &Catalog) -> Value {
    let mut remarks = Vec::new();
    let checked = if config.contains_key("connector.class") {
        // The body of a PUT has no name.
        let name = config.get("name").map_or("unnamed", String::as_str).to_owned();
        let connector = NewConnector::named(&name, config).map_err(|reason| Problems::of("name", reason));
        connector.and_then(|connector| connector.check(worker, catalog, &mut remarks))
    } else if ["bootstrap.servers", "group.id"].iter().any(|key| config.contains_key(*key)) {
        WorkerSettings::read(&config, &[], &mut remarks).map(drop)
    } else {
        Err(Problems::of("connector.class", "needs a value"))
    };
    let refusal =
        |Problem { key, message, .. }| json!({ "level": "refused", "key": key, "message": message });
    checked
        .err()
        .unwrap_or_default()
        .0
        .into_iter()
        .map(refusal)
        .chain(remarks.iter().map(Remark::json))
        .collect()
}
