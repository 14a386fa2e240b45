//! `milena token renew` and `milena token expire`. They take the id and look up the HMAC, which must not be in the list of processes.

use std::time::Duration;

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use record_formats::duration;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::ErrorCode;

#[derive(Args, Clone, Debug)]
pub struct RenewArguments {
    /// The id of the token.
    #[arg(value_name = "ID", allow_hyphen_values = true)]
    pub id: String,

    /// How long it is valid from now, such as 12h [default and limit: delegation.token.expiry.time.ms].
    #[arg(long = "for", value_name = "DURATION", value_parser = super::period)]
    pub period: Option<Duration>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

#[derive(Args, Clone, Debug)]
pub struct ExpireArguments {
    /// The id of the token.
    #[arg(value_name = "ID", allow_hyphen_values = true)]
    pub id: String,

    /// The time until it expires, such as 1h. Until then, it can be renewed [default: immediately].
    #[arg(long = "in", value_name = "DURATION", value_parser = duration::parse)]
    pub period: Option<Duration>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

#[derive(Clone, Copy)]
enum Action {
    Renew(Option<Duration>),
    Expire(Option<Duration>),
}

pub(crate) fn renew(arguments: &RenewArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    apply(&arguments.id, Action::Renew(arguments.period), &arguments.change, caller)
}

pub(crate) fn expire(arguments: &ExpireArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    apply(&arguments.id, Action::Expire(arguments.period), &arguments.change, caller)
}

fn apply(id: &str, action: Action, change: &ChangeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let expiry_ms = caller.ask(&change.ask, async |admin| {
        let tokens = admin.describe_delegation_tokens(None).await?;
        let Some(token) = tokens.iter().find(|token| token.id == id) else {
            let text = "no token has this id, or this user may not see it; milena token list shows the ids";
            return Err(Failure::not_found(ErrorCode::DelegationTokenNotFound.name(), text));
        };
        Ok(match action {
            _ if change.dry_run => None,
            Action::Renew(period) => Some(admin.renew_delegation_token(&token.hmac, period).await?),
            Action::Expire(period) => Some(admin.expire_delegation_token(&token.hmac, period).await?),
        })
    })?;
    let (participle, preposition) = match action {
        Action::Renew(_) => ("renewed", "until"),
        Action::Expire(Some(_)) => ("set to expire", "at"),
        Action::Expire(None) => ("expired", "at"),
    };
    let (outcome, expiry) = (change.done(participle), expiry_ms.map(Value::time_ms));
    let time = expiry.as_ref().map(|time| format!(" {preposition} {}", time.cell())).unwrap_or_default();
    let text = format!("token {id} {outcome}{time}");
    let item = Value::object([
        ("id", id.into()),
        ("name", id.into()),
        ("expiry_timestamp_ms", expiry.into()),
        ("outcome", outcome.into()),
    ]);
    caller.show(&change.ask, Report::one(item, View::Texts(vec![text])))
}
