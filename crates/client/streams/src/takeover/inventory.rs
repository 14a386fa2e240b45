//! Compares the names and sizes of the topics in a cluster with those that a topology needs. It does no IO.

use std::collections::BTreeMap;

use client::admin::GroupListing;
use topology::{Description, Finding, FindingKind, Subtopology};
use types::TopicName;

use crate::rules::bounded::PartitionOffsets;

pub(super) struct Inventory {
    pub application: String,
    /// All topics, with their numbers of partitions.
    pub topics: BTreeMap<TopicName, i32>,
    pub groups: Vec<GroupListing>,
    /// The committed offsets of the application.
    pub offsets: PartitionOffsets,
}

impl Inventory {
    pub fn group(&self) -> Option<&GroupListing> {
        self.groups.iter().find(|it| it.group == self.application)
    }

    pub fn has_offsets(&self, topic: &str) -> bool {
        self.offsets.keys().any(|partition| *partition.topic == *topic)
    }

    /// The repartition topics of the application, by their names: a classic group has no topology that would list them.
    pub fn repartition_topics(&self) -> Vec<TopicName> {
        let is_of_join =
            |name: &str| name.ends_with("-topic") && name.to_lowercase().contains("subscription-");
        let own = self.own_topics().filter(|(_, name)| name.ends_with("-repartition") || is_of_join(name));
        own.map(|(topic, _)| topic.clone()).collect()
    }

    pub fn findings(&self, topology: &Description) -> Vec<Finding> {
        let parts = || topology.subtopologies.iter();
        let mut findings: Vec<_> = parts().flat_map(|part| self.internal_findings(part)).collect();
        let outer = parts()
            .flat_map(|part| &part.sources)
            .filter(|source| source.repartition.is_none() && !source.is_pattern());
        for topic in outer.map(|source| &source.name).chain(topology.global_stores.iter().map(|it| &it.topic))
        {
            if !self.topics.contains_key(topic) {
                findings.push(Finding::new(
                    FindingKind::MissingSource,
                    topic,
                    "the topic does not exist".into(),
                ));
            }
        }
        for (topic, name) in self.own_topics() {
            let mut changelogs = parts().flat_map(|part| &part.stores).flat_map(|store| &store.changelog);
            if let Some(store) = name.strip_suffix("-changelog")
                && changelogs.all(|changelog| changelog.name != *topic)
            {
                let detail = format!("the topology has no store {store:?} with this changelog");
                findings.push(Finding::new(FindingKind::UnreadChangelog, topic, detail));
            }
        }
        findings
    }

    fn internal_findings(&self, part: &Subtopology) -> Vec<Finding> {
        let (mut findings, mut tasks) = (Vec::new(), Some(0));
        for source in &part.sources {
            let declared = source.repartition.as_ref().and_then(|topic| topic.partitions);
            findings.extend(self.count_finding(&source.name, declared));
            // The size of a new repartition topic is for the group to decide.
            let count = declared.or(self.topics.get(&source.name).copied());
            tasks = tasks.zip(count).map(|(most, count)| count.max(most));
        }
        for store in part.stores.iter().filter(|store| store.source.is_none()) {
            let Some(changelog) = &store.changelog else { continue };
            findings.extend(self.count_finding(&changelog.name, tasks));
            if !self.topics.contains_key(&changelog.name) {
                let detail = format!("the changelog of the store {:?} does not exist", store.name);
                findings.push(Finding::new(FindingKind::EmptyStore, &changelog.name, detail));
            }
        }
        findings
    }

    fn count_finding(&self, topic: &str, needed: Option<i32>) -> Option<Finding> {
        let (found, needed) = (*self.topics.get(topic)?, needed?);
        let detail = format!("the topic has {found} partitions, and the topology needs {needed}");
        (found != needed).then(|| Finding::new(FindingKind::PartitionCount, topic, detail))
    }

    /// The topics with the prefix of the application, each also without it. Those of `shop-eu` are not those of `shop`.
    fn own_topics(&self) -> impl Iterator<Item = (&TopicName, &str)> {
        let is_foreign = |topic: &str| {
            let mut longer = self.groups.iter().filter(|it| it.group.len() > self.application.len());
            !self.has_offsets(topic)
                && longer.any(|it| name_in(&it.group, topic).is_some_and(|name| name.contains('-')))
        };
        let prefixed =
            self.topics.keys().filter_map(|topic| Some((topic, name_in(&self.application, topic)?)));
        prefixed.filter(move |(topic, _)| !is_foreign(topic))
    }
}

fn name_in<'a>(application: &str, topic: &'a str) -> Option<&'a str> {
    topic.strip_prefix(application)?.strip_prefix('-')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_topics_of_an_application_with_a_longer_id_are_not_taken_for_own_ones() {
        let own = ["shop-eu-repartition", "shop-j-subscription-response-topic"];
        let others = ["shop-eu-a-repartition", "shop-news-topic", "shopping-a-repartition"];
        let (protocol_type, state, group_type) = Default::default();
        let inventory = Inventory {
            application: "shop".into(),
            topics: own.into_iter().chain(others).map(|name| (name.into(), 1)).collect(),
            groups: vec![GroupListing { group: "shop-eu".into(), protocol_type, state, group_type }],
            offsets: PartitionOffsets::new(),
        };
        assert_eq!(inventory.repartition_topics(), own.map(TopicName::from));
    }
}
