//! `milena connector move`: creates a stopped copy, stops the old connector, copies its offsets, starts the copy, deletes the old one.
//!
//! *Invariant:* after every request, at most one of the two connectors runs, and one has the settings with the newest offsets.
//! The copy comes first, so that a destination which refuses it causes no pause.

use clap::{Args, ValueHint};
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::workers::connector::Connector;
use operations::workers::plugins::{self, class_of};
use operations::workers::status::Target;
use operations::workers::{Config, Worker, WorkerArguments, has_placeholder};
use terminal::failure::{Failure, FailureClass};
use terminal::output::Report;
use web::client::Method;

use super::handover::{self, Stage};
use super::session::{OUTCOME, Session, outcome, parse_name};
use super::validation;

/// How often the offsets are compared. A task that ends slowly may commit once more after the first copy.
const COMPARISONS_MAX: usize = 4;

#[derive(Args, Clone, Debug)]
pub struct MoveArguments {
    /// The connector.
    #[arg(value_parser = parse_name)]
    pub name: String,

    /// A worker of the other Connect cluster.
    #[arg(long, value_name = "URL", value_hint = ValueHint::Url)]
    pub to: String,

    /// Its state there; needed if it is paused or stopped now [default: running].
    #[arg(long, ignore_case = true)]
    pub state: Option<Target>,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) async fn move_to(arguments: &MoveArguments, mut session: Session<'_>) -> Result<(), Failure> {
    let name = &arguments.name;
    let to = session.workers_at(&WorkerArguments { connect: vec![arguments.to.clone()] }).await?.remove(0);
    let report = |done: &str| Report::one(outcome(name, &to, &format!("{done} {}", to.url())), OUTCOME);
    session.workers.retain(|worker| worker.url() != to.url());
    if session.workers.is_empty() {
        return Err(Failure::usage("connect", "--connect and --to name the same Connect cluster"));
    }
    let new = to.connector(name).await?;
    let mut old = match session.connector(name).await {
        Err(failure) if failure.code() == "no-connector" && new.is_some() => {
            return session.show(report("is already at"));
        }
        old => old?,
    };
    let mut hiding = to.clone();
    hiding.secrets = old.worker.secrets.clone();
    let hiding = hiding.hiding(&old.config).await?;
    let stage = check(arguments, &old, new.as_ref(), &hiding, session.caller).await?;
    let inherited = ["key.converter", "value.converter"].into_iter().filter(|key| old.setting(key).is_none());
    if let inherited @ [_, ..] = &Vec::from_iter(inherited)[..] {
        let keys = inherited.join(" and ");
        session.caller.warn(format!(
            "{name} takes {keys} from its workers, so both Connect clusters must have the same"
        ));
    }
    if stage == Stage::Confirm {
        session
            .caller
            .warn(format!("{name} is active at the destination, and keeps the offsets that it has there"));
    }
    if !arguments.change.dry_run {
        session.caller.advise("if this move is interrupted, the same command continues it");
        let target = arguments.state.unwrap_or(Target::Running);
        let mut new = match new {
            Some(new) => new,
            None => hiding.create(name, &old.config, Target::Stopped).await.map_err(with_way_on)?,
        };
        if stage != Stage::Confirm {
            hand_over(&mut old, &mut new, target, &session).await.map_err(with_way_on)?;
        }
        finish(&old, &mut new, target).await.map_err(with_way_on)?;
    }
    session.show(report(&arguments.change.done("moved to")))
}

/// Everything that can be checked without a change.
async fn check(
    arguments: &MoveArguments,
    old: &Connector,
    new: Option<&Connector>,
    to: &Worker,
    caller: &Caller<'_>,
) -> Result<Stage, Failure> {
    if old.bus().is_some() {
        return Err(refusal(
            old,
            "it routes a bus, which belongs to the Connect cluster that has created it",
        ));
    }
    if old.worker.kafka_cluster_id().await? != to.kafka_cluster_id().await? {
        return Err(refusal(
            old,
            "the destination uses another Kafka cluster, for which its offsets do not hold",
        ));
    }
    if new.is_some_and(|new| !has_same_settings(old, new)) {
        return Err(refusal(
            old,
            "the destination has a connector with this name and other settings: make them equal, or delete one",
        ));
    }
    let stage = handover::stage(&old.status, new.map(|new| &new.status), arguments.state);
    let stage = stage.map_err(|reason| refusal(old, reason))?;
    if stage == Stage::Create {
        if old.config.values().any(|value| has_placeholder(value)) {
            return Err(refusal(old, "its worker hides its secrets").with(
                "create it at the destination with its secrets and --state stopped, and run this command again",
            ));
        }
        plugins::having(std::slice::from_ref(to), class_of(&old.config)).await?;
        validation::validate(to, &old.config, &Config::new(), caller).await?;
        old.offsets().await?;
    }
    // Two stopped connectors do not show which is the copy. A user who turns back must not replace the offsets by those of the copy.
    if let Some(new) = new.filter(|_| stage == Stage::HandOver && old.status.has_reached(Target::Stopped))
        && new.offsets().await?.contradict(&old.offsets().await?)
    {
        let reason = "it is stopped at both addresses, with different offsets";
        return Err(refusal(old, reason).with(
            "milena connector offsets shows them: reset the outdated ones, and move the connector there",
        ));
    }
    Ok(stage)
}

/// A secret that one of the workers hides cannot be compared.
fn has_same_settings(old: &Connector, new: &Connector) -> bool {
    let hidden = |key: &str, value: &str| old.worker.secrets.in_setting(key, value);
    old.config.keys().eq(new.config.keys())
        && old.config.iter().zip(new.config.values()).all(|((key, own), other)| {
            own == other || *own == hidden(key, other) || hidden(key, own) == *other
        })
}

async fn hand_over(
    old: &mut Connector,
    new: &mut Connector,
    target: Target,
    session: &Session<'_>,
) -> Result<(), Failure> {
    new.await_state(Target::Stopped).await?;
    new.check_failures()?;
    old.turn(Target::Stopped).await?;
    session.caller.advise(format_args!("stopped at {}", old.worker.url()));
    for _ in 0..COMPARISONS_MAX {
        // The destination may have offsets from an earlier stay. They are not reset as a whole, because both connectors may use the same
        // consumer group or topic of offsets. The old connector is read last, so that no change undoes a commit there.
        let changes = new.offsets().await?.changes_to(&old.offsets().await?);
        if changes.is_empty() {
            session.caller.advise(format_args!("{} has the offsets", new.worker.url()));
            check_untouched(old).await?;
            return new.turn(target).await;
        }
        new.call(Method::PATCH, "/offsets", Some(changes.json())).await?;
    }
    Err(refusal(old, "the destination reports other offsets than it was given"))
}

async fn finish(old: &Connector, new: &mut Connector, target: Target) -> Result<(), Failure> {
    new.await_state(target).await?;
    new.check_failures()?;
    if new.status.lacks_tasks() {
        return Err(refusal(
            old,
            "it has no tasks at the destination; if it needs none, delete the old connector yourself",
        ));
    }
    check_untouched(old).await?;
    old.call(Method::DELETE, "", None).await.map(drop)
}

async fn check_untouched(old: &Connector) -> Result<(), Failure> {
    match old.worker.connector(&old.name).await? {
        Some(now) if now.config == old.config && now.status.has_reached(Target::Stopped) => Ok(()),
        _ => Err(refusal(old, "somebody has changed, resumed or deleted it during the move")),
    }
}

fn refusal(old: &Connector, reason: &str) -> Failure {
    Failure::new(FailureClass::Refused, "connect", format!("{} cannot be moved: {reason}", old.name))
}

fn with_way_on(failure: Failure) -> Failure {
    let first = if failure.code() == "connector-failed" {
        "remove the cause, restart it at the destination, and "
    } else {
        ""
    };
    failure.with(format_args!(
        "nothing is lost, but the connector may be stopped\n  to go on: {first}run the same command again\n  \
         to go back: move it to its old address"
    ))
}
