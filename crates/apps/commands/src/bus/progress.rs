//! How far a replay is, and what it lacks. Sending dead letters back, and discarding them, are replays, too.

use std::time::Duration;

use clap::Args;
use operations::caller::Caller;
use operations::workers::json::{count, counted, is, line, parse_rate};
use operations::workers::status::{RUNNING, router_state};
use operations::workers::{PAUSE, segment, text};
use schemas::json::Json;
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Report, Value, View, words};
use tokio::time::{Instant, sleep};

use super::client::Bus;
use crate::connector::session::Session;

/// The time between two lines of progress, and the longest wait of a program.
const STEP: Duration = Duration::from_secs(2);

#[derive(Args, Clone, Debug)]
pub(crate) struct PaceArguments {
    /// The maximum number of events per second [default: 1000].
    #[arg(long, value_name = "NUMBER", value_parser = parse_rate)]
    rate: Option<String>,

    /// Do not wait for the end; milena bus replays shows the progress.
    #[arg(long)]
    no_wait: bool,
}

impl PaceArguments {
    pub(crate) fn rate(&self) -> Json {
        self.rate.clone().map_or(Json::Null, Json::Number)
    }
}

/// Waits for the end of a replay, and shows it. Fails if it is cancelled, or if it has or may have gaps.
pub(crate) async fn follow(
    session: &Session<'_>,
    bus: &Bus<'_>,
    mut replay: Json,
    pace: &PaceArguments,
    completed: &dyn Fn(&Json) -> String,
) -> Result<(), Failure> {
    let name = line(text(&replay, "name"));
    if !pace.no_wait {
        let stays = |it: Failure| {
            it.with(format!("the replay {name} is not cancelled: see milena bus replays {}", bus.name))
        };
        wait(session.caller, bus, &name, &mut replay).await.map_err(stays)?;
    }
    let (state, gaps) = (text(&replay, "state"), gaps(&replay));
    let sentence =
        if state == "completed" && gaps.is_empty() { completed(&replay) } else { in_words(&name, &replay) };
    session.show(Report::one(item(bus, &replay), View::Texts(vec![sentence])))?;
    let lack = format!("the replay {name} lacks {}", gaps.join(", and "));
    match state {
        "cancelled" => {
            return Err(Failure::runtime("incomplete-replay", format!("somebody has cancelled {name}")));
        }
        _ if gaps.is_empty() => {}
        "completed" => return Err(Failure::runtime("incomplete-replay", lack)),
        _ => session.caller.warn(lack),
    }
    Ok(())
}

/// Gives up after the timeout without progress, unless the router is only slow.
async fn wait(caller: &Caller<'_>, bus: &Bus<'_>, name: &str, replay: &mut Json) -> Result<(), Failure> {
    let (path, mut told, mut moved) = (format!("/replays/{}", segment(name)), Instant::now(), Instant::now());
    while !has_ended(replay) {
        if told.elapsed() >= STEP {
            let Caller::Shell = caller else { break };
            caller.advise(in_words(name, replay));
            told = Instant::now();
        }
        if moved.elapsed() >= bus.worker.timeout {
            let report = bus.get("").await?;
            if router_state(&report) != RUNNING
                || report.get("router").is_some_and(|it| !text(it, "trace").is_empty())
            {
                let reason = format!("the router is not making progress: see milena why bus {}", bus.name);
                return Err(Failure::new(FailureClass::Unanswered, "incomplete-replay", reason));
            }
            moved = Instant::now();
        }
        sleep(PAUSE).await;
        let now = bus.get(&path).await?;
        if now != *replay {
            (*replay, moved) = (now, Instant::now());
        }
    }
    Ok(())
}

pub(super) fn has_ended(replay: &Json) -> bool {
    !matches!(text(replay, "state"), "starting" | "running")
}

pub(super) fn item(bus: &Bus<'_>, replay: &Json) -> Value {
    bus.item(replay, &[("state", state(replay).into()), ("missing", Value::list(gaps(replay)))])
}

fn state(replay: &Json) -> &str {
    match text(replay, "state") {
        "completed" if !gaps(replay).is_empty() => "incomplete",
        state => state,
    }
}

fn in_words(name: &str, replay: &Json) -> String {
    let (events, left) = (counted(replay, "events", "event"), counted(replay, "remaining", "offset"));
    format!("replay {name} is {}: {events}, {left} left", line(state(replay)))
}

fn gaps(replay: &Json) -> Vec<String> {
    let (mut gaps, unsent) = (Vec::new(), count(replay, "dead_letters") - count(replay, "events"));
    if is(replay, "begins_late") {
        gaps.push("any events of its time that were deleted before it began".to_owned());
    }
    if count(replay, "lost") > 0 {
        gaps.push(format!("{} deleted while it ran", counted(replay, "lost", "offset")));
    }
    if unsent > 0 && text(replay, "state") == "completed" && text(replay, "name").starts_with("send-back-") {
        gaps.push(format!("{} that had expired or could not be sent", words::counted(unsent, "letter")));
    }
    gaps
}
