//! The regular work of the active server.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use amqp_model::{Position, Server};
use client::admin::OffsetToCommit;
use client::{AutoCreate, ErrorCode, Offset, PartitionIndex, TopicName, TopicPartition};
use connector::Fault;
use tokio::time::{Instant, sleep, timeout};

use crate::hub::Hub;
use crate::topics::Topics;

const ROUND_TIME: Duration = Duration::from_secs(2);
/// Brokers forget the offsets of a group without members after a week.
const GROUP_RENEWAL_TIME: Duration = Duration::from_secs(3600);

pub(crate) fn tick_time(hub: &Hub) -> Duration {
    Duration::from_millis(if hub.look(Server::has_clients) { 50 } else { 1000 })
}

pub(crate) async fn tick(hub: Arc<Hub>) -> Fault {
    loop {
        _ = timeout(tick_time(&hub), hub.busy.notified()).await;
        hub.with(Server::tick);
    }
}

pub(crate) async fn open_wanted(hub: Arc<Hub>, topics: Arc<Topics>) -> Fault {
    loop {
        sleep(tick_time(&hub)).await;
        for opening in hub.with(Server::take_openings) {
            match topics.open(&opening, None).await {
                Ok(facts) => hub.with(|server| server.learn(&opening.name, facts)),
                Err(error) => {
                    hub.with(|server| {
                        server
                            .notice_once(format!("messages wait for the topic of {}: {error}", opening.name))
                    });
                    sleep(ROUND_TIME).await;
                }
            }
        }
    }
}

pub(crate) struct Keeper {
    hub: Arc<Hub>,
    topics: Arc<Topics>,
    /// Topics that were missing in the last round. One broker alone may only be behind.
    missing: BTreeSet<TopicName>,
    /// The offsets of groups, and when they were committed.
    shown: BTreeMap<String, (Vec<i64>, Instant)>,
}

impl Keeper {
    pub(crate) fn new(hub: Arc<Hub>, topics: Arc<Topics>) -> Self {
        Self { hub, topics, missing: BTreeSet::new(), shown: BTreeMap::new() }
    }

    pub(crate) async fn run(mut self) -> Fault {
        loop {
            sleep(ROUND_TIME).await;
            self.look_at_topics().await;
            self.show_positions().await;
        }
    }

    /// Learns of records of Kafka's producers, of deletions, and of further partitions.
    pub(crate) async fn look_at_topics(&mut self) {
        let (positions, client) = (self.hub.look(Server::positions), self.topics.admin.client());
        let names = Vec::from_iter(positions.iter().map(|it| TopicName::from(&*it.topic)));
        if names.is_empty() {
            return;
        }
        let Ok(unknown) = client.refresh_topics(&names, AutoCreate::Forbidden).await else { return };
        let missing = unknown
            .into_iter()
            .filter(|it| it.1 == ErrorCode::UnknownTopicOrPartition)
            .map(|it| it.0)
            .collect();
        let missed = std::mem::replace(&mut self.missing, missing);
        let (mut destinations, mut known) = (Vec::new(), Vec::new());
        for (position, name) in positions.iter().zip(&names) {
            match client.known_topic(name) {
                _ if self.missing.contains(name) && missed.contains(name) => {
                    self.hub.with(|server| server.miss_topic(name));
                }
                Some(topic) if !self.missing.contains(name) => {
                    destinations.push(&position.name);
                    known.push(topic);
                }
                _ => {}
            }
        }
        let facts = self.topics.facts(&known, true).await;
        let answered = destinations.into_iter().zip(facts).filter(|(_, (_, is_complete))| *is_complete);
        self.hub.with(|server| answered.for_each(|(name, (facts, _))| server.refresh(name, facts)));
    }

    /// Commits the first open offsets as those of consumer groups, so that all tools for lag see them. The server never reads these.
    async fn show_positions(&mut self) {
        let (admin, prefix) = (&self.topics.admin, &self.topics.settings.member.group_id);
        let mut gone = std::mem::take(&mut self.shown);
        for Position { topic, groups, .. } in self.hub.look(Server::positions) {
            for (group, offsets) in groups {
                let group = format!("{prefix}.{group}");
                let is_current = |(shown, at): &(Vec<i64>, Instant)| {
                    *shown == offsets && at.elapsed() < GROUP_RENEWAL_TIME
                };
                if let Some(shown) = gone.remove(&group).filter(is_current) {
                    self.shown.insert(group, shown);
                    continue;
                }
                let one = |(at, offset): (i32, &i64)| {
                    let committed = OffsetToCommit {
                        offset: Offset(*offset),
                        leader_epoch: None,
                        metadata: String::new(),
                    };
                    (TopicPartition::new(&*topic, PartitionIndex(at)), committed)
                };
                if offsets.is_empty() || self.missing.contains(&*topic) {
                    continue;
                }
                let asked = BTreeMap::from_iter((0..).zip(&offsets).map(one));
                match admin
                    .alter_group_offsets(&group, &asked)
                    .await
                    .and_then(|it| it.into_values().collect())
                {
                    Ok(()) => _ = self.shown.insert(group, (offsets, Instant::now())),
                    Err(error) => self.hub.with(|server| {
                        server.notice_once(format!("the group {group} cannot show its lag: {error}"))
                    }),
                }
            }
        }
        if !gone.is_empty() {
            drop(admin.delete_groups(&Vec::from_iter(gone.into_keys())).await);
        }
    }
}
