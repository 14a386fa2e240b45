//! `milena bus sources`, `create-source` and `delete-source`.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use operations::workers::json::{each, line, member, text_or_null};
use operations::workers::{object, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Column, Report, View, column};
use web::client::Method;

use super::client::{Bus, missing, refused};
use super::{BusArguments, PartArguments};
use crate::connector::session::Session;

const COLUMNS: &[Column] =
    &[column("SOURCE", "name"), column("KIND", "kind"), column("AUTHOR", "author"), column("ADDRESS", "url")];

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    /// How the other service signs.
    #[arg(long, default_value = "standard-webhooks", value_parser = ["standard-webhooks", "github"])]
    kind: String,

    /// A file with the secret that the other service has chosen; - is standard input. It can replace the secret of a source
    /// [default: a new secret, which is printed].
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    secret_file: Option<PathBuf>,

    #[command(flatten)]
    pub(super) which: PartArguments,
}

pub(super) async fn list(arguments: &BusArguments, session: Session<'_>) -> Result<(), Failure> {
    let bus = session.bus(&arguments.bus).await?;
    let items = each(&bus.list("/sources").await?, &|it| {
        bus.item(it, &[("url", url(&bus, text(it, "name")).into())])
    });
    session.show(Report::many(items, View::Table(COLUMNS)))
}

pub(super) async fn create(arguments: &CreateArguments, session: Session<'_>) -> Result<(), Failure> {
    let (PartArguments { bus, name, how }, kind) = (&arguments.which, arguments.kind.as_str());
    let given = arguments.secret_file.as_ref().map(|file| session.text_of(file)).transpose()?;
    let bus = session.bus(bus).await?;
    let done = match kind_of(&bus, name).await? {
        None => "created",
        Some(known) if given.is_none() || known != kind => {
            return Err(refused(format!("the source {name} exists already, with the kind {known}")));
        }
        Some(_) => {
            session.caller.warn(format!("this deletes the present secret of {name}"));
            "changed"
        }
    };
    let (url, mut secret) = (url(&bus, name), Json::Null);
    let mut rest = format!("\nits address: {url}");
    if !how.change.dry_run {
        let given = given.as_deref().map(|text| text.trim_end_matches(['\r', '\n']));
        let body = object(&[("kind", kind.into()), ("secret", text_or_null(given))]);
        secret =
            member(&bus.send(Method::PUT, &format!("/sources/{name}"), body.to_string()).await?, "secret")
                .clone();
    }
    if let Json::String(secret) = &secret {
        rest += &format!("\nits secret, which is not shown again: {}", line(secret));
    }
    let answer = object(&[("url", Json::String(url)), ("secret", secret)]);
    session.show(bus.outcome(["source", name, &how.change.done(done)], &answer, &rest))
}

pub(super) async fn delete(arguments: &PartArguments, session: Session<'_>) -> Result<(), Failure> {
    let (bus, PartArguments { name, how, .. }) = (session.bus(&arguments.bus).await?, arguments);
    kind_of(&bus, name).await?.ok_or_else(|| missing(format!("the source {name}")))?;
    session
        .caller
        .warn(format!("this deletes the secret of {name}, and the webhooks of its sender are then rejected"));
    if !how.change.dry_run {
        bus.send(Method::DELETE, &format!("/sources/{name}"), String::new()).await?;
    }
    session.show(bus.outcome(["source", name, &how.change.done("deleted")], &Json::Null, ""))
}

async fn kind_of(bus: &Bus<'_>, name: &str) -> Result<Option<String>, Failure> {
    Ok(bus
        .list("/sources")
        .await?
        .iter()
        .find(|it| text(it, "name") == name)
        .map(|it| line(text(it, "kind"))))
}

fn url(bus: &Bus<'_>, source: &str) -> String {
    format!("{}{}/{source}/events", bus.worker.url(), bus.path("/sources"))
}
