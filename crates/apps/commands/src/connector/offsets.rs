//! `milena connector offsets`.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use operations::arguments::ChangeArguments;
use operations::workers::offsets::Offsets;
use operations::workers::status::Target;
use operations::workers::{WorkerArguments, has_placeholder};
use schemas::json::{Comments, Json};
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Column, Report, View, column};
use web::client::Method;

use super::session::{Session, parse_name};

const COLUMNS: &[Column] = &[column("PARTITION", "partition"), column("OFFSET", "offset")];

const OF_CHANGE: &[Column] = &[
    column("PARTITION", "partition"),
    column("BEFORE", "before"),
    column("AFTER", "offset"),
    column("OUTCOME", "outcome"),
];

#[derive(Args, Clone, Debug)]
pub struct OffsetsArguments {
    /// The connector.
    #[arg(value_parser = parse_name)]
    pub name: String,

    /// Set the offsets in a file, which has the form of -o json; - for standard input. Other partitions keep theirs.
    #[arg(short, long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub file: Option<PathBuf>,

    /// Remove all offsets, so that the connector starts from scratch.
    #[arg(long, conflicts_with = "file")]
    pub reset: bool,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) async fn show(arguments: &OffsetsArguments, session: Session<'_>) -> Result<(), Failure> {
    let offsets = session.connector(&arguments.name).await?.offsets().await?;
    if offsets.is_empty() {
        session.caller.advise("the connector has committed no offsets");
    }
    session.show(Report::many(offsets.items(None), View::Table(COLUMNS)))
}

pub(super) async fn alter(arguments: &OffsetsArguments, session: Session<'_>) -> Result<(), Failure> {
    let of_file = arguments.file.as_ref().map(|path| parse(&session.text_of(path)?)).transpose()?;
    let connector = session.connector(&arguments.name).await?;
    if !connector.status.has_reached(Target::Stopped) {
        let reason = format!("{} must be stopped first: milena connector stop", connector.name);
        return Err(connector.worker.failure(FailureClass::Refused, &reason));
    }
    let before = connector.offsets().await?;
    let (method, changes, participle) = match of_file {
        Some(offsets) => (Method::PATCH, offsets.ordered_like(&before), "set"),
        None => {
            session
                .caller
                .warn(format!("{} forgets how far it is, and may copy everything again", connector.name));
            (Method::DELETE, before.changes_to(&Offsets::default()), "removed")
        }
    };
    if !arguments.change.dry_run {
        let answer = connector.call(method, "/offsets", (!arguments.reset).then(|| changes.json())).await?;
        // The worker tells whether the connector may keep further offsets in its other system.
        if let Some(message) = answer.get("message").and_then(Json::as_str) {
            session.caller.advise(connector.worker.secrets.in_text(message));
        }
    }
    let items = changes.items(Some((&before, &arguments.change.done(participle))));
    session.show(Report::many(items, View::Table(OF_CHANGE)))
}

fn parse(text: &str) -> Result<Offsets, Failure> {
    let invalid = |reason: &str| Failure::usage("connector", format!("the offsets cannot be used: {reason}"));
    if has_placeholder(text) {
        return Err(invalid("write the secret in place of [hidden]"));
    }
    let json = Json::parse(text, Comments::Allowed).map_err(|error| invalid(&error.to_string()))?;
    let offsets = Offsets::read(&json).filter(|offsets| !offsets.is_empty());
    offsets.ok_or_else(|| invalid(r#"expected [{"partition": {…}, "offset": {…}}]"#))
}
