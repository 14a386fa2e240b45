//! Builds the reports for `milena why` and the metrics: which records of the loaded share partitions are in flight, and why deliveries
//! wait.

use std::sync::Arc;

use types::TopicPartition;
use waits::{Explanation, FlightState, QueueReport, QueueWait, RecordsInFlight};

use crate::share_groups::ShareGroups;

/// The maximum number of offset ranges that a report lists. The limit is divided among the partitions and rounded up, so a report may list
/// up to one extra range for each partition.
const LISTED_MAX: usize = 5_000;

/// The reason that a report gives if dead letters are rejected although the settings look right. The report does not quote the actual error,
/// which may name a topic that the client must not see.
const REFUSED: &str = "the last letters were refused; the log of the partition's leader says why";

/// A snapshot of a share partition's records in flight, with the reasons why deliveries wait.
#[derive(Debug)]
pub(crate) struct Deliveries {
    pub(crate) partition: TopicPartition,
    /// How many records are in each of three states, in this order: locked, released for another delivery, and waiting for a dead letter.
    pub(crate) records: [i64; 3],
    /// The offset ranges of this partition's records in flight. The list may be cut short, because a report's limit on ranges is divided
    /// equally among the partitions.
    listed: Vec<RecordsInFlight>,
    pub(crate) waits: Vec<QueueWait>,
}

impl ShareGroups {
    /// Builds a report on a group's share partitions, for the partitions that this broker leads. The report covers only the topics that the
    /// client may see (`may_see`). While the group has no share partition in memory, only a fault of its settings is reported.
    pub fn why(&self, group_id: &str, may_see: impl Fn(&str) -> bool) -> QueueReport {
        let mut report = QueueReport::default();
        if !self.registry().share_partitions.contains_key(group_id) {
            let fault = self.why_no_letters(group_id, &self.parts.groups.config(group_id));
            report
                .waits
                .extend(fault.map(|reason| Explanation::from(&QueueWait::LettersAreRejected { reason })));
            return report;
        }
        let mut waits = Vec::new();
        for it in self.deliveries(group_id, LISTED_MAX).filter(|it| may_see(&it.partition.topic)) {
            let listed: i64 =
                it.listed.iter().map(|records| records.offsets.end - records.offsets.start).sum();
            report.unlisted_records += it.records.iter().sum::<i64>() - listed;
            report.in_flight.extend(it.listed);
            waits.extend(it.waits.iter().map(|wait| (it.partition.clone(), Explanation::from(wait))));
        }
        QueueReport { waits: Explanation::together(waits), ..report }
    }

    /// The groups with share partitions in memory.
    pub(crate) fn served_groups(&self) -> Vec<Arc<str>> {
        self.registry().share_partitions.keys().cloned().collect()
    }

    /// A snapshot of each share partition of a group. `listed_max` limits the number of listed offset ranges. Each partition gets an equal
    /// part of the limit, rounded up.
    pub(crate) fn deliveries(&self, group_id: &str, listed_max: usize) -> impl Iterator<Item = Deliveries> {
        let all: Vec<_> = self
            .registry()
            .share_partitions
            .get(group_id)
            .into_iter()
            .flat_map(|it| it.values().cloned())
            .collect();
        let listed_max = listed_max.div_ceil(all.len().max(1));
        let config = self.parts.groups.config(group_id);
        let now_ms = self.parts.ports.uptime_ms();
        let limits = self.limits_of(&config);
        let (fault, topic) = (self.why_no_letters(group_id, &config), config.dead_letter_topic(group_id));
        all.into_iter().filter(|share_partition| self.is_current(share_partition)).filter_map(
            move |share_partition| {
                let source = self.parts.leaders.partitions.get(&share_partition.key.partition)?;
                let partition = source.name().clone();
                let end = source.log().high_watermark();
                let is_refused = share_partition.refusing_topic.lock().as_ref() == Some(&topic);
                let rejected = fault
                    .or(is_refused.then_some(REFUSED))
                    .map(|reason| QueueWait::LettersAreRejected { reason });
                let mut seen = Deliveries {
                    partition,
                    records: [0; 3],
                    listed: Vec::new(),
                    waits: Vec::from_iter(rejected),
                };
                let Some(state) = &*share_partition.state() else {
                    seen.waits.push(QueueWait::ShareCoordinator);
                    return Some(seen);
                };
                seen.waits.extend(state.waits(&limits, end, now_ms));
                for (offsets, delivery_count, state) in state.in_flight(now_ms) {
                    let [locked, released, given_up] = &mut seen.records;
                    let count = match state {
                        FlightState::Locked { .. } => locked,
                        FlightState::Released => released,
                        FlightState::GivenUp => given_up,
                    };
                    *count += offsets.end - offsets.start;
                    if seen.listed.len() < listed_max {
                        seen.listed.push(RecordsInFlight {
                            partition: seen.partition.clone(),
                            offsets,
                            delivery_count,
                            state,
                        });
                    }
                }
                Some(seen)
            },
        )
    }
}
