//! `milena bus delete`.

use clap::Args;
use operations::workers::json::{count, counted};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Report, View};
use web::client::Method;

use super::Changing;
use super::client::{DEFAULT, parse_name, refused};
use crate::connector::session::Session;

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// The bus.
    #[arg(value_parser = parse_name)]
    bus: String,

    /// Also delete its rules, and the events that wait for webhooks.
    #[arg(long)]
    force: bool,

    /// Report no error if the bus does not exist.
    #[arg(long)]
    if_exists: bool,

    #[command(flatten)]
    pub(super) how: Changing,
}

pub(super) async fn delete(arguments: &DeleteArguments, session: Session<'_>) -> Result<(), Failure> {
    session.show(match deleted(arguments, &session).await {
        Err(it) if arguments.if_exists && it.code() == "no-bus" => Report::many(Vec::new(), View::Table(&[])),
        report => report?,
    })
}

async fn deleted(arguments: &DeleteArguments, session: &Session<'_>) -> Result<Report, Failure> {
    let (name, change, force) = (&arguments.bus, &arguments.how.change, arguments.force);
    let bus = session.bus(name).await?;
    let report = bus.get("").await?;
    if !force && count(&report, "rules") > 0 {
        let rules = counted(&report, "rules", "rule");
        return Err(refused(format!("the bus {name} has {rules}: delete the rules first, or add --force")));
    }
    if !force && name == DEFAULT {
        return Err(refused("the bus default always exists; --force deletes its rules and sources".into()));
    }
    for (member, one, applies, verb, rest) in [
        ("rules", "rule", true, "deletes", "with the secrets of all webhooks"),
        ("sources", "source", true, "deletes", "with all secrets"),
        ("waiting", "event", force, "deletes", "that webhooks have not got yet"),
        ("lag", "offset", force, "leaves", "of the bus without routing"),
        ("dead_letters", "dead letter", true, "leaves", "that nobody can send back"),
    ] {
        if applies && count(&report, member) > 0 {
            session.caller.warn(format!("this {verb} {} {rest}", counted(&report, member, one)));
        }
    }
    if !change.dry_run {
        bus.send(Method::DELETE, &format!("?force={force}"), String::new()).await?;
    }
    Ok(bus.outcome(["bus", name, &change.done("deleted")], &Json::Null, "; its topic stays"))
}
