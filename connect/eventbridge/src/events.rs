//! `PutEvents` and `TestEventPattern`.

use bus::{Error, Message, Outcome, new_event_id};
use event_rules::{Matcher, Pattern, Verdict};
use io::Clock;
use serde_json::Value;

use crate::call::Call;
use crate::failure::{Answer, Failure, INTERNAL, INVALID};
use crate::json::{Json, object};
use crate::shape::Shape::{self, List, Object, Text, Time};
use crate::shape::{ANY_TEXT, BUS};

const EVENTS_BYTES_MAX: usize = 1 << 20;
const REQUIRED: [&str; 3] = ["Source", "DetailType", "Detail"];

pub(crate) const ENTRY: Shape = Object(&[
    ("Source", ANY_TEXT),
    ("DetailType", ANY_TEXT),
    ("Detail", ANY_TEXT),
    ("Resources", List(&Text(0, 2048), 0, 1000)),
    ("Time", Time),
    ("TraceHeader", Text(0, 500)),
    BUS,
]);

/// The entries for one bus, with their places in the request.
struct Batch<'a> {
    bus: &'a str,
    places: Vec<usize>,
    messages: Vec<Message>,
}

pub(crate) async fn put(call: &Call) -> Answer {
    let entries = call.input.items("Entries");
    if entries.iter().map(size_bytes).sum::<usize>() > EVENTS_BYTES_MAX {
        return Err(Failure::invalid(format!(
            "the entries have more than {EVENTS_BYTES_MAX} bytes together"
        )));
    }
    let (mut results, mut batches) = (Vec::new(), Vec::<Batch<'_>>::new());
    for (place, entry) in entries.iter().enumerate() {
        let id = new_event_id();
        results.push(event(call, entry, &id).map_or_else(failed, |(bus, message)| {
            match batches.iter_mut().find(|batch| batch.bus == bus) {
                Some(batch) => {
                    batch.places.push(place);
                    batch.messages.push(message);
                }
                None => batches.push(Batch { bus, places: vec![place], messages: vec![message] }),
            }
            object().with("EventId", id)
        }));
    }
    for Batch { bus, places, messages } in batches {
        let all = call.session.publish(bus, &messages).await.unwrap_or_else(|it| vec![Err(it); places.len()]);
        for (place, appended) in places.into_iter().zip(all) {
            if let Err(error) = appended {
                results[place] = failed(error.into());
            }
        }
    }
    let failures = results.iter().filter(|result| result["EventId"].is_null()).count();
    Ok(object().with("FailedEntryCount", failures).with("Entries", results))
}

pub(crate) async fn test_pattern(call: &Call) -> Answer {
    match pattern(call.input.text("EventPattern"))?.judge(call.input.text("Event")) {
        Ok(Verdict::Undecided(reason)) => Err(Error::Pattern(reason.to_string()).into()),
        Ok(verdict) => Ok(object().with("Result", verdict == Verdict::Matches)),
        Err(error) => Err(Failure::invalid(format!("Event: {error}"))),
    }
}

pub(crate) fn pattern(text: &str) -> Outcome<Pattern> {
    Pattern::parse(text).map_err(|error| Error::Pattern(error.to_string()))
}

/// The bus and the record of an entry.
fn event<'a>(call: &Call, entry: &'a Value, id: &str) -> Answer<(&'a str, Message)> {
    if let Some(name) = REQUIRED.into_iter().find(|name| entry.filled(name).is_none()) {
        return Err(Failure::invalid(format!("{name} is required")));
    }
    let [source, kind, detail] = REQUIRED.map(|name| entry.text(name));
    if source.starts_with("aws.") {
        return Err(Failure::new("NotAuthorizedForSourceException", "a Source cannot begin with aws."));
    }
    // Rules have to read it, too, and they find it one level deeper.
    let reader = Matcher::new([]);
    let read = reader.find(detail).and_then(|_| reader.find(&format!(r#"{{"":{detail}}}"#)));
    read.map_err(|error| Failure::new("MalformedDetail", format!("Detail: {error}")))?;
    let time_ms = entry.time_ms("Time").unwrap_or_else(|| Clock::System.now_ms());
    let resources = Vec::from_iter(resources(entry).map(String::from));
    let message = Message::of_envelope(id, source, kind, time_ms, &resources, detail.into())
        .with_trace(entry.filled("TraceHeader"));
    Ok((call.bus_of(entry.text("EventBusName"))?, message.with_hops_of(&call.headers)))
}

fn resources(entry: &Value) -> impl Iterator<Item = &str> {
    entry.items("Resources").iter().filter_map(Value::as_str)
}

fn size_bytes(entry: &Value) -> usize {
    resources(entry).chain(REQUIRED.map(|name| entry.text(name))).map(str::len).sum()
}

fn failed(Failure { name, message }: Failure) -> Value {
    let code = match name {
        INVALID => "InvalidArgument",
        INTERNAL => "InternalFailure",
        name => name,
    };
    object().with("ErrorCode", code).with("ErrorMessage", message)
}
