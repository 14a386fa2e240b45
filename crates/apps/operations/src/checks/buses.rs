//! Buses whose events do not reach their targets.

use schemas::json::Json;
use terminal::output::words;

use super::{Finding, State};
use crate::first_few::named;
use crate::workers::json::{count, line};
use crate::workers::status::{PAUSED, STOPPED, router_state};
use crate::workers::{Worker, items, segment, text};

const CHECK: &str = "rules";

/// A worker without buses has no finding. The router of a bus is checked as a connector.
pub(super) async fn check(worker: &Worker) -> Vec<Finding> {
    let reports = match worker.get("/buses").await {
        Ok(Json::Array(reports)) => reports,
        Err(failure) if !failure.is_unsupported() && !failure.is_not_found() => {
            return vec![Finding::unasked(CHECK, "the buses", &failure)];
        }
        _ => return Vec::new(),
    };
    let mut findings = Vec::new();
    let is_used =
        |report: &&Json| ["rules", "dead_letters", "lost"].iter().any(|name| count(report, name) > 0);
    for report in reports.iter().filter(is_used) {
        let bus = line(text(report, "name"));
        let finding = |state, what: String| Finding::new(CHECK, state, format!("the bus {bus} {what}"));
        let before = findings.len();
        if let state @ (PAUSED | STOPPED) = router_state(report) {
            let found = finding(State::Warning, format!("routes no events: its router is {state}"));
            findings.push(found.help(format!("milena why bus {bus}")));
        }
        if count(report, "troubles") > 0 {
            let rules = worker.get(&format!("/buses/{}/rules", segment(&bus))).await.unwrap_or(Json::Null);
            let troubles = Vec::from_iter(rules.as_array().unwrap_or_default().iter().flat_map(troubles));
            let found = finding(State::Warning, "has rules whose events do not arrive".into());
            findings.push(found.seen(named(&troubles)).help(format!("milena why rule NAME --bus {bus}")));
        }
        if let letters @ 1.. = count(report, "dead_letters") {
            let found = finding(State::Warning, format!("has {}", words::counted(letters, "dead letter")));
            findings.push(found.help(format!("milena rule list --bus {bus}")));
        }
        if let lost @ 1.. = count(report, "lost") {
            let found = finding(
                State::Warning,
                format!("has lost up to {} to retention", words::counted(lost, "event")),
            );
            findings.push(found.help("milena explain BusLostEvents"));
        }
        if findings.len() == before {
            findings.push(finding(
                State::Fine,
                format!("has {} and no trouble", words::counted(count(report, "rules"), "rule")),
            ));
        }
    }
    findings
}

/// A line for the rule, and one for each target, unless all is well with it.
fn troubles(rule: &Json) -> impl Iterator<Item = String> {
    let parts =
        [rule].into_iter().chain(items(rule, "targets")).filter(|part| !text(part, "error").is_empty());
    parts.map(|part| {
        line(&format!("{}: {}: {}", text(rule, "name"), text(part, "state"), text(part, "error")))
    })
}
