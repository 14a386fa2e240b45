//! `milena security grant`. Users and ACLs are in the metadata, so a cluster can get them only when it runs.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{Args, ValueHint};
use client::admin::acls::AclOperation::{self, All, Create, Delete, Describe, DescribeConfigs, Read, Write};
use client::admin::acls::PatternType::{self, Literal, Prefixed};
use client::admin::acls::ResourceType::{self, Cluster, Group, Topic, TransactionalId};
use client::admin::acls::{Acl, CLUSTER_NAME, PermissionType, WILDCARD};
use client::admin::{Admin, ScramAlteration, ScramMechanism, ScramPassword};
use connection::logins::verify_scram;
use operations::arguments::ChangeArguments;
use operations::{connect, missing};
use security::sasl;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::create::read;
use super::services::{AMQP, CONNECT, PASSWORDS, REGISTRY};

type Resources = (ResourceType, PatternType, &'static str);

/// Only an HTTP API outside a node needs a user.
const REST: &str = "rest";
const OF_STORE: &[AclOperation] = &[Read, Write, Create, DescribeConfigs];
const ANNOUNCE: &str = "announce its address";

/// A user, the operations, the resources, and the purpose. No right is on a topic of an application.
#[rustfmt::skip]
const RIGHTS: [(&str, &[AclOperation], Resources, &str); 22] = [
    (REGISTRY, OF_STORE, (Topic, Literal, "_schemas"), "keep the schemas"),
    (REGISTRY, &[Read], (Group, Literal, "schema-registry"), "elect its leader"),
    (REGISTRY, &[Write], (Cluster, Literal, CLUSTER_NAME), ANNOUNCE),
    (CONNECT, OF_STORE, (Topic, Literal, "connect-configs"), "keep the connectors"),
    (CONNECT, OF_STORE, (Topic, Literal, "connect-offsets"), "keep the offsets of sources"),
    (CONNECT, OF_STORE, (Topic, Literal, "connect-status"), "keep the states"),
    (CONNECT, &[Read, Delete], (Group, Prefixed, "connect-"), "share its work, and run sinks"),
    (CONNECT, &[Write], (TransactionalId, Prefixed, "connect-"), "write in transactions"),
    (CONNECT, OF_STORE, (Topic, Literal, "_bus_rules"), "keep the rules"),
    (CONNECT, OF_STORE, (Topic, Literal, "_bus_status"), "keep the states of rules"),
    (CONNECT, &[All], (Topic, Prefixed, "_bus."), "keep the queues of buses"),
    (CONNECT, &[Write], (TransactionalId, Prefixed, "_bus"), "change the rules"),
    (CONNECT, &[Describe], (Cluster, Literal, CLUSTER_NAME), "check the rights of the authors of rules"),
    (CONNECT, &[Write], (Topic, Literal, audit::DEFAULT_TOPIC), "record changes, if the audit trail is on"),
    (CONNECT, &[Write], (Cluster, Literal, CLUSTER_NAME), ANNOUNCE),
    (AMQP, OF_STORE, (Topic, Literal, "_amqp_state"), "keep the subscriptions"),
    (AMQP, &[Read, Delete], (Group, Prefixed, "amqp"), "elect the active server, and show lags"),
    (AMQP, &[Write], (TransactionalId, Literal, "amqp"), "write in transactions"),
    (AMQP, &[Describe], (Cluster, Literal, CLUSTER_NAME), "keep the records that groups and the backup need"),
    (AMQP, &[Describe], (Group, Literal, WILDCARD), "see how far those groups are"),
    (AMQP, &[Write], (Cluster, Literal, CLUSTER_NAME), ANNOUNCE),
    (REST, &[Write], (Cluster, Literal, CLUSTER_NAME), ANNOUNCE),
];

#[derive(Args, Clone, Debug)]
pub struct GrantArguments {
    /// The directory of milena security create. Without a context and --command-config, its admin.properties is used.
    #[arg(short, long, value_name = "DIR", default_value = "security", value_hint = ValueHint::DirPath)]
    pub directory: PathBuf,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) fn grant(GrantArguments { directory, change }: &GrantArguments) -> Result<(), Failure> {
    let (path, mut users) = (directory.join(PASSWORDS), Vec::new());
    let passwords = read(&path)?.unwrap_or_default();
    for user in [REGISTRY, CONNECT] {
        let missing = || {
            Failure::usage(
                "security",
                format!("{} has no password of {user}; milena security create writes it", path.display()),
            )
        };
        users.push((user, passwords.get(user).ok_or_else(missing)?));
    }
    // A `services.conf` written by 0.1.0 has no password for this user.
    users.extend(passwords.get(AMQP).map(|password| (AMQP, password)));
    let mut items = Vec::new();
    for (user, operations, (resource_type, pattern_type, name), purpose) in
        RIGHTS.into_iter().filter(|it| users.iter().any(|(user, _)| *user == it.0))
    {
        let operations = Vec::from_iter(operations.iter().map(|it| format!("{it:?}"))).join(", ");
        let right = format!(
            "{operations} on {resource_type:?} {name}{}",
            if pattern_type == Prefixed { "*" } else { "" }
        );
        let fields =
            [("name", user), ("right", &right), ("purpose", purpose), ("outcome", &change.done("allowed"))];
        items.push(Value::object(fields.map(|(name, text)| (name, text.into()))));
    }
    if !change.dry_run {
        let mut ask = change.ask.clone();
        if connect::settings_file(&ask.cluster)?.is_none() {
            ask.cluster.command_config = Some(directory.join("admin.properties"));
        }
        ask.ask(async |admin| admit(admin, &users).await)?;
    }
    Report::many(items, View::Sentences("{name} {outcome} to {purpose}: {right}"))
        .print(&change.ask.output.output)
}

/// Creates these users of services, each with its password and its rights.
pub(crate) async fn admit(admin: &Admin, users: &[(&str, &str)]) -> Result<(), Failure> {
    let (mut acls, mut logins) = (Vec::new(), BTreeMap::new());
    for (user, password) in users {
        if !has_password(admin, user, password).await? {
            let password = Some(ScramPassword { text: (*password).into(), iterations: 4096 });
            logins.insert(
                (*user).to_owned(),
                vec![ScramAlteration { mechanism: ScramMechanism::Sha512, password }],
            );
        }
        for (_, operations, (resource_type, pattern_type, name), _) in
            RIGHTS.into_iter().filter(|it| it.0 == *user)
        {
            acls.extend(operations.iter().map(|&operation| Acl {
                resource_type,
                pattern_type,
                resource_name: name.to_owned(),
                principal: format!("User:{user}"),
                host: WILDCARD.to_owned(),
                operation,
                permission_type: PermissionType::Allow,
            }));
        }
    }
    // A service that can log in finds its rights in place.
    Failure::of_all(
        admin.create_acls(&acls).await?.into_values().filter_map(Result::err).map(Failure::from),
    )?;
    if logins.is_empty() {
        return Ok(());
    }
    Failure::of_all(missing::settle(admin, admin.alter_scram_credentials(&logins).await?).await.1)
}

/// Whether the user has this password for SCRAM-SHA-512 already. Setting it again would end the user's connections and delegation tokens.
pub(crate) async fn has_password(admin: &Admin, user: &str, password: &str) -> Result<bool, Failure> {
    let known = admin.describe_scram_credentials(Some(&[user.to_owned()])).await?;
    if !known.into_values().flatten().flatten().any(|it| it.mechanism == ScramMechanism::Sha512) {
        return Ok(false);
    }
    // The check fails if the administrator's listener has no SASL. The password is then set.
    let (config, secret) = (admin.client().config(), password.into());
    Ok(verify_scram(config, sasl::ScramMechanism::Sha512, user, &secret).await.unwrap_or(false))
}
