//! `milena connector snapshot`. The request goes into the offset of the stopped connector, so it needs no table or topic for signals.

use std::time::Duration;

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::workers::connector::Connector;
use operations::workers::plugins::{class_of, simple_name};
use operations::workers::status::Target;
use operations::workers::{WorkerArguments, object};
use schemas::json::{Comments, Json};
use terminal::failure::{Failure, FailureClass};
use terminal::output::Report;
use tokio::time::{Instant, sleep};
use web::client::Method;

use super::session::{OUTCOME, Session, outcome, parse_name};

const CLASSES: [&str; 3] = ["Postgres", "MySql", "MariaDb"];
const SIGNALS: &str = "milena_signals";
const REFUSALS: [&str; 3] = [": is given up after ", ": no captured table matches", ": is ignored: "];
/// A task tells its notices every ten seconds.
const START_TIME_MAX: Duration = Duration::from_secs(12);

#[derive(Args, Clone, Debug)]
pub struct SnapshotArguments {
    /// The connector.
    #[arg(value_parser = parse_name)]
    pub name: String,

    /// Tables as SCHEMA.TABLE or DATABASE.TABLE, or regular expressions for such names. The connector must capture them.
    #[arg(value_name = "TABLE", required_unless_present = "stop")]
    pub tables: Vec<String>,

    /// Only the rows that match this SQL condition.
    #[arg(long, value_name = "SQL", conflicts_with = "stop")]
    pub condition: Option<String>,

    /// Stop the snapshots of these tables, or of all tables.
    #[arg(long)]
    pub stop: bool,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) async fn snapshot(arguments: &SnapshotArguments, session: Session<'_>) -> Result<(), Failure> {
    let mut connector = session.connector(&arguments.name).await?;
    let (name, class) =
        (connector.name.clone(), simple_name(class_of(&connector.config)).trim_end_matches("Connector"));
    let is_milena = connector
        .worker
        .get("/")
        .await?
        .get("commit")
        .and_then(Json::as_str)
        .is_some_and(|it| it.starts_with("milena-"));
    if !CLASSES.contains(&class) || !is_milena {
        let reason = format!("{name} is no source for PostgreSQL, MySQL or MariaDB in Milena's worker");
        return Err(connector.worker.failure(FailureClass::Refused, &reason));
    }
    if arguments.condition.as_ref().is_some_and(|condition| condition.contains(';')) {
        return Err(Failure::usage("connector", "the condition must not have a semicolon"));
    }
    with_signal(&connector, arguments).await?;
    let states = [Target::Stopped, Target::Paused];
    let before =
        states.into_iter().find(|state| connector.status.has_reached(*state)).unwrap_or(Target::Running);
    if !arguments.change.dry_run {
        connector.turn(Target::Stopped).await?;
        let written = async {
            connector.call(Method::PATCH, "/offsets", Some(with_signal(&connector, arguments).await?)).await
        }
        .await;
        connector.turn(before).await?;
        written?;
        if before == Target::Running && !arguments.stop {
            await_start(&mut connector).await?;
        }
    }
    let what = if arguments.stop { "told to end its snapshots" } else { "asked for a snapshot" };
    session.show(Report::one(outcome(&name, &connector.worker, &arguments.change.done(what)), OUTCOME))?;
    session.caller.advise(format_args!("milena why connector {name} shows how far it is"));
    Ok(())
}

/// Fails if the first notices about the snapshot tell that it cannot be taken.
async fn await_start(connector: &mut Connector) -> Result<(), Failure> {
    let began = Instant::now();
    while began.elapsed() < START_TIME_MAX {
        connector.refresh().await?;
        connector.check_failures()?;
        let mut notices = connector.status.notices();
        notices.retain(|line| {
            line.contains(": the incremental snapshot of ") || line.contains(": the last signal: ")
        });
        if let Some(line) = notices.iter().find(|line| REFUSALS.iter().any(|words| line.contains(words))) {
            return Err(connector.worker.failure(FailureClass::Refused, line));
        }
        // The first query can still fail.
        if notices.iter().any(|line| !line.ends_with(": waits") && !line.contains(": runs after 0 rows")) {
            break;
        }
        sleep(Duration::from_millis(200)).await;
    }
    Ok(())
}

/// The body of a request that adds the signal to the offset.
async fn with_signal(connector: &Connector, arguments: &SnapshotArguments) -> Result<Json, Failure> {
    let tables = Json::Array(arguments.tables.iter().map(|table| table.as_str().into()).collect());
    let condition = arguments.condition.as_deref().map_or(Json::Null, Json::from);
    let data = object(&[("data-collections", tables), ("additional-condition", condition)]);
    let signal = object(&[
        ("type", if arguments.stop { "stop-snapshot" } else { "execute-snapshot" }.into()),
        ("data", data),
    ]);
    let mut offsets = connector.offsets().await?;
    if offsets.is_empty() {
        return Err(connector
            .worker
            .failure(FailureClass::Refused, &format!("{} has no offset yet", connector.name)));
    }
    offsets.set_member(SIGNALS, |earlier| {
        let earlier =
            earlier.and_then(Json::as_str).and_then(|text| Json::parse(text, Comments::Refused).ok());
        let earlier = earlier.as_ref().and_then(Json::as_array).unwrap_or_default();
        Json::String(Json::Array([earlier, std::slice::from_ref(&signal)].concat()).to_string())
    });
    Ok(offsets.json())
}
