//! `milena token create`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueHint};
use client::ClientConfig;
use client::admin::{Admin, DelegationToken, FencedBrokers, NewDelegationToken};
use client::settings::ClientKind;
use config::Properties;
use operations::acls::principal;
use operations::arguments::{ChangeArguments, ClusterArguments};
use operations::caller::Caller;
use operations::connect::{client_with, with_short_timeouts};
use operations::{client_config, completion};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};
use tokio::time::Instant;
use types::ErrorCode;

use super::list::item;
use crate::security::settings;

/// How long the command waits for brokers whose metadata is behind.
const SPREAD_TIME_MAX: Duration = Duration::from_secs(5);

const FACTS: &[Column] = &[
    column("id", "id"),
    column("owner", "owner"),
    column("expires", "expiry_timestamp_ms"),
    column("renewable until", "max_timestamp_ms"),
    column("hmac", "hmac"),
];

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    /// The user as whom the token authenticates; you need the create-tokens permission on that user [default:
    /// you].
    #[arg(long, value_name = "USER", value_parser = principal::parse_trimmed, add = completion::scram_users())]
    pub owner: Option<String>,

    /// Users who may renew and expire the token, besides its owner.
    #[arg(long = "renewer", value_name = "USER", value_parser = principal::parse_trimmed, add = completion::scram_users())]
    pub renewers: Vec<String>,

    /// How long renewals can keep it valid, such as 7d [default and limit: delegation.token.max.lifetime.ms].
    #[arg(long, value_name = "DURATION", value_parser = super::period)]
    pub lifetime: Option<Duration>,

    /// Write the settings to authenticate with the token into this new file, and do not print its HMAC.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub client_config: Option<PathBuf>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn create(arguments: &CreateArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let change = &arguments.change;
    let file = match &arguments.client_config {
        Some(path) => Some((path, client_config::of_listener(&change.ask.cluster)?)),
        None => None,
    };
    if let Some((path, listener)) = file.as_ref().filter(|_| !change.dry_run) {
        // Tried first, because a requester may have no right to remove the token again.
        drop(client_config::write(path, "", listener)?);
    }
    let new = NewDelegationToken {
        owner: arguments.owner.clone(),
        renewers: arguments.renewers.clone(),
        lifetime: arguments.lifetime,
    };
    let report = caller.ask(&change.ask, async |admin| {
        if change.dry_run {
            // Fails if the cluster has no tokens, or none for this kind of login.
            admin.describe_delegation_tokens(Some(new.owner.as_slice())).await?;
            let item = Value::object([
                ("id", Value::Null),
                ("name", Value::Null),
                ("outcome", change.done("created").into()),
            ]);
            return Ok(Report::one(item, View::Sentences("a token {outcome}")));
        }
        let token = admin.create_delegation_token(&new).await.map_err(|error| match error.code() {
            Some(ErrorCode::PolicyViolation) => Failure::from(error)
                .with("you have requested too many tokens: end some with milena token expire"),
            _ => Failure::from(error),
        })?;
        await_brokers(&with_short_timeouts(admin), &token).await;
        if let Some((path, listener)) = &file
            && let Err(failure) = write(&change.ask.cluster, path, listener, &token).await
        {
            return Err(match admin.expire_delegation_token(&token.hmac, None).await {
                Ok(_) => failure,
                Err(_) => failure.with(format!(
                    "the token still exists; as {}, run: milena token expire {}",
                    token.owner.escape_debug(),
                    token.id
                )),
            });
        }
        let facts = if file.is_none() { FACTS } else { &FACTS[..FACTS.len() - 1] };
        Ok(Report::one(item(&token, file.is_none()), View::Pages { facts, tables: &[] }))
    })?;
    caller.show(&change.ask, report)
}

/// Waits until the brokers that answer know the token: clients do not repeat a refused login.
async fn await_brokers(admin: &Admin, token: &DelegationToken) {
    let (deadline, owners) = (Instant::now() + SPREAD_TIME_MAX, std::slice::from_ref(&token.owner));
    while let Ok(answers) = admin.describe_delegation_tokens_by_broker(Some(owners)).await
        && answers.values().flatten().any(|known| known.iter().all(|it| it.id != token.id))
        && Instant::now() < deadline
    {
        tokio::time::sleep(admin.client().config().retry_backoff).await;
    }
}

/// Writes the file with the first mechanism with which a login succeeds.
async fn write(
    cluster: &ClusterArguments,
    path: &Path,
    listener: &Properties,
    token: &DelegationToken,
) -> Result<(), Failure> {
    let mut refusals = Vec::new();
    for mechanism in ["SCRAM-SHA-512", "SCRAM-SHA-256"] {
        let mut properties = settings::token_login(mechanism, &token.id, token.hmac.reveal());
        properties.overlay(listener.clone());
        let login =
            ["sasl.mechanism", "sasl.jaas.config"].map(|key| (key, properties.get(key).unwrap_or_default()));
        let (client, ()) = client_with(cluster, ClientKind::Admin, "milena", &[], |all| {
            let others = all.iter().copied().filter(|(key, _)| !key.starts_with("sasl."));
            let settings: Vec<(&str, &str)> = others.collect();
            Ok((ClientConfig::from_settings([&settings[..], &login[..]].concat())?, ()))
        })?;
        match Admin::new(client).describe_cluster(FencedBrokers::Excluded).await {
            Err(error) if error.is_login_refused() => refusals.push(format!("{mechanism}: {error}")),
            Err(error) if error.code().is_none() => return Err(error.into()),
            _ => {
                let comment = format!("Settings for a login with a token of {}.", token.owner.escape_debug());
                return client_config::write(path, &comment, &properties).map(client_config::Written::keep);
            }
        }
    }
    let text = format!(
        "token authentication needs SCRAM in sasl.enabled.mechanisms, and the same delegation.token.secret.key on all nodes ({})",
        refusals.join("; ")
    );
    Err(Failure::usage("setting", text))
}
