//! Keeps a router in step with its rules, the ACLs and its topics. The router creates and deletes its queues itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use client::admin::{Admin, CommittedOffsets, Effect, NewTopic};
use client::{Clock, ErrorCode, TopicPartition};
use connector::{Fault, Positions};
use tokio::time::Instant;

use super::committing::RECORD_BYTES_MAX;
use super::ledger::Ledger;
use super::letter_topics::LetterTopics;
use super::{Router, deleted_authors};
use crate::model::{Mark, Route, Trouble, TroubleKind};
use crate::names;
use crate::reader::Reader;
use crate::rights::Rights;
use crate::rule_set::RuleSet;
use crate::session::Buses;
use crate::settings::RETRY_STEPS;
use crate::store::{BusState, Store};
use crate::topics::{self, Extent};

const TOPICS_INTERVAL: Duration = Duration::from_secs(5);
/// The offsets of a group without members expire, by default a week after their commit.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(600);
const DAY_MS: i64 = 86_400_000;

/// When the router next does each of its regular jobs.
pub(super) struct Due {
    pub commit: Instant,
    topics: Instant,
    renewal: Instant,
    /// `None` if no author can lose a right.
    rights: Option<Instant>,
}

impl Due {
    pub fn now() -> Self {
        let now = Instant::now();
        Self { commit: now, topics: now + TOPICS_INTERVAL, renewal: now + RENEWAL_INTERVAL, rights: None }
    }
}

pub(super) fn routable(buses: &Buses, store: &Store, name: &str) -> Result<Arc<BusState>, Fault> {
    store.check()?;
    let missing =
        || Fault::temporary(format!("the bus {name} does not exist; `milena bus create` creates it"));
    let bus = store.bus(name).ok_or_else(missing)?;
    if bus.entry.workers != buses.workers {
        let cause = format!("the workers of the group {} route the bus {name}", bus.entry.workers);
        return Err(Fault::lasting(cause, "delete this connector"));
    }
    if let Some((key, reason)) = bus.unreadable.first_key_value() {
        let cause = format!("{key:?} in {} cannot be read: {reason}", names::RULES_TOPIC);
        return Err(Fault::lasting(cause, "upgrade this worker, or save that entry again; then restart"));
    }
    Ok(bus)
}

/// The topic of the bus, its reader, and the positions in the retries and the queues.
pub(super) async fn resume(
    admin: &Admin,
    bus: &BusState,
    ledger: &mut Ledger,
) -> Result<(Extent, Reader, Positions), Fault> {
    let committed = admin.list_group_offsets(&names::group(&bus.name)).await?;
    let topic = topics::extent(admin, &bus.name).await?;
    let positions =
        ledger.begin(&topic, topic.position(&committed, &bus.entry.since).offsets, &Route::default());
    let input = Reader::at(admin.client(), positions.clone())?;
    for (partition, start) in &positions {
        let own =
            committed.get(partition).filter(|it| it.metadata == topic.end.topic_id && it.offset >= *start);
        if let Some((offset, epoch)) = own.and_then(|it| Some((it.offset, it.leader_epoch?))) {
            input.0.seek_in_epoch(partition, offset, epoch)?;
        }
    }
    create(admin, bus, &[names::dead_letters(&bus.name), names::held(&bus.name)], 1, 14).await?;
    let retries = names::retries(&bus.name);
    create(admin, bus, std::slice::from_ref(&retries), RETRY_STEPS, 7).await?;
    // Those of removed targets are known only by their offsets.
    let read = committed.keys().map(|it| &*it.topic).filter(|topic| names::is_queue(&bus.name, topic));
    let mut queues = BTreeMap::from_iter(read.chain([&*retries]).map(|topic| (topic, Route::default())));
    queues.extend(bus.queues());
    Ok((topic, input, open(admin, bus, queues, &committed, ledger).await?))
}

async fn open(
    admin: &Admin,
    bus: &BusState,
    queues: BTreeMap<&str, Route>,
    committed: &CommittedOffsets,
    ledger: &mut Ledger,
) -> Result<Positions, Fault> {
    let (names, mut starts) =
        (Vec::from_iter(queues.keys().map(|topic| topic.to_string())), Positions::new());
    create(admin, bus, &names, 1, 7).await?;
    for (extent, route) in topics::await_extents(admin, &names).await?.iter().zip(queues.values()) {
        starts.extend(ledger.begin(extent, extent.position(committed, &Mark::default()).offsets, route));
    }
    Ok(starts)
}

/// Creates those that are missing. No default of the cluster may delete their records early.
async fn create(
    admin: &Admin,
    bus: &BusState,
    names: &[String],
    partitions: usize,
    retention_days: i64,
) -> Result<(), Fault> {
    let present = topics::identities(admin, names).await?;
    if present.len() == names.len() {
        return Ok(());
    }
    let configs = [
        ("cleanup.policy", "delete".to_owned()),
        ("max.message.bytes", RECORD_BYTES_MAX.to_string()),
        ("message.timestamp.type", "LogAppendTime".to_owned()),
        ("retention.bytes", "-1".to_owned()),
        ("retention.ms", (retention_days * DAY_MS).to_string()),
    ];
    let missing = Vec::from_iter(names.iter().filter(|name| !present.contains_key(*name)));
    let Some(first) = missing.first() else { return Ok(()) };
    let template = NewTopic {
        partitions: Some(partitions as i32),
        replication_factor: topics::replicas(admin, &bus.name, first).await?,
        configs: configs.map(|(key, value)| (key.to_owned(), value)).into(),
        ..NewTopic::default()
    };
    let topics =
        Vec::from_iter(missing.into_iter().map(|name| NewTopic { name: name.clone(), ..template.clone() }));
    let mut errors = admin.create_topics(&topics, Effect::Apply).await?.into_values().filter_map(Result::err);
    match errors.find(|error| error.code() != Some(ErrorCode::TopicAlreadyExists)) {
        // The bus has that many replicas, so brokers are only away.
        Some(error) if error.code() == Some(ErrorCode::InvalidReplicationFactor) => {
            Err(Fault::temporary(error))
        }
        error => error.map_or(Ok(()), |error| Err(error.into())),
    }
}

impl Router<'_> {
    pub(super) async fn keep_up(&mut self) -> Result<(), Fault> {
        let (bus, now) = (routable(self.buses, &self.store, &self.rules.bus.name)?, Instant::now());
        if bus.entry.id != self.rules.bus.entry.id {
            return Err(Fault::temporary("the bus was created again"));
        }
        if !Arc::ptr_eq(&bus, &self.rules.bus) || self.have_rights_changed(now).await? {
            self.adopt(bus).await?;
        }
        if self.due.renewal <= now {
            self.due.renewal = now + RENEWAL_INTERVAL;
            self.ledger.renew();
            // An unused transactional id expires, too. During an outage, the other producer may be tied up.
            if self.ledger.held_topics.is_empty() {
                self.committer.transactional.swap();
            }
        }
        if self.due.topics <= now {
            self.due.topics = now + TOPICS_INTERVAL;
            self.check_topics().await?;
            self.recount_retries().await?;
            self.delete_drained_queues().await?;
        }
        Ok(())
    }

    /// Asks the cluster only when that is due.
    async fn have_rights_changed(&mut self, now: Instant) -> Result<bool, Fault> {
        if self.due.rights.is_none_or(|due| due > now) {
            return Ok(false);
        }
        self.due.rights = Some(now + self.buses.settings.rights_interval);
        let rights = Rights::read(&self.admin).await?;
        Ok(!self.rules.agrees_with(&rights) || !deleted_authors::records(&self.rules.bus, &rights).is_empty())
    }

    pub(super) async fn adopt(&mut self, bus: Arc<BusState>) -> Result<(), Fault> {
        let has_authors =
            bus.rules.values().flat_map(|it| &it.entry.versions).any(|it| it.author.is_revocable())
                || bus.sources.values().any(|it| it.author.is_revocable());
        let rights = if has_authors { Some(Rights::read(&self.admin).await?) } else { None };
        if let Some(rights) = &rights {
            Box::pin(deleted_authors::store(&self.store, &bus, rights)).await;
        }
        self.due.rights = has_authors.then(|| Instant::now() + self.buses.settings.rights_interval);
        let is_known = |topic: &str| self.roster.borrow().starts.contains_key(&TopicPartition::new(topic, 0));
        let (new, mut starts) =
            (BTreeMap::from_iter(bus.queues().filter(|(topic, _)| !is_known(topic))), Positions::new());
        if !new.is_empty() {
            new.values().for_each(|route| self.ledger.set_trouble(route, None));
            starts = open(&self.admin, &bus, new, &CommittedOffsets::new(), &mut self.ledger).await?;
        }
        self.roster.send_modify(|roster| {
            roster.bus = bus.clone();
            roster.starts.extend(starts);
        });
        self.rules = RuleSet::new(bus.clone(), rights.as_ref());
        self.ledger.letter_topics = Some(LetterTopics::new(&self.buses.settings.account, &self.rules));
        self.note_revoked();
        self.ledger.prune(&bus);
        self.ticks.adopt(&bus, &self.ledger.status);
        self.replays.adopt(&self.admin, &bus, &mut self.ledger).await
    }

    fn note_revoked(&mut self) {
        for rule in self.rules.bus.present_rules() {
            let (route, reason) = (Route::new(&rule.name, ""), self.rules.revoked(&rule.name));
            if self.ledger.status.tally(&route).trouble.map(|it| it.error).as_ref() != reason {
                let (since_ms, revision) = (Clock::System.now_ms(), rule.entry.revision.clone());
                let trouble = |error| Trouble { kind: TroubleKind::Revoked, error, since_ms, revision };
                self.ledger.set_trouble(&route, reason.cloned().map(trouble));
            }
        }
    }

    async fn check_topics(&mut self) -> Result<(), Fault> {
        let known = self.ledger.identities();
        let present = topics::identities(&self.admin, &Vec::from_iter(known.keys().cloned())).await?;
        match known.into_iter().find(|(name, identity)| present.get(name) != Some(identity)) {
            Some((name, _)) => {
                Err(Fault::temporary(format!("{name} was deleted, replaced or given more partitions")))
            }
            None => Ok(()),
        }
    }

    /// Retries that were deleted are counted as lost, and never return.
    async fn recount_retries(&mut self) -> Result<(), Fault> {
        let routes = self.ledger.routes(&|_, tally| tally.retrying > 0);
        if !routes.is_empty()
            && self.ledger.own.is_empty()
            && self
                .ledger
                .has_read(&topics::extent(&self.admin, &names::retries(&self.rules.bus.name)).await?)
        {
            routes.iter().for_each(|route| self.ledger.tally(route).retrying = 0);
        }
        Ok(())
    }

    async fn delete_drained_queues(&mut self) -> Result<(), Fault> {
        let bus = self.rules.bus.clone();
        let used = BTreeSet::from_iter(bus.queues().map(|(topic, _)| topic));
        let mut unused = Vec::from_iter(self.ledger.identities().into_keys());
        unused.retain(|topic| names::is_queue(&bus.name, topic) && !used.contains(&**topic));
        if unused.is_empty() {
            return Ok(());
        }
        self.commit().await?;
        let extents = topics::extents(&self.admin, &unused).await?;
        unused.retain(|topic| extents.get(topic).is_some_and(|extent| self.ledger.has_read(extent)));
        if unused.is_empty() {
            return Ok(());
        }
        unused.iter().for_each(|topic| self.ledger.end(topic));
        self.roster.send_modify(|roster| {
            roster.starts.retain(|it, _| unused.iter().all(|topic| **topic != *it.topic))
        });
        for error in self.admin.delete_topics(&unused).await?.into_values().filter_map(Result::err) {
            tracing::warn!(%error, "the empty queue of a removed target cannot be deleted");
        }
        Ok(())
    }
}
