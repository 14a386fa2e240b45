//! A task: the operators and stores of a subtopology for one partition, as a machine without IO.

mod calls;
mod commit;
mod global;
mod heads;
mod idle;
mod input;
mod metadata;
mod patterns;
mod process;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

pub use calls::has_open_calls;
pub(crate) use calls::{LAST_FINISHED, LAST_SAVED};
pub use commit::{Buffered, InputOffset};
pub use global::GlobalTask;
use input::Input;
pub use input::{Batch, Unreadable, Wait};
pub use metadata::Stamp;
pub use process::Progress;
use types::{Offset, TopicPartition};

use crate::engine::{
    Context, Current, DropReason, Hooks, NO_TIME, Output, Shared, Stores, TaskId, TaskSettings, Times, Wiring,
};
use crate::error::{Flow, Stage, TaskError, caught};
use crate::graph::{Graph, NodeId};
use crate::state::Keyspace;
use crate::topology::Topology;

/// Processes the records of one partition of each source of a subtopology. It stays on the thread that has made it.
///
/// 1. Restore the stores, make the task, and [`resume`](Self::resume) each input that has a committed offset. Let it
///    [`read_globals`](Self::read_globals).
/// 2. Repeat [`push`](Self::push), [`set_lag`](Self::set_lag), [`process`](Self::process) and [`punctuate`](Self::punctuate).
/// 3. Call [`prepare_commit`](Self::prepare_commit) and [`send_changelog`](Self::send_changelog), commit in Kafka, and
///    call [`committed`](Self::committed).
///
/// After an error, each call returns that error. After an error or an aborted transaction, close the task and make a new
/// one: the keyspace has only committed state. An argument `input` is an index into [`inputs`](Self::inputs), and
/// `now_ms` is the wall clock in milliseconds since 1970.
pub struct Task {
    graph: Arc<Graph>,
    shared: Shared,
    operators: Operators,
    times: Times,
}

/// The part of a task that calls into the operators, and which they cannot reach.
struct Operators {
    inputs: Vec<Input>,
    /// The inputs whose next record is decoded.
    heads: heads::Heads,
    /// The other inputs that have batches.
    unread: Vec<usize>,
    hooks: Vec<(NodeId, Rc<dyn Hooks>)>,
    is_started: bool,
    /// When the task first had no lag after its last record, by the wall clock.
    idle_since_ms: Option<i64>,
    /// The last time of [`Task::confirm_quiet`].
    quiet_at_ms: Option<i64>,
}

impl Task {
    /// Makes a task without running any code of the application. Returns `None` if the subtopology does not exist.
    pub fn new(
        topology: &Topology,
        id: TaskId,
        keyspace: Arc<dyn Keyspace>,
        settings: TaskSettings,
    ) -> Option<Self> {
        let nodes = topology.graph.nodes_of(id.subtopology);
        (!nodes.is_empty()).then(|| Self::of_nodes(topology, &nodes, id, &keyspace, settings))
    }

    pub(crate) fn of_nodes(
        topology: &Topology,
        nodes: &[NodeId],
        id: TaskId,
        keyspace: &Arc<dyn Keyspace>,
        settings: TaskSettings,
    ) -> Self {
        let graph = topology.graph.clone();
        let stores = Stores::new(&graph, &graph.stores_of(nodes), keyspace);
        let mut shared = Shared { id, settings, stores, stream_time: NO_TIME, ..Shared::default() };
        shared.skips_refused_rows = graph.skips(Stage::Producing);
        shared.skips_panics = graph.skips(Stage::Panic);
        let wiring = Wiring::new(&graph, &mut shared, &topology.factories, nodes);
        let input = |node: &NodeId| {
            let partition =
                TopicPartition::new(graph.nodes[*node].source.as_ref()?.name.clone(), id.partition);
            Some(Input::new(&graph, partition, wiring.entrance(*node)))
        };
        let inputs = nodes.iter().filter_map(input).collect();
        let Wiring { hooks, times, .. } = wiring;
        let operators = Operators {
            inputs,
            heads: heads::Heads::default(),
            unread: Vec::new(),
            hooks,
            is_started: false,
            idle_since_ms: None,
            quiet_at_ms: None,
        };
        Self { graph, shared, operators, times }
    }

    /// The subtopology and the partition.
    pub fn id(&self) -> TaskId {
        self.shared.id
    }

    /// The partition of each input: one for each source of the subtopology, and then those of [`Self::input_for`].
    pub fn inputs(&self) -> impl Iterator<Item = &TopicPartition> {
        self.operators.inputs.iter().map(|input| &input.partition)
    }

    /// Queues records after those that the input already has.
    pub fn push(&mut self, input: usize, batch: Box<dyn Batch>) {
        if self.operators.inputs[input].is_empty() {
            self.operators.unread.push(input);
        }
        self.operators.inputs[input].push(batch);
    }

    /// Tells how many readable offsets follow the pushed batches. At first, the lag is unknown.
    pub fn set_lag(&mut self, input: usize, lag: Option<i64>) {
        self.operators.inputs[input].lag = lag;
        // An outage is no quiet time: producers have yet to send what they hold.
        self.operators.idle_since_ms = lag.and(self.operators.idle_since_ms);
    }

    /// Tells the consumer's position, which can move without records. It is ignored while the input has records.
    pub fn set_position(&mut self, input: usize, position: Offset) {
        let input = &mut self.operators.inputs[input];
        if input.is_empty() {
            self.shared.needs_commit |= input.move_to(position);
        }
    }

    /// Ends an input before this offset, for a bounded run. Call it before the first push. An input whose partition does
    /// not exist ends at 0.
    pub fn stop_at(&mut self, input: usize, end: Offset) {
        self.operators.inputs[input].end = end;
    }

    /// The reason for the last [`Wait::Codec`] of an input.
    pub fn codec_reason(&self, input: usize) -> &str {
        &self.operators.inputs[input].codec_reason
    }

    /// The largest time of the input so far, in milliseconds since 1970.
    pub fn stream_time(&self) -> Option<i64> {
        (self.shared.stream_time >= 0).then_some(self.shared.stream_time)
    }

    /// The numbers of records that were dropped since the task was made.
    pub fn drops(&self) -> &BTreeMap<DropReason, u64> {
        &self.shared.drops
    }

    /// Closes all processors, and discards what is not committed. Fails if a processor panics.
    pub fn close(self) -> Result<(), TaskError> {
        let mut result = Ok(());
        for (_, hooks) in &self.operators.hooks {
            result = result.and(caught(|| hooks.close()));
        }
        result.map_err(|cause| TaskError::new(Stage::Panic, cause))
    }

    /// Runs operators, after starting them if necessary. After a panic that no operator has contained, the task stays failed.
    fn run<T>(
        &mut self,
        output: &mut dyn Output,
        now_ms: i64,
        work: impl FnOnce(&mut Operators, &mut Context<'_>) -> Flow<T>,
    ) -> Result<T, TaskError> {
        self.alive()?;
        self.shared.current = Current::at(self.shared.stream_time.max(0));
        let cx = &mut Context { graph: &self.graph, task: &mut self.shared, output, now_ms };
        let operators = &mut self.operators;
        let result = caught(|| {
            if !std::mem::replace(&mut operators.is_started, true) {
                operators.hooks.iter().try_for_each(|(_, hooks)| hooks.start(cx))?;
            }
            work(operators, cx)
        });
        let result = result.unwrap_or_else(|cause| Err(cx.halt(Stage::Panic, cause)));
        self.alive()?;
        Ok(result.expect("a halt leaves its cause in the task"))
    }

    fn alive(&self) -> Result<(), TaskError> {
        self.shared.failure.clone().map_or(Ok(()), Err)
    }
}
