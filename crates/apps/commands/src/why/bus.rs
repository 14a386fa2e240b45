//! `milena why bus` and `milena why rule`. docs/event-bus.md lists the codes.

use operations::workers::json::{count, counted, line, member};
use operations::workers::status::{FAILED, PAUSED, RUNNING, STOPPED, router_state};
use operations::workers::{items, shortened, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::words;
use waits::{Explanation, Report as Waits};

use super::report;
use crate::bus::BusArguments;
use crate::bus::client::Bus;
use crate::connector::session::Session;
use crate::rule::RuleArguments;
use crate::rule::saved::{shown_address, target_in, waiting};

pub(super) async fn bus(arguments: &BusArguments, session: Session<'_>) -> Result<(), Failure> {
    let (bus, mut answer) = (session.bus(&arguments.bus).await?, Waits::default());
    let state = bus.get("").await?;
    of_router(&mut answer, &bus, &state);
    of_bus(&mut answer, &bus, &state, &bus.list("/rules").await?);
    session.show(report("bus", &bus.name, &answer))
}

pub(super) async fn rule(arguments: &RuleArguments, session: Session<'_>) -> Result<(), Failure> {
    let (name, mut answer) = (&arguments.which.name, Waits::default());
    let (bus, rule) = session.rule(name, arguments.which.bus.as_deref()).await?;
    let state = bus.get("").await?;
    answer.text("bus", bus.name.as_str());
    answer.text("state", line(text(&rule, "state")));
    of_router(&mut answer, &bus, &state);
    of_lag(&mut answer, &state);
    of_definition(&mut answer, &bus, &rule);
    of_rule(&mut answer, &bus, &rule);
    session.show(report("rule", name, &answer))
}

/// What keeps the events of a rule from its targets, apart from ordinary lag. `state` is the report of its bus.
pub(crate) fn problems_of_rule(bus: &Bus<'_>, state: &Json, rule: &Json) -> Vec<Explanation> {
    let mut answer = Waits::default();
    of_router(&mut answer, bus, state);
    of_definition(&mut answer, bus, rule);
    of_rule(&mut answer, bus, rule);
    answer.waits.retain(|wait| wait.code != "target.lags");
    answer.waits
}

fn of_definition(answer: &mut Waits, bus: &Bus<'_>, rule: &Json) {
    let words = format!("{} --bus {}", text(rule, "name"), bus.name);
    if text(rule, "state") == "disabled" {
        let remedy = format!("milena rule enable {words}; and milena bus replay for the events until then");
        add(answer, "rule.disabled", "somebody has disabled the rule", &[], &remedy);
    }
    if items(rule, "targets").is_empty() {
        add(
            answer,
            "rule.no-targets",
            "the rule has no targets",
            &[],
            &format!("milena rule set {words} --to URL"),
        );
    }
}

/// Adds what waits behind a router, whose own state the answer has.
pub(super) async fn behind_router(
    answer: &mut Waits,
    bus: &Bus<'_>,
    session: &Session<'_>,
) -> Result<(), Failure> {
    session.may_read(&bus.name).await?;
    answer.text("bus", bus.name.as_str());
    of_bus(answer, bus, &bus.get("").await?, &bus.list("/rules").await?);
    Ok(())
}

fn of_router(answer: &mut Waits, bus: &Bus<'_>, report: &Json) {
    let (state, connector) = (router_state(report), text(report, "connector"));
    let trace = bus.worker.secrets.in_line(text(member(report, "router"), "trace"));
    answer.text("router", line(state));
    let (cause, remedy) = match state {
        RUNNING | "UNUSED" if trace.is_empty() => return,
        RUNNING => {
            ("the router cannot continue", "the end of the cause; it retries automatically".to_owned())
        }
        FAILED => (
            "the router has failed",
            format!("milena connector restart {connector}, after the cause is removed"),
        ),
        PAUSED | STOPPED => {
            ("somebody has halted the router", format!("milena connector resume {connector}"))
        }
        "MISSING" => (
            "these workers have no router for the bus",
            format!(
                "milena bus create {} at a worker of the group {}, unless it runs there",
                bus.name,
                text(report, "workers")
            ),
        ),
        _ => ("the router waits for a worker", "the next rebalance".to_owned()),
    };
    add(answer, "bus.router", cause, &[&format!("the connector {connector} is {state}"), &trace], &remedy);
}

fn of_lag(answer: &mut Waits, report: &Json) {
    if count(report, "lag") > 0 {
        let seen = format!("it is {} behind", counted(report, "lag", "offset"));
        add(
            answer,
            "bus.lags",
            "the router has not reached the end of the bus",
            &[&seen],
            "the work of the router",
        );
    }
}

fn of_bus(answer: &mut Waits, bus: &Bus<'_>, report: &Json, rules: &[Json]) {
    let (name, mut letters) = (&bus.name, count(report, "dead_letters"));
    answer.number("rules", count(report, "rules"));
    of_lag(answer, report);
    for rule in rules {
        of_rule(answer, bus, rule);
        letters -= count(rule, "dead_letters");
    }
    if letters > 0 {
        let cause = format!("the bus has {} of no present rule", words::counted(letters, "dead letter"));
        let remedy = format!(
            "milena rule send-back or discard; milena rule dead-letters --all --bus {name} lists them"
        );
        add(answer, "bus.dead-letters", &cause, &[], &remedy);
    }
    if count(report, "lost") > 0 {
        let cause =
            format!("the bus and its queues have lost {} before delivery", counted(report, "lost", "offset"));
        add(answer, "bus.lost", &cause, &[], "nothing; a longer retention.ms prevents further losses");
    }
    // On a busy bus most targets lag, which must not hide one that is stuck.
    answer.waits.sort_by_key(|wait| wait.code == "target.lags");
}

fn of_rule(answer: &mut Waits, bus: &Bus<'_>, report: &Json) {
    let (name, mut letters) = (text(report, "name"), count(report, "dead_letters"));
    let words = format!("{name} --bus {}", bus.name);
    if text(report, "state") == "revoked" {
        let remedy = format!(
            "an ACL for the author, or a change with milena rule set {words} by a user who has the permission"
        );
        add(
            answer,
            "rule.revoked",
            &format!("the author of rule {name} has lost a permission"),
            &[text(report, "error")],
            &remedy,
        );
    }
    for target in items(report, "targets") {
        let to = shortened(&shown_address(target_in(member(report, "rule"), target)));
        of_target(answer, target, &format!("target {} of rule {name} ({to})", text(target, "id")), &words);
        letters -= count(target, "dead_letters");
    }
    if letters > 0 {
        let cause =
            format!("rule {name} has {} of no present target", words::counted(letters, "dead letter"));
        let remedy =
            format!("milena rule send-back {words}, after the rule is mended; or milena rule discard");
        add(answer, "rule.dead-letters", &cause, &[text(report, "dead_letter_error")], &remedy);
    }
}

/// `rule` has the words that name the rule in a command.
fn of_target(answer: &mut Waits, target: &Json, subject: &str, rule: &str) {
    let own = format!("{rule} --target {}", text(target, "id"));
    let mended = format!(
        "a 2xx for one of the next attempts; milena rule set {own} changes the URL or the credentials"
    );
    let is_topic = text(target, "queue").is_empty();
    let trouble = match text(target, "state") {
        "ok" if waiting(target) == 0 => None,
        "ok" if is_topic => Some(("target.lags", "is behind", "the work of the router".to_owned())),
        "down" if is_topic => Some((
            "target.down",
            "is down",
            "a leader and enough replicas in sync for each partition of the topic".to_owned(),
        )),
        "ok" => Some((
            "target.lags",
            "is behind",
            format!("its responses; milena rule set {own} changes the rate and the concurrency"),
        )),
        "paused" => Some((
            "target.paused",
            "has responded that it is gone",
            format!("milena rule enable {rule}, or another URL"),
        )),
        "down" => Some(("target.down", "is down", mended)),
        _ => Some(("target.failing", "fails", mended)),
    };
    if let Some((code, what, remedy)) = trouble {
        let since = member(target, "since_ms")
            .as_i64()
            .map(|ms| format!("since {}", words::time_ms(ms)))
            .unwrap_or_default();
        let backlog = format!(
            "{} in its queue, {} between attempts",
            counted(target, "lag", "offset"),
            counted(target, "retrying", "event")
        );
        add(answer, code, &format!("{subject} {what}"), &[text(target, "error"), &since, &backlog], &remedy);
    }
    if count(target, "dead_letters") > 0 {
        let cause = format!("{subject} has {}", counted(target, "dead_letters", "dead letter"));
        let remedy = format!("milena rule send-back {own}, after the cause is removed");
        add(answer, "target.dead-letters", &cause, &[text(target, "dead_letter_error")], &remedy);
    }
    if count(target, "lost") > 0 {
        let cause =
            format!("the queue of {subject} has lost {} to retention", counted(target, "lost", "offset"));
        add(answer, "target.lost", &cause, &[], "milena bus replay, if the bus still has the events");
    }
}

/// Leaves out empty evidence.
fn add(answer: &mut Waits, code: &'static str, cause: &str, evidence: &[&str], freed_by: &str) {
    let evidence = evidence.iter().filter(|it| !it.is_empty()).map(|it| line(&shortened(it))).collect();
    answer.waits.push(Explanation {
        code: code.into(),
        cause: line(cause),
        evidence,
        freed_by: line(freed_by),
        left_ms: None,
    });
}

#[cfg(test)]
mod tests {
    use schemas::json::Comments;

    use super::*;

    #[test]
    fn a_topic_and_a_webhook_have_their_own_remedies() {
        for (state, queue, remedy) in
            [("down", "null", "a leader"), ("ok", "null", "the work"), ("down", r#""q""#, "a 2xx")]
        {
            let target = format!(r#"{{"id":"1","state":"{state}","queue":{queue},"lag":2}}"#);
            let mut answer = Waits::default();
            of_target(&mut answer, &Json::parse(&target, Comments::Refused).unwrap(), "target 1", "all");
            assert!(answer.waits[0].freed_by.starts_with(remedy), "{target}");
        }
    }
}
