//! Creates and changes connectors, for requests and for the files on the command line.

use std::sync::Arc;

use connect_model::settings::{Config, Problems, Remark, names_class};
use connect_model::topics::{ConfigRecord, KeyOrder, TargetState};
use connection::worker_refusals;
use connector::Catalog;
use serde_json::Value;

use crate::conversion::RegistryChoice;
use crate::definition::{CLASS, Definition, class_named};
use crate::error::Error;
use crate::settings::WorkerSettings;
use crate::topics::Configs;
use crate::worker::Worker;

/// The settings of a connector, as a user sends them.
pub struct NewConnector {
    pub(crate) name: String,
    /// Includes the name.
    pub(crate) config: Config,
    pub(crate) order: KeyOrder,
    pub(crate) initial_state: Option<TargetState>,
}

/// What the name of a connector must stand for before a change.
pub(crate) enum Precondition {
    Any,
    Absent,
    Unchanged(Arc<Config>),
}

impl NewConnector {
    /// Reads properties, a JSON object of settings, or the body of `POST /connectors`.
    ///
    /// # Errors
    /// The content has none of these forms, or no name.
    pub fn of_file(content: &[u8]) -> Result<Self, String> {
        let config = if content.trim_ascii_start().starts_with(b"{") {
            let json: Value = serde_json::from_slice(content).map_err(|error| error.to_string())?;
            if json["config"].is_object() {
                return Self::of_request(&json);
            }
            patched(Config::new(), &json)?
        } else {
            let properties = config::Properties::parse(content).map_err(|error| error.to_string())?;
            properties.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
        };
        Self::named(&config.get("name").ok_or("name: needs a value")?.clone(), config)
    }

    pub(crate) fn of_request(body: &Value) -> Result<Self, String> {
        let members = body.as_object().ok_or("the body must be an object with name and config")?;
        if let Some(other) =
            members.keys().find(|key| !["name", "config", "initial_state"].contains(&key.as_str()))
        {
            return Err(format!(
                "the member {other:.200} is unknown: expected name, config and initial_state"
            ));
        }
        let initial_state = match body["initial_state"].as_str().map(str::to_ascii_uppercase).as_deref() {
            None if body["initial_state"].is_null() => None,
            Some("RUNNING") => Some(TargetState::Started),
            Some("PAUSED") => Some(TargetState::Paused),
            Some("STOPPED") => Some(TargetState::Stopped),
            _ => return Err("initial_state must be RUNNING, PAUSED or STOPPED".into()),
        };
        let name = body["name"].as_str().ok_or("name: needs a value")?.trim();
        Ok(Self { initial_state, ..Self::named(name, patched(Config::new(), &body["config"])?)? })
    }

    /// A connector with this name.
    ///
    /// # Errors
    /// The settings have another name.
    pub fn named(name: &str, mut config: Config) -> Result<Self, String> {
        if config.entry("name".into()).or_insert_with(|| name.into()) != name {
            return Err("the setting name differs from the name of the connector".into());
        }
        Ok(Self { name: name.to_owned(), config, order: KeyOrder::default(), initial_state: None })
    }

    /// Checks the settings without a cluster. `remarks` gets those for keys that are not read as written.
    ///
    /// # Errors
    /// What a worker with these settings would refuse.
    pub fn check(
        &self,
        worker: &WorkerSettings,
        catalog: &Catalog,
        remarks: &mut Vec<Remark>,
    ) -> Result<(), Problems> {
        Definition::read(worker, catalog, &self.config, &RegistryChoice::Later, remarks).map(drop)
    }

    /// Validates and writes the settings. Returns whether the connector is new.
    pub(crate) async fn put(&self, worker: &Worker, precondition: Precondition) -> Result<bool, Error> {
        let name = self.name.as_str();
        redirect_for_class(worker, &self.config)?;
        worker.define(&self.config).await?;
        let raced = || {
            Error::Status(
                409,
                format!("another request has changed {name} at the same time: check its settings, and retry"),
            )
        };
        let (mut is_new, mut revision) = (false, 0);
        let decide = |configs: &Configs| {
            let present = configs.connectors().get(name).map(|connector| &connector.config);
            (is_new, revision) = (present.is_none(), configs.revision(name));
            match &precondition {
                Precondition::Absent if !is_new => {
                    return Err(Error::Status(409, worker_refusals::name_taken(name)));
                }
                Precondition::Unchanged(expected) if present != Some(expected) => return Err(raced()),
                _ => {}
            }
            // An interrupted change can leave a state without a connector.
            let has_stale_state = configs.target_state(name) != TargetState::Started;
            let state =
                self.initial_state.or(has_stale_state.then_some(TargetState::Started)).filter(|_| is_new);
            let state = state.map(|state| ConfigRecord::TargetState(name.into(), Some(state)));
            Ok(state
                .into_iter()
                .chain([ConfigRecord::Connector(
                    name.into(),
                    Some((self.config.clone(), self.order.clone())),
                )])
                .collect())
        };
        worker.configs.change(decide).await?;
        // Without transactions, two workers can write at the same time. The later one always sees both records.
        let is_alone = worker.settings.fences || worker.configs.table().revision(name) == revision + 1;
        if is_alone { Ok(is_new) } else { Err(raced()) }
    }
}

/// The settings with the members of a JSON object; null removes a key.
pub(crate) fn patched(mut config: Config, patch: &Value) -> Result<Config, String> {
    for (key, value) in patch.as_object().ok_or("the settings must be a JSON object")? {
        match value {
            Value::Null => config.remove(key),
            Value::String(text) => config.insert(key.clone(), text.clone()),
            Value::Bool(_) | Value::Number(_) => config.insert(key.clone(), value.to_string()),
            Value::Array(_) | Value::Object(_) => return Err(format!("{key:.200}: must be a string")),
        };
    }
    Ok(config)
}

/// Fails if only other workers have the class, as during an upgrade.
pub(crate) fn redirect_for_class(worker: &Worker, config: &Config) -> Result<(), Error> {
    let Some(name) = config.get(CLASS).filter(|name| class_named(&worker.catalog, name).is_none()) else {
        return Ok(());
    };
    let standing = worker.standing.lock();
    let able = standing
        .assignment
        .peers
        .iter()
        .find(|peer| peer.classes.iter().any(|class| names_class(name.trim(), class)));
    able.map_or(Ok(()), |peer| Err(Error::Elsewhere(peer.url.clone())))
}
