//! `milena schema diff`: what has changed, and which schema can read the records of the other.

use std::path::Path;

use clap::{Args, ValueHint};
use operations::arguments::AskArguments;
use operations::registry::RegistryArguments;
use registry_client::{Deleted, Version};
use schemas::json_schema::Policy;
use schemas::{Direction, Schema, Strictness};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::imports::{self, FileArguments};
use super::session::{Session, if_allowed, parse_subject};
use super::verdict::{self, Parsed};
use super::{changes, layout};

#[derive(Args, Clone, Debug)]
pub struct DiffArguments {
    /// The subject, such as orders-value.
    #[arg(value_parser = parse_subject)]
    pub subject: String,

    /// The old and the new schema, each a version or a file. A single one is compared with the latest version [default: the
    /// last two versions].
    #[arg(value_name = "SCHEMA", num_args = 0..=2, action = clap::ArgAction::Set, value_hint = ValueHint::FilePath)]
    pub schemas: Vec<String>,

    #[command(flatten)]
    pub reading: FileArguments,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(super) async fn diff(arguments: &DiffArguments, session: Session<'_>) -> Result<(), Failure> {
    let (subject, latest) = (&arguments.subject, Version::Latest.to_string());
    let (old, new) = match arguments.schemas.as_slice() {
        [] => match session.versions(subject, Deleted::Hidden).await?[..] {
            [.., old, new] => (old.to_string(), new.to_string()),
            [_] => {
                return Err(Failure::not_found(
                    "no-schema",
                    format!("subject {subject} has only one version: name a file to compare it with"),
                ));
            }
            [] => return Err(session.missing(subject, Version::Latest, Deleted::Hidden).await),
        },
        [old] if old.parse::<Version>().is_ok() => (old.clone(), latest),
        [new] => (latest, new.clone()),
        [old, new, ..] => (old.clone(), new.clone()),
    };
    let parsed = async |word: &str| match word.parse() {
        Ok(version) => Parsed::of_version(&session, subject, version).await,
        Err(_) => {
            let sources = imports::read(&session, subject, Path::new(word), &arguments.reading).await?;
            Parsed::of_file(&session, &sources, Strictness::Stored).await
        }
    };
    let (old, new) = (parsed(&old).await?, parsed(&new).await?);
    let changes = changes::between(&lines(&old), &lines(&new));
    let policy = if_allowed(session.client.options(subject).await)?.map_or(Policy::Strict, |it| it.policy);
    let [backward, forward] =
        [Direction::Backward, Direction::Forward].map(|direction| new.problems(&old, direction, policy));
    let [reads_old, reads_new] = [&backward, &forward]
        .map(|it| if it.is_empty() { "yes".to_owned() } else { format!("no{}", verdict::in_words(it)) });
    let texts = match changes.is_empty() {
        true => vec![format!("{} and {} are the same schema", old.name, new.name)],
        false => vec![
            format!("--- {}\n+++ {}\n{}", old.name, new.name, changes.join("\n")),
            format!(
                "the new schema reads old records (BACKWARD): {reads_old}\nthe old schema reads new records (FORWARD): {reads_new}"
            ),
        ],
    };
    let item = Value::object([
        ("name", subject.as_str().into()),
        ("old", old.name.into()),
        ("new", new.name.into()),
        ("same", changes.is_empty().into()),
        ("lines", Value::list(changes)),
        ("backward_problems", verdict::as_value(&backward)),
        ("forward_problems", verdict::as_value(&forward)),
    ]);
    session.show(Report::one(item, View::Texts(texts)))
}

/// The schema and then its imports, each in the form that a registry stores: layout and comments are no difference.
fn lines(parsed: &Parsed) -> Vec<String> {
    let (schema_type, all) = (parsed.schema.schema_type(), parsed.texts.borrowed());
    let mut imports = Vec::from_iter(all.iter().enumerate().map(|(at, import)| {
        let stored =
            Schema::parse(&schema_type, import.text, &all[..at], Strictness::Stored).map(|it| it.canonical());
        [vec![format!("// {:?}", import.name)], layout::lines(stored.as_deref().unwrap_or(import.text))]
            .concat()
    }));
    imports.sort();
    [layout::lines(&parsed.schema.canonical()), imports.concat()].concat()
}
