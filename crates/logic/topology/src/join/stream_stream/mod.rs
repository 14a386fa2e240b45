//! Joins of two streams within a window of time.

mod matcher;
mod options;
mod retained;
mod self_join;
mod unmatched;

use std::rc::Rc;
use std::sync::Arc;

use matcher::Matcher;
use options::Side;
pub use options::{JoinWindow, StreamJoin};
use retained::{Retained, RetainedLayout};
use unmatched::{Release, Unmatched, UnmatchedLayout};

use super::{JoinKind, Joiner};
use crate::codec::{Item, default_codec};
use crate::engine::{Next, handler};
use crate::graph::NodeId;
use crate::store::TypedStore;
use crate::stream::{Partitioned, Stream};

/// The entrance of the node that both sides share.
type Shared<K, R> = (Rc<Matcher>, Rc<Next<K, R>>);

impl<K: Clone + 'static, V: Item, P> Stream<K, V, P> {
    /// Combines each pair of records that have equal keys and are within the window. A result has the larger of both times.
    ///
    /// Null keys and null values are dropped. A late record still matches what is kept. The topics of both sides need equal
    /// numbers of partitions.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let (orders, payments) = (app.stream::<i32, i32>("orders"), app.stream::<i32, i32>("payments"));
    /// orders.join_stream(payments, "paid", JoinWindow::of(Duration::from_secs(5)), |due, paid| due - paid).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("orders", 1, 100, 1000)?;
    /// driver.send_at("payments", 1, 70, 6000)?;
    /// driver.send_at("payments", 1, 30, 6001)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 30)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join_stream<W: Item, R: 'static>(
        self,
        other: Stream<K, W, impl Partitioned>,
        stores: impl Into<StreamJoin<V, W>>,
        window: JoinWindow,
        join: impl Fn(&V, &W) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.join_within(
            other.marked(),
            JoinKind::Inner,
            stores.into(),
            window,
            Arc::new(move |left, right| Some(join(left?, right?))),
        )
    }

    /// As [`Self::join_stream`], and a record of this stream that finds no partner is combined with `None`.
    ///
    /// That result has the record's time, and is emitted when either stream passes the end of its window and the grace period.
    /// It is emitted at once if the key is null (KIP-962), or if the record arrives after the end of its window.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let (orders, payments) = (app.stream::<i32, i32>("orders"), app.stream::<i32, i32>("payments"));
    /// orders.left_join_stream(payments, "paid", JoinWindow::of(Duration::from_secs(5)), |_, paid| paid.is_some()).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("orders", 1, 100, 1000)?;
    /// driver.send_at("orders", 2, 100, 6001)?;
    /// assert_eq!(driver.read::<i32, bool>("out")?, [(1, false)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join_stream<W: Item, R: 'static>(
        self,
        other: Stream<K, W, impl Partitioned>,
        stores: impl Into<StreamJoin<V, W>>,
        window: JoinWindow,
        join: impl Fn(&V, Option<&W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.join_within(
            other.marked(),
            JoinKind::Left,
            stores.into(),
            window,
            Arc::new(move |left, right| Some(join(left?, right))),
        )
    }

    /// As [`Self::left_join_stream`], for the records of both streams.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let (orders, payments) = (app.stream::<i32, i32>("orders"), app.stream::<i32, i32>("payments"));
    /// let window = JoinWindow::of(Duration::from_secs(5));
    /// orders.outer_join_stream(payments, "paid", window, |due, paid| due.unwrap_or(&0) - paid.unwrap_or(&0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("payments", 1, 70, 1000)?;
    /// driver.send_at("orders", 2, 100, 6001)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, -70)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn outer_join_stream<W: Item, R: 'static>(
        self,
        other: Stream<K, W, impl Partitioned>,
        stores: impl Into<StreamJoin<V, W>>,
        window: JoinWindow,
        join: impl Fn(Option<&V>, Option<&W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.join_within(
            other.marked(),
            JoinKind::Outer,
            stores.into(),
            window,
            Arc::new(move |left, right| Some(join(left, right))),
        )
    }

    #[track_caller]
    fn join_within<W: Item, R: 'static>(
        self,
        other: Stream<K, W>,
        kind: JoinKind,
        StreamJoin { stores, left, right }: StreamJoin<V, W>,
        window: JoinWindow,
        join: Joiner<V, W, R>,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        let plan = &self.plan;
        plan.assert_same(&other.plan);
        stores.check(&mut plan.graph(), window, if kind == JoinKind::Inner { 2 } else { 3 });
        let [for_left, for_right, for_unmatched] = stores.options(kind);
        let (name, layout) = (for_left.name.clone(), RetainedLayout { retention_ms: window.retention_ms() });
        let left =
            for_left.declare(plan, Arc::new(layout), self.key_codec(), left.resolve(self.value.clone()));
        let right =
            for_right.declare(plan, Arc::new(layout), self.key_codec(), right.resolve(other.value.clone()));
        let bytes = default_codec::<Vec<u8>>;
        let unmatched = match kind {
            JoinKind::Inner => None,
            JoinKind::Left | JoinKind::Outer => {
                Some(for_unmatched.declare(plan, Arc::new(UnmatchedLayout), bytes(), bytes()).id)
            }
        };
        let (ids, mirrored) = ([left.id, right.id], join.clone());
        let sides = [
            self.add_side(Side::Left, left.clone(), right.clone(), join.clone()),
            other.add_side(
                Side::Right,
                right.clone(),
                left.clone(),
                Arc::new(move |right, left| mirrored(left, right)),
            ),
        ];
        let node = plan.add("stream-join", &sides, move |wiring| -> Shared<K, R> {
            let matcher = Rc::new(Matcher {
                kind,
                window,
                time: wiring.times.cell(&name),
                retained: [right.id, left.id].map(|store| Retained { store, layout }),
                unmatched: unmatched.map(|store| {
                    Unmatched::new(store, release(left.clone(), right.clone(), join.clone(), wiring.next()))
                }),
            });
            wiring.hook(matcher.clone());
            (matcher, Rc::new(wiring.next()))
        });
        ids.into_iter().chain(unmatched).for_each(|store| plan.graph().connect(node, store));
        plan.graph().copartition(&sides);
        Stream::of(plan, node).keys_of(&self)
    }

    /// Adds the node that translates between the records of this stream and the bytes of the matcher.
    fn add_side<W: 'static, R: 'static>(
        &self,
        side: Side,
        own: Arc<TypedStore<K, V>>,
        other: Arc<TypedStore<K, W>>,
        join: Joiner<V, W, R>,
    ) -> NodeId {
        self.plan.add("stream-join-side", &[self.node], move |wiring| {
            let (matcher, next) = wiring.children::<Shared<K, R>>().pop().expect("a side has its join");
            let (own, other, join) = (own.clone(), other.clone(), join.clone());
            handler(move |cx, key: K, value: V| {
                cx.with_buffers(|cx, key_bytes, bytes| {
                    let has_key = !own.key.is_null(&key);
                    if has_key {
                        own.encode_key(cx, &key, key_bytes)?;
                    }
                    let has_value = !value.is_null() && own.encode_value(cx, &value, bytes)?;
                    let (key_bytes, bytes) =
                        (has_key.then_some(&key_bytes[..]), has_value.then_some(&bytes[..]));
                    matcher.process(cx, side, key_bytes, bytes, &|cx, partner| {
                        let partner = partner.map(|bytes| other.decode_value(cx, bytes)).transpose()?;
                        join(Some(&value), partner.as_ref())
                            .map_or(Ok(()), |result| next.forward(cx, key.clone(), result))
                    })
                })
            })
        })
    }
}

/// Emits the results of records that have found no partner.
fn release<K: 'static, V: 'static, W: 'static, R: 'static>(
    left: Arc<TypedStore<K, V>>,
    right: Arc<TypedStore<K, W>>,
    join: Joiner<V, W, R>,
    next: Next<K, R>,
) -> Release {
    Box::new(move |cx, side, key, value| {
        let (key, result) = match side {
            Side::Left => (left.decode_key(cx, key)?, join(Some(&left.decode_value(cx, value)?), None)),
            Side::Right => (right.decode_key(cx, key)?, join(None, Some(&right.decode_value(cx, value)?))),
        };
        result.map_or(Ok(()), |result| next.forward(cx, key, result))
    })
}
