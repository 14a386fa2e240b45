//! `milena rule enable`, `disable`, `delete` and `rotate-secret`.

use clap::Args;
use operations::workers::json::{is, member};
use operations::workers::{items, segment, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Report, View};
use web::client::Method;

use super::saved::{NameArguments, is_webhook, outcome, warn_of_losses};
use crate::bus::Changing;
use crate::bus::client::{Bus, missing, parse_name};
use crate::connector::session::Session;

#[derive(Args, Clone, Debug)]
pub struct StateArguments {
    #[command(flatten)]
    which: NameArguments,

    #[command(flatten)]
    pub(super) how: Changing,
}

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// Report no error if the rule does not exist.
    #[arg(long)]
    if_exists: bool,

    #[command(flatten)]
    pub(super) rule: StateArguments,
}

#[derive(Args, Clone, Debug)]
pub struct RotateArguments {
    /// The webhook [default: the only one of the rule].
    #[arg(long, value_name = "ID", value_parser = parse_name)]
    target: Option<String>,

    #[command(flatten)]
    pub(super) rule: StateArguments,
}

/// `verb` is `enable` or `disable`.
pub(super) async fn switch(rule: &StateArguments, verb: &str, session: Session<'_>) -> Result<(), Failure> {
    let (bus, report) = session.rule(&rule.which.name, rule.which.bus.as_deref()).await?;
    if verb == "disable" && is(member(&report, "rule"), "enabled") {
        session
            .caller
            .warn("events do not wait for a disabled rule; only a replay brings them to its targets".into());
    }
    session.show(rule.change(&bus, Method::POST, &format!("/{verb}"), &format!("{verb}d")).await?)
}

pub(super) async fn delete(arguments: &DeleteArguments, session: Session<'_>) -> Result<(), Failure> {
    session.show(match deleted(&arguments.rule, &session).await {
        Err(it) if arguments.if_exists && it.code() == "no-bus" => Report::many(Vec::new(), View::Table(&[])),
        report => report?,
    })
}

async fn deleted(rule: &StateArguments, session: &Session<'_>) -> Result<Report, Failure> {
    let (bus, report) = session.rule(&rule.which.name, rule.which.bus.as_deref()).await?;
    warn_of_losses(session.caller, &report, &Json::Null);
    rule.change(&bus, Method::DELETE, "", "deleted").await
}

pub(super) async fn rotate(arguments: &RotateArguments, session: Session<'_>) -> Result<(), Failure> {
    let RotateArguments { rule, target } = arguments;
    let (bus, report) = session.rule(&rule.which.name, rule.which.bus.as_deref()).await?;
    let is_meant = |it: &&Json| is_webhook(it) && target.as_ref().is_none_or(|id| id == text(it, "id"));
    let mut webhooks = items(member(&report, "rule"), "targets").iter().filter(is_meant);
    let id = match (webhooks.next(), webhooks.next()) {
        (Some(only), None) => segment(text(only, "id")),
        (None, _) => return Err(missing(format!("such a webhook of the rule {}", rule.which.name))),
        _ => return Err(Failure::usage("rule", "the rule has several webhooks: choose one with --target")),
    };
    session.caller.warn(format!(
        "the present secret of target {id} signs for one more day, and an earlier one no longer"
    ));
    session.show(rule.change(&bus, Method::POST, &format!("/targets/{id}/rotate"), "changed").await?)
}

impl StateArguments {
    async fn change(
        &self,
        bus: &Bus<'_>,
        method: Method,
        below: &str,
        done: &str,
    ) -> Result<Report, Failure> {
        let (name, change) = (&self.which.name, &self.how.change);
        let answer = match change.dry_run {
            true => Json::Null,
            false => bus.send(method, &format!("/rules/{name}{below}"), String::new()).await?,
        };
        Ok(outcome(bus, name, &change.done(done), &answer))
    }
}
