//! The rules of a bus at one moment, and where they send an event.

use std::sync::Arc;

use event_rules::{Matcher, Pattern, TooCostly};

use crate::event::{Event, Failure, Message};
use crate::model::{Route, View};
use crate::plan::Viewed;
use crate::rights::{Rights, needs};
use crate::store::{BusState, StoredRule};

pub(crate) const HOPS_MAX: u32 = 8;
/// Each target gets a copy of the list of headers.
const HEADERS_MAX: usize = 1000;
/// The largest event in a queue or a dead letter.
pub(crate) const EVENT_BYTES_MAX: usize = 15 << 20;
/// For what all rules make of one event.
const RESULTS_BYTES_MAX: usize = 256 << 20;
pub(crate) const NO_TARGET: &str = "the target was removed";

pub(crate) struct RuleSet {
    pub bus: Arc<BusState>,
    /// The versions that are enabled, by the names of their rules.
    versions: Vec<Candidate>,
    /// For each view in use, its patterns, and for each pattern an index into `versions`.
    matchers: Vec<(View, Matcher, Vec<usize>)>,
}

struct Candidate {
    rule: Arc<StoredRule>,
    version: usize,
    /// The right that the author has lost.
    revoked: Option<String>,
}

/// Which rules an event meets.
#[derive(Clone, Copy)]
pub(crate) enum Scope<'a> {
    /// Those of the moment at which it was appended.
    Live,
    /// Today's versions of these, which are sorted.
    Replay(&'a [String]),
    /// Today's version of the route in its ticket.
    Again,
}

#[derive(Debug)]
pub(crate) enum Output {
    /// With the event, for its dead letter if the topic refuses the message.
    Topic(String, Message, Event),
    Queue(String, Event),
    Letter(Failure, Event),
}

impl RuleSet {
    pub fn new(bus: Arc<BusState>, rights: Option<&Rights>) -> Self {
        let mut versions = Vec::new();
        for rule in bus.rules.values() {
            for (version, it) in rule.entry.versions.iter().enumerate().filter(|(_, it)| it.rule.enabled) {
                let revoked =
                    rights.and_then(|rights| rights.revoked(&it.author, &needs(&bus.name, &it.rule)));
                versions.push(Candidate { rule: rule.clone(), version, revoked });
            }
        }
        let matcher = |view: View| {
            let patterns = versions.iter().enumerate().flat_map(|(at, Candidate { rule, version, .. })| {
                rule.plans[*version].patterns.iter().filter(move |it| it.0 == view).map(move |it| (&it.1, at))
            });
            let (patterns, owners): (Vec<&Pattern>, Vec<usize>) = patterns.unzip();
            (!owners.is_empty()).then(|| (view, Matcher::new(patterns), owners))
        };
        let matchers = [View::CloudEvents, View::EventBridge, View::TextAttributes]
            .into_iter()
            .filter_map(matcher)
            .collect();
        Self { bus, versions, matchers }
    }

    /// Whether `rights` revoke the same rules, so that the index of the patterns need not be built again.
    pub fn agrees_with(&self, rights: &Rights) -> bool {
        self.versions.iter().all(|Candidate { rule, version, revoked }| {
            let version = &rule.entry.versions[*version];
            rights.revoked(&version.author, &needs(&self.bus.name, &version.rule)) == *revoked
        })
    }

    /// Why the author of a rule may no longer use it.
    pub fn revoked(&self, rule: &str) -> Option<&String> {
        self.current(rule)?.revoked.as_ref()
    }

    pub fn route(&self, event: &Viewed<'_>, scope: Scope<'_>) -> Vec<Output> {
        if let Some(letter) = too_many_headers(event.original) {
            return vec![letter];
        }
        let (ticket, mut outputs, mut bytes) = (&event.original.ticket, Vec::new(), 0);
        let Route { rule: only_rule, target: only_target } = &ticket.route;
        if !only_rule.is_empty() {
            let letter = |reason| vec![Output::Letter(Failure::new(reason), event.original.clone())];
            let Some(candidate) = self.current(only_rule) else {
                return letter("the rule is disabled or deleted");
            };
            if !only_target.is_empty() {
                let target = candidate.rule.target_number(only_target);
                return target
                    .map_or_else(|| letter(NO_TARGET), |at| vec![candidate.send(at, event, &mut bytes)]);
            }
        }
        for (at, doubt) in self.matches(event) {
            let candidate @ Candidate { rule, version, .. } = &self.versions[at];
            let applies = match scope {
                Scope::Live => rule.version_at(ticket) == Some(*version),
                Scope::Replay(names) => candidate.is_current() && names.binary_search(&rule.name).is_ok(),
                Scope::Again => candidate.is_current() && (only_rule.is_empty() || *only_rule == rule.name),
            };
            let plan = &rule.plans[*version];
            match applies.then(|| doubt.map_or_else(|| plan.condition_holds(event), Err)) {
                Some(Ok(true)) => {
                    outputs.extend((0..plan.targets.len()).map(|at| candidate.send(at, event, &mut bytes)))
                }
                Some(Err(reason)) => {
                    outputs.push(Output::Letter(Failure::new(reason), on(event.original, &rule.name, "")))
                }
                Some(Ok(false)) | None => {}
            }
        }
        outputs
    }

    /// Indexes into `versions`, each with the reason if the match is not certain.
    fn matches(&self, event: &Viewed<'_>) -> Vec<(usize, Option<String>)> {
        let mut all = Vec::new();
        for (view, matcher, owners) in &self.matchers {
            match event.json(*view).and_then(|json| {
                matcher.find_decoded(json, event.quoted_numbers).map_err(|error| error.to_string())
            }) {
                Ok(found) => {
                    all.extend(found.matched.iter().map(|at| (owners[*at], None)));
                    all.extend(found.undecided.iter().map(|at| (owners[*at], Some(TooCostly.to_string()))));
                }
                Err(reason) => all.extend(owners.iter().map(|owner| (*owner, Some(reason.clone())))),
            }
        }
        all.sort_unstable();
        all.dedup_by_key(|(at, _)| *at);
        all
    }

    fn current(&self, name: &str) -> Option<&Candidate> {
        let last = self.versions[..self.versions.partition_point(|it| *it.rule.name <= *name)].last();
        last.filter(|it| it.rule.name == name && it.is_current())
    }
}

impl Candidate {
    fn is_current(&self) -> bool {
        self.version + 1 == self.rule.plans.len()
    }

    /// `bytes` sums up the messages that were made for this event.
    fn send(&self, number: usize, event: &Viewed<'_>, bytes: &mut usize) -> Output {
        let StoredRule { name, entry, plans } = &*self.rule;
        let target = &entry.versions[self.version].rule.targets[number];
        let routed = |event| on(event, name, &target.id);
        let reason = match (&self.revoked, &target.topic, entry.queues.get(&target.id)) {
            (Some(reason), ..) => reason.clone(),
            _ if event.original.message.hops() >= HOPS_MAX => {
                format!("the event has passed {HOPS_MAX} rules, which probably form a loop")
            }
            (_, Some(_), _) if *bytes > RESULTS_BYTES_MAX => "the results of the event exceed 256 MiB".into(),
            (_, Some(topic), _) => match plans[self.version].message(name, number, event) {
                Ok(message) => {
                    *bytes += message.size_bytes();
                    return Output::Topic(topic.clone(), message, routed(event.original));
                }
                Err(reason) => reason,
            },
            _ if event.decoded.message.size_bytes() > EVENT_BYTES_MAX => "the event exceeds 15 MiB".into(),
            (_, None, Some(queue)) => return Output::Queue(queue.topic.clone(), routed(event.decoded)),
            (_, None, None) => NO_TARGET.into(),
        };
        Output::Letter(Failure::new(reason), routed(event.original))
    }
}

/// The letters of an event that cannot be decoded. Those of a replay go back only to the rules of the replay.
pub(crate) fn undecoded(event: Event, reason: &str, scope: Scope<'_>) -> Vec<Output> {
    let letter = |event| Output::Letter(Failure::new(reason), event);
    match (too_many_headers(&event), scope) {
        (Some(letter), _) => vec![letter],
        (None, Scope::Replay(rules)) => rules.iter().map(|rule| letter(on(&event, rule, ""))).collect(),
        (None, Scope::Live | Scope::Again) => vec![letter(event)],
    }
}

fn too_many_headers(event: &Event) -> Option<Output> {
    let failure = || Failure::new(format!("the event has more than {HEADERS_MAX} headers"));
    (event.message.headers.len() > HEADERS_MAX).then(|| Output::Letter(failure(), event.clone()))
}

fn on(event: &Event, rule: &str, target: &str) -> Event {
    let mut event = event.clone();
    event.ticket.route = Route::new(rule, target);
    event
}

#[cfg(test)]
#[path = "rule_set_test.rs"]
mod tests;
