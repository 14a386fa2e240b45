//! A topic that several streams read. The task has one input for it, and each stream decodes the records itself.

use std::cell::Cell;
use std::rc::Rc;

use crate::codec::CodecError;
use crate::engine::{Context, DropReason, NO_TIME, Source, Wiring};
use crate::error::Flow;
use crate::graph::{GLOBAL, Graph, NodeId, OffsetReset};
use crate::record::RawRecord;

/// The first node of one of the streams.
pub(super) trait Reading: Source {
    /// Forwards the record that was decoded last to one child. The children are called in their order.
    fn forward_to(&self, cx: &mut Context<'_>, child: usize) -> Flow;
}

impl Graph {
    /// The node that already reads a topic, unless a global store, a repartition or a restore needs the topic for itself.
    #[track_caller]
    pub(super) fn shareable_source(&mut self, topic: &str, reset: Option<OffsetReset>) -> Option<NodeId> {
        let source = self.source(topic).filter(|source| source.repartition.is_none())?;
        let node = self.nodes.iter().position(|node| node.source.as_ref() == Some(source))?;
        if source.offset_reset != reset {
            self.mistake(format!("the streams of the topic {topic:?} need the same offset_reset"));
        }
        let is_changelog = self
            .stores
            .iter()
            .any(|store| store.description.source.is_some() && *store.topic.topic == *topic);
        (!is_changelog && self.nodes[node].subtopology != GLOBAL).then_some(node)
    }

    pub(super) fn add_rereader(&mut self, source: NodeId, rereader: NodeId) {
        self.nodes[source].rereaders.push(rereader);
        self.nodes[rereader].parents.push(source);
        self.declare_sources(rereader, &[]);
    }
}

/// The entrance of the source that is being made.
pub(super) fn source(first: Rc<dyn Reading>, wiring: &Wiring<'_>) -> Rc<dyn Source> {
    let nodes = &wiring.graph.nodes;
    let others = &nodes[wiring.node].rereaders;
    if others.is_empty() {
        return first;
    }
    let mut turns = Vec::new();
    for (stream, reader) in std::iter::once(&wiring.node).chain(others).enumerate() {
        let children = nodes[*reader].children.iter().enumerate();
        turns.extend(children.map(|(child, node)| Turn { node: *node, stream, child }));
    }
    // As in Java and with clones, each operator gets a record once, in the order in which they were added.
    turns.sort_by_key(|turn| turn.node);
    turns.dedup_by_key(|turn| turn.node);
    let streams = std::iter::once(first).chain(others.iter().map(|node| wiring.entrance(*node)));
    Rc::new(Readers { streams: streams.map(|stream| (stream, Cell::new(NO_TIME))).collect(), turns })
}

struct Readers {
    /// Each has the time that it has given the last record.
    streams: Vec<(Rc<dyn Reading>, Cell<i64>)>,
    turns: Vec<Turn>,
}

/// An operator, with the index of its stream and its index among the children of that stream.
struct Turn {
    node: NodeId,
    stream: usize,
    child: usize,
}

impl Source for Readers {
    fn decode(&self, record: &mut RawRecord<'_>, partition_time: i64) -> Result<i64, CodecError> {
        for (stream, time) in &self.streams {
            time.set(stream.decode(record, partition_time)?);
        }
        Ok(self.streams[0].1.get())
    }

    fn forward(&self, cx: &mut Context<'_>) -> Flow {
        self.turns.iter().try_for_each(|turn| {
            let (stream, time) = &self.streams[turn.stream];
            match (time.get(), turn.child) {
                (time @ 0.., child) => cx.at(time, |cx| stream.forward_to(cx, child)),
                (_, 0) => cx.drop_record(DropReason::NegativeTime),
                _ => Ok(()),
            }
        })
    }
}
