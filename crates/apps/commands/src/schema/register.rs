//! `milena schema register`. All files are checked before the first is registered.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use operations::arguments::ChangeArguments;
use operations::registry::RegistryArguments;
use operations::rights;
use record_formats::registry::failure;
use registry_client::Deleted;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::imports::{self, FileArguments};
use super::plan::{self, Step};
use super::session::{Session, parse_trimmed_subject};

#[derive(Args, Clone, Debug)]
pub struct RegisterArguments {
    /// The subject: TOPIC-value for the values of a topic, and TOPIC-key for its keys.
    #[arg(value_parser = parse_trimmed_subject)]
    pub subject: String,

    /// The file with the schema: Avro, JSON Schema or Protobuf; - is standard input.
    #[arg(value_hint = ValueHint::FilePath)]
    pub file: PathBuf,

    /// Store the normalized schema, so that property order and the spelling of names do not create a new
    /// version.
    #[arg(long)]
    pub normalize: bool,

    #[command(flatten)]
    pub reading: FileArguments,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) async fn register(arguments: &RegisterArguments, mut session: Session<'_>) -> Result<(), Failure> {
    if arguments.normalize {
        session.normalize()?;
    }
    let sources = imports::read(&session, &arguments.subject, &arguments.file, &arguments.reading).await?;
    let mut steps = plan::plan(&session, &sources, None).await?;
    Failure::of_all(steps.iter().filter_map(Step::failure))?;
    steps.iter().filter_map(Step::doubt).for_each(|doubt| session.warn(doubt));
    for Step { source, .. } in steps.iter().filter(|step| step.registered.is_none()) {
        session.check_mode(Some(&source.subject), &["READONLY", "IMPORT"]).await?;
        if arguments.change.dry_run {
            session.check_right(Some(&source.subject), rights::WRITE).await?;
        }
    }
    let (mut items, mut lines, mut ended) = (Vec::new(), Vec::new(), Ok(()));
    for (at, source) in sources.iter().enumerate() {
        let (subject, is_new) = (&source.subject, steps[at].registered.is_none());
        if is_new && !arguments.change.dry_run {
            let schema = plan::linked(source, &steps).expect("imports come before their importers");
            match session.client.register_version(subject, &schema).await {
                Ok(registered) => steps[at].registered = Some(registered),
                Err(error) => {
                    // The imports that are registered by now are still reported.
                    ended = Err(failure(error).about(source.path.display()));
                    break;
                }
            }
        }
        let (version, id) = match &steps[at].registered {
            Some(registered) => (registered.version, registered.id),
            None => (
                session.versions(subject, Deleted::Included).await?.last().unwrap_or(&0).checked_add(1),
                None,
            ),
        };
        let outcome =
            if is_new { arguments.change.done("registered") } else { "already registered".to_owned() };
        let as_version = version.map(|version| format!(" as version {version}")).unwrap_or_default();
        lines.push(format!(
            "{subject}: {outcome}{as_version}{}",
            id.map(|id| format!(", with id {id}")).unwrap_or_default()
        ));
        items.push(Value::object([
            ("name", subject.as_str().into()),
            ("version", version.into()),
            ("id", id.into()),
            ("type", source.schema.schema_type.name().into()),
            ("file", source.path.display().to_string().into()),
            ("outcome", outcome.into()),
        ]));
    }
    ended.and(session.show(Report::many(items, View::Texts(vec![lines.join("\n")]))))
}
