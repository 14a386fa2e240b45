//! Makes the outline of a topology. Nothing in it depends on the numbers of nodes, which each added operator shifts.

use std::collections::BTreeMap;

use types::TopicName;

use super::{Facts, Kind, Outline};
use crate::graph::{Graph, InternalTopic, NodeId, OffsetReset, StoreId, Subtopology};
use crate::topology::Topology;

impl Topology {
    /// What the state and the offsets of the application depend on. [`Outline`] has an example.
    pub fn outline(&self) -> Outline {
        let mut outline = Outline(BTreeMap::new());
        outline.part(Kind::Application, &self.description.application);
        for subtopology in &self.description.subtopologies {
            let id = subtopology.id;
            let nodes = self.graph.nodes_of(id);
            nodes.iter().for_each(|node| outline.add_topic(&self.graph, subtopology, *node));
            for store in self.graph.stores_of(&nodes) {
                outline.add_store(&self.graph, Kind::Store, store).set("subtopology", &id.to_string());
            }
            let operators = subtopology.nodes.iter().filter_map(|node| node.name.split('#').next());
            outline
                .part(Kind::Subtopology, &id.to_string())
                .set("operators", &Vec::from_iter(operators).join(" "))
                .set_topics("repartitions", subtopology.repartition_sinks.clone());
        }
        for global in &self.graph.globals {
            outline.add_store(&self.graph, Kind::GlobalStore, global.store);
        }
        outline
    }
}

impl Outline {
    fn part(&mut self, kind: Kind, name: &str) -> Part<'_> {
        Part(self.0.entry((kind, name.to_owned())).or_default())
    }

    fn add_topic(&mut self, graph: &Graph, subtopology: &Subtopology, node: NodeId) {
        let node = &graph.nodes[node];
        if let Some(topic) =
            node.sink_topic.as_ref().filter(|topic| !subtopology.repartition_sinks.contains(topic))
        {
            self.part(Kind::Output, topic);
        }
        let Some(source) = &node.source else { return };
        let part = match &source.repartition {
            Some(topic) => self.part(Kind::Repartition, &source.name).set_internal(topic),
            None => self.part(Kind::Input, &source.name).set("reset", &reset(source.offset_reset)),
        };
        let groups =
            subtopology.declared_copartition_groups.iter().filter(|group| group.contains(&source.name));
        part.set("subtopology", &node.subtopology.to_string())
            .set_topics("copartitioned", groups.flatten().cloned().collect())
            .set_types(node.source_types);
    }

    fn add_store(&mut self, graph: &Graph, kind: Kind, id: StoreId) -> Part<'_> {
        let store = &graph.stores[id.0];
        let writer = graph.nodes.iter().position(|node| node.stores.contains(&id));
        let sources = graph.sources_above(writer.as_slice()).into_iter();
        let part = self
            .part(kind, &store.description.name)
            .set("kind", store.description.layout.kind())
            .set("windows", &store.windows)
            .set_types(store.types)
            .set_topics(
                "from",
                sources.filter_map(|node| Some(graph.nodes[node].source.as_ref()?.name.clone())).collect(),
            );
        match &store.description.changelog {
            Some(topic) => part.set("changelog", &topic.name).set_internal(topic),
            None => part,
        }
    }
}

struct Part<'a>(&'a mut Facts);

impl Part<'_> {
    /// An empty value is left out.
    fn set(self, fact: &str, value: &str) -> Self {
        let words = Vec::from_iter(value.split_whitespace());
        if !words.is_empty() {
            self.0.insert(fact.replace(char::is_whitespace, "_"), words.join(" "));
        }
        self
    }

    fn set_topics(self, fact: &str, mut topics: Vec<TopicName>) -> Self {
        topics.sort();
        topics.dedup();
        self.set(fact, &topics.join(" "))
    }

    fn set_types(self, [key, value]: [&str; 2]) -> Self {
        self.set("key", &without_paths(key)).set("value", &without_paths(value))
    }

    fn set_internal(self, topic: &InternalTopic) -> Self {
        let part =
            self.set("partitions", &topic.partitions.map(|count| count.to_string()).unwrap_or_default());
        topic.configs.iter().fold(part, |part, (key, value)| part.set(&format!("topic.{key}"), value))
    }
}

fn reset(reset: Option<OffsetReset>) -> String {
    match reset {
        None => String::new(),
        Some(OffsetReset::Earliest) => "earliest".into(),
        Some(OffsetReset::Latest) => "latest".into(),
        Some(OffsetReset::ByDuration(age)) => format!("{} ms ago", age.as_millis()),
        Some(OffsetReset::Fail) => "fail".into(),
    }
}

/// Paths differ between compilers, and moving a type to another module changes no bytes.
fn without_paths(name: &str) -> String {
    let paths = name.split_inclusive(|letter: char| !letter.is_alphanumeric() && !"_:".contains(letter));
    paths.filter_map(|path| path.rsplit("::").next()).collect()
}
