//! `self_join`: a join of a stream with itself that needs only one store (KIP-862).

use std::sync::Arc;

use super::options::{JoinWindow, Side, StreamJoin};
use super::retained::{Retained, RetainedLayout};
use crate::codec::Item;
use crate::engine::{Context, DropReason, handler};
use crate::join::JoinKind;
use crate::stream::{Partitioned, Stream};

impl<K: Clone + 'static, V: Item, P> Stream<K, V, P> {
    /// [`Self::join_stream`] with this stream on both sides, and with only the left store: Java's `single.store.self.join`.
    /// Each record also matches itself, unless it is about to expire.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").self_join("pairs", JoinWindow::of(Duration::from_secs(5)), |a, b| a * 10 + b).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(7, 1), (7, 2)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(7, 11), (7, 21), (7, 12), (7, 22)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn self_join<R: 'static>(
        self,
        stores: impl Into<StreamJoin<V, V>>,
        window: JoinWindow,
        join: impl Fn(&V, &V) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.self_join_with_key(stores, window, move |_, left, right| join(left, right))
    }

    /// [`Self::self_join`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// app.stream::<i32, i32>("in").self_join_with_key("pairs", JoinWindow::of(ms(5)), |key, a, b| key + a + b).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("in", 1, 20)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 41)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn self_join_with_key<R: 'static>(
        self,
        stores: impl Into<StreamJoin<V, V>>,
        window: JoinWindow,
        join: impl Fn(&K, &V, &V) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        let StreamJoin { stores, left, .. } = stores.into();
        stores.check(&mut self.plan.graph(), window, 1);
        let [options, ..] = stores.options(JoinKind::Inner);
        let (name, layout) = (options.name.clone(), RetainedLayout { retention_ms: window.retention_ms() });
        let store =
            options.declare(&self.plan, Arc::new(layout), self.key_codec(), left.resolve(self.value.clone()));
        let (retained, join) =
            (Retained { store: store.id, layout, drops_late: window.drops_late }, Arc::new(join));
        let joined: Stream<K, R> = self.operator("self-join", move |wiring, next| {
            let (store, join, newest) = (store.clone(), join.clone(), wiring.times.cell(&name));
            handler(move |cx, key: K, value: V| {
                if store.key.is_null(&key) {
                    return cx.drop_record(DropReason::NullKey);
                }
                let time = cx.timestamp();
                let emit = |cx: &mut Context<'_>, partner_time: i64, left: &V, right: &V| {
                    cx.at(time.max(partner_time), |cx| {
                        cx.contain(|cx| next.forward(cx, key.clone(), join(&key, left, right)))
                    })
                };
                cx.with_buffers(|cx, key_bytes, bytes| {
                    store.encode_key(cx, &key, key_bytes)?;
                    if value.is_null() || !store.encode_value(cx, &value, bytes)? {
                        retained.put(cx, key_bytes, None)?;
                        return cx.drop_record(DropReason::NullValue);
                    }
                    newest.update(|newest| newest.max(time));
                    retained.each(
                        cx,
                        key_bytes,
                        window.partners(Side::Left, time),
                        &mut |cx, partner_time, partner| {
                            let partner = store.decode_optional(cx, Some(partner))?;
                            partner.map_or(Ok(()), |partner| emit(cx, partner_time, &value, &partner))
                        },
                    )?;
                    // The record takes the place among its partners that it will have in the store.
                    let times = window.partners(Side::Right, time);
                    let mut owes_itself = times.contains(&time) && time > layout.oldest(newest.get());
                    retained.each(cx, key_bytes, times, &mut |cx, partner_time, partner| {
                        if partner_time > time && std::mem::take(&mut owes_itself) {
                            emit(cx, time, &value, &value)?;
                        }
                        let partner = store.decode_optional(cx, Some(partner))?;
                        partner.map_or(Ok(()), |partner| emit(cx, partner_time, &partner, &value))
                    })?;
                    if owes_itself {
                        emit(cx, time, &value, &value)?;
                    }
                    retained.put(cx, key_bytes, Some(bytes))
                })
            })
        });
        self.plan.graph().connect(joined.node, retained.store);
        self.plan.graph().copartition(&[self.node]);
        joined.keys_of(&self)
    }
}
