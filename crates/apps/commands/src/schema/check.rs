//! `milena schema check`.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use operations::arguments::AskArguments;
use operations::registry::RegistryArguments;
use registry_client::{Deleted, Version};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::imports::{self, FileArguments};
use super::plan::{self, Step};
use super::session::{Session, parse_trimmed_subject};
use super::verdict;

#[derive(Args, Clone, Debug)]
pub struct CheckArguments {
    /// The subject, such as orders-value.
    #[arg(value_parser = parse_trimmed_subject)]
    pub subject: String,

    /// The file with the schema; - is standard input.
    #[arg(value_hint = ValueHint::FilePath)]
    pub file: PathBuf,

    /// Compare with this version alone [default: with those that a registration compares].
    #[arg(long)]
    pub version: Option<Version>,

    #[command(flatten)]
    pub reading: FileArguments,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(super) async fn check(arguments: &CheckArguments, session: Session<'_>) -> Result<(), Failure> {
    let sources = imports::read(&session, &arguments.subject, &arguments.file, &arguments.reading).await?;
    if let Some(version) = arguments.version {
        session.version(&arguments.subject, version, Deleted::Hidden).await?;
    }
    let steps = plan::plan(&session, &sources, arguments.version).await?;
    let (mut items, mut lines) = (Vec::new(), Vec::new());
    for step @ Step { source, verdict, .. } in &steps {
        let Some(verdict) = verdict else { continue };
        let (file, subject) = (source.path.display().to_string(), &source.subject);
        let version = step.registered.as_ref().and_then(|it| it.version);
        match version {
            _ if !verdict.is_compatible => {}
            Some(version) => lines.push(format!("{file} is version {version} of {subject}")),
            // A mistyped subject must not look like a passed comparison.
            None if session.versions(subject, Deleted::Hidden).await?.is_empty() => {
                lines.push(format!("{file} is valid; {subject} has no version to compare it with"));
            }
            None => lines.push(format!("{file} is compatible with {subject}{}", step.rule())),
        }
        items.push(Value::object([
            ("name", subject.as_str().into()),
            ("file", file.into()),
            ("compatible", verdict.is_compatible.into()),
            ("compatibility", step.level.clone().into()),
            ("registered_version", version.into()),
            ("incompatible_version", verdict.old_version.into()),
            ("problems", verdict::as_value(&verdict.problems)),
        ]));
    }
    let shown = session.show(Report::many(items, View::Texts(vec![lines.join("\n")])));
    let doubts = steps.iter().filter_map(Step::doubt).map(|doubt| Failure::runtime("schema-registry", doubt));
    Failure::of_all(steps.iter().filter_map(Step::failure).chain(doubts)).and(shown)
}
