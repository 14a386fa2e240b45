//! What the tests of several modules build.

use std::sync::Arc;

use serde_json::Value;

use crate::event::{Account, Event, Message, Ticket};
use crate::json::with_pattern;
use crate::model::{Mark, Queue, Rule, RuleEntry, Version};
use crate::rule_set::RuleSet;
use crate::store::{BusState, StoredRule};

pub(crate) fn account() -> Account {
    Account { id: "1".into(), region: "here".into() }
}

pub(crate) fn mark(offset: i64) -> Mark {
    Mark { topic_id: "topic".into(), offsets: vec![offset], epochs: vec![Some(3)] }
}

pub(crate) fn rule(json: Value) -> Rule {
    with_pattern(json.to_string().as_bytes(), |rule: &mut Rule| &mut rule.pattern).unwrap()
}

pub(crate) fn version(since: i64, rule: Rule) -> Version {
    Version::new(mark(since), Default::default(), rule)
}

/// The bus `shop`. Each rule has its versions, and each version its first offset.
pub(crate) fn rule_set(rules: &[(&str, &[(i64, Value)])]) -> RuleSet {
    let mut bus = BusState { name: "shop".into(), ..BusState::default() };
    for (name, versions) in rules {
        let mut versions =
            Vec::from_iter(versions.iter().map(|(since, json)| version(*since, rule(json.clone()))));
        let queue =
            |id: &String| (id.clone(), Queue { topic: id.clone(), secret: String::new(), former: None });
        let queues = versions.last_mut().unwrap().rule.webhooks_mut().map(|(id, _)| queue(id)).collect();
        let stored = StoredRule::new("shop", name, RuleEntry { versions, queues, ..RuleEntry::default() });
        bus.rules.insert(name.to_string(), Arc::new(stored.unwrap()));
    }
    RuleSet::new(Arc::new(bus), None)
}

/// A plain record.
pub(crate) fn event(offset: i64, key: &str, value: &str) -> Event {
    let message = Message {
        key: Some(key.to_owned().into()),
        value: Some(value.to_owned().into()),
        headers: Vec::new(),
    };
    Event { message, ticket: Ticket { offset, run: "topic".into(), ..Ticket::default() } }
}
