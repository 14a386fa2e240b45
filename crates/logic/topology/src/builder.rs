//! Where a topology begins.

use std::sync::{Arc, MutexGuard};

use types::Mutex;

use crate::engine::{Factory, Wiring};
use crate::error::{BuildError, OnError, Stage};
use crate::graph::{Graph, NodeId};
use crate::topology::Topology;

/// Collects the streams, tables and stores of an application: Java's `StreamsBuilder`.
///
/// [`build`](Self::build) reports all mistakes together. Only an operator that combines parts of two builders panics.
pub struct Builder {
    pub(crate) plan: Plan,
}

impl Builder {
    /// Begins an application. Its id (`application.id`) names its group, and is the prefix of its internal topics.
    #[track_caller]
    pub fn new(application: impl Into<String>) -> Self {
        let (plan, application) = (Plan::default(), application.into());
        plan.graph().check_name("application", &application);
        plan.graph().application = application;
        Self { plan }
    }

    /// Sets what happens to input that cannot be decoded. By default, the application stops.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.on_decoding_error(OnError::DeadLetter("out".into()));
    /// app.stream::<i32, i32>("in").to("numbers");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, "seven".to_owned())])?;
    /// assert_eq!(driver.read::<i32, String>("out")?, [(1, "seven".into())]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn on_decoding_error(&self, policy: OnError) -> &Self {
        self.on_error(Stage::Decoding, policy)
    }

    /// Sets what happens if a `try_` operator or a processor returns an error. By default, the application stops.
    /// Dead letters cost a copy of each input record.
    #[track_caller]
    pub fn on_processing_error(&self, policy: OnError) -> &Self {
        self.on_error(Stage::Processing, policy)
    }

    /// Sets what happens to output that cannot be encoded, or that the producer or a broker refuses. By default, the
    /// application stops. It also applies to a row that a store or its changelog cannot take, which then keeps its old value.
    /// Dead letters cost a copy of each input record.
    #[track_caller]
    pub fn on_producing_error(&self, policy: OnError) -> &Self {
        self.on_error(Stage::Producing, policy)
    }

    /// Sets what happens if a closure, a processor, an async call or the codec of a topic panics. By default, the application stops.
    ///
    /// With another policy, what the code has done before its panic stays, also in the fields of a processor. A panic in
    /// `Processor::init` still stops the application. Dead letters cost a copy of each input record.
    #[track_caller]
    pub fn on_panic(&self, policy: OnError) -> &Self {
        self.on_error(Stage::Panic, policy)
    }

    /// Sets what happens if a task cannot decode a row of a store. By default, the application stops.
    ///
    /// With another policy, the row counts as absent until it is written again, so **its aggregate begins anew**. After an incompatible
    /// change of a type, that is true of all rows. Each read counts as a drop, and its dead letter has the stored bytes as its value.
    #[track_caller]
    pub fn on_undecodable_row(&self, policy: OnError) -> &Self {
        self.on_error(Stage::State, policy)
    }

    #[track_caller]
    fn on_error(&self, stage: Stage, policy: OnError) -> &Self {
        if let OnError::DeadLetter(topic) = &policy {
            self.plan.graph().check_name("topic", topic);
        }
        self.plan.graph().policies.insert(stage, policy);
        self
    }

    /// Finishes the topology. Operators that are added later are not part of it.
    ///
    /// # Errors
    /// All mistakes with their lines, such as illegal names, names that are used twice, and stores without a processor.
    #[track_caller]
    pub fn build(self) -> Result<Topology, BuildError> {
        let mut graph = self.plan.graph().clone();
        let description = Arc::new(graph.describe()?);
        Ok(Topology {
            graph: Arc::new(graph),
            factories: self.plan.factories.lock().as_slice().into(),
            description,
        })
    }
}

/// The topology under construction. It has locks so that a future that holds a stream is `Send`. The graph is locked first.
#[derive(Clone, Default)]
pub(crate) struct Plan {
    graph: Arc<Mutex<Graph>>,
    factories: Arc<Mutex<Vec<Factory>>>,
}

impl Plan {
    pub fn graph(&self) -> MutexGuard<'_, Graph> {
        self.graph.lock()
    }

    /// Adds a node. `make` returns its entrance for each task, and runs no code of the application.
    pub fn add<E: 'static>(
        &self,
        kind: &str,
        parents: &[NodeId],
        make: impl Fn(&mut Wiring<'_>) -> E + Send + Sync + 'static,
    ) -> NodeId {
        self.add_factory(kind, parents, Arc::new(move |wiring| Box::new(make(wiring))))
    }

    fn add_factory(&self, kind: &str, parents: &[NodeId], factory: Factory) -> NodeId {
        let mut graph = self.graph();
        self.factories.lock().push(factory);
        graph.add(kind, parents)
    }

    #[track_caller]
    pub fn assert_same(&self, other: &Self) {
        assert!(
            Arc::ptr_eq(&self.graph, &other.graph),
            "the inputs of an operator must come from one builder"
        );
    }
}
