//! A data stream refuses a second event with an id. Only the stored event tells whether a record was merely sent again.

use connector::Fault;
use serde_json::{Value, json};
use web::client::Method;

use crate::action::Action;
use crate::cluster::Cluster;
use crate::outcome::Outcome;

/// Keeps the answers small.
const EVENTS_MAX: usize = 16;

/// Changes [`Outcome::Occupied`] to [`Outcome::Written`] where the stored event equals that of the action.
pub(crate) async fn recognise(
    cluster: &Cluster,
    actions: &[Action],
    outcomes: &mut [Outcome],
) -> Result<(), Fault> {
    let places = Vec::from_iter(outcomes.iter().enumerate().filter_map(|(at, outcome)| match outcome {
        Outcome::Occupied { index } => Some((at, place(index.as_deref(), &actions[at]))),
        _ => None,
    }));
    for places in places.chunks(EVENTS_MAX) {
        let body = json!({"docs": Vec::from_iter(places.iter().map(|(_, place)| place))});
        let answer = cluster.send(Method::POST, "/_mget", body.to_string().into()).await?;
        if !answer.status().is_success() {
            return Err(cluster.node().refusal_of(&answer));
        }
        let found: Value = serde_json::from_slice(answer.body()).unwrap_or_default();
        for (number, (at, _)) in places.iter().enumerate() {
            let stored = &found["docs"][number];
            if let Some(kind) = stored["error"]["type"].as_str() {
                let cause = format!("the look-up of a stored event answers {kind:.100}");
                let remedy =
                    (kind == "security_exception").then(|| "let the user read the data stream".into());
                outcomes[*at] = Outcome::Failed(Fault::new(cause, remedy));
            } else if stored.get("_source") == Some(&line(&actions[*at], 1)) {
                outcomes[*at] = Outcome::Written;
            }
        }
    }
    Ok(())
}

fn place(index: Option<&str>, action: &Action) -> Value {
    let mut place = line(action, 0)["create"].take();
    place["_index"] = index.unwrap_or(&action.index).into();
    place
}

/// The first line of an action has its id and its routing, and the second has the event.
fn line(action: &Action, number: usize) -> Value {
    let line = action.lines.split(|byte| *byte == b'\n').nth(number);
    serde_json::from_slice(line.unwrap_or_default()).unwrap_or_default()
}
