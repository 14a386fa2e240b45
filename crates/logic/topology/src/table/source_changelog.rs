//! `source_as_changelog`: a table that is restored from the topic that it reads (KIP-295).

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Table;
use crate::codec::{Item, Part, Place, non_null};
use crate::error::Stage;
use crate::graph::{Graph, InternalTopic, Lineage, SourceRows, StoreId};
use crate::record::{Headers, RawRecord};
use crate::store::{Store, TypedStore};
use crate::topic::Topic;

impl<K, V> Store<K, V> {
    /// For [`Builder::table`](crate::Builder::table): writes no changelog, and restores the table from its own topic, up to
    /// the offset at which its task continues. It is Java's `topology.optimization=reuse.ktable.source.topics` (KIP-295).
    ///
    /// - The topic should be compacted, because a restore finds only the rows that it still has. A
    ///   `min.compaction.lag.ms` above the lag of the application keeps the old values that joins and `group_by` need.
    /// - A restore decodes the committed records again. An undecodable one stops it, unless the policy for decoding errors
    ///   skips records.
    /// - It is a mistake if a stream reads the same topic, or if the rows [expire](Table::expire_after).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>(Store::new("prices").source_as_changelog(), "in");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("in", 1, 5)?;
    /// driver.crash()?;
    /// assert_eq!(driver.store("prices")?.get(&1)?, Some(5));
    /// assert_eq!(driver.read::<i32, i32>("app-prices-changelog")?, []);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn source_as_changelog(mut self) -> Self {
        self.options.reuses_source = true;
        self
    }
}

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// Makes the topic that this table reads its changelog.
    #[track_caller]
    pub(super) fn restore_from(&self, topic: Topic<K, Option<V>>) {
        let mut graph = self.plan().graph();
        let Lineage::OnDemand(id) = graph.nodes[self.node()].table.lineage else {
            unreachable!("the table is made from a stream")
        };
        let store: Arc<TypedStore<K, V>> =
            graph.stores[id.0].typed.clone().downcast().expect("the store of a table has its types");
        let name = topic.name.clone();
        let own_topic = graph.stores[id.0].topic.topic.clone();
        graph.stores[id.0].own_topic = Some(own_topic.clone());
        let rows = SourceRows::new(Arc::new(move |record, partition_time, [key_bytes, bytes]| {
            let unread = |error| (Stage::Decoding, error);
            let unwritten = |error| (Stage::Producing, error);
            let (key, value) = topic.decode(record).map_err(unread)?;
            let time = topic.time_of(&key, &value, record.timestamp, partition_time).map_err(unread)?;
            let headers = &mut Headers::default();
            let place =
                &mut Place { own_topic: Some(&own_topic), ..Place::new(&topic.name, Part::Key, headers) };
            let has_key = store.key.write(&key, key_bytes, place).map_err(unwritten)?;
            place.part = Part::Value;
            let has_value = value
                .and_then(non_null)
                .map_or(Ok(false), |row| store.value.write(&row, bytes, place))
                .map_err(unwritten)?;
            Ok(RawRecord::new(has_key.then_some(&key_bytes[..]), has_value.then_some(&bytes[..]), time))
        }));
        replace_changelog(&mut graph, id, name, rows);
    }
}

/// As in Java, the group is told the default settings of a changelog, which do not change an existing topic.
#[track_caller]
fn replace_changelog(graph: &mut Graph, id: StoreId, topic: types::TopicName, rows: SourceRows) {
    let store = graph.stores[id.0].description.clone();
    let defaults = graph.internal_topic(&store.name, store.layout.topic_configs(), BTreeMap::new());
    if store.changelog.is_none_or(|own| own.configs != defaults.configs) {
        graph.mistake(format!(
            "without_changelog and changelog_config have no effect: the changelog is {topic:?}"
        ));
    }
    graph.stores[id.0].topic = graph.destination(&topic);
    let store = &mut graph.stores[id.0].description;
    (store.changelog, store.source) = (Some(InternalTopic { name: topic, ..defaults }), Some(rows));
}
