//! `milena connector create` and `validate`.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use operations::arguments::{AskArguments, ChangeArguments, key_value};
use operations::workers::plugins::{self, class_of};
use operations::workers::status::Target;
use operations::workers::{CLASS, Config, Definition, WorkerArguments};
use terminal::failure::{Failure, FailureClass};
use terminal::output::Report;

use super::session::{OUTCOME, Session, outcome, parse_name};
use super::validation;

#[derive(Args, Clone, Debug)]
pub struct DefinitionArguments {
    /// The connector [default: the name in the file].
    pub name: Option<String>,

    /// Settings, which override the file.
    #[arg(value_name = "KEY=VALUE", value_parser = key_value::parse)]
    pub assignments: Vec<(String, String)>,

    /// A file with the connector, as JSON or as properties; - for standard input.
    #[arg(short, long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub file: Option<PathBuf>,
}

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    #[command(flatten)]
    pub definition: DefinitionArguments,

    /// Its initial state [default: initial_state of the file, else running].
    #[arg(long, ignore_case = true)]
    pub state: Option<Target>,

    /// Report no error if the connector exists; its settings stay.
    #[arg(long)]
    pub if_not_exists: bool,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

#[derive(Args, Clone, Debug)]
pub struct ValidateArguments {
    #[command(flatten)]
    pub definition: DefinitionArguments,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(super) async fn create(arguments: &CreateArguments, session: Session<'_>) -> Result<(), Failure> {
    let (name, Definition { config, target }) = arguments.definition.read(&session)?;
    for worker in &session.workers {
        if worker.names().await?.contains(&name) {
            let reason = format!("the connector {name} exists; milena connector set changes it");
            return match arguments.if_not_exists {
                true => session.show(Report::one(outcome(&name, worker, "exists"), OUTCOME)),
                false => Err(worker.failure(FailureClass::Refused, &reason)),
            };
        }
    }
    let having = plugins::having(&session.workers, class_of(&config)).await?;
    let [worker] = having[..] else {
        let urls = Vec::from_iter(having.iter().map(|it| it.url())).join(" and ");
        return Err(Failure::usage("connect", format!("{urls} have the plugin: choose one with --connect")));
    };
    let worker = worker.hiding(&config).await?;
    validation::validate(&worker, &config, &Config::new(), session.caller).await?;
    let report = Report::one(outcome(&name, &worker, &arguments.change.done("created")), OUTCOME);
    if arguments.change.dry_run {
        return session.show(report);
    }
    let target = arguments.state.or(target).unwrap_or(Target::Running);
    let mut connector = worker.create(&name, &config, target).await?;
    session.show(report)?;
    connector.await_state(target).await?;
    session.warn_if_idle(&connector);
    connector.check_failures()
}

pub(super) async fn validate(arguments: &ValidateArguments, session: Session<'_>) -> Result<(), Failure> {
    let (name, Definition { config, .. }) = arguments.definition.read(&session)?;
    let mut items = Vec::new();
    for worker in plugins::having(&session.workers, class_of(&config)).await? {
        let checked =
            validation::validate(&worker.hiding(&config).await?, &config, &Config::new(), session.caller)
                .await;
        checked.map_err(|it| if session.workers.len() > 1 { it.about(worker.url()) } else { it })?;
        items.push(outcome(&name, worker, &format!("is valid at {}", worker.url())));
    }
    session.show(Report::many(items, OUTCOME))
}

impl DefinitionArguments {
    /// The name, and settings that have this name and a class.
    fn read(&self, session: &Session<'_>) -> Result<(String, Definition), Failure> {
        let mut definition =
            self.file.as_ref().map(|it| session.definition(it)).transpose()?.unwrap_or_default();
        // If the name is left out, the first setting is in its place.
        let first = self
            .name
            .as_ref()
            .map(|it| key_value::parse(it).unwrap_or_else(|_| ("name".to_owned(), it.clone())));
        definition.config.extend(first.into_iter().chain(self.assignments.iter().cloned()));
        if class_of(&definition.config).is_empty() {
            let message = format!(
                "{CLASS} is missing: expected the settings of one connector, as JSON or as KEY=VALUE"
            );
            return Err(Failure::usage("connector", message));
        }
        let name =
            definition.config.get("name").ok_or("the connector has no name").and_then(|it| parse_name(it));
        let name = name.map_err(|reason| Failure::usage("connector", reason))?;
        definition.config.insert("name".to_owned(), name.clone());
        Ok((name, definition))
    }
}
