//! `milena user disconnect`.

use clap::Args;
use client::ClientError;
use client::admin::{Admin, Effect, FencedBrokers};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::completion;
use operations::connect::with_short_timeouts;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};

#[derive(Args, Clone, Debug)]
pub struct DisconnectArguments {
    /// The user, as in an ACL but without User:. Its clients reconnect if their credentials are still valid.
    #[arg(add = completion::scram_users())]
    pub user: String,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn disconnect(arguments: &DisconnectArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let DisconnectArguments { user, change } = arguments;
    let effect = if change.dry_run { Effect::ValidateOnly } else { Effect::Apply };
    let user = user.strip_prefix("User:").unwrap_or(user);
    let (count, failures) =
        caller.ask(&change.ask, async |admin| Ok(at_all_brokers(admin, user, effect).await?))?;
    if count > 0 || failures.is_empty() {
        let outcome = format!("{} {}", words::counted(count, "connection"), change.done("ended"));
        let item = Value::object([
            ("name", user.into()),
            ("connections", count.into()),
            ("outcome", outcome.into()),
        ]);
        caller.show(&change.ask, Report::one(item, View::Sentences("user {name}: {outcome}")))?;
    }
    Failure::of_all(failures)
}

/// The number of connections, and the failures of the brokers that have not counted theirs. A fenced broker is among them: it may still have clients.
async fn at_all_brokers(
    admin: &Admin,
    user: &str,
    effect: Effect,
) -> Result<(usize, Vec<Failure>), ClientError> {
    let (admin, principal, mut count, mut failures) =
        (with_short_timeouts(admin), format!("User:{user}"), 0, Vec::new());
    for node in admin.describe_cluster(FencedBrokers::Included).await?.nodes {
        match admin.end_connections(&node, &principal, effect).await {
            Ok(ended) => count += ended,
            Err(error) => failures.push(Failure::from(error).about(format_args!("node {}", node.id))),
        }
    }
    Ok((count, failures))
}
