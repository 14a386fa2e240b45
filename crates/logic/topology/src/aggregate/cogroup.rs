//! `cogroup`: several streams in one aggregate (KIP-150).

use std::sync::Arc;

use super::fold::Inputs;
use super::grouped::Grouped;
use crate::codec::Item;
use crate::store::Store;
use crate::table::Table;

/// Adds an input to the topology, once the initializer is known.
type Member<K, A> = Box<dyn FnOnce(Arc<dyn Fn() -> A + Send + Sync>) -> Inputs<K, A> + Send>;

/// Streams that add to the same aggregates, by the rules of [`Grouped`]. Their topics need equal numbers of partitions.
#[must_use = "a group has no effect without an aggregate"]
pub struct Cogrouped<K, A> {
    members: Vec<Member<K, A>>,
}

impl<K: Clone + 'static, V: Item> Grouped<K, V> {
    /// Begins an aggregate of several streams. `add` adds a record of this one.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let sales = app.stream::<i32, i32>("sales").group_by_key();
    /// app.stream::<i32, i32>("in")
    ///     .group_by_key()
    ///     .cogroup(|_, delivered, stock: i32| stock + delivered)
    ///     .cogroup(sales, |_, sold, stock| stock - sold)
    ///     .aggregate("stock", || 0)
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 10)])?;
    /// driver.send_all("sales", [(1, 3)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 10), (1, 7)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn cogroup<A: Item>(self, add: impl Fn(&K, &V, A) -> A + Send + Sync + 'static) -> Cogrouped<K, A> {
        Cogrouped { members: Vec::new() }.cogroup(self, add)
    }
}

impl<K: Clone + 'static, A: Item> Cogrouped<K, A> {
    /// Adds another stream.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let payments = app.stream::<i32, i32>("in").group_by_key().cogroup(|_, paid, sum: i32| sum + paid);
    /// let refunds = app.stream::<i32, i32>("refunds").group_by_key();
    /// payments.cogroup(refunds, |_, refund, sum| sum - refund).aggregate("sums", || 0).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("in", 7, 50)?;
    /// driver.send("refunds", 7, 30)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(7, 50), (7, 20)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn cogroup<V: Item>(
        mut self,
        other: Grouped<K, V>,
        add: impl Fn(&K, &V, A) -> A + Send + Sync + 'static,
    ) -> Self {
        self.members.push(Box::new(|init| {
            let ungrouped = other.ungrouped;
            let input = other.aggregating(move || init(), add);
            input.plan.graph().declare_sources(input.nodes[0], &[ungrouped]);
            input
        }));
        self
    }

    /// Keeps the aggregates in one store. Each begins as `init()`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let sales = app.stream::<i32, i32>("in").group_by_key().cogroup(|_, sold, stock: i32| stock - sold);
    /// sales.aggregate("stock", || 100).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 3), (2, 5), (1, 4)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 97), (2, 95), (1, 93)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn aggregate(
        self,
        store: impl Into<Store<K, A>>,
        init: impl Fn() -> A + Send + Sync + 'static,
    ) -> Table<K, A> {
        self.aggregating(Arc::new(init)).by_key(store.into())
    }

    #[track_caller]
    pub(crate) fn aggregating(self, init: Arc<dyn Fn() -> A + Send + Sync>) -> Inputs<K, A> {
        let mut members = self.members.into_iter().map(|member| member(init.clone()));
        let mut inputs = members.next().expect("a cogroup begins with a stream");
        for other in members {
            inputs.plan.assert_same(&other.plan);
            inputs.nodes.extend(other.nodes);
        }
        inputs.plan.graph().copartition(&inputs.nodes);
        // Java forgets the sources above a cogroup.
        inputs.nodes.iter().for_each(|node| inputs.plan.graph().declare_sources(*node, &[]));
        inputs
    }
}
