//! The operations on replays. Requests name no bus, so a replay is looked up in all that the user may read.

use bus::{Error, NewReplay, Outcome, ReplayInfo, ReplayState, View};
use io::Clock;
use serde_json::Value;

use crate::archives::DAY_MS;
use crate::call::Call;
use crate::failure::{Answer, Failure};
use crate::json::{Json, note, object, seconds, set_note};
use crate::objects::{ARCHIVE, Objects};
use crate::shape::Shape::{List, Name, Object, Time};
use crate::shape::{ARN, DESCRIPTION, Member};

pub(crate) const NAME: Member = ("ReplayName!", Name(64));
pub(crate) const START: &[Member] = &[
    NAME,
    DESCRIPTION,
    ("EventSourceArn!", ARN),
    ("EventStartTime!", Time),
    ("EventEndTime!", Time),
    ("Destination!", Object(&[("Arn!", ARN), ("FilterArns", List(&ARN, 0, 1000))])),
];
const LISTED: &str = "ReplayName EventSourceArn State StateReason EventStartTime EventEndTime \
                      EventLastReplayedTime ReplayStartTime ReplayEndTime";

pub(crate) async fn start(call: &Call) -> Answer {
    let (input, archives) = (&call.input, Objects::read(call, ARCHIVE).await?);
    let (name, archive) = (input.text("ReplayName"), archives.usable(input.text("EventSourceArn"))?);
    if input["Destination"]["Arn"] != archive["EventSourceArn"] {
        return Err(Failure::invalid("Destination.Arn must be the bus of the archive"));
    }
    let bus = call.resource("event-bus", archive.text("EventSourceArn"))?;
    let days = archive["RetentionDays"].as_i64().filter(|days| *days > 0);
    let oldest_ms = days.map_or(0, |days| Clock::System.now_ms() - days * DAY_MS);
    let mut new = NewReplay {
        name: name.into(),
        from_ms: input.time_ms("EventStartTime").unwrap_or(0).max(oldest_ms),
        to_ms: input.time_ms("EventEndTime"),
        pattern: archive.filled("EventPattern").map(Into::into),
        view: View::EventBridge,
        ..NewReplay::default()
    };
    if new.to_ms <= Some(new.from_ms) {
        return Err(Failure::invalid(
            "EventEndTime must be after EventStartTime, and within the days of the archive",
        ));
    }
    for arn in input["Destination"].items("FilterArns").iter().filter_map(Value::as_str) {
        match call.rule_of(arn)? {
            (own, rule) if own == bus => new.rules.push(rule.into()),
            _ => return Err(Failure::invalid(format!("FilterArns: {arn} is no rule of the bus {bus}"))),
        }
    }
    for member in ["Description", "EventSourceArn", "EventStartTime"] {
        set_note(&mut new.notes, member, input[member].clone());
    }
    if all(call).await?.iter().any(|(_, replay)| replay.request.name == name) {
        return Err(Error::Exists(format!("the replay {name}")).into());
    }
    let replay = call.session.start_replay(bus, new).await?;
    Ok(shown(call, &replay).only("ReplayArn State StateReason ReplayStartTime"))
}

pub(crate) async fn describe(call: &Call) -> Answer {
    let (bus, replay) = named(call).await?;
    let rules =
        Value::from_iter(replay.request.rules.iter().map(|it| call.session.account().rule_arn(&bus, it)));
    let destination = object().with("Arn", call.arn("event-bus", &bus)).with("FilterArns", rules);
    Ok(shown(call, &replay).with("Destination", destination))
}

pub(crate) async fn list(call: &Call) -> Answer {
    let item =
        |(bus, it): (_, ReplayInfo)| (format!("{} {bus}", it.request.name), shown(call, &it).only(LISTED));
    call.page("Replays", all(call).await?.into_iter().map(item).collect())
}

pub(crate) async fn cancel(call: &Call) -> Answer {
    let (bus, replay) = named(call).await?;
    match call.session.cancel_replay(&bus, &replay.request.name).await {
        Err(Error::Conflict(reason)) => Err(Failure::new("IllegalStatusException", reason)),
        cancelled => Ok(shown(call, &cancelled?).only("ReplayArn State StateReason")),
    }
}

/// With their buses, and without those of dead letters.
async fn all(call: &Call) -> Outcome<Vec<(String, ReplayInfo)>> {
    let mut all = Vec::new();
    for bus in call.session.buses().await? {
        match call.session.replays(&bus.name).await {
            Err(Error::Forbidden(_) | Error::NotFound(_)) => {}
            found => all.extend(
                found?.into_iter().filter(|it| it.dead_letters == 0).map(|it| (bus.name.clone(), it)),
            ),
        }
    }
    Ok(all)
}

/// Of several with one name, the oldest: a later one must not take its place.
async fn named(call: &Call) -> Outcome<(String, ReplayInfo)> {
    let name = call.input.text("ReplayName");
    let found = all(call).await?.into_iter().filter(|(_, replay)| replay.request.name == name);
    found
        .min_by_key(|(_, replay)| replay.created_ms)
        .ok_or_else(|| Error::NotFound(format!("the replay {name}")))
}

fn shown(call: &Call, replay: &ReplayInfo) -> Value {
    let (request, note) = (&replay.request, note(&replay.request.notes));
    let state = match replay.state {
        ReplayState::Starting => "STARTING",
        ReplayState::Running => "RUNNING",
        ReplayState::Completed if replay.lost > 0 => "FAILED",
        ReplayState::Completed => "COMPLETED",
        ReplayState::Cancelled => "CANCELLED",
    };
    let reason = match replay.lost {
        0 => replay.begins_late.then(|| "retention had deleted events that may lie in this time".to_owned()),
        lost => Some(format!("retention has deleted {lost} offsets before their turn")),
    };
    // The own routes take times that clients cannot read.
    let time = |ms: Option<i64>| ms.map(seconds).filter(|it| Time.check(&mut (*it).into(), "").is_ok());
    object()
        .with("ReplayName", &*request.name)
        .with("ReplayArn", call.arn("replay", &request.name))
        .with("Description", note.filled("Description"))
        .with("EventSourceArn", note.filled("EventSourceArn"))
        .with("State", state)
        .with("StateReason", reason)
        .with("EventStartTime", time(note.time_ms("EventStartTime").or(Some(request.from_ms))))
        .with("EventEndTime", time(request.to_ms))
        .with("EventLastReplayedTime", time(replay.last_event_ms))
        .with("ReplayStartTime", seconds(replay.created_ms))
        .with("ReplayEndTime", time(replay.completed_ms))
}
