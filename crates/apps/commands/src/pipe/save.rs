//! `milena pipe create` and `set`. Both try the settings on records of the input first.

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::workers::connector::PIPE_CLASS;
use operations::workers::status::Target;
use operations::workers::{CLASS, Config, Worker, WorkerArguments, plugins};
use terminal::failure::{Failure, FailureClass};
use terminal::output::Report;

use super::preview::{Preview, RECORDS_DEFAULT};
use super::steps::{StepArguments, hidden_paths, unhide};
use crate::connector::session::{Session, outcome, parse_name};
use crate::connector::validation::validate;

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    /// The pipe.
    #[arg(value_parser = parse_name)]
    pub name: String,

    /// The topic to read, from its first record.
    #[arg(long, value_name = "TOPIC")]
    pub from: String,

    /// The topic to write. If it is missing, it gets the partitions and the retention of the input.
    #[arg(long, value_name = "TOPIC")]
    pub to: String,

    /// Report no error if the pipe exists; its settings stay.
    #[arg(long)]
    pub if_not_exists: bool,

    #[command(flatten)]
    pub how: SaveArguments,
}

#[derive(Args, Clone, Debug)]
pub struct SetArguments {
    /// The pipe.
    #[arg(value_parser = parse_name)]
    pub name: String,

    /// Write to this topic instead. It gets all records of the input, from the first.
    #[arg(long, value_name = "TOPIC")]
    pub to: Option<String>,

    /// Stop hiding a field.
    #[arg(long, value_name = "PATH", value_delimiter = ',')]
    pub reveal: Vec<String>,

    /// Remove a setting, such as where or set.PATH; may be repeated.
    #[arg(long, value_name = "KEY")]
    pub unset: Vec<String>,

    #[command(flatten)]
    pub how: SaveArguments,
}

#[derive(Args, Clone, Debug)]
pub struct SaveArguments {
    /// Do not try the steps on records first. The pipe still fails before it exposes a field.
    #[arg(long, conflicts_with = "dry_run")]
    pub no_check: bool,

    /// How many of the latest records --dry-run shows.
    #[arg(long, value_name = "COUNT", default_value_t = RECORDS_DEFAULT)]
    pub records: u16,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub steps: StepArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) async fn create(arguments: &CreateArguments, session: Session<'_>) -> Result<(), Failure> {
    let CreateArguments { name, from, to, how, .. } = arguments;
    for worker in &session.workers {
        if worker.names().await?.contains(name) {
            let reason = format!("a pipe or connector {name} exists; milena pipe set changes a pipe");
            return match arguments.if_not_exists {
                true => done(&session, name, &session.connector(name).await?.worker, "exists"),
                false => Err(worker.failure(FailureClass::Refused, &reason)),
            };
        }
    }
    let mut config = Config::new();
    how.steps.add_to(&mut config, &session)?;
    let own = [("name", &**name), (CLASS, PIPE_CLASS), ("topics", from), ("to", to)];
    config.extend(own.map(|(key, value)| (key.to_owned(), value.to_owned())));
    let [worker] = plugins::having(&session.workers, PIPE_CLASS).await?[..] else {
        return Err(Failure::usage(
            "connect",
            "several Connect clusters can run pipes: choose one with --connect",
        ));
    };
    let worker = worker.hiding(&config).await?;
    validate(&worker, &config, &Config::new(), session.caller).await?;
    if !how.check(&worker, &config, &session).await? {
        return Ok(());
    }
    let mut pipe = worker.create(name, &config, Target::Running).await?;
    done(&session, name, &worker, "created")?;
    pipe.await_state(Target::Running).await
}

pub(super) async fn set(arguments: &SetArguments, session: Session<'_>) -> Result<(), Failure> {
    let (SetArguments { name, how, .. }, mut pipe) = (arguments, session.connector(&arguments.name).await?);
    let mut after = pipe.config.clone();
    if let Some(key) = arguments.unset.iter().find(|key| after.remove(*key).is_none()) {
        return Err(Failure::usage("connector", format!("{key} is not set")));
    }
    if let Some(path) = arguments.reveal.iter().find(|path| !unhide(&mut after, path)) {
        return Err(Failure::usage("connector", format!("the pipe does not hide {path}")));
    }
    how.steps.add_to(&mut after, &session)?;
    after.extend(arguments.to.clone().map(|topic| ("to".to_owned(), topic)));
    pipe.worker = pipe.worker.hiding(&after).await?;
    let before = &pipe.config;
    let keys = after.keys().chain(before.keys().filter(|key| !after.contains_key(*key)));
    let changed = Vec::from_iter(keys.filter(|key| before.get(*key) != after.get(*key)));
    if changed.is_empty() {
        return done(&session, name, &pipe.worker, "has these settings already");
    }
    validate(&pipe.worker, &after, before, session.caller).await?;
    warnings(before, &after).into_iter().for_each(|warning| session.caller.warn(warning));
    if !how.check(&pipe.worker, &after, &session).await? {
        return Ok(());
    }
    pipe.configure(&after, &changed).await?;
    done(&session, name, &pipe.worker, "changed")
}

/// What a change of the settings exposes, or leaves exposed.
pub(crate) fn warnings(before: &Config, after: &Config) -> Vec<String> {
    let (hidden, wanted) = (hidden_paths(before), hidden_paths(after));
    let mut warnings = Vec::new();
    for path in hidden.iter().filter(|path| !wanted.contains(path)) {
        warnings.push(format!("{path} is no longer hidden"));
    }
    if let Some(topic) = before.get("to").filter(|topic| after.get("to") == Some(topic)) {
        for path in wanted.iter().filter(|path| !hidden.contains(path)) {
            warnings.push(format!(
                "the records already in {topic} still have {path}; delete the topic to copy them again"
            ));
        }
        if before.get("where") != after.get("where") {
            warnings.push(format!(
                "the earlier filter has selected the records already in {topic}; delete the topic to copy them again"
            ));
        }
    }
    warnings
}

impl SaveArguments {
    /// Returns whether to save the settings.
    async fn check(&self, worker: &Worker, config: &Config, session: &Session<'_>) -> Result<bool, Failure> {
        let is_dry = self.change.dry_run;
        if !self.no_check {
            let preview = Preview::of(worker, config, if is_dry { self.records } else { 0 }).await?;
            if is_dry {
                preview.show(session)?;
            }
            preview.judge(session.caller)?;
        }
        Ok(!is_dry)
    }
}

fn done(session: &Session<'_>, name: &str, worker: &Worker, what: &str) -> Result<(), Failure> {
    session.show(Report::one(outcome(name, worker, what), session.outcome_view()))
}
