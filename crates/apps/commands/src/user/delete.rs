//! `milena user delete`.

use clap::Args;
use client::admin::acls::AclFilter;
use client::admin::{Admin, Effect, ScramAlteration};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};
use types::ColdCollect;

use crate::arguments::ChangeArguments;
use crate::caller::Caller;
use crate::{completion, missing, rights};

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// The users.
    #[arg(required = true, value_name = "USER", add = completion::scram_users())]
    pub users: Vec<String>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn delete(arguments: &DeleteArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let change = &arguments.change;
    let (deleted, failures) = caller.ask(&change.ask, async |admin| {
        let described = admin.describe_scram_credentials(Some(&arguments.users)).await?;
        let (found, mut failures) = missing::settle(admin, described).await;
        if change.dry_run && !found.is_empty() {
            rights::on_cluster(admin, rights::ALTER).await?;
        }
        for (user, _) in &found {
            warn_of_tokens(admin, user, caller).await;
        }
        if change.dry_run || found.is_empty() {
            return Ok((found.into_iter().map(|(user, _)| user).collect(), failures));
        }
        let removals = found.into_iter().map(|(user, credentials)| {
            let removal = |mechanism| ScramAlteration { mechanism, password: None };
            (user, credentials.into_iter().map(|it| removal(it.mechanism)).collect())
        });
        let altered = admin.alter_scram_credentials(&removals.cold_collect()).await?;
        let deleted = missing::done(admin, altered, &mut failures).await;
        for (user, ()) in &deleted {
            warn_of_remains(admin, user, caller).await;
        }
        Ok((deleted.into_iter().map(|(user, ())| user).collect::<Vec<_>>(), failures))
    })?;
    let outcome = change.done("deleted");
    let item =
        |user: &String| Value::object([("name", user.as_str().into()), ("outcome", outcome.as_str().into())]);
    caller.show(
        &change.ask,
        Report::many(deleted.iter().map(item).collect(), View::Sentences("user {name} {outcome}")),
    )?;
    Failure::of_all(failures)
}

/// As in Kafka, a deletion ends neither connections nor ACLs.
async fn warn_of_remains(admin: &Admin, user: &str, caller: &Caller<'_>) {
    let name = user.escape_debug();
    match super::disconnect::at_all_brokers(admin, user, Effect::ValidateOnly).await {
        Ok((0, failures)) if failures.is_empty() => {}
        Ok((count @ 1.., _)) => caller.warn(format!("{name} keeps {}; milena user disconnect {name} ends them", words::counted(count, "open connection"))),
        _ => caller.warn(format!("open connections of {name} stay; to end their access, delete or deny the user's rights with milena acl")),
    }
    let filter = AclFilter { principal: Some(format!("User:{user}")), ..AclFilter::EVERY };
    if let count @ 1.. = admin.describe_acls(&filter).await.map_or(0, |acls| acls.len()) {
        caller.warn(format!(
            "{name} keeps {}, which a new user of this name would get",
            words::counted(count, "ACL")
        ));
    }
}

/// Says nothing in a cluster without tokens, or about those that the caller may not see.
async fn warn_of_tokens(admin: &Admin, user: &str, caller: &Caller<'_>) {
    let owners = [format!("User:{user}")];
    let tokens = admin.describe_delegation_tokens(Some(&owners)).await.unwrap_or_default();
    if tokens.iter().any(|token| token.owner == owners[0]) {
        let user = user.escape_debug();
        caller.warn(format!(
            "the delegation tokens of {user} stay valid until they expire (milena token list --owner {user}); \
             to end their access now, delete or deny the user's rights with milena acl"
        ));
    }
}
