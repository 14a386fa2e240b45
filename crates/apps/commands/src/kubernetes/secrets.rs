//! Reads and writes Secrets. Those that the Jobs write outlive the release.

use config::Properties;
use serde_json::{Value, json};
use terminal::failure::Failure;
use types::base64;

use super::api::{self, Api, SECRETS, text};
use super::cluster::Cluster;
use super::plan::Plan;
use super::{stopped, tell};
use crate::security::settings::{ADMINISTRATOR, CLIENT_PORT, login, trust};

pub(super) const AUTHORITY: &str = "ca.crt";
pub(super) const ADMINISTRATOR_PASSWORD: &str = "admin-password";

/// A Secret, which may not exist yet.
#[derive(Clone)]
pub(super) struct Secret(pub(super) Value);

impl Secret {
    pub(super) fn exists(&self) -> bool {
        !text(&self.0, "/metadata/uid").is_empty() || self.0["data"].is_object()
    }

    pub(super) fn get(&self, key: &str) -> Option<String> {
        let value = String::from_utf8(base64::decode(self.0["data"][key].as_str()?)?).ok();
        value.filter(|value| !value.is_empty())
    }

    pub(super) fn expect(&self, key: &str) -> Result<String, Failure> {
        self.get(key).ok_or_else(|| stopped(self.missing(key).unwrap_or_default()))
    }

    /// Why the key has no value; `None` if it has one.
    pub(super) fn missing(&self, key: &str) -> Option<String> {
        let name = api::name(&self.0);
        self.get(key).is_none().then(|| match self.exists() {
            true => format!("the Secret {name} has no string under the key {key}"),
            false => format!("there is no Secret {name} in this namespace"),
        })
    }
}

/// The Secrets of a release, with changes that Kubernetes gets only when all checks have passed.
pub(super) struct Secrets<'a> {
    api: &'a Api,
    changed: Vec<Secret>,
}

impl<'a> Secrets<'a> {
    pub(super) fn new(api: &'a Api) -> Self {
        Self { api, changed: Vec::new() }
    }

    pub(super) fn read(&self, name: &str) -> Result<Secret, Failure> {
        match self.changed.iter().find(|it| api::name(&it.0) == name) {
            Some(changed) => Ok(changed.clone()),
            None => {
                let absent = || json!({ "metadata": { "name": name } });
                Ok(Secret(self.api.get(SECRETS, name)?.unwrap_or_else(absent)))
            }
        }
    }

    /// Sets these keys, unless they have these values.
    pub(super) fn set(&mut self, secret: &mut Secret, entries: &[(&str, &str)]) {
        if entries.iter().any(|(key, value)| secret.get(key).as_deref() != Some(value)) {
            for (key, value) in entries {
                secret.0["data"][key] = base64::encode(value.as_bytes()).into();
            }
            self.note(secret);
        }
    }

    pub(super) fn remove(&mut self, secret: &mut Secret, key: &str) {
        let data = secret.0.get_mut("data").and_then(Value::as_object_mut);
        if data.and_then(|data| data.remove(key)).is_some() {
            self.note(secret);
        }
    }

    fn note(&mut self, secret: &Secret) {
        self.changed.retain(|it| api::name(&it.0) != api::name(&secret.0));
        self.changed.push(secret.clone());
    }

    /// Writes the changes in their order, so an authority is kept before anything that it has signed.
    pub(super) fn write(self) -> Result<(), Failure> {
        self.changed.iter().try_for_each(|secret| {
            self.api.write(SECRETS, &secret.0)?.accepted()?;
            tell(format_args!("Secret {} written", api::name(&secret.0)));
            Ok(())
        })
    }

    /// The cluster by the names of its first nodes: the Service for clients hides pods whose probes fail.
    pub(super) fn cluster(&self, plan: &Plan) -> Result<Cluster, Failure> {
        let settings = match plan.fixed.secured {
            true => of_administrator(
                &self.read(&plan.secret_of(ADMINISTRATOR))?.expect("password")?,
                &self.of_nodes(plan)?.expect(AUTHORITY)?,
            ),
            false => Properties::default(),
        };
        reached(plan, &settings)
    }

    /// The Secret with the certificate of the nodes.
    pub(super) fn of_nodes(&self, plan: &Plan) -> Result<Secret, Failure> {
        let certificate = plan.certificates.first().ok_or_else(|| stopped("the plan has no certificate"))?;
        self.read(&certificate.secret.name)
    }
}

pub(super) fn of_administrator(password: &str, authority: &str) -> Properties {
    of_client("PLAIN", ADMINISTRATOR, password, authority)
}

pub(super) fn of_client(mechanism: &str, user: &str, password: &str, authority: &str) -> Properties {
    let mut settings = login(mechanism, user, password);
    settings.overlay(trust(authority));
    settings
}

pub(super) fn reached(plan: &Plan, settings: &Properties) -> Result<Cluster, Failure> {
    let controllers = plan.nodes().into_iter().filter(|(id, _)| *id < plan.fixed.controllers);
    Cluster::new(
        controllers.map(|(_, pod)| format!("{pod}.{}:{CLIENT_PORT}", plan.fixed.domain)).collect(),
        settings,
    )
}
