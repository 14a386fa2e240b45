//! `milena connector set`.

use std::path::PathBuf;

use clap::{ArgGroup, Args, ValueHint};
use operations::arguments::{ChangeArguments, key_value};
use operations::workers::connector::Connector;
use operations::workers::plugins::class_of;
use operations::workers::{CLASS, Config, WorkerArguments, shortened};
use terminal::failure::Failure;
use terminal::output::suggest::{nearest, or_nearest};
use terminal::output::{Column, Report, Value, View, column};

use super::session::{Session, parse_name};
use super::validation;

const COLUMNS: &[Column] = &[
    column("SETTING", "name"),
    column("BEFORE", "before"),
    column("AFTER", "after"),
    column("OUTCOME", "outcome"),
];

#[derive(Args, Clone, Debug)]
#[command(
    group(ArgGroup::new("changes").required(true).multiple(true).args(["assignments", "unset", "file"])),
    override_usage = "milena connector set [OPTIONS] <NAME> <KEY=VALUE...|--unset <KEY>|--file <FILE>>"
)]
pub struct SetArguments {
    /// The connector.
    #[arg(value_parser = parse_name)]
    pub name: String,

    /// The new values.
    #[arg(value_name = "KEY=VALUE", value_parser = key_value::parse)]
    pub assignments: Vec<(String, String)>,

    /// Remove a setting; may be repeated.
    #[arg(long, value_name = "KEY")]
    pub unset: Vec<String>,

    /// Replace all settings with the contents of a file; - for standard input. Values that describe has hidden stay as
    /// they are.
    #[arg(short, long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub file: Option<PathBuf>,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) async fn set(arguments: &SetArguments, session: Session<'_>) -> Result<(), Failure> {
    let of_file = arguments.file.as_ref().map(|path| session.definition(path)).transpose()?;
    let mut connector = session.connector(&arguments.name).await?;
    let after = wanted(arguments, of_file.map(|it| it.config), &connector)?;
    connector.worker = connector.worker.hiding(&after).await?;
    let before = &connector.config;
    let keys = after.keys().chain(before.keys().filter(|key| !after.contains_key(*key)));
    let changed = Vec::from_iter(keys.filter(|key| before.get(*key) != after.get(*key)));
    if changed.is_empty() {
        session.caller.advise("the connector has these settings already");
    } else {
        validation::validate(&connector.worker, &after, before, session.caller).await?;
        if !arguments.change.dry_run {
            connector.configure(&after, &changed).await?;
            connector.forget_topics(&changed).await;
        }
    }
    let item = |key: &String| {
        let cell = |text: &str| Value::from(text).in_words(shortened(text));
        let shown =
            |config: &Config| config.get(key).map(|it| cell(&connector.worker.secrets.in_setting(key, it)));
        Value::object([
            ("name", cell(key)),
            ("before", shown(before).into()),
            ("after", shown(&after).into()),
            (
                "outcome",
                arguments.change.done(if after.contains_key(key) { "set" } else { "removed" }).into(),
            ),
        ])
    };
    session.show(Report::many(changed.into_iter().map(item).collect(), View::Table(COLUMNS)))
}

/// All settings after the change.
fn wanted(
    arguments: &SetArguments,
    of_file: Option<Config>,
    connector: &Connector,
) -> Result<Config, Failure> {
    let invalid = |message: String| Err(Failure::usage("connector", message));
    let mut config = of_file.unwrap_or_else(|| connector.config.clone());
    for key in &arguments.unset {
        if config.remove(key).is_none() {
            return invalid(format!(
                "{key} is not set{}",
                or_nearest(nearest(key, config.keys().map(String::as_str)))
            ));
        }
    }
    config.extend(arguments.assignments.iter().cloned());
    for (key, present) in &connector.config {
        if config.get(key) == Some(&connector.worker.secrets.in_setting(key, present)) {
            config.insert(key.clone(), present.clone());
        }
    }
    let own = &connector.name;
    if let Some(other) = config.insert("name".to_owned(), own.clone()).filter(|name| name.trim() != own) {
        return invalid(format!("these are the settings of {other}: set name={own} to use them for {own}"));
    }
    if class_of(&config).is_empty() {
        return invalid(format!("{CLASS} would be missing; a file replaces all settings"));
    }
    Ok(config)
}
