//! `milena user delete`.

use clap::Args;
use client::admin::acls::AclFilter;
use client::admin::{Admin, ScramAlteration, ScramMechanism};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::{completion, missing, rights};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};
use types::ErrorCode;

use crate::security::settings::ADMINISTRATOR;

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
        let mechanisms = described.into_iter().map(|(user, credentials)| {
            let mechanisms = match credentials {
                // Its initial password is in the node settings. The controller knows whether there is one to revoke.
                Err(error) if user == ADMINISTRATOR && error.code() == Some(ErrorCode::ResourceNotFound) => {
                    Ok(vec![ScramMechanism::Sha512])
                }
                // It is deleted already, which the controller reports.
                Ok(all) if all.is_empty() => Ok(vec![ScramMechanism::Sha512]),
                credentials => credentials.map(|all| Vec::from_iter(all.iter().map(|it| it.mechanism))),
            };
            (user, mechanisms)
        });
        let (found, mut failures) = missing::settle(admin, mechanisms.collect()).await;
        if change.dry_run && !found.is_empty() {
            rights::on_cluster(admin, rights::ALTER).await?;
        }
        if change.dry_run || found.is_empty() {
            return Ok((found.into_iter().map(|(user, _)| user).collect(), failures));
        }
        let removals = found.into_iter().map(|(user, mechanisms)| {
            let removal = |mechanism| ScramAlteration { mechanism, password: None };
            (user, mechanisms.into_iter().map(removal).collect())
        });
        let altered = admin.alter_scram_credentials(&removals.collect()).await?;
        let deleted = missing::done(admin, altered, &mut failures).await;
        for (user, ()) in &deleted {
            warn_of_acls(admin, user, caller).await;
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

/// As in Kafka, ACLs stay: the same name may also authenticate with a certificate, Kerberos or OAuth.
async fn warn_of_acls(admin: &Admin, user: &str, caller: &Caller<'_>) {
    let name = user.escape_debug();
    let filter = AclFilter { principal: Some(format!("User:{user}")), ..AclFilter::EVERY };
    if let count @ 1.. = admin.describe_acls(&filter).await.map_or(0, |acls| acls.len()) {
        caller.warn(format!(
            "{name} keeps {}, which a new user of this name would get",
            words::counted(count, "ACL")
        ));
    }
}
