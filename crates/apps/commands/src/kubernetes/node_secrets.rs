//! The certificates and passwords of nodes and services. A Job makes them once, because templates would make new ones at each rendering.
//!
//! Those that the user provides may belong to a parent chart, whose objects Helm creates or changes only after the first Job. So the second
//! Job waits for them, and checks them again.

use io::Clock;
use terminal::failure::Failure;

use super::api;
use super::plan::{Certificate, Plan};
use super::secrets::{ADMINISTRATOR_PASSWORD, AUTHORITY, Secret, Secrets, of_administrator, reached};
use super::{stopped, tell};
use crate::security::authority::Authority;
use crate::security::settings::ADMINISTRATOR;

const NODE_PASSWORD: &str = "node-password";
const AMQP_PASSWORD: &str = "amqp-password";
const METRICS_PASSWORD: &str = "metrics-password";
const PASSWORDS: [&str; 5] =
    [NODE_PASSWORD, ADMINISTRATOR_PASSWORD, "registry-password", "rest-password", "connect-password"];
const DAYS: u32 = 1825;
const RENEWAL_MS: i64 = DAYS as i64 / 2 * 24 * 60 * 60 * 1000;

/// Before Helm changes its objects: makes what is missing, and checks what the user has given. `has_nodes`: whether a node may be serving
/// clients.
pub(super) fn provide(secrets: &mut Secrets<'_>, plan: &Plan, has_nodes: bool) -> Result<(), Failure> {
    if !plan.passwords.is_given {
        generate_passwords(secrets, plan, has_nodes)?;
    }
    for certificate in plan.certificates.iter().filter(|it| !it.secret.is_given) {
        let mut secret = secrets.read(&certificate.secret.name)?;
        issue(secrets, plan, certificate, &mut secret, has_nodes)?;
    }
    if has_nodes {
        // The pod of a new AMQP server can wait for its password.
        if let Some(reason) = missing_among(secrets, plan, &[])? {
            return Err(stopped(format!(
                "{reason}, and running nodes and services would depend on it. If a parent chart provides it, add it in one upgrade, \
                 and refer to it in the next"
            )));
        }
        accept(secrets, plan, has_nodes)?;
    } else {
        // The next nodes may start with any passwords.
        let mut in_use = secrets.read(&plan.secret_of(ADMINISTRATOR))?;
        secrets.remove(&mut in_use, NODE_PASSWORD);
    }
    if let Some(reason) = missing(secrets, plan)? {
        tell(format_args!("warning: {reason}; pods will wait for it"));
    }
    Ok(())
}

/// What pods still wait for; `None` if the Secrets are complete.
pub(super) fn missing(secrets: &Secrets<'_>, plan: &Plan) -> Result<Option<String>, Failure> {
    missing_among(secrets, plan, plan.has_amqp.then_some(AMQP_PASSWORD).as_slice())
}

/// Checks complete Secrets against the running nodes, and records in the administrator's Secret which password the nodes have.
pub(super) fn accept(secrets: &mut Secrets<'_>, plan: &Plan, has_nodes: bool) -> Result<(), Failure> {
    let passwords = secrets.read(&plan.passwords.name)?;
    let mut in_use = secrets.read(&plan.secret_of(ADMINISTRATOR))?;
    if has_nodes && in_use.get(NODE_PASSWORD).is_some() {
        expect_accepted(plan, &in_use, &passwords, &secrets.of_nodes(plan)?.expect(AUTHORITY)?)?;
    }
    secrets.set(&mut in_use, &[(NODE_PASSWORD, &passwords.expect(NODE_PASSWORD)?)]);
    Ok(())
}

/// The first entry that is missing, among the certificates, the usual passwords and `more`. Fails for a password that cannot be used.
fn missing_among(secrets: &Secrets<'_>, plan: &Plan, more: &[&str]) -> Result<Option<String>, Failure> {
    let (passwords, mut missing) = (secrets.read(&plan.passwords.name)?, None);
    for key in PASSWORDS.iter().chain(&[METRICS_PASSWORD]).chain(more) {
        // Kubernetes puts them between the quotes of a JAAS entry.
        if passwords.get(key).unwrap_or_default().contains(|it: char| it.is_control() || "\"\\$".contains(it))
        {
            let name = &plan.passwords.name;
            return Err(stopped(format!("{key} in the Secret {name} has a line break, or one of \" \\ $")));
        }
        missing = missing.or(passwords.missing(key));
    }
    for certificate in &plan.certificates {
        let secret = secrets.read(&certificate.secret.name)?;
        missing = missing.or([AUTHORITY, "tls.crt", "tls.key"].iter().find_map(|key| secret.missing(key)));
    }
    Ok(missing)
}

fn generate_passwords(secrets: &mut Secrets<'_>, plan: &Plan, has_nodes: bool) -> Result<(), Failure> {
    let mut passwords = secrets.read(&plan.passwords.name)?;
    expect_not_lost(&passwords, has_nodes)?;
    let first: &[&str] = if passwords.exists() { &[] } else { &PASSWORDS };
    // An existing Secret may lack these. That of the AMQP server is needed only if the values ask for the server.
    for key in first.iter().copied().chain([METRICS_PASSWORD]).chain(plan.has_amqp.then_some(AMQP_PASSWORD)) {
        if passwords.get(key).is_none() {
            secrets.set(&mut passwords, &[(key, &connection::secret()?)]);
        }
    }
    PASSWORDS.iter().try_for_each(|key| passwords.expect(key).map(drop))
}

/// A new Secret in its place would lock a restarted node out.
fn expect_not_lost(secret: &Secret, has_nodes: bool) -> Result<(), Failure> {
    match has_nodes && !secret.exists() {
        false => Ok(()),
        true => Err(stopped(format!(
            "the Secret {} is missing, and running nodes would reject a new one. Restore it; or stop all nodes with helm uninstall, \
             which keeps their volumes, and install again",
            api::name(&secret.0)
        ))),
    }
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
    expect_not_lost(&kept, has_nodes)?;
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
