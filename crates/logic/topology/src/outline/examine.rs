//! Whether a topology can read a record of another application, and would have written the same.

use std::sync::Arc;

use types::TopicPartition;

use super::finding::{Finding, FindingKind};
use crate::codec::{AnyCodec, CodecError, Formats, Part, Place};
use crate::engine::partition_of;
use crate::graph::{Graph, StoreId, StoreNode};
use crate::record::RawRecord;
use crate::state::MemoryKeyspace;
use crate::topology::Topology;

/// How much of a key or a value a finding shows.
const SHOWN_BYTES: usize = 60;

type Verdict<T = ()> = Result<T, (FindingKind, String)>;

struct Sample<'a> {
    at: &'a TopicPartition,
    partitions: i32,
    record: &'a RawRecord<'a>,
}

/// The first finding about a record in a topic with so many partitions. It runs codecs and partitioners, but no operators.
pub fn examine(
    topology: &Topology,
    at: &TopicPartition,
    partitions: i32,
    record: &RawRecord<'_>,
) -> Option<Finding> {
    let (graph, sample) = (&*topology.graph, Sample { at, partitions, record });
    let verdict =
        sample.as_input(graph).and_then(|()| sample.as_output(graph)).and_then(|()| sample.as_state(graph));
    verdict.err().map(|(kind, detail)| Finding::new(kind, &at.topic, detail))
}

impl Sample<'_> {
    fn as_input(&self, graph: &Graph) -> Verdict {
        let Some(first) = graph.reader_of(&self.at.topic) else { return Ok(()) };
        let readers = std::iter::once(first).chain(first.rereaders.iter().map(|node| &graph.nodes[*node]));
        readers.flat_map(|node| &node.formats).try_for_each(|formats| self.decodes(formats))
    }

    /// Any of the sinks of the topic may have written the record.
    fn as_output(&self, graph: &Graph) -> Verdict {
        let written = |formats: &Formats| {
            self.decodes(formats)?;
            self.stays(&*formats.key, Part::Key, self.record.key)?;
            match (&formats.partitioner, self.record.key) {
                (Some(choose), _) => {
                    self.is_in(&choose(self.record.clone(), self.partitions).map_err(unchecked)?)?
                }
                (None, Some(key)) => self.has_partition_of(formats.key.inner_key(key))?,
                (None, None) => {}
            }
            self.stays(&*formats.value, Part::Value, self.record.value)
        };
        sinks(graph, &self.at.topic).map(written).min().unwrap_or(Ok(()))
    }

    fn as_state(&self, graph: &Graph) -> Verdict {
        let logs =
            |store: &StoreNode| store.topic.topic == self.at.topic && store.description.source.is_none();
        let Some(id) = graph.stores.iter().position(logs) else {
            return Ok(());
        };
        let store = &graph.stores[id];
        let restored = store.description.restorer(Arc::new(MemoryKeyspace::default())).apply(self.record);
        restored
            .map_err(|error| (FindingKind::Undecodable, format!("the store rejects the record: {error}")))?;
        let parts = self.record.key.and_then(|key| store.description.layout.parts(key, self.record.value));
        let Some((key, value)) = parts else { return Ok(()) };
        // The codecs of a store see no headers.
        let bare = Sample { record: &RawRecord::new(Some(key), value, 0), ..*self };
        bare.reads(&*store.formats.key, Part::Key, Some(key))?;
        value.map_or(Ok(()), |_| bare.reads(&*store.formats.value, Part::Value, value))?;
        bare.stays(&*store.formats.key, Part::Key, Some(key))?;
        if is_partitioned_by_hash(graph, StoreId(id)) {
            bare.has_partition_of(store.formats.key.inner_key(key))?;
        }
        bare.stays(&*store.formats.value, Part::Value, value)
    }

    fn decodes(&self, formats: &Formats) -> Verdict {
        self.reads(&*formats.key, Part::Key, self.record.key)?;
        self.reads(&*formats.value, Part::Value, self.record.value)
    }

    fn reads(&self, codec: &dyn AnyCodec, part: Part, bytes: Option<&[u8]>) -> Verdict {
        let mut headers = self.record.headers.clone();
        codec.check(bytes, &Place::new(&self.at.topic, part, &mut headers)).map_err(|error| match error {
            CodecError::Invalid(cause) => {
                let bytes = bytes.map_or("null".into(), |bytes| shown(bytes, 0));
                (FindingKind::Undecodable, format!("the {} {bytes} cannot be decoded: {cause}", part.name()))
            }
            other => unchecked(other),
        })
    }

    /// Whether bytes that can be decoded are encoded as they were.
    fn stays(&self, codec: &dyn AnyCodec, part: Part, bytes: Option<&[u8]>) -> Verdict {
        let Some(old) = bytes else { return Ok(()) };
        let kind = if part == Part::Key { FindingKind::UnequalKey } else { FindingKind::UnequalValue };
        let (name, mut headers) = (part.name(), self.record.headers.clone());
        let mut place = Place { is_trial: true, ..Place::new(&self.at.topic, part, &mut headers) };
        let new = codec.rewrite(old, &mut place).map_err(|error| match error {
            CodecError::Invalid(cause) => (kind, format!("the {name} cannot be written as it was: {cause}")),
            other => unchecked(other),
        })?;
        // A window may be followed by a sequence number, which is no part of the decoded key.
        if old == new
            || (part == Part::Key && old.len() == new.len() && codec.inner_key(old) == codec.inner_key(&new))
        {
            return Ok(());
        }
        let from =
            old.iter().zip(&new).take_while(|(old, new)| old == new).count().saturating_sub(SHOWN_BYTES / 2);
        Err((kind, format!("the {name} {} would be written as {}", shown(old, from), shown(&new, from))))
    }

    fn has_partition_of(&self, key: &[u8]) -> Verdict {
        self.is_in(&[partition_of(key, self.partitions).0])
    }

    fn is_in(&self, chosen: &[i32]) -> Verdict {
        let place = match chosen {
            _ if chosen.contains(&self.at.partition.0) => return Ok(()),
            [one] => format!("partition {one}"),
            several => format!("the partitions {several:?}"),
        };
        let key = self.record.key.map_or("null".into(), |key| shown(key, 0));
        Err((FindingKind::WrongPartition, format!("the key {key} would go to {place}")))
    }
}

fn sinks<'a>(graph: &'a Graph, topic: &'a str) -> impl Iterator<Item = &'a Formats> {
    graph
        .nodes
        .iter()
        .filter(move |node| node.sink_topic.as_deref() == Some(topic))
        .flat_map(|node| &node.formats)
}

/// Whether the keys of a store come through repartition topics with the default partitioner. Those topics are purged, so often
/// only the changelog shows how they were partitioned. Processors and foreign-key joins store other keys than they get.
fn is_partitioned_by_hash(graph: &Graph, store: StoreId) -> bool {
    let Some(writer) = graph.nodes.iter().position(|node| node.stores.contains(&store)) else { return false };
    let mut sources = graph.sources_above(&[writer]).into_iter().flat_map(|node| &graph.nodes[node].source);
    !["process", "foreign-key"].iter().any(|kind| graph.nodes[writer].name.starts_with(kind))
        && sources.all(|source| {
            source.repartition.is_some() && sinks(graph, &source.name).all(|sink| sink.partitioner.is_none())
        })
}

fn unchecked(error: CodecError) -> (FindingKind, String) {
    (FindingKind::Unchecked, error.to_string())
}

fn shown(bytes: &[u8], from: usize) -> String {
    let to = bytes.len().min(from + SHOWN_BYTES);
    let dots = |is_cut| if is_cut { "…" } else { "" };
    let text = bytes[from..to].escape_ascii().to_string().replace("\\\"", "\"");
    format!("`{}{text}{}`", dots(from > 0), dots(to < bytes.len()))
}
