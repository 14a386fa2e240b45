//! Certificates and passwords. A Job makes them once, because templates would make new ones at each rendering. They outlive the release.

use config::Properties;
use io::Clock;
use serde_json::{Value, json};
use terminal::failure::Failure;
use terminal::properties_file;
use types::base64;

use super::api::{self, Api, SECRETS, text};
use super::cluster::Cluster;
use super::plan::{Certificate, Plan};
use super::{stopped, tell};
use crate::security::authority::Authority;
use crate::security::settings::{ADMINISTRATOR, CLIENT_PORT, login, trust};

pub(super) const AUTHORITY: &str = "ca.crt";
pub(super) const ADMINISTRATOR_PASSWORD: &str = "admin-password";
const NODE_PASSWORD: &str = "node-password";
const AMQP_PASSWORD: &str = "amqp-password";
const METRICS_PASSWORD: &str = "metrics-password";
const PASSWORDS: [&str; 5] =
    [NODE_PASSWORD, ADMINISTRATOR_PASSWORD, "registry-password", "rest-password", "connect-password"];
const DAYS: u32 = 1825;
const RENEWAL_MS: i64 = DAYS as i64 / 2 * 24 * 60 * 60 * 1000;

/// A Secret, which may not exist yet.
#[derive(Clone)]
struct Secret(Value);

impl Secret {
    fn exists(&self) -> bool {
        !text(&self.0, "/metadata/uid").is_empty() || self.0["data"].is_object()
    }

    fn get(&self, key: &str) -> Option<String> {
        let value = String::from_utf8(base64::decode(self.0["data"][key].as_str()?)?).ok();
        value.filter(|value| !value.is_empty())
    }

    fn expect(&self, key: &str) -> Result<String, Failure> {
        let name = api::name(&self.0);
        self.get(key).ok_or_else(|| match self.exists() {
            true => stopped(format!("the Secret {name} has no text under the key {key}")),
            false => stopped(format!("there is no Secret {name} in this namespace")),
        })
    }

    /// A new Secret in its place would lock a restarted node out.
    fn expect_not_lost(&self, has_nodes: bool) -> Result<(), Failure> {
        match has_nodes && !self.exists() {
            false => Ok(()),
            true => Err(stopped(format!(
                "the Secret {} is missing, and nodes run that would refuse a new one. Restore it; or stop all nodes with helm \
                 uninstall, which keeps their volumes, and install again",
                api::name(&self.0)
            ))),
        }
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

    fn read(&self, name: &str) -> Result<Secret, Failure> {
        match self.changed.iter().find(|it| api::name(&it.0) == name) {
            Some(changed) => Ok(changed.clone()),
            None => {
                let absent = || json!({ "metadata": { "name": name } });
                Ok(Secret(self.api.get(SECRETS, name)?.unwrap_or_else(absent)))
            }
        }
    }

    /// Sets these keys, unless they have these values.
    fn set(&mut self, secret: &mut Secret, entries: &[(&str, &str)]) {
        if entries.iter().any(|(key, value)| secret.get(key).as_deref() != Some(value)) {
            for (key, value) in entries {
                secret.0["data"][key] = base64::encode(value.as_bytes()).into();
            }
            self.changed.retain(|it| api::name(&it.0) != api::name(&secret.0));
            self.changed.push(secret.clone());
        }
    }

    /// Writes the changes in their order, so an authority is kept before anything that it has signed.
    pub(super) fn write(self) -> Result<(), Failure> {
        self.changed.iter().try_for_each(|secret| {
            self.api.write(SECRETS, &secret.0)?.accepted()?;
            tell(format_args!("Secret {} written", api::name(&secret.0)));
            Ok(())
        })
    }

    pub(super) fn password_of(&self, plan: &Plan, user: &str) -> Result<String, Failure> {
        self.read(&plan.secret_of(user))?.expect("password")
    }

    /// The cluster by the names of its first nodes: the Service for clients hides pods whose probes fail.
    pub(super) fn cluster(&self, plan: &Plan) -> Result<Cluster, Failure> {
        let settings = match plan.fixed.secured {
            true => of_administrator(&self.password_of(plan, ADMINISTRATOR)?, &self.authority(plan)?),
            false => Properties::default(),
        };
        reached(plan, &settings)
    }

    fn authority(&self, plan: &Plan) -> Result<String, Failure> {
        let of_nodes = plan.certificates.first().ok_or_else(|| stopped("the plan has no certificate"))?;
        self.read(&of_nodes.secret.name)?.expect(AUTHORITY)
    }
}

/// Makes what is missing, and checks what the user has given. `has_nodes`: whether a node may be serving clients.
pub(super) fn provide(secrets: &mut Secrets<'_>, plan: &Plan, has_nodes: bool) -> Result<(), Failure> {
    let mut passwords = secrets.read(&plan.passwords.name)?;
    if !plan.passwords.is_given && !passwords.exists() {
        passwords.expect_not_lost(has_nodes)?;
        let new = PASSWORDS.iter().map(|_| connection::secret()).collect::<Result<Vec<_>, _>>()?;
        secrets
            .set(&mut passwords, &Vec::from_iter(PASSWORDS.into_iter().zip(new.iter().map(String::as_str))));
    }
    // An existing Secret may lack these. That of the AMQP server is needed only if the values ask for the server.
    let later = Vec::from_iter([METRICS_PASSWORD].into_iter().chain(plan.has_amqp.then_some(AMQP_PASSWORD)));
    for key in &later {
        if !plan.passwords.is_given && passwords.get(key).is_none() {
            secrets.set(&mut passwords, &[(*key, &connection::secret()?)]);
        }
    }
    for key in PASSWORDS.into_iter().chain(later) {
        // Kubernetes puts them between the quotes of a JAAS entry.
        if passwords.expect(key)?.contains(|it: char| it.is_control() || "\"\\$".contains(it)) {
            let name = &plan.passwords.name;
            return Err(stopped(format!("{key} in the Secret {name} has a line break, or one of \" \\ $")));
        }
    }
    for certificate in &plan.certificates {
        let mut secret = secrets.read(&certificate.secret.name)?;
        if !certificate.secret.is_given {
            issue(secrets, plan, certificate, &mut secret, has_nodes)?;
        }
        [AUTHORITY, "tls.crt", "tls.key"].iter().try_for_each(|key| secret.expect(key).map(drop))?;
    }
    let authority = secrets.authority(plan)?;
    let mut in_use = secrets.read(&plan.secret_of(ADMINISTRATOR))?;
    if has_nodes && in_use.exists() {
        expect_accepted(plan, &in_use, &passwords, &authority)?;
    }
    secrets.set(&mut in_use, &[(NODE_PASSWORD, &passwords.expect(NODE_PASSWORD)?)]);
    let of_user = |secrets: &mut Secrets<'_>, name: &str, user: &str, mechanism: &str, password: &str| {
        let mut settings = of_client(mechanism, user, password, &authority);
        settings.set("bootstrap.servers", &plan.bootstrap);
        let file = properties_file::text(&format!("Settings of the clients of {user}."), &settings);
        let entries = [
            ("username", user),
            ("password", password),
            (AUTHORITY, &authority),
            ("client.properties", &file),
        ];
        secrets.read(name).map(|mut secret| secrets.set(&mut secret, &entries))
    };
    of_user(
        secrets,
        &plan.secret_of(ADMINISTRATOR),
        ADMINISTRATOR,
        "PLAIN",
        &passwords.expect(ADMINISTRATOR_PASSWORD)?,
    )?;
    for user in &plan.users {
        let name = plan.secret_of(&user.name);
        let password = match &user.existing_secret {
            Some(given) => secrets.read(given)?.expect("password")?.trim_end_matches(['\r', '\n']).to_owned(),
            None => secrets.read(&name)?.get("password").map_or_else(connection::secret, Ok)?,
        };
        of_user(secrets, &name, &user.name, "SCRAM-SHA-512", &password)?;
    }
    Ok(())
}

/// Refuses passwords and an authority that the running nodes do not know. `in_use`, the administrator's Secret, has the earlier ones.
fn expect_accepted(plan: &Plan, in_use: &Secret, passwords: &Secret, authority: &str) -> Result<(), Failure> {
    let refusal = |what: String| {
        stopped(format!(
            "{what}, so a restarted node could not reach the others. Take the change back; or stop all nodes with helm uninstall, \
             which keeps their volumes, and install again"
        ))
    };
    let cluster = reached(plan, &of_administrator(&passwords.expect(ADMINISTRATOR_PASSWORD)?, authority))?;
    let connect = || cluster.wait(cluster.impatient.describe_features());
    for (key, kept) in [(NODE_PASSWORD, NODE_PASSWORD), (ADMINISTRATOR_PASSWORD, "password")] {
        let has_changed = in_use.get(kept).is_some_and(|earlier| Some(earlier) != passwords.get(key));
        // The nodes accept another password of the administrator after `milena user set`.
        if has_changed && (key == NODE_PASSWORD || connect().is_err()) {
            let earlier = format!("{kept} in {}", api::name(&in_use.0));
            return Err(refusal(format!(
                "{key} in the Secret {} is no longer {earlier}",
                plan.passwords.name
            )));
        }
    }
    // An authority may be renewed, or stand beside its successor.
    if in_use.get(AUTHORITY).is_some_and(|earlier| earlier != authority)
        && let Err(error) = connect()
    {
        return Err(refusal(format!("the nodes cannot be reached with the new {AUTHORITY} ({error})")));
    }
    Ok(())
}

/// Signs a certificate if there is none, if it needs other names, or if half of its time is over.
fn issue(
    secrets: &mut Secrets<'_>,
    plan: &Plan,
    certificate: &Certificate,
    secret: &mut Secret,
    has_nodes: bool,
) -> Result<(), Failure> {
    let now_ms = Clock::System.now_ms();
    let notes = &secret.0["metadata"]["annotations"];
    let known =
        Vec::from_iter(notes["names"].as_str().unwrap_or_default().split_terminator(',').map(str::to_owned));
    let issued_ms = notes["issued-ms"].as_str().and_then(|it| it.parse().ok()).unwrap_or(0);
    let new = certificate.names.iter().filter(|name| !known.contains(name));
    // A running node takes no certificate that lacks a name of its present one.
    let names = Vec::from_iter(known.iter().chain(new).cloned());
    if names == known && now_ms - issued_ms < RENEWAL_MS {
        return Ok(());
    }
    let mut kept = secrets.read(&format!("{}-authority", plan.name))?;
    kept.expect_not_lost(has_nodes)?;
    if !kept.exists() {
        let (_, identity) = Authority::new(now_ms).map_err(stopped)?;
        secrets.set(&mut kept, &[(AUTHORITY, &identity.certificate), ("ca.key", &identity.key)]);
    }
    let authority = Authority::from_key(&kept.expect("ca.key")?).map_err(stopped)?;
    let identity = authority.node(&names, now_ms, DAYS).map_err(stopped)?;
    secret.0["type"] = "kubernetes.io/tls".into();
    secret.0["metadata"]["annotations"]["names"] = names.join(",").into();
    secret.0["metadata"]["annotations"]["issued-ms"] = now_ms.to_string().into();
    let trusted = kept.expect(AUTHORITY)?;
    secrets.set(
        secret,
        &[(AUTHORITY, &trusted), ("tls.crt", &identity.certificate), ("tls.key", &identity.key)],
    );
    Ok(())
}

pub(super) fn of_administrator(password: &str, authority: &str) -> Properties {
    of_client("PLAIN", ADMINISTRATOR, password, authority)
}

fn of_client(mechanism: &str, user: &str, password: &str, authority: &str) -> Properties {
    let mut settings = login(mechanism, user, password);
    settings.overlay(trust(authority));
    settings
}

fn reached(plan: &Plan, settings: &Properties) -> Result<Cluster, Failure> {
    let controllers = plan.nodes().into_iter().filter(|(id, _)| *id < plan.fixed.controllers);
    Cluster::new(
        controllers.map(|(_, pod)| format!("{pod}.{}:{CLIENT_PORT}", plan.fixed.domain)).collect(),
        settings,
    )
}
