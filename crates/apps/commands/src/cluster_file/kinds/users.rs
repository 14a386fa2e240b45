//! The section `users`: SCRAM credentials. A cluster never reveals a password, so it is compared by authenticating with it.

use std::collections::BTreeMap;

use client::admin::{Admin, FencedBrokers, ScramAlteration, ScramCredential, ScramMechanism, ScramPassword};
use client::{ClientError, ErrorCause, NetworkClient, Secret};
use connection::secrets::HIDDEN;
use net::client::SaslLogin;
use operations::rights;
use security::sasl;
use terminal::failure::Failure;
use terminal::output::Value;

use super::lockout;
use crate::cluster_file::kind::{Kind, entry};
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan, Task, detail};
use crate::cluster_file::session::{Login, Session};
use crate::cluster_file::shape::{Field, Shape, optional, required};

pub(super) const KIND: Kind = Kind {
    section: optional(
        "users",
        Shape::List(&Shape::Object(FIELDS)),
        "SCRAM users. The user of the command, super users and the users of nodes and services are never pruned.",
    ),
    export: |session| Box::pin(export(session)),
    plan: |session, section, plan| Box::pin(compare(session, section, plan)),
};

#[rustfmt::skip]
const FIELDS: &[Field] = &[
    required("name", Shape::Name, "The user name, without User:."),
    required("password", Shape::Secret, "It is compared by authenticating, if the listener offers the user's mechanism."),
    optional("mechanisms", Shape::Several(&Shape::Word(&[MECHANISMS[0].0, MECHANISMS[1].0])), "If omitted, a new user gets both, and an existing one is unchanged."),
    optional("iterations", Shape::Integer(ITERATIONS as i64, 16_384), "The number of hash iterations. If omitted, a new user gets 4096, and an existing one is unchanged."),
];

const MECHANISMS: [(&str, ScramMechanism, sasl::ScramMechanism); 2] = [
    ("SCRAM-SHA-256", ScramMechanism::Sha256, sasl::ScramMechanism::Sha256),
    ("SCRAM-SHA-512", ScramMechanism::Sha512, sasl::ScramMechanism::Sha512),
];
const ITERATIONS: i32 = 4_096;

pub(crate) fn subject(name: &str) -> String {
    format!("user {name}")
}

async fn read(admin: &Admin) -> Result<BTreeMap<String, Vec<ScramCredential>>, Failure> {
    let mut users = BTreeMap::new();
    for (name, credentials) in admin.describe_scram_credentials(None).await? {
        users.extend(Some((name, credentials?)).filter(|(_, all)| !all.is_empty()));
    }
    Ok(users)
}

fn has(credentials: &[ScramCredential], mechanism: ScramMechanism) -> bool {
    credentials.iter().any(|it| it.mechanism == mechanism)
}

async fn export(session: &Session) -> Result<Option<Value>, Failure> {
    let users = read(&session.admin).await?.into_iter().map(|(name, credentials)| {
        let mechanisms = MECHANISMS.iter().filter(|it| has(&credentials, it.1)).map(|it| it.0);
        let iterations = credentials.iter().map(|it| it.iterations).max();
        entry(&[
            ("name", name.as_str().into()),
            ("password", session.reference(&format!("user {name} password"))),
            ("mechanisms", Value::list(mechanisms)),
            ("iterations", iterations.filter(|count| *count != ITERATIONS).into()),
        ])
    });
    Ok(Some(Value::List(users.collect())))
}

async fn compare<'a>(session: &'a Session, section: &'a Node, plan: &mut Plan<'a>) -> Result<(), Failure> {
    let (admin, login, changes) = (&session.admin, session.login()?, plan.changes.len());
    let mut present = read(admin).await?;
    for entry in section.as_items() {
        let name = entry.name("name");
        if !plan.is_first(entry, &subject(name)) {
            continue;
        }
        let credentials = present.remove(name).unwrap_or_default();
        let alterations = alterations(admin, &login, entry, &credentials, plan).await;
        // A new password ends the connections of its user.
        let phase = if login.user.as_deref() == Some(name) { Phase::Last } else { Phase::Change };
        if !alterations.is_empty() {
            plan.step(phase, alter(admin, entry, name.to_owned(), alterations));
        }
    }
    let needed = lockout::NeededUsers::read(admin, &login).await;
    for (name, credentials) in present {
        if plan.prunes(&subject(&name), needed.protection(&name)) {
            plan.show(Action::Delete, subject(&name), Vec::new());
            plan.risks.extend(needed.risk());
            let removals =
                credentials.iter().map(|it| ScramAlteration { mechanism: it.mechanism, password: None });
            plan.step(Phase::Removal, alter(admin, section, name, removals.collect()));
        }
    }
    if plan.changes.len() > changes {
        rights::on_cluster(admin, rights::ALTER).await?;
    }
    Ok(())
}

/// Compares one user, and shows the differences.
async fn alterations(
    admin: &Admin,
    login: &Login,
    entry: &Node,
    present: &[ScramCredential],
    plan: &mut Plan<'_>,
) -> Vec<ScramAlteration> {
    let (name, listed) = (entry.name("name"), entry.items("mechanisms"));
    let is_wanted = |(text, mechanism, _): &(&str, ScramMechanism, _)| match listed {
        [] => present.is_empty() || has(present, *mechanism),
        listed => listed.iter().any(|it| it.as_text() == Some(text)),
    };
    let (wanted, unwanted): (Vec<_>, Vec<_>) = MECHANISMS.into_iter().partition(is_wanted);
    let before = present.iter().map(|it| it.iterations).max();
    let iterations = entry.number("iterations").or(before).unwrap_or(ITERATIONS);
    let missing = wanted.iter().filter(|it| !has(present, it.1));
    let mut details = Vec::from_iter(missing.map(|it| detail("mechanism", None, Some(it.0))));
    if let Some(before) = before.filter(|before| *before != iterations) {
        details.push(detail("iterations", Some(&before.to_string()), Some(&iterations.to_string())));
    }
    let password = plan.resolve(entry.at("password"), details.is_empty()).map(Secret::from);
    if let Some(password) = password.as_ref().filter(|_| details.is_empty()) {
        let mut verdicts = Vec::new();
        for (.., mechanism) in wanted.iter().filter(|_| login.has_sasl) {
            verdicts.extend(accepts(admin, *mechanism, name, password).await);
        }
        if verdicts.contains(&false) || verdicts.is_empty() && plan.resets(&format!("the password of {name}"))
        {
            details.push(detail("password", Some(HIDDEN), Some(HIDDEN)));
        }
    }
    let mut alterations = Vec::new();
    if let Some(text) = password.filter(|_| !details.is_empty()) {
        let password = Some(ScramPassword { text, iterations: iterations as u32 });
        alterations
            .extend(wanted.iter().map(|it| ScramAlteration { mechanism: it.1, password: password.clone() }));
    }
    let protection = (login.user.as_deref() == Some(name)).then_some(lockout::NEEDED);
    for (text, mechanism, _) in unwanted.into_iter().filter(|it| has(present, it.1)) {
        if plan.prunes(&format!("{text} of user {name}"), protection) {
            details.push(detail("mechanism", Some(text), None));
            alterations.push(ScramAlteration { mechanism, password: None });
        }
    }
    plan.show(if present.is_empty() { Action::Create } else { Action::Change }, subject(name), details);
    alterations
}

/// Whether the cluster accepts a password; `None` if the listener cannot tell, for example because it lacks the mechanism.
async fn accepts(
    admin: &Admin,
    mechanism: sasl::ScramMechanism,
    user: &str,
    password: &Secret,
) -> Option<bool> {
    let (user, password, entropy) = (user.to_owned(), password.clone(), connection::entropy().ok()?);
    let config =
        admin.client().config().clone().with_login(SaslLogin::Scram { mechanism, user, password, entropy });
    match Admin::new(NetworkClient::new(config)).describe_cluster(FencedBrokers::Excluded).await {
        // A broker sends an error code only after the authentication.
        Ok(_) | Err(ClientError::Server { .. }) => Some(true),
        Err(error) => matches!(error.known_cause(), Some(ErrorCause::LoginRefused(_))).then_some(false),
    }
}

fn alter<'a>(admin: &'a Admin, entry: &'a Node, name: String, changes: Vec<ScramAlteration>) -> Task<'a, ()> {
    Box::pin(async move {
        let outcomes = admin.alter_scram_credentials(&[(name, changes)].into()).await?;
        Failure::of_all(outcomes.into_values().filter_map(Result::err).map(|error| entry.blame(error)))
    })
}
