//! `milena bus publish`. All input is read before the first event is sent.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use operations::workers::items;
use operations::workers::json::{each, item};
use schemas::json::Json;
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Report, Value, View, words};
use web::client::Method;

use super::Changing;
use super::client::{Bus, judged, parse_name};
use super::events::Events;
use crate::connector::session::Session;

const BATCH: &str = "application/cloudevents-batch+json";
const BATCH_EVENTS_MAX: usize = 10_000;
/// A larger event has a request of its own.
const BATCH_BYTES_MAX: usize = 4 << 20;

#[derive(Args, Clone, Debug)]
pub struct PublishArguments {
    /// The bus.
    #[arg(value_parser = parse_name)]
    bus: String,

    /// Files of at most 16 MiB with CloudEvents as JSON, concatenated or in an array; - is standard input. An event needs
    /// only its type.
    #[arg(value_name = "FILE", default_value = "-", value_hint = ValueHint::FilePath)]
    files: Vec<PathBuf>,

    /// Take each JSON value as the data of an event of this type.
    #[arg(long = "type", value_name = "TYPE")]
    kind: Option<String>,

    /// The source of events that have none.
    #[arg(long, default_value = "milena")]
    source: String,

    /// The partitionkey of events that have none.
    #[arg(short, long, value_name = "TEXT")]
    key: Option<String>,

    #[command(flatten)]
    pub(super) how: Changing,
}

pub(super) async fn publish(arguments: &PublishArguments, session: Session<'_>) -> Result<(), Failure> {
    let PublishArguments { bus: name, files, kind, source, key, how } = arguments;
    let run = connection::entropy()?.next_u64();
    let mut events = Events { all: Vec::new(), kind: kind.as_deref(), source, key: key.as_deref(), run };
    for file in files {
        let named =
            |failure: Failure| if file.as_os_str() == "-" { failure } else { failure.about(file.display()) };
        events.read(&session.text_of(file)?).map_err(|reason| named(Failure::usage("input", reason)))?;
    }
    let (bus, mut results) = (session.bus(name).await?, Vec::new());
    // The cheapest request that finds the bus. Unlike a change, it is repeated while the worker starts.
    bus.get("/sources").await?;
    let sent = if how.change.dry_run { Ok(()) } else { send(&bus, &events.all, &mut results).await };
    let count = match sent {
        Ok(()) => events.all.len(),
        Err(_) => results.iter().filter(|it| it.get("offset").is_some()).count(),
    };
    let done = how.change.done("published");
    let part = if sent.is_ok() { String::new() } else { format!("{count} of ") };
    let sentence = format!("{part}{} {done} to {name}", words::counted(events.all.len(), "event"));
    let fields = [
        ("name", name.as_str().into()),
        ("outcome", if sent.is_ok() { done.into() } else { "incomplete".into() }),
        ("count", count.into()),
        ("events", Value::List(each(&results, &|it| item(it, &[])))),
    ];
    sent.and(session.show(Report::one(bus.item(&Json::Null, &fields), View::Texts(vec![sentence]))))
}

/// Stops after the first request that fails. `results` gets one for each event that the worker has tried to append.
async fn send(bus: &Bus<'_>, events: &[String], results: &mut Vec<Json>) -> Result<(), Failure> {
    let (path, mut first) = (bus.path("/events"), 0);
    while first < events.len() {
        let mut bytes = 0;
        let fitting = events[first..].iter().take(BATCH_EVENTS_MAX).take_while(|event| {
            bytes += event.len();
            bytes <= BATCH_BYTES_MAX
        });
        let end = first + fitting.count().max(1);
        let body = format!("[{}]", events[first..end].join(","));
        let answer =
            bus.worker.exchange(&Method::POST, &path, BATCH, body.into()).await.and_then(|(status, json)| {
                results.extend_from_slice(items(json.as_ref().unwrap_or(&Json::Null), "events"));
                judged(bus.worker, status, json)
            });
        if let Err(failure) = answer {
            let failure = match results.iter().position(|it| it.get("error").is_some()) {
                Some(at) => failure.about(format!("event {}", at + 1)),
                None if first > 0 => failure.about(format!("after the first {first} events")),
                None => failure,
            };
            return Err(match failure.class() {
                FailureClass::Unanswered => {
                    failure.with(format!("the bus may have all events up to number {end}"))
                }
                _ => failure,
            });
        }
        first = end;
    }
    Ok(())
}
