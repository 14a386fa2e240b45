//! Failure rules for the requests of clients.

use embedded::{Api, ErrorCode, Scripted};
use serde::Deserialize;
use serde_json::json;
use tokio::time::timeout;

use crate::call::{Answer, Call, Rule, block_on};
use crate::problem::Problem;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewRule {
    api: String,
    action: Action,
    /// For [`Action::RespondWith`].
    error: Option<String>,
    client_id: Option<String>,
    nth: Option<u64>,
    times: Option<u64>,
    #[serde(default)]
    always: bool,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Action {
    LoseRequest,
    LoseResponse,
    HoldResponse,
    RespondWith,
}

pub(crate) fn create(call: &Call) -> Answer {
    let rule: NewRule = call.body()?;
    if [rule.nth, rule.times].contains(&Some(0)) {
        return Err(Problem::malformed("nth and times must be at least 1"));
    }
    let times = match (rule.times, rule.always) {
        (Some(_), true) => return Err(Problem::malformed("a rule has either times or always")),
        (None, true) => u64::MAX,
        (times, false) => times.unwrap_or(1),
    };
    let mut state = call.state();
    let mut script = state.cluster.on(api(&rule.api)?).nth(rule.nth.unwrap_or(1)).times(times);
    if let Some(client_id) = rule.client_id {
        script = script.of_client(client_id);
    }
    let (scripted, held) = match (rule.action, rule.error) {
        (Action::LoseRequest, None) => (script.lose_request(), None),
        (Action::LoseResponse, None) => (script.lose_answer(), None),
        (Action::RespondWith, Some(name)) => (script.answer_with(error(&name)?), None),
        (Action::HoldResponse, None) => {
            let held = script.hold_answer();
            (held.rule().clone(), Some(held))
        }
        _ => {
            return Err(Problem::malformed(
                "a rule has an error if, and only if, its action is respond_with",
            ));
        }
    };
    state.last_rule_id += 1;
    let id = state.last_rule_id;
    state.rules.insert(id, Rule { scripted, held });
    Ok(json!({ "id": id, "hits": 0 }))
}

pub(crate) fn describe(call: &Call) -> Answer {
    Ok(json!({ "id": call.id::<u64>()?, "hits": with_rule(call, |rule| rule.scripted.strikes())? }))
}

pub(crate) fn wait(call: &Call) -> Answer {
    let (scripted, time): (Scripted, _) = (with_rule(call, |rule| rule.scripted.clone())?, call.timeout()?);
    match block_on(timeout(time, scripted.struck())) {
        _ if scripted.strikes() > 0 => describe(call),
        Ok(()) => Err(Problem::conflict("the rule was removed before a request matched it")),
        Err(_) => {
            Err(Problem::timed_out(format!("no request matched the rule within {} ms", time.as_millis())))
        }
    }
}

/// A reset may have removed the rule already.
pub(crate) fn remove(call: &Call) -> Answer {
    let id: u64 = call.id()?;
    let removed = with_rule(call, |rule| {
        rule.scripted.lift();
        rule.held = None;
    });
    let has_existed = (1..=call.state().last_rule_id).contains(&id);
    if has_existed { Ok(json!({})) } else { removed.map(|()| json!({})) }
}

fn with_rule<T>(call: &Call, apply: impl FnOnce(&mut Rule) -> T) -> Result<T, Problem> {
    let id = call.id()?;
    let missing = || Problem::not_found(format!("there is no rule {id}; a reset removes all rules"));
    call.state().rules.get_mut(&id).map(apply).ok_or_else(missing)
}

fn api(name: &str) -> Result<Api, Problem> {
    let names = Api::ALL.map(|api| format!("{api:?}"));
    let unknown =
        || Problem::malformed(format!("{name:?} is not an API for rules; use one of {}", names.join(", ")));
    names.iter().position(|known| known == name).map(|at| Api::ALL[at]).ok_or_else(unknown)
}

/// `NONE` would acknowledge a request that had no effect.
fn error(name: &str) -> Result<ErrorCode, Problem> {
    let mut all = (-1..=i16::from(u8::MAX)).filter_map(ErrorCode::from_code);
    all.find(|code| code.name() == name && !code.is_none()).ok_or_else(|| {
        Problem::malformed(format!("{name:?} is not a Kafka error, such as NOT_ENOUGH_REPLICAS"))
    })
}
