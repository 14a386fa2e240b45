//! Which bus has a rule, and what the worker says about it.

use clap::Args;
use connection::secrets::Secrets;
use operations::caller::Caller;
use operations::workers::json::{count, line, member};
use operations::workers::{items, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Report, words};

use crate::bus::client::{Bus, missing, parse_name};
use crate::connector::session::Session;

#[derive(Args, Clone, Debug)]
pub(crate) struct NameArguments {
    /// The rule.
    #[arg(value_parser = parse_name)]
    pub(crate) name: String,

    /// Its bus [default: the only one that has a rule of this name].
    #[arg(long, value_parser = parse_name)]
    pub(crate) bus: Option<String>,
}

impl Session<'_> {
    /// The bus of a rule, and the worker's report. The search leaves out the buses that the user may not read.
    pub(crate) async fn rule(&self, name: &str, bus: Option<&str>) -> Result<(Bus<'_>, Json), Failure> {
        let path = format!("/rules/{name}");
        if let Some(bus) = bus {
            let bus = self.bus(bus).await?;
            return bus.get(&path).await.map(|report| (bus, report));
        }
        let (survey, mut found, mut denial) = (self.survey().await?, Vec::new(), None);
        Failure::of_all(survey.failures)?;
        for (bus, report) in survey.buses {
            if count(&report, "rules") > 0 {
                match self.may_read(&bus.name).await.and(bus.find(&path).await) {
                    Ok(Some(report)) => found.push((bus, report)),
                    Ok(None) => {}
                    Err(failure) if failure.is_denied() => denial = Some(failure),
                    Err(failure) => return Err(failure),
                }
            }
        }
        if let [(one, _), (other, _), ..] = &found[..] {
            let (one, other) = (&one.name, &other.name);
            return Err(Failure::usage(
                "bus",
                format!("the buses {one} and {other} have a rule {name}: choose one with --bus"),
            ));
        }
        found.pop().ok_or_else(|| match denial {
            Some(denial) => denial.about(format!("no bus that you may read has a rule {name}")),
            None => missing(format!("the rule {name}")),
        })
    }
}

/// The URL or the topic in the definition of a target.
pub(crate) fn address(target: &Json) -> &str {
    member(target, "topic").as_str().unwrap_or(text(member(target, "webhook"), "url"))
}

/// The URL or the topic of a target, as it is printed.
pub(crate) fn shown_address(target: &Json) -> String {
    Secrets::default().in_setting("url", address(target))
}

pub(super) fn is_webhook(target: &Json) -> bool {
    *member(target, "webhook") != Json::Null
}

/// The definition of the target with the id of `like`; null if the rule has none.
pub(crate) fn target_in<'a>(rule: &'a Json, like: &Json) -> &'a Json {
    items(rule, "targets").iter().find(|it| text(it, "id") == text(like, "id")).unwrap_or(&Json::Null)
}

/// The events that a target has yet to get.
pub(crate) fn waiting(target: &Json) -> i64 {
    count(target, "lag").saturating_add(count(target, "retrying"))
}

/// Says what happens to the targets in a report if their rule becomes `after`.
pub(crate) fn warn_of_losses(caller: &Caller<'_>, report: &Json, after: &Json) {
    for target in items(report, "targets") {
        let (old, new, id) =
            (target_in(member(report, "rule"), target), target_in(after, target), line(text(target, "id")));
        let (from, to) = (line(&shown_address(old)), line(&shown_address(new)));
        match (is_webhook(old), is_webhook(new)) {
            _ if address(old) == address(new) => {}
            (true, true) => {
                caller.warn(format!("target {id} moves to {to}, with its secret and the events that wait"))
            }
            (true, false) => caller.warn(format!("this deletes the secret of target {id}, {from}")),
            (false, _) => caller.warn(format!("the topic {from} gets no further events from target {id}")),
        }
        if *new != Json::Null && !is_webhook(new) && waiting(target) > 0 {
            caller.warn(format!("the events that wait for {from} become dead letters"));
        }
        let letters = waiting(target).saturating_add(count(target, "dead_letters"));
        if *new == Json::Null && letters > 0 {
            let events = words::counted(letters, "event");
            caller.warn(format!(
                "target {id} has not got {events}, whose dead letters can then only be read and discarded"
            ));
        }
    }
}

/// The report of a change, with the new secrets in the worker's answer.
pub(super) fn outcome(bus: &Bus<'_>, name: &str, done: &str, answer: &Json) -> Report {
    let mut rest = String::new();
    for (id, secret) in member(answer, "secrets").as_object().unwrap_or_default() {
        let (id, secret) = (line(id), line(secret.as_str().unwrap_or_default()));
        rest += &format!("\nthe secret of target {id}, which is not shown again: {secret}");
    }
    bus.outcome(["rule", name, done], answer, &rest)
}
