//! Streams, and their operators without state.

mod filter;
mod flat_map;
mod map;
mod matching;
mod merge;
mod peek;
mod repartition;
mod reread;
mod sink;
mod source;
mod split;

use std::marker::PhantomData;
use std::panic::Location;
use std::sync::Arc;

pub use repartition::Repartition;

use crate::builder::Plan;
use crate::codec::SharedCodec;
use crate::engine::{Context, Fork, Handler, Next, Wiring, handler};
use crate::error::{BoxError, Flow, Stage};
use crate::graph::NodeId;

/// A sequence of independent records: Java's `KStream`.
///
/// An operator consumes its stream. To use a stream twice, clone it. Operators keep the time and the headers of a record
/// unless they say otherwise. Errors of the `try_` operators follow
/// [`Builder::on_processing_error`](crate::Builder::on_processing_error).
#[must_use = "the records of a stream go nowhere without an operator such as `to`"]
pub struct Stream<K, V, P = KeyKept> {
    pub(crate) plan: Plan,
    pub(crate) node: NodeId,
    /// The codec with which the keys were read, while they are unchanged.
    pub(crate) key: Option<SharedCodec<K>>,
    /// The codec with which the values were read, while they are unchanged.
    pub(crate) value: Option<SharedCodec<V>>,
    partitioning: PhantomData<fn() -> P>,
}

/// A stream whose keys have changed, so that equal keys may be in different tasks.
///
/// Aggregates, tables and joins need [`repartition`](Stream::repartition) or [`group_by`](Stream::group_by) first.
pub type Rekeyed<K, V> = Stream<K, V, KeyChanged>;

/// Marks a stream whose records have the keys with which they were read.
pub enum KeyKept {}

/// Marks a [`Rekeyed`] stream.
pub enum KeyChanged {}

/// The mark of streams in which equal keys are in the same task.
#[diagnostic::on_unimplemented(
    message = "the keys of this stream have changed, so equal keys may be in different partitions",
    label = "call `.repartition(\"a-name\")` before this operator"
)]
pub trait Partitioned {}

impl Partitioned for KeyKept {}

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// Names the last operator in the description of the topology (KIP-307).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").filter(|_, value| *value > 0).named("positive").to("out");
    /// assert!(app.build()?.describe().to_string().contains("-> positive"));
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn named(self, name: &str) -> Self {
        self.plan.graph().claim("operator", name);
        self.plan.graph().nodes[self.node].name = name.to_owned();
        self
    }

    /// The output of a node.
    pub(crate) fn of(plan: &Plan, node: NodeId) -> Self {
        Self { plan: plan.clone(), node, key: None, value: None, partitioning: PhantomData }
    }

    /// Adds an operator that `make` creates for each task. The caller owns the stream, or has cloned it.
    pub(crate) fn operator<L: 'static, W: 'static, Q>(
        &self,
        kind: &str,
        make: impl Fn(&mut Wiring<'_>, Next<L, W>) -> Handler<K, V> + Send + Sync + 'static,
    ) -> Stream<L, W, Q> {
        Stream::of(&self.plan, self.plan.add(kind, &[self.node], move |wiring| make(wiring, wiring.next())))
    }

    /// Adds an operator that is the same in all tasks.
    pub(crate) fn then<L: 'static, W: 'static, Q>(
        &self,
        kind: &str,
        step: impl Fn(&mut Context<'_>, K, V, &Next<L, W>) -> Flow + Send + Sync + 'static,
    ) -> Stream<L, W, Q> {
        let step = Arc::new(step);
        self.operator(kind, move |_, next| {
            let step = step.clone();
            handler(move |cx, key, value| step(cx, key, value, &next))
        })
    }

    /// Adds an operator that turns a record into any number of records, or fails.
    #[track_caller]
    fn expand<L: 'static, W: 'static, Q, I: IntoIterator<Item = (L, W)>, E: Into<BoxError>>(
        &self,
        kind: &str,
        step: impl Fn(K, V) -> Result<I, E> + Send + Sync + 'static,
    ) -> Stream<L, W, Q> {
        let line = Location::caller();
        self.then(kind, move |cx, key, value, next| match step(key, value) {
            Ok(records) => records.into_iter().try_for_each(|(key, value)| next.forward(cx, key, value)),
            Err(error) => cx.fail(Stage::Processing, Some(line), error.into()),
        })
    }

    /// Adds a node that only passes on the records of `parents`, which have the types and the codecs of this stream.
    pub(crate) fn pass(&self, kind: &str, parents: &[NodeId]) -> Self {
        let node = self.plan.add(kind, parents, |wiring| {
            let next = wiring.next::<K, V>();
            handler(move |cx, key, value| next.forward(cx, key, value))
        });
        Self::of(&self.plan, node).keys_of(self).values_of(self)
    }

    /// Inherits the codec of the keys. Each operator that keeps the keys must call it.
    pub(crate) fn keys_of<W, Q>(self, parent: &Stream<K, W, Q>) -> Self {
        Self { key: parent.key.clone(), ..self }
    }

    /// Inherits the codec of the values.
    pub(crate) fn values_of<L, Q>(self, parent: &Stream<L, V, Q>) -> Self {
        Self { value: parent.value.clone(), ..self }
    }

    pub(crate) fn key_codec(&self) -> SharedCodec<K>
    where
        P: Partitioned,
    {
        self.key.clone().expect("unchanged keys have the codec of their topic")
    }

    /// The same stream with another mark.
    pub(crate) fn marked<Q>(&self) -> Stream<K, V, Q> {
        Stream::of(&self.plan, self.node).keys_of(self).values_of(self)
    }
}

/// Forks the stream. Its operators get each record in the order in which they were added.
impl<K: Clone + 'static, V: Clone + 'static, P> Clone for Stream<K, V, P> {
    fn clone(&self) -> Self {
        let fork: Fork<K, V> = |key, value| (key.clone(), value.clone());
        self.plan.graph().nodes[self.node].fork = Some(Arc::new(fork));
        self.marked()
    }
}

impl<K: 'static, V: 'static> From<Stream<K, V>> for Rekeyed<K, V> {
    fn from(stream: Stream<K, V>) -> Self {
        stream.marked()
    }
}

/// The result of a closure that cannot fail.
fn ok<T>(value: T) -> Result<T, std::convert::Infallible> {
    Ok(value)
}
