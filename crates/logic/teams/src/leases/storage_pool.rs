//! The free storage of a team, as the controller divides it among brokers.

use std::collections::BTreeMap;

use protocol::private_messages::lease_limits_request::TeamReport;
use types::{NodeId, Uuid};

use super::{bounded, sum};

#[derive(Clone, Debug, Default)]
pub(super) struct StoragePool {
    /// By partition, so that nothing is missed or counted twice while leaders change.
    sizes: BTreeMap<(Uuid, i32), i64>,
    holdings: BTreeMap<NodeId, Holding>,
}

#[derive(Clone, Copy, Debug)]
struct Holding {
    allowance: i64,
    wanted: i64,
    has_written: bool,
}

impl StoragePool {
    /// Forgets what brokers hold. The sizes stay, because nobody reports those of partitions without a leader.
    pub(super) fn forget_holdings(&mut self) {
        self.holdings.clear();
    }

    /// Forgets the topics that are deleted or have another owner.
    pub(super) fn retain(&mut self, is_owned: impl Fn(Uuid) -> bool) {
        self.sizes.retain(|(topic, _), _| is_owned(*topic));
    }

    pub(super) fn note_sizes(&mut self, report: &TeamReport) {
        self.sizes.extend(report.sizes.iter().map(|it| ((it.topic_id, it.partition), bounded(it.bytes))));
    }

    /// Returns the broker's new allowance, and the bytes that the team stores. `brokers` is the number of unfenced brokers.
    pub(super) fn lease(
        &mut self,
        (broker, report): (NodeId, &TeamReport),
        limit: i64,
        brokers: usize,
    ) -> (i64, i64) {
        let (held, stored) = (bounded(report.allowance), sum(self.sizes.values().copied()));
        let holding = Holding {
            allowance: held,
            wanted: bounded(report.wanted_bytes),
            has_written: report.has_written,
        };
        self.holdings.insert(broker, holding);
        let room = (limit - stored).max(0);
        if self.holdings.len() < brokers {
            return (held.min(room), stored);
        }
        let of_others =
            sum(self.holdings.iter().filter(|(id, _)| **id != broker).map(|(_, it)| it.allowance));
        let allowance = self.fair_part(broker, room).min((room - of_others).max(held));
        self.holdings.insert(broker, Holding { allowance: allowance.max(held), ..holding });
        (allowance, stored)
    }

    /// Equal parts, until a batch waits. Then only the brokers that write get any, and at last only the one with the smallest batch.
    fn fair_part(&self, broker: NodeId, room: i64) -> i64 {
        let waiting = self.holdings.iter().filter(|(_, it)| (1..=room).contains(&it.wanted));
        let Some((wanted, first)) = waiting.map(|(id, it)| (it.wanted, *id)).min() else {
            return room / self.holdings.len() as i64;
        };
        let writes = |it: &Holding| it.has_written || it.wanted > 0;
        let part = room / self.holdings.values().filter(|it| writes(it)).count() as i64;
        match part >= wanted {
            true if writes(&self.holdings[&broker]) => part,
            false if broker == first => room,
            _ => 0,
        }
    }
}
