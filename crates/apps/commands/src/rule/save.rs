//! `milena rule create` and `set`. In a dry run, the worker checks the rule as that of a preview.

use clap::Args;
use operations::caller::Caller;
use operations::workers::json::member;
use operations::workers::{items, segment, text};
use schemas::json::Json;
use terminal::failure::Failure;
use tokio::time::Instant;
use web::client::Method;

use super::edit::Edit;
use super::options::{DefinitionArguments, EditArguments};
use super::saved::{NameArguments, outcome, warn_of_losses};
use crate::bus::Changing;
use crate::bus::client::{Bus, DEFAULT, EXISTS, RACED, parse_name, refused};
use crate::connector::session::Session;

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    /// The rule.
    #[arg(value_parser = parse_name)]
    name: String,

    /// Its bus.
    #[arg(long, default_value = DEFAULT, value_parser = parse_name)]
    bus: String,

    /// Report no error if the rule exists; it stays as it is.
    #[arg(long)]
    if_not_exists: bool,

    #[command(flatten)]
    pub(super) definition: DefinitionArguments,

    #[command(flatten)]
    pub(super) how: Changing,
}

#[derive(Args, Clone, Debug)]
pub struct SetArguments {
    #[command(flatten)]
    which: NameArguments,

    #[command(flatten)]
    pub(super) changes: EditArguments,

    #[command(flatten)]
    pub(super) how: Changing,
}

pub(super) async fn create(
    arguments: &CreateArguments,
    edit: &Edit,
    session: Session<'_>,
) -> Result<(), Failure> {
    let CreateArguments { name, how, .. } = arguments;
    let rule = edit.apply(&Json::Null).map_err(|reason| Failure::usage("rule", reason))?;
    if items(&rule, "targets").is_empty() && *member(&rule, "schedule") == Json::Null {
        return Err(Failure::usage("rule", "the rule has no target: name a URL or a topic with --to"));
    }
    let bus = session.bus(&arguments.bus).await?;
    let path = format!("/rules/{name}");
    if bus.find(&path).await?.is_none()
        && let Some(answer) = save_unless(EXISTS, &bus, (Method::POST, &path), &rule, how).await?
    {
        return session.show(outcome(&bus, name, &how.change.done("created"), &answer));
    }
    match arguments.if_not_exists {
        true => session.show(outcome(&bus, name, "exists", &Json::Null)),
        false => Err(refused(format!("the rule {name} exists already; milena rule set changes it"))),
    }
}

/// If another change comes between reading and saving, the edit is applied again, to the result of that change.
pub(super) async fn set(arguments: &SetArguments, edit: &Edit, session: Session<'_>) -> Result<(), Failure> {
    let SetArguments { which: NameArguments { name, bus }, how, .. } = arguments;
    if *edit == Edit::default() {
        return Err(Failure::usage("rule", "name a change, such as --pattern or --to"));
    }
    let ((bus, mut report), began) = (session.rule(name, bus.as_deref()).await?, Instant::now());
    loop {
        let rule = edited(session.caller, edit, &report)?;
        let path = format!("/rules/{name}?revision={}", segment(text(&report, "revision")));
        if let Some(answer) = save_unless(RACED, &bus, (Method::PUT, &path), &rule, how).await? {
            return session.show(outcome(&bus, name, &how.change.done("changed"), &answer));
        }
        if began.elapsed() >= bus.worker.timeout {
            return Err(refused(format!(
                "others keep changing the rule {name}, so this change is not saved"
            )));
        }
        report = bus.get(&format!("/rules/{name}")).await?;
    }
}

/// What an edit makes of the rule in a report. It warns of effects that may not be meant.
fn edited(caller: &Caller<'_>, edit: &Edit, report: &Json) -> Result<Json, Failure> {
    let rule = edit.apply(member(report, "rule")).map_err(|reason| Failure::usage("rule", reason))?;
    let selects =
        |rule: &Json| *member(rule, "pattern") != Json::Null || *member(rule, "schedule") != Json::Null;
    if selects(member(report, "rule")) && !selects(&rule) {
        caller.warn("without a pattern and a schedule, the rule applies to every event of the bus".into());
    }
    warn_of_losses(caller, report, &rule);
    Ok(rule)
}

/// `None` for an error of this `kind`.
async fn save_unless(
    kind: &str,
    bus: &Bus<'_>,
    (method, path): (Method, &str),
    rule: &Json,
    how: &Changing,
) -> Result<Option<Json>, Failure> {
    match how.change.dry_run {
        true => bus.send(Method::POST, "/preview?limit=1", rule.to_string()).await.map(|_| Some(Json::Null)),
        false => bus.send_unless(kind, method, path, rule.to_string()).await,
    }
}
