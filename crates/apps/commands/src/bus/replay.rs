//! `milena bus replay`, `replays` and `cancel-replay`.

use clap::Args;
use io::Clock;
use operations::arguments::past_time;
use operations::first_few::named;
use operations::workers::json::{counted, each, is, line, member, text_or_null};
use operations::workers::{object, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Column, Report, View, column, wide, words};
use web::client::Method;

use super::client::{missing, parse_name, refused};
use super::definition::pattern_text;
use super::progress::{self, PaceArguments, has_ended};
use super::{BusArguments, Changing, PartArguments};
use crate::connector::session::Session;

const COLUMNS: &[Column] = &[
    column("REPLAY", "name"),
    column("STATE", "state"),
    column("STARTED", "created_ms"),
    column("EVENTS", "events"),
    column("REMAINING", "remaining"),
    column("MISSING", "missing"),
    wide("LAST EVENT", "last_event_ms"),
    wide("RULES", "rules"),
];

#[derive(Args, Clone, Debug)]
pub struct ReplayArguments {
    /// The bus.
    #[arg(value_parser = parse_name)]
    bus: String,

    /// The time of the first event, such as 2026-11-21T15:00:00Z, or 2h for two hours ago.
    #[arg(long, value_name = "TIME", value_parser = past_time::parse)]
    from: i64,

    /// Only events before this time [default: all that the bus has now].
    #[arg(long, value_name = "TIME", value_parser = past_time::parse)]
    until: Option<i64>,

    /// Only for this rule; may be repeated [default: all enabled rules].
    #[arg(long = "rule", value_name = "NAME", value_parser = parse_name)]
    rules: Vec<String>,

    /// Only events that also match this pattern; @FILE reads it from a file.
    #[arg(long, value_name = "JSON")]
    pattern: Option<String>,

    /// The name that its events carry [default: a random one].
    #[arg(long, value_parser = parse_name)]
    name: Option<String>,

    #[command(flatten)]
    pace: PaceArguments,

    #[command(flatten)]
    pub(super) how: Changing,
}

pub(super) async fn start(arguments: &ReplayArguments, session: Session<'_>) -> Result<(), Failure> {
    let (ReplayArguments { from, until, rules, pace, .. }, change) = (arguments, &arguments.how.change);
    if *from < 0 || *from >= until.unwrap_or(Clock::System.now_ms()) {
        return Err(Failure::usage("bus", "--from must be in the past, and before --until"));
    }
    let random = format!("replay-{:08x}", connection::entropy()?.next_u64() >> 32);
    let name = arguments.name.as_ref().unwrap_or(&random);
    let request = object(&[
        ("name", name.as_str().into()),
        ("from_ms", (*from).into()),
        ("to_ms", until.map_or(Json::Null, Json::from)),
        ("rules", Json::Array(rules.iter().map(|rule| rule.as_str().into()).collect())),
        ("pattern", text_or_null(pattern_text(arguments.pattern.as_deref(), session.caller)?.as_deref())),
        ("rate", pace.rate()),
    ]);
    let bus = session.bus(&arguments.bus).await?;
    if change.dry_run {
        if bus.find(&format!("/replays/{name}")).await?.is_some() {
            return Err(refused(format!("the replay {name} exists already")));
        }
        let rules = chosen(rules, &bus.list("/rules").await?)?;
        let rest = format!(": the events since {} go to the targets of {rules}", words::time_ms(*from));
        return session.show(bus.outcome(["replay", name, &change.done("started")], &request, &rest));
    }
    let started = bus.send(Method::POST, "/replays", request.to_string()).await?;
    progress::follow(&session, &bus, started, pace, &|it| {
        format!("replay {name} completed: {}", counted(it, "events", "event"))
    })
    .await
}

/// The rules that a replay would have, in words.
fn chosen(wanted: &[String], all: &[Json]) -> Result<String, Failure> {
    let enabled = Vec::from_iter(
        all.iter().filter(|it| is(member(it, "rule"), "enabled")).map(|it| line(text(it, "name"))),
    );
    match wanted.iter().find(|name| !enabled.contains(name)) {
        Some(name) if all.iter().any(|it| text(it, "name") == name) => {
            Err(refused(format!("the rule {name} is disabled")))
        }
        Some(name) => Err(missing(format!("the rule {name}"))),
        None if enabled.is_empty() => Err(refused("the bus has no enabled rule".into())),
        None => Ok(Vec::from_iter(named(if wanted.is_empty() { &enabled } else { wanted })).join(", ")),
    }
}

pub(super) async fn list(arguments: &BusArguments, session: Session<'_>) -> Result<(), Failure> {
    let bus = session.bus(&arguments.bus).await?;
    let items = each(&bus.list("/replays").await?, &|replay| progress::item(&bus, replay));
    session.show(Report::many(items, View::Table(COLUMNS)))
}

pub(super) async fn cancel(arguments: &PartArguments, session: Session<'_>) -> Result<(), Failure> {
    let (bus, PartArguments { name, how, .. }) = (session.bus(&arguments.bus).await?, arguments);
    let mut replay = bus.get(&format!("/replays/{name}")).await?;
    if has_ended(&replay) {
        return Err(refused(format!("the replay {name} has ended")));
    }
    if !how.change.dry_run {
        replay = bus.send(Method::POST, &format!("/replays/{name}/cancel"), String::new()).await?;
    }
    let rest = "; what it has given to webhooks is still delivered";
    session.show(bus.outcome(["replay", name, &how.change.done("cancelled")], &replay, rest))
}
