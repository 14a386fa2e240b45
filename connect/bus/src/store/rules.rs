//! The table of `_bus_rules`.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::consumer::RecordView;
use connect_model::DataError;
use connector::log::Table;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::receipt::Receipt;
use crate::error::{Error, Outcome};
use crate::event::Ticket;
use crate::model::{BusEntry, Key, Queue, ReplayEntry, Route, RuleEntry, SourceEntry, Version};
use crate::plan::Plan;
use crate::rates::{Callers, Destination};

#[derive(Default)]
pub(crate) struct Rules {
    /// After a compaction, the rules of a bus can precede its own record.
    buses: BTreeMap<String, Arc<BusState>>,
    /// By kind and name.
    pub objects: BTreeMap<(String, String), Value>,
    pub callers: Callers,
    pub(super) receipt: Receipt,
}

/// All that users have said about a bus. A holder notices a change by the address of the `Arc`.
#[derive(Clone, Default)]
pub(crate) struct BusState {
    pub name: String,
    pub entry: BusEntry,
    /// Includes deleted ones that the router may still need.
    pub rules: BTreeMap<String, Arc<StoredRule>>,
    pub sources: BTreeMap<String, SourceEntry>,
    pub replays: BTreeMap<String, Arc<ReplayEntry>>,
    /// Records that this worker cannot read, with the reasons. Routing without them would lose events.
    pub unreadable: BTreeMap<Key, String>,
}

pub(crate) struct StoredRule {
    pub name: String,
    pub entry: RuleEntry,
    /// One for each version, and at least one.
    pub plans: Vec<Plan>,
}

impl Rules {
    pub fn bus(&self, name: &str) -> Option<&Arc<BusState>> {
        self.buses.get(name).filter(|bus| bus.exists())
    }

    pub fn buses(&self) -> impl Iterator<Item = &Arc<BusState>> {
        self.buses.values().filter(|bus| bus.exists())
    }

    /// The newest state of a bus, unless it was deleted or replaced.
    pub fn same_bus(&self, known: &BusState) -> Outcome<&BusState> {
        self.bus(&known.name)
            .filter(|bus| bus.entry.id == known.entry.id)
            .map(|bus| &**bus)
            .ok_or(Error::Raced)
    }
}

impl Table for Rules {
    fn replay(&mut self, key: &[u8], record: &RecordView<'_>) -> Result<(), DataError> {
        self.receipt.see(key, record.value);
        let key: Key = serde_json::from_slice(key).map_err(unreadable)?;
        let name = match &key {
            Key::Bus(bus) | Key::Rule(bus, _) | Key::Source(bus, _) | Key::Replay(bus, _) => bus,
            Key::Object(kind, name) => {
                set(&mut self.objects, (kind.clone(), name.clone()), parsed(record.value)?);
                return Ok(());
            }
        };
        let new = || Arc::new(BusState { name: name.clone(), ..BusState::default() });
        let bus = Arc::make_mut(self.buses.entry(name.clone()).or_insert_with(new));
        bus.destinations(&key).iter().for_each(|it| self.callers.remove(it, name));
        let applied = bus.apply(&key, record.value);
        bus.destinations(&key).into_iter().for_each(|it| self.callers.add(it, name));
        set(&mut bus.unreadable, key, applied.as_ref().err().map(ToString::to_string));
        applied
    }
}

impl BusState {
    pub fn exists(&self) -> bool {
        !self.entry.id.is_empty()
    }

    pub fn rule(&self, name: &str) -> Outcome<&Arc<StoredRule>> {
        let rule = self.rules.get(name).filter(|rule| !rule.entry.is_deleted);
        rule.ok_or_else(|| Error::NotFound(format!("the rule {name:.100} of the bus {}", self.name)))
    }

    /// Without the deleted ones.
    pub fn present_rules(&self) -> impl Iterator<Item = &Arc<StoredRule>> {
        self.rules.values().filter(|rule| !rule.entry.is_deleted)
    }

    /// The topic and the route of each webhook.
    pub fn queues(&self) -> impl Iterator<Item = (&str, Route)> {
        self.rules.values().flat_map(|rule| {
            rule.entry.queues.iter().map(|(target, queue)| (&queue.topic[..], Route::new(&rule.name, target)))
        })
    }

    pub fn queue(&self, route: &Route) -> Option<&Queue> {
        self.rules.get(&route.rule)?.entry.queues.get(&route.target)
    }

    pub fn has_route(&self, Route { rule, target }: &Route) -> bool {
        rule.is_empty()
            || self.rule(rule).is_ok_and(|it| target.is_empty() || it.target_number(target).is_some())
    }

    /// Those of the rule with this key.
    fn destinations(&self, key: &Key) -> Vec<Destination> {
        let Key::Rule(_, name) = key else { return Vec::new() };
        let Some(rule) = self.rules.get(name) else { return Vec::new() };
        (0..rule.plan().targets.len()).filter_map(|number| rule.destination(number)).collect()
    }

    fn apply(&mut self, key: &Key, value: Option<&[u8]>) -> Result<(), DataError> {
        match key {
            Key::Bus(_) => self.entry = parsed(value)?.unwrap_or_default(),
            Key::Rule(bus, name) => {
                let rule = parsed(value)?.map(|entry| StoredRule::new(bus, name, entry)).transpose();
                set(&mut self.rules, name.clone(), rule.map_err(unreadable)?.map(Arc::new));
            }
            Key::Source(_, name) => set(&mut self.sources, name.clone(), parsed(value)?),
            Key::Replay(_, name) => set(&mut self.replays, name.clone(), parsed(value)?.map(Arc::new)),
            Key::Object(..) => unreachable!("objects belong to no bus"),
        }
        Ok(())
    }
}

impl StoredRule {
    pub fn new(bus: &str, name: &str, mut entry: RuleEntry) -> Outcome<Self> {
        entry.versions.iter_mut().for_each(Version::upgrade);
        let last = entry.versions.last().ok_or_else(|| Error::invalid("the rule has no version"))?;
        if entry.queues.keys().any(|target| last.rule.webhook(target).is_none()) {
            return Err(Error::invalid("the rule has a queue without a webhook"));
        }
        let plans = entry.versions.iter().map(|it| Plan::new(bus, name, &it.rule)).collect::<Outcome<_>>()?;
        Ok(Self { name: name.into(), entry, plans })
    }

    pub fn current(&self) -> &Version {
        &self.entry.versions[self.plans.len() - 1]
    }

    pub fn plan(&self) -> &Plan {
        &self.plans[self.plans.len() - 1]
    }

    /// The version that was in force when an event was appended.
    pub fn version_at(&self, ticket: &Ticket) -> Option<usize> {
        self.entry.versions.iter().rposition(|it| it.since.precedes(ticket))
    }

    pub fn target_number(&self, id: &str) -> Option<usize> {
        self.current().rule.targets.iter().position(|target| target.id == id)
    }

    /// `None` unless the target with this number is an API destination.
    pub fn destination(&self, number: usize) -> Option<Destination> {
        let Version { author, rule, .. } = self.current();
        let target = &rule.targets[number];
        Some((author.user.clone(), target.webhook.as_ref().and(target.arn())?.into()))
    }

    /// `None` unless the rule is enabled, and has a schedule with a further tick.
    pub fn next_tick_ms(&self, last_ms: i64) -> Option<i64> {
        let schedule = self.plan().schedule.as_ref().filter(|_| self.current().rule.enabled)?;
        schedule.next_ms(self.entry.scheduled_ms, last_ms)
    }
}

pub(super) fn parsed<T: DeserializeOwned>(value: Option<&[u8]>) -> Result<Option<T>, DataError> {
    value.map(serde_json::from_slice).transpose().map_err(unreadable)
}

pub(super) fn unreadable(error: impl ToString) -> DataError {
    DataError::new(error.to_string())
}

pub(super) fn set<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: Option<V>) {
    match value {
        Some(value) => map.insert(key, value),
        None => map.remove(&key),
    };
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::fixtures::{rule, version};

    #[test]
    fn a_webhook_of_the_first_release_still_encodes_the_variables_in_its_headers() {
        let encodes = |record: &Value| {
            let versions = vec![serde_json::from_value(record.clone()).unwrap()];
            let stored = StoredRule::new("shop", "all", RuleEntry { versions, ..RuleEntry::default() });
            stored.unwrap().current().rule.webhook("1").unwrap().encode_headers
        };
        for (header, expected) in [("<a>", Some(true)), ("fixed", None)] {
            let webhook = json!({"url": "https://example.org/<a>", "headers": {"x-a": header}});
            let target = json!({"id": "1", "webhook": webhook, "variables": {"a": "$.id"}});
            let mut record = json!(version(0, rule(json!({"targets": [target]}))));
            assert_eq!(encodes(&record), None);
            record.as_object_mut().unwrap().remove("is_explicit");
            assert_eq!(encodes(&record), expected);
        }
    }
}
