//! The nodes of a join of two streams, which translate between records and the bytes of the matcher.

use std::rc::Rc;
use std::sync::Arc;

use super::matcher::Matcher;
use super::options::{JoinWindow, Side, StreamJoin};
use super::retained::{Retained, RetainedLayout};
use super::unmatched::{Release, Unmatched, UnmatchedLayout};
use crate::codec::{Item, default_codec};
use crate::engine::{Next, handler};
use crate::graph::NodeId;
use crate::join::JoinKind;
use crate::store::TypedStore;
use crate::stream::{Partitioned, Stream};

/// The entrance of the node that both sides share.
type Shared<K, R> = (Rc<Matcher>, Rc<Next<K, R>>);

/// The result for a key and the values of both sides, if they give one.
type Joiner<K, V, W, R> = Arc<dyn Fn(&K, Option<&V>, Option<&W>) -> Option<R> + Send + Sync>;

impl<K: Clone + 'static, V: Item, P> Stream<K, V, P> {
    #[track_caller]
    pub(super) fn join_within<W: Item, R: 'static>(
        self,
        other: Stream<K, W>,
        kind: JoinKind,
        StreamJoin { stores, left, right }: StreamJoin<V, W>,
        window: JoinWindow,
        join: Joiner<K, V, W, R>,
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
                Arc::new(move |key, right, left| mirrored(key, left, right)),
            ),
        ];
        let node = plan.add("stream-join", &sides, move |wiring| -> Shared<K, R> {
            let matcher = Rc::new(Matcher {
                kind,
                window,
                time: wiring.times.cell(&name),
                retained: [right.id, left.id].map(|store| Retained {
                    store,
                    layout,
                    drops_late: window.drops_late,
                }),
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
        join: Joiner<K, V, W, R>,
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
                        join(&key, Some(&value), partner.as_ref())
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
    join: Joiner<K, V, W, R>,
    next: Next<K, R>,
) -> Release {
    Box::new(move |cx, side, key, value| {
        let key = left.decode_key(cx, key)?;
        let result = match side {
            Side::Left => join(&key, Some(&left.decode_value(cx, value)?), None),
            Side::Right => join(&key, None, Some(&right.decode_value(cx, value)?)),
        };
        result.map_or(Ok(()), |result| next.forward(cx, key, result))
    })
}
