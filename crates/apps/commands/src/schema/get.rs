//! `milena schema get`. The output for people is only the schema, so that it can be saved, edited and registered.

use clap::Args;
use operations::arguments::AskArguments;
use operations::registry::RegistryArguments;
use record_formats::registry::failure;
use registry_client::{Deleted, SchemaId, Version};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::layout;
use super::session::{Session, parse_subject};

#[derive(Args, Clone, Debug)]
pub struct GetArguments {
    /// The subject, such as orders-value.
    #[arg(required_unless_present = "id", value_parser = parse_subject)]
    pub subject: Option<String>,

    /// The version: a number, or latest.
    #[arg(long, default_value = "latest")]
    pub version: Version,

    /// The schema with this id, which prefixes the data of a record.
    #[arg(long, value_name = "NUMBER", conflicts_with = "version")]
    pub id: Option<i32>,

    /// Also find a soft-deleted version.
    #[arg(long)]
    pub deleted: bool,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(super) async fn get(arguments: &GetArguments, session: Session<'_>) -> Result<(), Failure> {
    let subject = arguments.subject.as_deref();
    let deleted = if arguments.deleted { Deleted::Included } else { Deleted::Hidden };
    let found = match arguments.id {
        Some(id) => session.client.schema(SchemaId::Number(id), subject).await.map_err(failure)?,
        None => session.version(subject.unwrap_or_default(), arguments.version, deleted).await?,
    };
    let text = layout::lines(&found.schema.text).join("\n");
    let references = found.schema.references.into_iter().map(|it| {
        Value::object([
            ("name", it.name.into()),
            ("subject", it.subject.into()),
            ("version", it.version.into()),
        ])
    });
    let item = Value::object([
        ("name", found.subject.into()),
        ("version", found.version.into()),
        ("id", found.id.into()),
        ("type", found.schema.schema_type.name().into()),
        ("references", Value::list(references)),
        ("schema", found.schema.text.into()),
    ]);
    session.show(Report::one(item, View::Texts(vec![text])))
}
