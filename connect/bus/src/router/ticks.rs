//! The ticks of schedules. A tick is an event in the bus, and is committed with its time, so no clock can make it twice.

use std::collections::BTreeSet;

use super::ledger::Ledger;
use crate::event::{Account, Event, Message, Ticket, new_event_id};
use crate::model::{Route, View};
use crate::plan::TICK;
use crate::rule_set::{Output, RuleSet};
use crate::store::{BusState, BusStatus};

/// The next tick of each rule that has one.
#[derive(Default)]
pub(super) struct Ticks(BTreeSet<(i64, String)>);

impl Ticks {
    pub fn adopt(&mut self, bus: &BusState, status: &BusStatus) {
        let scheduled = bus.present_rules().filter(|rule| rule.plan().schedule.is_some());
        let last_ms = |rule: &str| status.tally(&Route::new(rule, "")).tick_ms;
        self.0 =
            scheduled.filter_map(|it| Some((it.next_tick_ms(last_ms(&it.name))?, it.name.clone()))).collect();
    }

    /// After an outage a rule ticks once, with the time of the first tick that it has missed.
    pub fn advance(&mut self, account: &Account, rules: &RuleSet, ledger: &mut Ledger, now_ms: i64) {
        while self.0.first().is_some_and(|(due_ms, _)| *due_ms <= now_ms) {
            let (due_ms, name) = self.0.pop_first().expect("there is a first");
            let (bus, rule, route) = (&rules.bus.name, &rules.bus.rules[&name], Route::new(&name, ""));
            self.0.extend(rule.next_tick_ms(now_ms).map(|next_ms| (next_ms, name.clone())));
            ledger.tally(&route).tick_ms = now_ms;
            if rules.revoked(&name).is_some() {
                continue;
            }
            let (source, kind, resources) = match rule.plan().view {
                View::CloudEvents | View::TextAttributes => ("milena.schedule", "milena.tick", Vec::new()),
                View::EventBridge => ("aws.events", "Scheduled Event", vec![account.rule_arn(bus, &name)]),
            };
            let message =
                Message::of_envelope(&new_event_id(), source, kind, due_ms, &resources, "{}".into());
            let message = Message {
                key: Some(name.clone().into()),
                ..message.with(&format!("ce_{TICK}"), format!("{bus}/{name}"))
            };
            let ticket =
                Ticket { timestamp_ms: due_ms, offset: -1, route, routed_ms: now_ms, ..Ticket::default() };
            ledger.add(Output::Topic(bus.clone(), message.clone(), Event { message, ticket }));
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::fixtures::{account, rule_set};

    #[test]
    fn no_jump_of_the_clock_and_no_restart_repeats_a_tick() {
        for schedule in ["rate(1 minute)", "cron(* * * * ? *)"] {
            let rules = rule_set(&[("a", &[(0, json!({ "schedule": schedule }))])]);
            let (mut ticks, mut ledger) = (Ticks::default(), Ledger::default());
            for seconds in [59, 60, 61, 10, 60, 119, 120, 3610, 3620, 3000, 3600, 3660] {
                ticks.adopt(&rules.bus, &ledger.status);
                ticks.advance(&account(), &rules, &mut ledger, seconds * 1000);
            }
            let times =
                Vec::from_iter(ledger.results.iter().map(|(_, event)| event.ticket.timestamp_ms / 1000));
            assert_eq!(times, [60, 120, 180, 3660], "{schedule}");
        }
    }
}
