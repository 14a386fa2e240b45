//! The plug-ins of a worker, and the keys that they define.

use std::sync::Arc;

use connection::secrets::Secrets;
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::Value;
use terminal::output::suggest::{nearest, or_nearest};

use super::worker::{Worker, segment};
use super::{CLASS, Config, shortened, text};

/// A connector class, a transform, a predicate or a converter.
pub struct Plugin {
    /// Its full class name.
    pub class: String,
    /// `source`, `sink`, `transformation` and so on.
    pub kind: String,
    /// As the worker reports it.
    pub version: String,
    /// What it does, if the worker says so.
    pub summary: String,
}

impl Plugin {
    /// Whether it is a source or a sink.
    pub fn is_connector(&self) -> bool {
        matches!(self.kind.as_str(), "source" | "sink")
    }

    /// The names that workers accept for the plug-in.
    fn names(&self) -> [&str; 3] {
        let simple = simple_name(&self.class);
        [&self.class, simple, simple.strip_suffix("Connector").unwrap_or(simple)]
    }
}

/// A class without its package.
pub fn simple_name(class: &str) -> &str {
    class.rsplit('.').next().unwrap_or(class)
}

/// Those of `workers` that have a plug-in: at least one.
pub async fn having<'a>(workers: &'a [Worker], class: &str) -> Result<Vec<&'a Worker>, Failure> {
    let (mut having, mut all) = (Vec::new(), Vec::new());
    for worker in workers {
        let plugins = worker.plugins().await?;
        // A worker may know further names for a plug-in.
        if plugins.iter().any(|it| it.names().contains(&class)) || worker.keys(class).await.is_ok() {
            having.push(worker);
        }
        all.extend(plugins);
    }
    if having.is_empty() {
        let urls = Vec::from_iter(workers.iter().map(Worker::url)).join(" or ");
        let class = shortened(class);
        let meant = or_nearest(nearest(&class, all.iter().flat_map(Plugin::names)));
        let message = format!("there is no plugin {class} at {urls} (see milena connector plugins){meant}");
        return Err(Failure::not_found("no-connector", message));
    }
    Ok(having)
}

impl Worker {
    /// All plugins that the worker has.
    pub async fn plugins(&self) -> Result<Vec<Plugin>, Failure> {
        let answer = self.get("/connector-plugins?connectorsOnly=false&summaries=true").await?;
        let plugin = |json| {
            let [class, kind, version, summary] =
                ["class", "type", "version", "summary"].map(|name| shortened(text(json, name)));
            Plugin { class, kind, version, summary }
        };
        Ok(answer.as_array().ok_or_else(|| self.unexpected())?.iter().map(plugin).collect())
    }

    /// The keys that a plug-in defines, as the items of `milena connector plugins CLASS`.
    pub async fn keys(&self, class: &str) -> Result<Vec<Value>, Failure> {
        let answer = self.get(&format!("/connector-plugins/{}/config", segment(class))).await?;
        let key = |json: &Json| {
            Value::object([
                ("name", text(json, "name").into()),
                ("type", text(json, "type").to_lowercase().into()),
                ("required", json.get("required").and_then(Json::as_bool).into()),
                ("default", json.get("default_value").and_then(Json::as_str).into()),
                ("importance", text(json, "importance").to_lowercase().into()),
                ("meaning", text(json, "documentation").into()),
            ])
        };
        Ok(answer.as_array().ok_or_else(|| self.unexpected())?.iter().map(key).collect())
    }

    /// A client that also hides the secrets in these settings. If the worker lacks the plug-in, only names tell which keys are secret.
    pub async fn hiding(&self, config: &Config) -> Result<Self, Failure> {
        let keys = match self.keys(class_of(config)).await {
            Err(failure) if failure.is_of_silent_cluster() => return Err(failure),
            keys => keys.unwrap_or_default(),
        };
        let mut hiding = self.clone();
        hiding.secrets = Arc::new(Secrets::clone(&self.secrets).with_keys(&keys).with_values(config));
        Ok(hiding)
    }
}

/// Empty if the settings name no class.
pub fn class_of(config: &Config) -> &str {
    config.get(CLASS).map_or("", |class| class.trim())
}
