//! A schema registry as an export sees it: all versions with their ids, and the settings that subjects have themselves.

use std::collections::BTreeMap;
use std::time::Duration;

use operations::workers::json::member;
use operations::workers::{Worker, items, object, segment, text};
use record_formats::registry::failure;
use registry_client::{RegistryClient, RegistryError, SchemaType, Setting, in_context_of};
use schemas::json::Json;
use terminal::failure::Failure;
use web::client::Method;

pub(super) const IMPORT: &str = "IMPORT";
pub(super) const READWRITE: &str = "READWRITE";
/// The level of compatibility in requests. Responses call it `compatibilityLevel`.
pub(super) const LEVEL: &str = "compatibility";

/// A subject, and the number of a version.
pub(super) type Place = (String, i32);
pub(super) type Config = BTreeMap<String, Json>;

#[derive(Clone)]
pub(super) struct Version {
    /// `None` until the registry has chosen one.
    pub(super) id: Option<i32>,
    pub(super) is_deleted: bool,
    /// With the members `schemaType`, `schema`, `references`, `metadata` and `ruleSet`.
    pub(super) json: Json,
}

pub(super) struct Registry {
    pub(super) client: RegistryClient,
    /// For the requests that the client lacks: one for each node.
    nodes: Vec<Worker>,
}

impl Version {
    pub(super) fn schema_type(&self) -> SchemaType {
        member(&self.json, "schemaType").as_str().map(SchemaType::named).unwrap_or_default()
    }

    /// The name and the place of each reference of this version of `subject`.
    pub(super) fn references(&self, subject: &str) -> Vec<(&str, Place)> {
        let place = |it| (in_context_of(subject, text(it, "subject")), number(it, "version"));
        items(&self.json, "references").iter().map(|it| (text(it, "name"), place(it))).collect()
    }
}

fn number(json: &Json, name: &str) -> i32 {
    member(json, name).as_i64().and_then(|it| it.try_into().ok()).unwrap_or_default()
}

impl Registry {
    pub(super) fn new(found: operations::registry::Registry, timeout: Duration) -> Result<Self, Failure> {
        Ok(Self { client: found.client()?, nodes: Worker::of_registry(found, timeout)? })
    }

    pub(super) async fn versions(&self) -> Result<BTreeMap<Place, Version>, Failure> {
        let all = self.client.all_versions().await.map_err(failure)?.into_iter().map(|(json, is_deleted)| {
            let place = (text(&json, "subject").to_owned(), number(&json, "version"));
            (place, Version { id: Some(number(&json, "id")), is_deleted, json })
        });
        Ok(all.collect())
    }

    /// The subject's own config; for `None`, the defaults of the registry.
    pub(super) async fn config(&self, subject: Option<&str>) -> Result<Config, Failure> {
        let config = self.client.own_config(subject).await.map_err(failure)?.unwrap_or(Json::Null);
        let members = config.as_object().unwrap_or_default().iter().filter(|it| it.1 != Json::Null);
        let renamed = |key: &String| if key == "compatibilityLevel" { LEVEL.to_owned() } else { key.clone() };
        Ok(members.map(|(key, value)| (renamed(key), value.clone())).collect())
    }

    /// The subject's own mode; for `None`, that of the registry.
    pub(super) async fn mode(&self, subject: Option<&str>) -> Result<Option<String>, Failure> {
        match self.client.get_route(&path("/mode", subject)).await {
            Err(RegistryError::Refused { status: 404, .. }) => Ok(None),
            response => Ok(member(&response.map_err(failure)?, "mode").as_str().map(str::to_owned)),
        }
    }

    pub(super) async fn set_config(&self, subject: Option<&str>, config: Config) -> Result<(), Failure> {
        self.send(Method::PUT, &path("/config", subject), Json::Object(config.into_iter().collect())).await
    }

    /// Without `force`, the start of an import would permanently remove the subject's soft-deleted versions.
    pub(super) async fn set_mode(&self, subject: Option<&str>, mode: Option<&str>) -> Result<(), Failure> {
        let Some(mode) = mode else {
            return self.client.set(subject, Setting::Mode, None).await.map_err(failure);
        };
        self.send(Method::PUT, &(path("/mode", subject) + "?force=true"), object(&[("mode", mode.into())]))
            .await
    }

    /// Adds a version. One with an id is imported, for which its subject is briefly in the mode IMPORT.
    pub(super) async fn register(&self, (subject, number): &Place, version: &Version) -> Result<(), Failure> {
        let route = path("/subjects", Some(subject)) + "/versions";
        let mut members = version.json.as_object().unwrap_or_default().to_vec();
        let Some(id) = version.id else {
            return self.send(Method::POST, &route, Json::Object(members)).await;
        };
        members.extend(
            [("id", id), ("version", *number)].map(|(key, it)| (key.to_owned(), i64::from(it).into())),
        );
        // IMPORT is left over if an earlier run was killed here.
        let before = self.mode(Some(subject)).await?.filter(|mode| mode != IMPORT);
        self.set_mode(Some(subject), Some(IMPORT)).await?;
        let imported = self.send(Method::POST, &route, Json::Object(members)).await;
        let restored = self.set_mode(Some(subject), before.as_deref()).await;
        imported.and(restored)
    }

    async fn send(&self, method: Method, path: &str, body: Json) -> Result<(), Failure> {
        let mut outcome = Ok(());
        for node in &self.nodes {
            outcome = node.call(method.clone(), path, Some(body.clone())).await.map(drop);
            if !outcome.as_ref().is_err_and(Failure::is_unreachable) {
                break;
            }
        }
        outcome
    }
}

/// Dots are escaped, so that the subject `..` does not lead to another endpoint.
fn path(route: &str, subject: Option<&str>) -> String {
    let escaped = subject.map(|name| format!("/{}", segment(name)).replace('.', "%2E"));
    format!("{route}{}", escaped.unwrap_or_default())
}
