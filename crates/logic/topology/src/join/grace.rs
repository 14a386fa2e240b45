//! Joins of a stream with a versioned table, in which the stream waits for late updates of the table (KIP-923).

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use super::grace_buffer::{GraceBuffer, GraceLayout};
use crate::codec::{Choice, Codec, Data, Item, default_codec};
use crate::engine::{handler, millis};
use crate::store::StoreOptions;
use crate::stream::{Partitioned, Stream};
use crate::table::Table;

/// For how long the records of a stream wait before they join a table. They wait in the store `<name>-Buffer`.
#[must_use]
pub struct JoinGrace<V> {
    name: String,
    grace_ms: i64,
    value: Choice<V>,
}

impl<V: 'static> JoinGrace<V> {
    /// The values are stored with the codec with which they were read, or else with the default of their type.
    pub fn new(name: impl Into<String>, grace: Duration) -> Self
    where
        V: Data,
    {
        Self { name: name.into(), grace_ms: millis(grace), value: Choice::Default(default_codec()) }
    }

    /// The values are stored with this codec.
    pub fn with_codec(name: impl Into<String>, grace: Duration, value: impl Codec<V>) -> Self {
        Self { name: name.into(), grace_ms: millis(grace), value: Choice::Explicit(Arc::new(value)) }
    }
}

impl<K: Clone + 'static, V: Item, P> Stream<K, V, P> {
    /// As [`Self::join`], but a record waits until the stream has one that is at least the grace period newer.
    ///
    /// Records leave in the order of their times, and one that is already older joins at once. It is a mistake unless the table is
    /// [versioned](crate::Store::versioned) with a history of at least the grace period.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let prices = app.table::<i32, i32>(Store::new("prices").versioned(Duration::from_secs(60)), "prices");
    /// let grace = JoinGrace::new("orders", Duration::from_secs(5));
    /// app.stream::<i32, i32>("in").join_with_grace(&prices, grace, |amount, price| amount * price).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("in", 1, 3, 2000)?;
    /// driver.send_at("prices", 1, 100, 1000)?;
    /// driver.send_at("in", 1, 4, 7000)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 300)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join_with_grace<W: Item, R: 'static>(
        self,
        table: &Table<K, W>,
        grace: JoinGrace<V>,
        join: impl Fn(V, W) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.wait_for(table, grace).join(table, join)
    }

    /// [`Self::left_join`] with the delay of [`Self::join_with_grace`]. A record with a null key does not wait.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let rebates = app.table::<i32, i32>(Store::new("rebates").versioned(Duration::from_secs(60)), "rebates");
    /// let grace = JoinGrace::new("orders", Duration::from_secs(5));
    /// app.stream::<i32, i32>("in").left_join_with_grace(&rebates, grace, |price, rebate| price - rebate.unwrap_or(0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("in", 1, 50, 2000)?;
    /// driver.send_at("in", 2, 60, 7000)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 50)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join_with_grace<W: Item, R: 'static>(
        self,
        table: &Table<K, W>,
        grace: JoinGrace<V>,
        join: impl Fn(V, Option<W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.wait_for(table, grace).left_join(table, join)
    }

    /// [`Self::join_with_grace`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let other = app.table::<i32, i32>(Store::new("other").versioned(ms(60)), "other");
    /// let (stream, grace) = (app.stream::<i32, i32>("in"), JoinGrace::new("waiting", ms(5)));
    /// stream.join_with_grace_and_key(&other, grace, |key, value, row| key + value + row).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("other", 1, 300)?;
    /// driver.send_all("in", [(1, 20), (2, 20)])?;
    /// driver.send_at("in", 1, 0, 5)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 321)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join_with_grace_and_key<W: Item, R: 'static>(
        self,
        table: &Table<K, W>,
        grace: JoinGrace<V>,
        join: impl Fn(&K, V, W) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.wait_for(table, grace).join_with_key(table, join)
    }

    /// [`Self::left_join_with_grace`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let other = app.table::<i32, i32>(Store::new("other").versioned(ms(60)), "other");
    /// let (stream, grace) = (app.stream::<i32, i32>("in"), JoinGrace::new("waiting", ms(5)));
    /// stream.left_join_with_grace_and_key(&other, grace, |key, value, row| key + value + row.unwrap_or(0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("other", 1, 300)?;
    /// driver.send_all("in", [(1, 20), (2, 20)])?;
    /// driver.send_at("in", 1, 0, 5)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 321), (2, 22)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join_with_grace_and_key<W: Item, R: 'static>(
        self,
        table: &Table<K, W>,
        grace: JoinGrace<V>,
        join: impl Fn(&K, V, Option<W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.wait_for(table, grace).left_join_with_key(table, join)
    }

    /// Delays the records. Those with nulls pass at once, because the join has the rules for them.
    #[track_caller]
    fn wait_for<W: Item>(self, table: &Table<K, W>, grace: JoinGrace<V>) -> Stream<K, V>
    where
        P: Partitioned,
    {
        let JoinGrace { name, grace_ms, value } = grace;
        let versions = table.plan().graph().versions(table.node());
        if versions.is_none_or(|versions| versions.history_ms < grace_ms) {
            self.plan.graph().mistake(format!("the join {name:?} needs a versioned table with a history of at least its grace period, {grace_ms} ms"));
        }
        let options = StoreOptions { is_cached: Some(false), ..StoreOptions::new(format!("{name}-Buffer")) };
        let store = options.declare(
            &self.plan,
            Arc::new(GraceLayout),
            self.key_codec(),
            value.resolve(self.value.clone()),
        );
        let id = store.id;
        let delayed: Stream<K, V> = self.operator("join-grace", move |wiring, next| {
            let (store, codecs, released) = (store.clone(), store.clone(), wiring.next::<K, V>());
            let buffer = Rc::new(GraceBuffer::new(
                wiring,
                id,
                grace_ms,
                Box::new(move |cx, key, value| {
                    let (key, value) = (codecs.decode_key(cx, key)?, codecs.decode_value(cx, value)?);
                    released.forward(cx, key, value)
                }),
            ));
            wiring.hook(buffer.clone());
            handler(move |cx, key: K, value: V| {
                if store.key.is_null(&key) || value.is_null() || buffer.is_overdue(cx.timestamp()) {
                    return next.forward(cx, key, value);
                }
                cx.with_buffers(|cx, key_bytes, bytes| {
                    store.encode_key(cx, &key, key_bytes)?;
                    store.encode_value(cx, &value, bytes)?;
                    buffer.hold(cx, key_bytes, bytes)
                })
            })
        });
        self.plan.graph().connect(delayed.node, id);
        delayed.keys_of(&self)
    }
}
