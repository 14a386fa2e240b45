//! `milena token list`.

use clap::Args;
use client::admin::DelegationToken;
use operations::acls::principal;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::completion;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

const COLUMNS: &[Column] = &[
    column("ID", "id"),
    column("OWNER", "owner"),
    column("REQUESTER", "requester"),
    column("RENEWERS", "renewers"),
    column("EXPIRES", "expiry_timestamp_ms"),
    column("RENEWABLE-UNTIL", "max_timestamp_ms"),
    column("HMAC", "hmac"),
];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// Only the tokens of this user.
    #[arg(long, value_name = "USER", value_parser = principal::parse, add = completion::scram_users())]
    pub owner: Option<String>,

    /// Also show the HMACs, which are the passwords of the tokens.
    #[arg(long)]
    pub show_hmac: bool,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let owner = arguments.owner.as_ref();
    let owners = owner.map(std::slice::from_ref);
    let mut tokens =
        caller.ask(&arguments.ask, async |admin| Ok(admin.describe_delegation_tokens(owners).await?))?;
    // Brokers add the tokens that the user has requested or may renew.
    tokens.retain(|token| owner.is_none_or(|owner| *owner == token.owner));
    tokens.sort_by(|first, second| (&first.owner, &first.id).cmp(&(&second.owner, &second.id)));
    let items = tokens.iter().map(|token| item(token, arguments.show_hmac)).collect();
    let columns = if arguments.show_hmac { COLUMNS } else { &COLUMNS[..COLUMNS.len() - 1] };
    caller.show(&arguments.ask, Report::many(items, View::Table(columns)))
}

pub(super) fn item(token: &DelegationToken, shows_hmac: bool) -> Value {
    Value::object([
        ("id", token.id.as_str().into()),
        ("name", token.id.as_str().into()),
        ("owner", token.owner.as_str().into()),
        ("requester", token.requester.as_str().into()),
        ("renewers", Value::list(token.renewers.iter().map(String::as_str))),
        ("issue_timestamp_ms", Value::time_ms(token.issue_timestamp_ms)),
        ("expiry_timestamp_ms", Value::time_ms(token.expiry_timestamp_ms)),
        ("max_timestamp_ms", Value::time_ms(token.max_timestamp_ms)),
        ("hmac", shows_hmac.then_some(token.hmac.reveal()).into()),
    ])
}
