//! `process` and `process_values`: put a processor into a stream.

use std::cell::RefCell;
use std::panic::Location;
use std::rc::Rc;
use std::sync::Arc;

use super::context::{Forward, ProcessorContext};
use super::{FixedKey, Processor};
use crate::engine::{Context, Hooks, Timer, handler};
use crate::error::{BoxError, Flow, Line, Stage, caught};
use crate::graph::NodeId;
use crate::record::Record;
use crate::store::AnyStore;
use crate::stream::{Rekeyed, Stream};

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// Passes the records to a processor that uses `stores`. `make` creates one for each task.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// struct Swap;
    ///
    /// impl Processor<i32, i32> for Swap {
    ///     type Key = i32;
    ///     type Value = i32;
    ///
    ///     fn process(&mut self, cx: &mut ProcessorContext<i32, i32>, record: Record<i32, i32>) -> Result<(), BoxError> {
    ///         Ok(cx.forward(Record::new(record.value, record.key, record.timestamp))?)
    ///     }
    /// }
    ///
    /// app.stream::<i32, i32>("in").process(&[], || Swap).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 30), (2, 40)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(30, 1), (40, 2)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn process<R: Processor<K, V>>(
        self,
        stores: &[&dyn AnyStore],
        make: impl Fn() -> R + Send + Sync + 'static,
    ) -> Rekeyed<R::Key, R::Value> {
        Stream::of(&self.plan, self.add_processor(stores, Arc::new(make), |key| key, |key| key))
    }

    /// As [`Self::process`] for a processor that keeps the keys, so that no repartition is needed afterwards.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// struct Offsets;
    ///
    /// impl<K: 'static, V> Processor<K, V> for Offsets {
    ///     type Key = K;
    ///     type Value = i64;
    ///
    ///     fn process(&mut self, cx: &mut ProcessorContext<K, i64>, record: Record<K, V>) -> Result<(), BoxError> {
    ///         let offset = cx.origin().ok_or("no input record")?.offset;
    ///         Ok(cx.forward(record.with_value(offset.0))?)
    ///     }
    /// }
    ///
    /// app.stream::<i32, i32>("in").process_values(&[], || Offsets).to_table("offsets").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(7, 5), (8, 5)])?;
    /// assert_eq!(driver.read::<i32, i64>("out")?, [(7, 0), (8, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn process_values<R: Processor<FixedKey<K>, V, Key = FixedKey<K>>>(
        self,
        stores: &[&dyn AnyStore],
        make: impl Fn() -> R + Send + Sync + 'static,
    ) -> Stream<K, R::Value, P> {
        let node = self.add_processor(stores, Arc::new(make), FixedKey, |key| key.0);
        Stream::of(&self.plan, node).keys_of(&self)
    }

    /// A branch directly after a processor, to which that can send records with [`ProcessorContext::forward_to`].
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// struct Route;
    ///
    /// impl Processor<i32, i32> for Route {
    ///     type Key = i32;
    ///     type Value = i32;
    ///
    ///     fn process(&mut self, cx: &mut ProcessorContext<i32, i32>, record: Record<i32, i32>) -> Result<(), BoxError> {
    ///         Ok(cx.forward_to(if record.value < 0 { "refunds" } else { "sales" }, record)?)
    ///     }
    /// }
    ///
    /// let routed = app.stream("in").process(&[], || Route);
    /// routed.child("refunds").to("refunds");
    /// routed.child("sales").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, -5), (2, 5)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(2, 5)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn child(&self, name: &str) -> Self
    where
        K: Clone,
        V: Clone,
    {
        self.clone().pass("child", &[self.node]).named(name)
    }

    /// `wrap` gives the processor its keys, and `unwrap` takes those that it forwards.
    #[track_caller]
    fn add_processor<L: 'static, M: 'static, R: Processor<L, V>>(
        &self,
        stores: &[&dyn AnyStore],
        make: Arc<dyn Fn() -> R + Send + Sync>,
        wrap: fn(K) -> L,
        unwrap: fn(R::Key) -> M,
    ) -> NodeId {
        let line = Location::caller();
        let node = self.plan.add("process", &[self.node], move |wiring| {
            let children = wiring.next::<M, R::Value>();
            let next: Forward<R::Key, R::Value> = Box::new(move |cx, child, key, value| match child {
                Some(child) => children.children[child](cx, unwrap(key), value),
                None => children.forward(cx, unwrap(key), value),
            });
            let host = Rc::new(Host::<L, V, R> {
                make: make.clone(),
                processor: RefCell::new(None),
                next,
                node: wiring.node,
                line,
            });
            wiring.hook(host.clone());
            handler(move |cx, key, value| {
                let record = Record {
                    key: wrap(key),
                    value,
                    timestamp: cx.timestamp(),
                    headers: cx.headers().clone(),
                };
                host.call(cx, |processor, cx| processor.process(cx, record))
            })
        });
        self.plan.connect(node, stores);
        node
    }
}

/// A processor in a task.
struct Host<K, V, R: Processor<K, V>> {
    make: Arc<dyn Fn() -> R + Send + Sync>,
    /// It is borrowed while it forwards, which is safe because records never flow back to a node.
    processor: RefCell<Option<R>>,
    next: Forward<R::Key, R::Value>,
    node: NodeId,
    line: Line,
}

impl<K, V, R: Processor<K, V>> Host<K, V, R> {
    /// The first call creates the processor. It comes before `start` if a parent forwards in its `init`.
    fn call(
        &self,
        cx: &mut Context<'_>,
        work: impl FnOnce(&mut R, &mut ProcessorContext<'_, R::Key, R::Value>) -> Result<(), BoxError>,
    ) -> Flow {
        let cx =
            &mut ProcessorContext { cx: cx.reborrow(), next: &self.next, node: self.node, line: self.line };
        let mut slot = self.processor.borrow_mut();
        if slot.is_none() {
            caught(|| slot.insert((self.make)()).init(cx))
                .map_err(|cause| cx.halt(Stage::Panic, cause))?
                .map_err(|cause| cx.halt(Stage::Processing, cause))?;
        }
        match work(slot.as_mut().expect("the processor has just been made"), cx) {
            Ok(()) => cx.alive(),
            Err(cause) => cx.fail(Stage::Processing, Some(self.line), cause),
        }
    }
}

impl<K, V, R: Processor<K, V>> Hooks for Host<K, V, R> {
    fn start(&self, cx: &mut Context<'_>) -> Flow {
        self.call(cx, |_, _| Ok(()))
    }

    fn punctuate(&self, cx: &mut Context<'_>, timer: Timer) -> Flow {
        self.call(cx, |processor, cx| processor.punctuate(cx, timer))
    }

    fn close(&self) {
        if let Some(mut processor) = self.processor.take() {
            processor.close();
        }
    }
}
