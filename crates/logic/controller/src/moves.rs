//! The records that begin and end the moves of continuous balancing: reassignments, their throttles (KIP-73), and elections.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use balance::{
    Move, THROTTLED_RATES, THROTTLED_REPLICAS, extended_throttle_list, has_own_rates, split_throttle_list,
    throttled_replicas,
};
use metadata::{ConfigResource, ConfigResourceType, MetadataRecord};
use protocol::records::config_record::ConfigRecord;
use types::TopicPartition;

use crate::partitions::elect_leaders::ElectionKind;
use crate::{Controller, Decision};

impl Controller {
    /// Begins the moves that are still possible and safe: the partition still has the replicas of the plan, all of them are in
    /// sync, and the target brokers are active. The moves are throttled to `rate` bytes a second, unless the brokers' default
    /// rates are set already. Returns the number of begun moves.
    pub fn decide_begin_moves(&self, moves: &[Move], rate: u64) -> Decision<usize> {
        let reassignment = |it: &Move| {
            let topic = self.image().topics.by_name(&it.partition.topic)?;
            let now = topic.partition(it.partition.partition)?;
            let is_safe = now.replicas == it.from
                && now.isr.len() == now.replicas.len()
                && !now.is_reassigning()
                && it.to.iter().all(|id| self.is_active(*id))
                && self.check_manual_assignment(&it.to, None).is_ok()
                && self.check_tiered_move(topic, now, &it.to).is_ok();
            is_safe.then(|| self.begin_reassignment(topic, it.partition.partition, now, &it.to)).flatten()
        };
        let (begun, reassignments): (Vec<&Move>, Vec<_>) =
            moves.iter().filter_map(|it| Some((it, reassignment(it)?))).unzip();
        let lists = throttled_replicas(begun.iter().copied());
        let all_brokers = ConfigResource::broker_defaults();
        let mut records = Vec::new();
        if !lists.is_empty() && THROTTLED_RATES.iter().all(|key| self.setting(&all_brokers, key).is_none()) {
            records.extend(THROTTLED_RATES.map(|key| record(&all_brokers, key, Some(rate.to_string()))));
        }
        for (topic, values) in lists {
            let topic = ConfigResource::topic(&*topic);
            for (key, entries) in THROTTLED_REPLICAS.into_iter().zip(values) {
                let before = self.setting(&topic, key).unwrap_or_default();
                let after = extended_throttle_list(before, &entries);
                records.extend((after != before).then(|| record(&topic, key, Some(after))));
            }
        }
        records.extend(reassignments);
        Decision::sequence(records, begun.len())
    }

    /// Elects the preferred leaders of the partitions that have `moved`, and removes the throttles of their topics. If `moved`
    /// is empty, the throttles of all topics are removed. The brokers' default rates are removed if they equal `rate`. A topic's
    /// own list of throttled replicas stays.
    pub fn decide_end_moves(&self, moved: &[TopicPartition], rate: u64) -> Decision<()> {
        let election = |name: &TopicPartition| {
            let topic = self.image().topics.by_name(&name.topic)?;
            self.elect_leader(
                ElectionKind::Preferred,
                topic,
                name.partition,
                &LazyCell::new(|| self.topic_rules(topic)),
            )
            .ok()
        };
        let mut records: Vec<MetadataRecord> = moved.iter().filter_map(election).collect();
        let topics: BTreeSet<&str> = moved.iter().map(|name| &*name.topic).collect();
        let is_meant = |it: &&ConfigResource| {
            it.resource_type == ConfigResourceType::Topic
                && (moved.is_empty() || topics.contains(it.name.as_str()))
        };
        for topic in self.image().configs.iter().map(|(resource, _)| resource).filter(is_meant) {
            for key in THROTTLED_REPLICAS {
                let (own, of_moves) = split_throttle_list(self.setting(topic, key).unwrap_or_default());
                if !of_moves.is_empty() {
                    records.push(record(topic, key, Some(own).filter(|own| !own.is_empty())));
                }
            }
        }
        if has_own_rates(self.image(), rate) {
            records.extend(THROTTLED_RATES.map(|key| record(&ConfigResource::broker_defaults(), key, None)));
        }
        Decision::sequence(records, ())
    }

    fn setting(&self, resource: &ConfigResource, key: &str) -> Option<&str> {
        self.image().configs.of(resource).get(key).map(String::as_str)
    }
}

fn record(resource: &ConfigResource, key: &str, value: Option<String>) -> MetadataRecord {
    let resource_type = resource.resource_type.id();
    let resource_name = resource.name.clone();
    ConfigRecord { resource_type, resource_name, name: key.to_owned(), value, ..Default::default() }.into()
}
