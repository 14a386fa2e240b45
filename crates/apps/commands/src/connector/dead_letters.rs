//! `milena connector dead-letters` and `send-back`: the verbs of `milena group`, for the letters that a sink has written.

use std::num::NonZeroUsize;

use clap::{ArgGroup, Args};
use operations::arguments::{AskArguments, ChangeArguments};
use operations::completion;
use operations::workers::WorkerArguments;
use terminal::failure::Failure;

use super::lag;
use super::session::{Session, parse_name};
use crate::group::dead_letters::list::{DeadLettersArguments, list_letters};
use crate::group::dead_letters::send_back::{RouteArguments, SendBackArguments, send_letters};
use crate::group::dead_letters::{LetterArguments, LetterRange, Sink};

const HEADERS_KEY: &str = "errors.deadletterqueue.context.headers.enable";

#[derive(Args, Clone, Debug)]
pub struct SinkArguments {
    /// The sink connector.
    #[arg(value_parser = parse_name)]
    pub name: String,

    /// Only these dead letters, by partition and offset in the dead-letter topic: 0:17, 0:17-20, or 0:17- for all from there on.
    #[arg(value_name = "LETTER")]
    pub letters: Vec<LetterRange>,

    /// The dead-letter topic [default: the connector's errors.deadletterqueue.topic.name].
    #[arg(long, value_name = "TOPIC", add = completion::topics())]
    pub from: Option<String>,
}

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    #[command(flatten)]
    pub which: SinkArguments,

    /// Also those that were sent back.
    #[arg(long)]
    pub all: bool,

    /// Stop after this many dead letters.
    #[arg(long, value_name = "NUMBER", default_value = "1000")]
    pub limit: NonZeroUsize,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

#[derive(Args, Clone, Debug)]
#[command(
    group(ArgGroup::new("chosen").required(true).args(["letters", "all"])),
    override_usage = "milena connector send-back [OPTIONS] <NAME> <LETTER...|--all>"
)]
pub struct SendArguments {
    #[command(flatten)]
    pub which: SinkArguments,

    /// All pending dead letters of the connector.
    #[arg(long)]
    pub all: bool,

    #[command(flatten)]
    pub route: RouteArguments,

    /// Send even if the topic is compacted, or the connector has committed no offset there; also send copies of records that were
    /// compacted or not committed.
    #[arg(long)]
    pub force: bool,

    #[command(flatten)]
    pub workers: WorkerArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) async fn list(arguments: &ListArguments, session: Session<'_>) -> Result<(), Failure> {
    let ListArguments { which, all, limit, ask, .. } = arguments.clone();
    let which = which.resolve(&session).await?;
    list_letters(&DeadLettersArguments { which, all, limit, ask }, session.caller, &session.admin).await
}

pub(super) async fn send_back(arguments: &SendArguments, session: Session<'_>) -> Result<(), Failure> {
    let SendArguments { which, all, route, force, change, .. } = arguments.clone();
    let which = which.resolve(&session).await?;
    send_letters(&SendBackArguments { which, all, route, force, change }, session.caller, &session.admin)
        .await
}

impl SinkArguments {
    async fn resolve(self, session: &Session<'_>) -> Result<LetterArguments, Failure> {
        let Self { name, letters, from } = self;
        let connector = session.connector(&name).await?;
        if let Some(bus) = connector.bus() {
            let message = format!("{name} routes a bus: see milena rule dead-letters --all --bus {bus}");
            return Err(Failure::usage("dead-letters", message));
        }
        let from = from.or(connector.dead_letter_topic().map(str::to_owned));
        let Some(group) = connector.group().filter(|_| from.is_some()) else {
            let message = format!(
                "{name} keeps no dead letters: only a sink with errors.deadletterqueue.topic.name does"
            );
            return Err(Failure::not_found("dead-letters", message));
        };
        if !connector.setting(HEADERS_KEY).is_some_and(|value| value.eq_ignore_ascii_case("true")) {
            session.caller.warn(format!(
                "without {HEADERS_KEY}=true, letters do not name their records, and cannot be sent back"
            ));
        }
        lag::check_cluster(&session.admin, &connector.worker).await?;
        Ok(LetterArguments {
            group,
            letters,
            from,
            sink: Some(Sink { name, secrets: connector.worker.secrets }),
        })
    }
}
