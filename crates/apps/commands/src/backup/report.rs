//! The report of a backup, its warnings and its exit code.

use operations::caller::Caller;
use operations::checks::WITHHELD_REMEDIES;
use operations::first_few::some_of;
use operations::shortfall::Shortfall;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};
use types::TopicPartition;

use super::save::Backup;
use super::seen::{Seen, State};
use super::{ARCHIVING_COMMAND, BackupArguments, tiering_command};

const FACTS: &[Column] = &[column("store", "store"), column("complete", "complete")];
const PARTITIONS: &[Column] = &[
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("END", "end_offset"),
    column("NOT SAVED", "unsaved"),
    column("STATE", "state"),
];

pub(super) fn show(backup: Backup, arguments: &BackupArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (reasons, of_local) = (defects(&backup), local_topics(&backup));
    let withheld = topics_in(&backup, State::Withheld).into_iter();
    let withheld = withheld
        .map(|topic| format!("{topic} is not saved, because it may have secrets; {WITHHELD_REMEDIES}"));
    let omissions: Vec<_> = backup.omissions.iter().cloned().chain(withheld).collect();
    let Backup { status, partitions, losses, .. } = backup;
    let shortfall =
        Shortfall::from_iter(reasons.iter().chain(&of_local).chain(&omissions).chain(&losses).cloned());
    let report = Value::object([
        ("store", status.store.into()),
        ("omissions", Value::list(omissions.clone())),
        ("losses", Value::list(losses.clone())),
        ("partitions", Value::list(partitions.iter().map(|(name, seen)| row(name, seen)))),
    ]);
    let view = View::Pages { facts: FACTS, tables: &[("partitions", PARTITIONS)] };
    caller.show(&arguments.ask, Report::one(shortfall.added_to(report), view))?;
    let failures = status.failures.values().map(ToString::to_string);
    failures.chain(status.problems).for_each(|problem| caller.warn(problem));
    let required = match arguments.require_all {
        true => shortfall.clone(),
        false if reasons.is_empty() => losses.into_iter().take(1).collect(),
        false => Shortfall::from_iter(reasons),
    };
    let tolerated = shortfall.sentences().iter().filter(|it| !required.sentences().contains(it));
    tolerated.for_each(|it| caller.warn(it.clone()));
    match required.summary() {
        None => Ok(()),
        Some(missing) => Err(Failure::runtime("backup", format!("the catalog is written, but {missing}"))),
    }
}

/// What makes a backup fail even without `--require-all`.
fn defects(backup: &Backup) -> Vec<String> {
    let waiting = [State::CopiesOff, State::OpenTransaction, State::NotCopied, State::Unanswered];
    let (unsaved, missing) =
        (some_of(backup.names_in(&waiting)), some_of(backup.names_in(&[State::Missing])));
    let mut defects = Vec::new();
    if !unsaved.is_empty() {
        defects.push(format!(
            "object storage may be missing records of {unsaved}; milena why partition says what waits"
        ));
    }
    if !missing.is_empty() {
        defects.push(format!(
            "records of {missing} are missing in object storage; put the objects back, and look for a rule of the bucket that deletes or moves them"
        ));
    }
    defects.extend(
        backup.check_error.iter().map(|error| format!("object storage could not be checked: {error}")),
    );
    defects
}

fn local_topics(backup: &Backup) -> Option<String> {
    let local = topics_in(backup, State::Local);
    Some(format!(
        "the records of local topics are not saved: {}; have them archived ({ARCHIVING_COMMAND}), or make each tiered ({})",
        some_of(&local),
        tiering_command(local.first()?)
    ))
}

fn topics_in(backup: &Backup, state: State) -> Vec<String> {
    let mut topics: Vec<_> = backup.names_in(&[state]).map(|name| name.topic.to_string()).collect();
    topics.dedup();
    topics
}

fn row(name: &TopicPartition, seen: &Option<Seen>) -> Value {
    let state = State::of(seen);
    let help = match state {
        State::Saved => None,
        State::Local | State::Withheld => Some(tiering_command(&name.topic)),
        State::Missing | State::Unchecked => Some("milena backup --verify".to_owned()),
        _ => Some(format!("milena why partition {name}")),
    };
    Value::object([
        ("topic", Value::from(&*name.topic)),
        ("partition", name.partition.0.into()),
        ("end_offset", seen.map(|it| it.end.0).into()),
        ("unsaved", seen.map(|it| it.uncopied().max(it.lacking.unwrap_or(0))).into()),
        ("state", state.name().into()),
        ("help", help.into()),
    ])
}
