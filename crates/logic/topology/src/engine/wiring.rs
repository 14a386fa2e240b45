//! How the nodes of a graph become the operators of a task. Types are checked once here, and not for each record.

use std::any::Any;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use super::timers::Timer;
use super::{Context, NO_TIME, Shared};
use crate::codec::CodecError;
use crate::error::Flow;
use crate::graph::{Graph, NodeId};
use crate::record::RawRecord;

/// The entrance of an operator.
pub(crate) type Handler<K, V> = Rc<dyn Fn(&mut Context<'_>, K, V) -> Flow>;

/// Makes the entrance of a node for a task: usually a [`Handler`], and an `Rc<dyn Source>` for a source.
pub(crate) type Factory = Arc<dyn Fn(&mut Wiring<'_>) -> Box<dyn Any> + Send + Sync>;

/// Clones a record for another child.
pub(crate) type Fork<K, V> = fn(&K, &V) -> (K, V);

/// A row that is refused in `handle` ends only the work of this operator.
pub(crate) fn handler<K, V>(handle: impl Fn(&mut Context<'_>, K, V) -> Flow + 'static) -> Handler<K, V> {
    Rc::new(move |cx, key, value| handle(cx, key, value).or_else(|_| cx.alive()))
}

/// The node that reads a topic. It has two steps, because a record's time decides when it is processed.
pub(crate) trait Source {
    /// Decodes and keeps a record, and returns its time.
    fn decode(&self, record: &mut RawRecord<'_>, partition_time: i64) -> Result<i64, CodecError>;

    /// Forwards the record that was decoded last.
    fn forward(&self, cx: &mut Context<'_>) -> Flow;

    /// A source with the same children, for one topic of a pattern. Sources that several streams share have none.
    fn for_topic(&self, _: &types::TopicName) -> Option<Rc<dyn Source>> {
        None
    }
}

/// The events of a task other than records. They come between records, to parents before their children.
pub(crate) trait Hooks {
    /// The stores and the times are restored, and no record has been processed.
    fn start(&self, _cx: &mut Context<'_>) -> Flow {
        Ok(())
    }

    /// A timer of this node is due. The time is that of the context.
    fn punctuate(&self, _cx: &mut Context<'_>, _timer: Timer) -> Flow {
        Ok(())
    }

    /// `Task::process` begins. The operator can forward results that have arrived from outside.
    fn poll(&self, _cx: &mut Context<'_>) -> Flow {
        Ok(())
    }

    /// The next record will move the stream time to the time of the context.
    fn before_later_record(&self, _cx: &mut Context<'_>) -> Flow {
        Ok(())
    }

    /// The inputs are quiet, and `advance_when_idle` moves the operator's own time to at least the time of the context.
    fn advance(&self, _cx: &mut Context<'_>) -> Flow {
        Ok(())
    }

    /// Whether the task must take no more input for now.
    fn is_full(&self) -> bool {
        false
    }

    /// Whether results from outside are still to come, for which a bounded run waits.
    fn is_pending(&self) -> bool {
        false
    }

    /// The number of calls that wait for an answer.
    fn open_calls(&self) -> usize {
        0
    }

    /// When `poll` has work even without a wake, by the wall clock.
    fn deadline_ms(&self) -> Option<i64> {
        None
    }

    /// The caches are flushed, and the operator can write what it has kept in memory.
    fn before_commit(&self, _cx: &mut Context<'_>) -> Flow {
        Ok(())
    }

    /// The task ends.
    fn close(&self) {}
}

/// The children of a node.
pub(crate) struct Next<K, V> {
    pub children: Vec<Handler<K, V>>,
    pub fork: Option<Fork<K, V>>,
}

impl<K, V> Next<K, V> {
    /// Passes a record through each child and all below it, one child after the other.
    #[inline]
    pub fn forward(&self, cx: &mut Context<'_>, key: K, value: V) -> Flow {
        let Some((last, others)) = self.children.split_last() else { return Ok(()) };
        for child in others {
            let (key, value) = self.fork.expect("only a clone of a stream adds a second child")(&key, &value);
            child(cx, key, value)?;
        }
        last(cx, key, value)
    }
}

/// The operators' own times, which are committed in the metadata of the offsets.
#[derive(Default)]
pub(crate) struct Times(BTreeMap<String, Rc<Cell<i64>>>);

impl Times {
    /// The time with this name. It has its committed value, or `NO_TIME`, when the task starts. It must never decrease.
    pub fn cell(&mut self, name: &str) -> Rc<Cell<i64>> {
        self.0.entry(name.to_owned()).or_insert_with(|| Rc::new(Cell::new(NO_TIME))).clone()
    }

    pub fn contains(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    pub fn values(&self) -> Vec<(String, i64)> {
        self.0
            .iter()
            .map(|(name, time)| (name.clone(), time.get()))
            .filter(|(_, time)| *time != NO_TIME)
            .collect()
    }
}

/// A task under construction. Children are made before their parents.
pub(crate) struct Wiring<'a> {
    pub graph: &'a Graph,
    pub task: &'a mut Shared,
    /// The node that is being made.
    pub node: NodeId,
    pub times: Times,
    pub hooks: Vec<(NodeId, Rc<dyn Hooks>)>,
    entrances: BTreeMap<NodeId, Box<dyn Any>>,
}

impl<'a> Wiring<'a> {
    pub fn new(graph: &'a Graph, task: &'a mut Shared, factories: &[Factory], nodes: &[NodeId]) -> Self {
        let mut wiring = Self {
            graph,
            task,
            node: 0,
            times: Times::default(),
            hooks: Vec::new(),
            entrances: BTreeMap::new(),
        };
        for node in nodes.iter().rev() {
            wiring.node = *node;
            let entrance = factories[*node](&mut wiring);
            wiring.entrances.insert(*node, entrance);
        }
        wiring
    }

    /// What the factory of a later node has returned.
    pub fn entrance<T: Clone + 'static>(&self, node: NodeId) -> T {
        self.entrances[&node].downcast_ref::<T>().expect("a child takes what its parent emits").clone()
    }

    /// The entrances of this node's children.
    pub fn children<T: Clone + 'static>(&self) -> Vec<T> {
        self.graph.nodes[self.node].children.iter().map(|child| self.entrance(*child)).collect()
    }

    pub fn next<K: 'static, V: 'static>(&self) -> Next<K, V> {
        let fork = self.graph.nodes[self.node].fork.as_ref().and_then(|fork| fork.downcast_ref().copied());
        let mut children = self.children::<Handler<K, V>>();
        if self.task.skips_panics {
            for child in &mut children {
                let inner = child.clone();
                *child = Rc::new(move |cx, key, value| cx.contain(|cx| inner(cx, key, value)));
            }
        }
        Next { children, fork }
    }

    /// Subscribes this node to the events of the task.
    pub fn hook(&mut self, hooks: Rc<dyn Hooks>) {
        self.hooks.insert(0, (self.node, hooks));
    }
}
