//! Buses and rules with their lag, their troubles and their dead letters, as the own routes show them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::admin::acls::AclOperation::{Describe, Read};
use serde_json::{Value, json};
use tokio::time::sleep;

use super::{BusInfo, Session, secrets};
use crate::error::{Error, Outcome};
use crate::model::{Mark, Route, Tally};
use crate::names::{self, router_name};
use crate::store::{BusState, BusStatus, StoredRule};
use crate::topics;

/// The offsets of a topic that the router has not committed.
#[derive(Clone, Copy, Default)]
struct Backlog {
    lag: u64,
    /// Retention has deleted these, and the router has not counted them yet.
    lost: u64,
}

impl Session {
    pub(crate) async fn report_buses(&self) -> Outcome<Value> {
        let mut reports = Vec::new();
        for bus in self.visible_buses().await? {
            reports.push(self.bus_report(&bus).await?);
        }
        Ok(reports.into())
    }

    pub(crate) async fn report_bus(&self, name: &str) -> Outcome<Value> {
        self.bus_report(&*self.state(name, Describe).await?).await
    }

    /// Of all rules, or of one.
    pub(crate) async fn report_rules(&self, bus: &str, only: Option<&str>) -> Outcome<Vec<Value>> {
        let (bus, ownership) = (self.state(bus, Read).await?, self.ownership(bus).await?);
        let rules =
            only.map_or_else(|| Ok(bus.present_rules().collect()), |name| bus.rule(name).map(|it| vec![it]))?;
        let queues = Vec::from_iter(
            rules.iter().flat_map(|rule| rule.entry.queues.values()).map(|it| it.topic.clone()),
        );
        let (backlogs, status) = (self.backlogs(&bus, Some(queues)).await?, self.status(&bus).await?);
        let report = |rule: &Arc<StoredRule>| {
            let (version, tally) = (rule.current(), status.tally(&Route::new(&rule.name, "")));
            let targets =
                version.rule.targets.iter().map(|target| target_report(rule, &target.id, &status, &backlogs));
            json!({
                "bus": bus.name, "name": rule.name, "author": version.author.user, "rule": secrets::shown(rule, &ownership),
                "state": tally.trouble.as_ref().map_or(json!(if version.rule.enabled { "enabled" } else { "disabled" }), |it| json!(it.kind)),
                "error": tally.trouble.as_ref().map(|trouble| &trouble.error),
                "revision": rule.entry.revision, "next_tick_ms": rule.next_tick_ms(tally.tick_ms),
                "dead_letters": status.of_rule(&rule.name).map(|(_, tally)| tally.open_letters()).sum::<u64>(),
                "dead_letter_error": status.of_rule(&rule.name).find_map(|(_, tally)| letter_error(tally)),
                "targets": Value::from_iter(targets),
            })
        };
        Ok(rules.into_iter().map(report).collect())
    }

    pub(super) async fn status(&self, bus: &BusState) -> Outcome<Arc<BusStatus>> {
        self.store.statuses.sync_stable().await?;
        Ok(self.store.status(bus))
    }

    /// Gives the router a moment for the events of rules that were just deleted.
    pub(super) async fn await_unused(&self, bus: &BusState) -> Outcome {
        let conflict = |what: String| Err(Error::Conflict(format!("the bus {} has {what}", bus.name)));
        if let Some(rule) = bus.present_rules().next() {
            return conflict(format!("rules, such as {}: delete them first", rule.name));
        }
        if bus.entry.workers != self.buses.workers {
            return conflict(format!(
                "its router in the group {}: ask one of those workers",
                bus.entry.workers
            ));
        }
        for _ in 0..30 {
            let committed = self.buses.admin.list_group_offsets(&names::group(&bus.name)).await?;
            let extent =
                topics::extents(&self.buses.admin, std::slice::from_ref(&bus.name)).await?.remove(&bus.name);
            let routed =
                extent.map(|extent| extent.position(&committed, &bus.entry.since)).unwrap_or_default();
            let (backlogs, status) = (self.backlogs(bus, None).await?, self.status(bus).await?);
            if bus.rules.values().all(|rule| rule.current().since.is_reached_by(&routed))
                && backlogs.iter().all(|(topic, backlog)| backlog.lag == 0 || *topic == bus.name)
                && status.routes.values().all(|tally| tally.waiting() == 0)
            {
                return Ok(());
            }
            sleep(Duration::from_millis(200)).await;
        }
        conflict("events that wait for deleted rules, and are not dead letters yet: retry later".into())
    }

    async fn bus_report(&self, bus: &BusState) -> Outcome<Value> {
        let (mut backlogs, status) = (self.backlogs(bus, None).await?, self.status(bus).await?);
        let sum = |count: fn(&Tally) -> u64| status.routes.values().map(count).sum::<u64>();
        let lost = sum(|tally| tally.lost) + backlogs.values().map(|backlog| backlog.lost).sum::<u64>();
        let lag = backlogs.remove(&bus.name).map(|backlog| backlog.lag);
        let BusInfo { name, description, created_ms, notes } = BusInfo::of(bus);
        Ok(json!({
            "name": name, "description": description, "created_ms": created_ms, "notes": notes,
            "workers": bus.exists().then_some(&bus.entry.workers), "connector": router_name(&name),
            "group": names::group(&name), "router": self.routers.state(&router_name(&name)),
            "rules": bus.present_rules().count(), "sources": bus.sources.len(), "lag": lag,
            "waiting": sum(Tally::waiting) + backlogs.values().map(|backlog| backlog.lag).sum::<u64>(),
            "troubles": status.routes.iter().filter(|(route, it)| (it.trouble.is_some() || it.outage().is_some()) && bus.has_route(route)).count(),
            "dead_letters": sum(Tally::open_letters), "lost": lost,
        }))
    }

    /// Of the named topics that exist, or else of the bus and of all its queues.
    async fn backlogs(
        &self,
        bus: &BusState,
        only: Option<Vec<String>>,
    ) -> Outcome<BTreeMap<String, Backlog>> {
        if !bus.exists() || only.as_ref().is_some_and(Vec::is_empty) {
            return Ok(BTreeMap::new());
        }
        let committed = self.buses.admin.list_group_offsets(&names::group(&bus.name)).await?;
        let names = only.unwrap_or_else(|| {
            let read =
                committed.keys().map(|it| &*it.topic).filter(|topic| names::is_queue(&bus.name, topic));
            let all = read.chain(bus.queues().map(|(topic, _)| topic)).chain([&*bus.name]);
            std::collections::BTreeSet::from_iter(all).into_iter().map(Into::into).collect()
        });
        let (mut backlogs, start) = (BTreeMap::new(), Mark::default());
        for (name, extent) in topics::extents(&self.buses.admin, &names).await? {
            let mut position =
                extent.position(&committed, if name == bus.name { &bus.entry.since } else { &start }).offsets;
            let lost = extent.skip_deleted(&mut position);
            let lag = position.iter().zip(&extent.end.offsets).map(|(at, end)| end.abs_diff(*at)).sum();
            backlogs.insert(name, Backlog { lag, lost });
        }
        Ok(backlogs)
    }
}

fn target_report(
    rule: &StoredRule,
    id: &str,
    status: &BusStatus,
    backlogs: &BTreeMap<String, Backlog>,
) -> Value {
    let (tally, queue) =
        (status.tally(&Route::new(&rule.name, id)), rule.entry.queues.get(id).map(|it| &it.topic));
    let backlog = queue.and_then(|topic| backlogs.get(topic)).copied().unwrap_or_default();
    let trouble =
        tally.trouble.as_ref().filter(|trouble| trouble.revision == rule.entry.revision).or(tally.outage());
    json!({
        "id": id, "queue": queue, "state": trouble.map_or(json!("ok"), |trouble| json!(trouble.kind)),
        "error": trouble.map(|trouble| &trouble.error), "since_ms": trouble.map(|trouble| trouble.since_ms),
        "lag": backlog.lag + tally.held_count(), "retrying": tally.retrying, "lost": tally.lost + backlog.lost,
        "dead_letters": tally.open_letters(), "dead_letter_error": letter_error(&tally),
    })
}

fn letter_error(tally: &Tally) -> Option<&String> {
    (tally.open_letters() > 0).then_some(&tally.letter_error)
}
