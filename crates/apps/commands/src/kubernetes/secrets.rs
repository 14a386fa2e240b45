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
const PASSWORDS: [&str; 5] =
    [NODE_PASSWORD, ADMINISTRATOR_PASSWORD, "registry-password", "rest-password", "connect-password"];
const DAYS: u32 = 1825;
const RENEWAL_MS: i64 = DAYS as i64 / 2 * 24 * 60 * 60 * 1000;

/// A Secret, which may not exist yet.
struct Secret(Value);

impl Secret {
    fn read(api: &Api, name: &str) -> Result<Self, Failure> {
        Ok(Self(api.get(SECRETS, name)?.unwrap_or_else(|| json!({ "metadata": { "name": name } }))))
    }

    fn exists(&self) -> bool {
        !text(&self.0, "/metadata/uid").is_empty()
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

    /// Sets these keys, unless they have these values.
    fn write(&mut self, api: &Api, entries: &[(&str, &str)]) -> Result<(), Failure> {
        if entries.iter().any(|(key, value)| self.get(key).as_deref() != Some(value)) {
            entries
                .iter()
                .for_each(|(key, value)| self.0["data"][key] = base64::encode(value.as_bytes()).into());
            self.0 = api.write(SECRETS, &self.0)?.accepted()?;
            tell(format_args!("Secret {} written", api::name(&self.0)));
        }
        Ok(())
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

/// Makes what is missing, and checks what the user has given. `has_nodes`: whether pods of nodes are ready.
pub(super) fn provide(api: &Api, plan: &Plan, has_nodes: bool) -> Result<(), Failure> {
    let mut passwords = Secret::read(api, &plan.passwords.name)?;
    if !plan.passwords.is_given && !passwords.exists() {
        passwords.expect_not_lost(has_nodes)?;
        let new = PASSWORDS.iter().map(|_| connection::secret()).collect::<Result<Vec<_>, _>>()?;
        passwords.write(api, &Vec::from_iter(PASSWORDS.into_iter().zip(new.iter().map(String::as_str))))?;
    }
    for key in PASSWORDS {
        // Kubernetes puts them between the quotes of a JAAS entry.
        if passwords.expect(key)?.contains(|it: char| it.is_control() || "\"\\$".contains(it)) {
            let name = &plan.passwords.name;
            return Err(stopped(format!("{key} in the Secret {name} has a line break, or one of \" \\ $")));
        }
    }
    for certificate in &plan.certificates {
        let mut secret = Secret::read(api, &certificate.secret.name)?;
        if !certificate.secret.is_given {
            issue(api, plan, certificate, &mut secret, has_nodes)?;
        }
        [AUTHORITY, "tls.crt", "tls.key"].iter().try_for_each(|key| secret.expect(key).map(drop))?;
    }
    let authority = authority_certificate(api, plan)?;
    let mut in_use = Secret::read(api, &plan.secret_of(ADMINISTRATOR))?;
    if has_nodes && in_use.exists() {
        expect_accepted(plan, &in_use, &passwords, &authority)?;
    }
    in_use.write(api, &[(NODE_PASSWORD, &passwords.expect(NODE_PASSWORD)?)])?;
    let of_user = |name: &str, user: &str, mechanism: &str, password: &str| {
        let mut settings = login(mechanism, user, password);
        settings.overlay(trust(&authority));
        settings.set("bootstrap.servers", &plan.bootstrap);
        let file = properties_file::text(&format!("Settings of the clients of {user}."), &settings);
        let entries = [
            ("username", user),
            ("password", password),
            (AUTHORITY, &authority),
            ("client.properties", &file),
        ];
        Secret::read(api, name)?.write(api, &entries)
    };
    of_user(
        &plan.secret_of(ADMINISTRATOR),
        ADMINISTRATOR,
        "PLAIN",
        &passwords.expect(ADMINISTRATOR_PASSWORD)?,
    )?;
    for user in &plan.users {
        let name = plan.secret_of(&user.name);
        let password = match &user.existing_secret {
            Some(given) => {
                Secret::read(api, given)?.expect("password")?.trim_end_matches(['\r', '\n']).to_owned()
            }
            None => Secret::read(api, &name)?.get("password").map_or_else(connection::secret, Ok)?,
        };
        of_user(&name, &user.name, "SCRAM-SHA-512", &password)?;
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
    for (key, kept) in [(NODE_PASSWORD, NODE_PASSWORD), (ADMINISTRATOR_PASSWORD, "password")] {
        if in_use.get(kept).is_some_and(|earlier| Some(earlier) != passwords.get(key)) {
            let earlier = format!("{kept} in {}", api::name(&in_use.0));
            return Err(refusal(format!(
                "{key} in the Secret {} is no longer {earlier}",
                plan.passwords.name
            )));
        }
    }
    // An authority may be renewed, or stand beside its successor.
    if in_use.get(AUTHORITY).is_some_and(|earlier| earlier != authority) {
        let cluster =
            reached(plan, &of_administrator(&passwords.expect(ADMINISTRATOR_PASSWORD)?, authority))?;
        if let Err(error) = cluster.wait(cluster.impatient.describe_features()) {
            return Err(refusal(format!("the nodes cannot be reached with the new {AUTHORITY} ({error})")));
        }
    }
    Ok(())
}

/// Signs a certificate if there is none, if it needs other names, or if half of its time is over.
fn issue(
    api: &Api,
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
    let mut kept = Secret::read(api, &format!("{}-authority", plan.name))?;
    kept.expect_not_lost(has_nodes)?;
    if !kept.exists() {
        let (_, identity) = Authority::new(now_ms).map_err(stopped)?;
        kept.write(api, &[(AUTHORITY, &identity.certificate), ("ca.key", &identity.key)])?;
    }
    let authority = Authority::from_key(&kept.expect("ca.key")?).map_err(stopped)?;
    let identity = authority.node(&names, now_ms, DAYS).map_err(stopped)?;
    secret.0["type"] = "kubernetes.io/tls".into();
    secret.0["metadata"]["annotations"]["names"] = names.join(",").into();
    secret.0["metadata"]["annotations"]["issued-ms"] = now_ms.to_string().into();
    let trusted = kept.expect(AUTHORITY)?;
    secret
        .write(api, &[(AUTHORITY, &trusted), ("tls.crt", &identity.certificate), ("tls.key", &identity.key)])
}

fn authority_certificate(api: &Api, plan: &Plan) -> Result<String, Failure> {
    let of_nodes = plan.certificates.first().ok_or_else(|| stopped("the plan has no certificate"))?;
    Secret::read(api, &of_nodes.secret.name)?.expect(AUTHORITY)
}

pub(super) fn password_of(api: &Api, plan: &Plan, user: &str) -> Result<String, Failure> {
    Secret::read(api, &plan.secret_of(user))?.expect("password")
}

pub(super) fn of_administrator(password: &str, authority: &str) -> Properties {
    let mut settings = login("PLAIN", ADMINISTRATOR, password);
    settings.overlay(trust(authority));
    settings
}

/// The cluster by the names of its first nodes: the Service for clients hides pods whose probes fail.
pub(super) fn cluster(api: &Api, plan: &Plan) -> Result<Cluster, Failure> {
    let settings = match plan.fixed.secured {
        true => of_administrator(&password_of(api, plan, ADMINISTRATOR)?, &authority_certificate(api, plan)?),
        false => Properties::default(),
    };
    reached(plan, &settings)
}

fn reached(plan: &Plan, settings: &Properties) -> Result<Cluster, Failure> {
    let controllers = plan.nodes().into_iter().filter(|(id, _)| *id < plan.fixed.controllers);
    Cluster::new(
        controllers.map(|(_, pod)| format!("{pod}.{}:{CLIENT_PORT}", plan.fixed.domain)).collect(),
        settings,
    )
}
