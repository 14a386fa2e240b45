//! `kafka-delegation-tokens`.

use std::time::Duration;

use client::Secret;
use client::admin::{Admin, DelegationToken, NewDelegationToken};
use types::base64;

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::date_format::DateFormat;
use crate::exception::{Outcome, illegal};
use crate::print::output;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};
use crate::{java, say};

const OWNER: &str = "owner-principal";
const RENEWER: &str = "renewer-principal";
const LIFETIME: &str = "max-life-time-period";
const RENEWAL: &str = "renew-time-period";
const EXPIRY: &str = "expiry-time-period";
const HMAC: &str = "hmac";
const DATE: &str = "yyyy-MM-dd'T'HH:mm";

const SYNTAX: Syntax = Syntax {
    name: "kafka-delegation-tokens",
    about: "Creates, renews, expires and describes delegation tokens. It needs a login in --command-config.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        switch("create", "Create a token."),
        switch("renew", "Make a token valid for longer."),
        switch("expire", "End a token."),
        switch("describe", "Print the tokens of the users in --owner-principal."),
        value(OWNER, "User:NAME", "The owner; with --describe, it may be repeated.").optional_value(),
        value(RENEWER, "User:NAME", "Who else may renew the new token; may be repeated.").optional_value(),
        value(LIFETIME, "MS", "How long the new token can be renewed; -1 is the cluster's limit.")
            .optional_value(),
        value(RENEWAL, "MS", "How long the token is valid from now; -1 is the cluster's limit.")
            .optional_value(),
        value(EXPIRY, "MS", "The time until the token ends; -1 removes it at once.").optional_value(),
        value(HMAC, "BASE64", "The HMAC of the token to renew or expire.").optional_value(),
    ],
};

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    let action = options
        .action(&["create", "renew", "expire", "describe"], "--create, --renew, --expire or --describe")?;
    let (required, excluded): (&[&str], &[&str]) = match action {
        "create" => (&[LIFETIME], &[HMAC, RENEWAL, EXPIRY]),
        "renew" => (&[HMAC, RENEWAL], &[RENEWER, LIFETIME, EXPIRY, OWNER]),
        "expire" => (&[HMAC, EXPIRY], &[LIFETIME, RENEWAL, OWNER]),
        _ => (&[], &[RENEWAL, LIFETIME, HMAC, EXPIRY]),
    };
    options.require(&[SERVER.name, COMMAND_CONFIG.name])?;
    options.require(required)?;
    options.exclude(action, excluded)?;
    connect::run(async {
        let admin = connect::admin(&options)?;
        match action {
            "create" => create(&admin, &options).await,
            "describe" => describe(&admin, &options).await,
            _ => change_expiry(&admin, &options, action).await,
        }
    })
}

async fn create(admin: &Admin, options: &Options) -> Outcome {
    let renewers = principals(options, RENEWER)?;
    let (ms, lifetime) = period(options, LIFETIME)?;
    say!(
        "Calling create token operation with renewers :[{}] , max-life-time-period :{ms}",
        renewers.join(", ")
    );
    let owner = principals(options, OWNER)?.into_iter().next();
    connect::reach(admin, "createDelegationToken").await?;
    let token = admin.create_delegation_token(&NewDelegationToken { owner, renewers, lifetime }).await?;
    say!("Created delegation token with tokenId : {}", token.id);
    print(&[token])
}

async fn change_expiry(admin: &Admin, options: &Options, action: &str) -> Outcome {
    let hmac = options.one(HMAC)?.ok_or_else(|| illegal("Option hmac requires an argument"))?;
    let (ms, period) = period(options, if action == "renew" { RENEWAL } else { EXPIRY })?;
    say!("Calling {action} token operation with hmac :{hmac} , {action}-time-period :{ms}");
    if base64::decode_optional_padding(hmac).is_none() {
        return Err(illegal(
            match hmac.bytes().find(|it| !it.is_ascii_alphanumeric() && !b"+/=".contains(it)) {
                Some(byte) => format!("Illegal base64 character {byte:x}"),
                None => "The HMAC has a wrong length or padding for Base64".to_owned(),
            },
        ));
    }
    connect::reach(admin, &format!("{action}DelegationToken")).await?;
    let hmac = Secret::from(hmac);
    let expiry_ms = match action {
        "renew" => admin.renew_delegation_token(&hmac, period).await?,
        _ => admin.expire_delegation_token(&hmac, period).await?,
    };
    let date = DateFormat::new(DATE)?.format(expiry_ms);
    output(format_args!("Completed {action} operation. New expiry date : {date}"));
    Ok(())
}

async fn describe(admin: &Admin, options: &Options) -> Outcome {
    let owners = principals(options, OWNER)?;
    match owners.is_empty() {
        true => say!("Calling describe token operation for current user."),
        false => say!("Calling describe token operation for owners: [{}]", owners.join(", ")),
    }
    connect::reach(admin, "describeDelegationToken").await?;
    // Kafka's command sends an empty list, too, although no token matches it.
    let mut tokens = admin.describe_delegation_tokens(Some(owners.as_slice())).await?;
    tokens.sort_by(|first, second| first.id.cmp(&second.id));
    output(format_args!("Total number of tokens : {}", tokens.len()));
    print(&tokens)
}

fn principals(options: &Options, flag: &str) -> Outcome<Vec<String>> {
    options.all(flag).into_iter().map(|text| java::principal(text).map(str::to_owned)).collect()
}

/// The milliseconds of an option, and their duration unless they are negative.
fn period(options: &Options, flag: &str) -> Outcome<(i64, Option<Duration>)> {
    let ms =
        options.number::<i64>(flag)?.ok_or_else(|| illegal(format!("Option {flag} requires an argument")))?;
    Ok((ms, u64::try_from(ms).ok().map(Duration::from_millis)))
}

fn print(tokens: &[DelegationToken]) -> Outcome {
    let date = DateFormat::new(DATE)?;
    print_row(["TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE"]);
    for token in tokens {
        print_row([
            token.id.as_str(),
            token.hmac.reveal(),
            &token.owner,
            &token.requester,
            &format!("[{}]", token.renewers.join(", ")),
            &date.format(token.issue_timestamp_ms),
            &date.format(token.expiry_timestamp_ms),
            &date.format(token.max_timestamp_ms),
        ]);
    }
    Ok(())
}

fn print_row([id, hmac, owner, requester, renewers, issue, expiry, max]: [&str; 8]) {
    say!("\n{id:15} {hmac:30} {owner:15} {requester:15} {renewers:25} {issue:15} {expiry:15} {max:15}");
}
