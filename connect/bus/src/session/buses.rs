//! Creates, lists and deletes buses.

use std::collections::BTreeSet;
use std::sync::Arc;

use client::admin::Admin;
use client::admin::acls::AclOperation;
use client::{Clock, ErrorCode};
use connect_model::topics::Encoded;
use connector::writer::write_all;
use serde::Serialize;

use super::{Session, new_topics};
use crate::error::{Error, Outcome};
use crate::model::{BusEntry, Key, NewBus, Notes, StatusKey, to_json};
use crate::names::{self, BUS_BYTES_MAX, DEFAULT_BUS, STATUS_TOPIC, router_name};
use crate::store::BusState;
use crate::topics;

/// What a user has said about a bus.
#[derive(Clone, Serialize)]
pub struct BusInfo {
    /// Also that of its topic.
    pub name: String,
    /// For people.
    pub description: String,
    /// In milliseconds since 1970; `None` for the default bus before its first use.
    pub created_ms: Option<i64>,
    /// Kept for programs.
    pub notes: Notes,
}

impl BusInfo {
    pub(super) fn of(bus: &BusState) -> Self {
        let BusEntry { description, created_ms, notes, .. } = bus.entry.clone();
        Self { name: bus.name.clone(), description, created_ms: bus.exists().then_some(created_ms), notes }
    }
}

impl Session {
    /// The buses whose topics the user may describe, by name.
    #[io::boxed]
    pub async fn buses(&self) -> Outcome<Vec<BusInfo>> {
        Ok(self.visible_buses().await?.iter().map(|bus| BusInfo::of(bus)).collect())
    }

    /// One bus.
    #[io::boxed]
    pub async fn bus(&self, name: &str) -> Outcome<BusInfo> {
        Ok(BusInfo::of(&*self.state(name, AclOperation::Describe).await?))
    }

    /// Creates a bus, its router, and its topic if that is missing. If only the router of a bus is missing, it creates that.
    #[io::boxed]
    pub async fn create_bus(&self, new: NewBus) -> Outcome {
        names::check("bus", &new.name, BUS_BYTES_MAX)?;
        self.check_topic(&new.name)?;
        self.require_operator().await?;
        self.require(&[(AclOperation::Describe, &new.name)]).await?;
        self.store.refresh().await?;
        let router = router_name(&new.name);
        match self.store.bus(&new.name) {
            None => self.establish(&new, self.admin()).await,
            Some(bus) if bus.entry.workers == self.buses.workers && self.routers.state(&router).is_none() => {
                self.routers.create(&router).await
            }
            Some(_) => Err(Error::Exists(format!("the bus {}", new.name))),
        }
    }

    /// Changes the description and the notes of a bus. `change` can be called more than once.
    #[io::boxed]
    pub async fn update_bus(
        &self,
        name: &str,
        change: &(dyn Fn(&mut String, &mut Notes) -> Outcome + Sync),
    ) -> Outcome {
        self.require_operator().await?;
        let bus = self.established(self.state(name, AclOperation::Describe).await?).await?;
        self.store
            .change(&|rules| {
                let mut entry = rules.same_bus(&bus)?.entry.clone();
                change(&mut entry.description, &mut entry.notes)?;
                Ok(vec![Key::Bus(name.into()).with(&entry)])
            })
            .await
    }

    /// Deletes a bus with its rules, its router and its queues. Its topic and its dead letters stay. Without `force`, it fails with
    /// `Conflict` while the bus has rules or events that wait.
    #[io::boxed]
    pub async fn delete_bus(&self, name: &str, force: bool) -> Outcome {
        self.require_operator().await?;
        let bus = self.state(name, AclOperation::Describe).await?;
        if name == DEFAULT_BUS && !(force && bus.exists()) {
            return Err(Error::invalid("the bus default always exists"));
        }
        if !force {
            self.await_unused(&bus).await?;
        }
        let (admin, group) = (&self.buses.admin, names::group(name));
        self.routers.delete(&router_name(name)).await?;
        self.store
            .change(&|rules| Ok(keys(rules.same_bus(&bus)?).map(|key| key.removed()).collect()))
            .await?;
        let mut own = BTreeSet::from_iter(
            admin.list_group_offsets(&group).await?.keys().map(|it| it.topic.to_string()),
        );
        own.retain(|topic| names::is_queue(name, topic));
        own.extend(
            bus.queues().map(|(topic, _)| topic.into()).chain([names::retries(name), names::held(name)]),
        );
        for error in admin.delete_topics(&Vec::from_iter(own)).await?.into_values().filter_map(Result::err) {
            if error.code() != Some(ErrorCode::UnknownTopicOrPartition) {
                tracing::warn!(%error, "a topic of a deleted bus stays");
            }
        }
        // A group that stays does no harm, and expires.
        admin.delete_groups(&[group]).await?;
        self.store.statuses.sync_stable().await?;
        let (status, id) = (self.store.status(&bus), &bus.entry.id);
        let routes = status.routes.keys().map(|route| StatusKey::Route(id.clone(), route.clone()));
        let all =
            routes.chain(status.replays.keys().map(|replay| StatusKey::Replay(id.clone(), replay.clone())));
        let tombstones = Vec::from_iter(all.map(|key| Encoded { key: to_json(&key), value: None }));
        Ok(write_all(self.own_producer(), STATUS_TOPIC, &tombstones).await?)
    }

    pub(super) async fn visible_buses(&self) -> Outcome<Vec<Arc<BusState>>> {
        self.store.refresh().await?;
        let mut all = Vec::from_iter(self.store.rules.table.borrow().buses().cloned());
        if let Err(at) = all.binary_search_by_key(&DEFAULT_BUS, |bus| &bus.name) {
            all.insert(at, Arc::new(BusState { name: DEFAULT_BUS.into(), ..BusState::default() }));
        }
        let needs = Vec::from_iter(all.iter().map(|bus| (AclOperation::Describe, &bus.name[..])));
        let allowed = self.allows(&needs).await?;
        Ok(all.into_iter().zip(allowed).filter_map(|(bus, is_allowed)| is_allowed.then_some(bus)).collect())
    }

    /// Creates the default bus at its first use. A request calls this after its checks.
    pub(super) async fn established(&self, bus: Arc<BusState>) -> Outcome<Arc<BusState>> {
        if bus.exists() {
            return Ok(bus);
        }
        let new = NewBus { name: bus.name.clone(), ..NewBus::default() };
        match Box::pin(self.establish(&new, &self.buses.admin)).await {
            Ok(()) | Err(Error::Exists(_)) => self.store.bus(&bus.name).ok_or(Error::Raced),
            Err(error) => Err(error),
        }
    }

    async fn establish(&self, new: &NewBus, admin: &Admin) -> Outcome {
        let NewBus { name, description, partitions, retention_ms, notes } = new.clone();
        self.create_topics(admin, &self.missing(vec![new_topics::of_bus(new)]).await?).await?;
        let extent = topics::extent(&self.buses.admin, &name).await;
        let extent = extent.map_err(|it| {
            Error::Unavailable(format!("with the worker's own credentials: {}", Error::from(it)))
        })?;
        let (since, workers) = (extent.end, self.buses.workers.clone());
        let retention =
            topics::setting(&self.buses.admin, std::slice::from_ref(&name), "retention.ms").await?;
        if partitions.is_some_and(|count| count != -1 && count as usize != since.offsets.len())
            || retention_ms.zip(retention.get(&name)).is_some_and(|(ms, present)| ms.to_string() != *present)
        {
            return Err(Error::Conflict(format!(
                "the topic {name} exists, and keeps its partitions and its retention"
            )));
        }
        let entry = BusEntry {
            id: names::new_id(),
            workers,
            since,
            created_ms: Clock::System.now_ms(),
            description,
            notes,
        };
        // A router waits for its bus, whereas a bus without a router would look ready.
        self.routers.create(&router_name(&name)).await?;
        let add = |is_there: bool| match is_there {
            true => Err(Error::Exists(format!("the bus {name}"))),
            false => Ok(vec![Key::Bus(name.clone()).with(&entry)]),
        };
        let saved = self.store.change(&|rules| add(rules.bus(&name).is_some())).await;
        if saved.is_err() && self.store.refresh().await.is_ok() && self.store.bus(&name).is_none() {
            // The first error is the one that explains.
            _ = self.routers.delete(&router_name(&name)).await;
        }
        saved
    }
}

fn keys(bus: &BusState) -> impl Iterator<Item = Key> {
    let name = || bus.name.clone();
    (bus.rules.keys().map(move |rule| Key::Rule(name(), rule.clone())))
        .chain(bus.sources.keys().map(move |source| Key::Source(name(), source.clone())))
        .chain(bus.replays.keys().map(move |replay| Key::Replay(name(), replay.clone())))
        .chain(bus.unreadable.keys().cloned())
        .chain([Key::Bus(name())])
}
