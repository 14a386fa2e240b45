//! `milena schema list`.

use clap::Args;
use operations::arguments::{AskArguments, patterns};
use operations::registry::RegistryArguments;
use record_formats::registry::failure;
use registry_client::{Deleted, RegistryClient, Setting, Version};
use terminal::failure::Failure;
use terminal::output::{Column, Format, Report, Value, View, column};

use super::session::{Session, if_allowed, if_found};

const COLUMNS: &[Column] = &[
    column("SUBJECT", "name"),
    column("VERSION", "version"),
    column("ID", "id"),
    column("TYPE", "type"),
    column("COMPATIBILITY", "compatibility"),
    column("DELETED", "deleted"),
];

/// How many subjects are asked for at a time.
const CONCURRENCY: usize = 16;

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// Only subjects whose names contain this string, or match it as a pattern with * or ?.
    #[arg(value_name = "TEXT")]
    pub pattern: Option<String>,

    /// Show every version, and not only the latest.
    #[arg(long)]
    pub versions: bool,

    /// Include soft-deleted subjects and versions.
    #[arg(long)]
    pub deleted: bool,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(super) async fn list(arguments: &ListArguments, session: Session<'_>) -> Result<(), Failure> {
    let deleted = if arguments.deleted { Deleted::Included } else { Deleted::Hidden };
    let mut subjects = session.client.subjects(deleted).await.map_err(failure)?;
    subjects
        .retain(|name| arguments.pattern.as_ref().is_none_or(|pattern| patterns::is_meant(pattern, name)));
    subjects.sort();
    let rows_max = if arguments.versions { usize::MAX } else { 1 };
    let (items, failures) = match arguments.ask.output.output {
        Format::Name => {
            (subjects.into_iter().map(|name| Value::object([("name", name.into())])).collect(), Vec::new())
        }
        _ => describe(&session.client, &subjects, deleted, rows_max).await?,
    };
    let columns = if arguments.deleted { COLUMNS } else { &COLUMNS[..COLUMNS.len() - 1] };
    session.show(Report::many(items, View::Table(columns)))?;
    Failure::of_all(failures)
}

/// The rows of `milena schema list` for the newest `rows_max` versions of each subject, and the failures of single subjects.
///
/// # Errors
/// If the registry does not answer.
#[io::boxed]
pub async fn describe(
    client: &RegistryClient,
    subjects: &[String],
    deleted: Deleted,
    rows_max: usize,
) -> Result<(Vec<Value>, Vec<Failure>), Failure> {
    let (mut items, mut failures) = (Vec::new(), Vec::new());
    for some in subjects.chunks(CONCURRENCY) {
        let tasks = Vec::from_iter(
            some.iter().map(|name| io::spawn(rows(client.clone(), name.clone(), deleted, rows_max))),
        );
        for (task, name) in tasks.into_iter().zip(some) {
            match task.await.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic())) {
                Ok(rows) => items.extend(rows),
                Err(failure) if failure.is_of_silent_cluster() => return Err(failure),
                Err(failure) => failures.push(failure.about(name)),
            }
        }
    }
    Ok((items, failures))
}

/// The newest versions of a subject. What somebody deletes meanwhile has no row.
async fn rows(
    client: RegistryClient,
    subject: String,
    deleted: Deleted,
    rows_max: usize,
) -> Result<Vec<Value>, Failure> {
    let live = if_found(client.versions(&subject, Deleted::Hidden).await)?.unwrap_or_default();
    let all = match deleted {
        Deleted::Hidden => live.clone(),
        Deleted::Included => if_found(client.versions(&subject, deleted).await)?.unwrap_or_default(),
    };
    let level = if_allowed(client.setting(Some(&subject), Setting::Compatibility).await)?;
    let mut rows = Vec::new();
    for number in &all[all.len().saturating_sub(rows_max)..] {
        let Some(found) = if_found(client.version(&subject, Version::Number(*number), deleted).await)? else {
            continue;
        };
        rows.push(Value::object([
            ("name", subject.as_str().into()),
            ("version", (*number).into()),
            ("id", found.id.into()),
            ("type", found.schema.schema_type.name().into()),
            ("compatibility", level.clone().into()),
            ("deleted", live.binary_search(number).is_err().into()),
        ]));
    }
    Ok(rows)
}
