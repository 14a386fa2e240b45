//! Joins of two tables by a foreign key (KIP-213).
//!
//! ```text
//! left table --subscriptions, by foreign key--> right table --answers, to the subscriber's partition--> left table --> result
//! ```
//!
//! Answers from different partitions can overtake each other, so each has the hash of the left row that has asked for it.

mod doubts;
mod left;
mod messages;
mod murmur3;
mod options;
mod right;

use std::sync::Arc;

use bytes::Bytes;
use left::{Left, Select};
use messages::{Answer, AnswerCodec, Encoder, SubscriptionCodec, WithoutHeaders};
pub use options::ForeignKeyJoin;
use right::Right;
use types::TopicName;

use super::{JoinKind, Joiner};
use crate::codec::{Item, Nullable, Part, default_codec};
use crate::engine::partition_of;
use crate::graph::OffsetReset;
use crate::state::KeyValueLayout;
use crate::store::StoreOptions;
use crate::stream::Rekeyed;
use crate::table::Table;
use crate::topic::Topic;

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// Combines each row with the row of `other` whose key `select` returns, and omits rows without one. An update of either
    /// side updates the result, which has the keys of this table. The topics can have different numbers of partitions.
    ///
    /// - Unless this table is stored, equal rows must have equal bytes, which is not true of a `HashMap` in JSON.
    /// - As in Java, a row of `other` that is encoded as no bytes, such as an empty text, counts as null.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let (orders, prices) = (app.table::<i32, i32>("orders", "orders"), app.table::<i32, i32>("prices", "prices"));
    /// orders.join_by_foreign_key(&prices, "priced", |_, product| Some(*product), |_, price| *price).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("orders", [(1, 30), (2, 30), (3, 40)])?;
    /// driver.send("prices", 30, 100)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 100), (2, 100)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join_by_foreign_key<F: Clone + 'static, W: Item, R: Item>(
        &self,
        other: &Table<F, W>,
        options: impl Into<ForeignKeyJoin<K, V, F, W, R>>,
        select: impl Fn(&K, &V) -> Option<F> + Send + Sync + 'static,
        join: impl Fn(&V, &W) -> R + Send + Sync + 'static,
    ) -> Table<K, R> {
        self.join_foreign(
            other,
            JoinKind::Inner,
            options.into(),
            Box::new(select),
            Arc::new(move |left, right| Some(join(left?, right?))),
        )
    }

    /// As [`Self::join_by_foreign_key`], but a row without a partner or without a foreign key (KIP-962) is combined with `None`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let (orders, prices) = (app.table::<i32, i32>("orders", "orders"), app.table::<i32, i32>("prices", "prices"));
    /// orders.left_join_by_foreign_key(&prices, "priced", |_, product| Some(*product), |_, price| price.is_some()).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("orders", 1, 30)?;
    /// driver.send("prices", 30, 100)?;
    /// assert_eq!(driver.read::<i32, bool>("out")?, [(1, false), (1, true)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join_by_foreign_key<F: Clone + 'static, W: Item, R: Item>(
        &self,
        other: &Table<F, W>,
        options: impl Into<ForeignKeyJoin<K, V, F, W, R>>,
        select: impl Fn(&K, &V) -> Option<F> + Send + Sync + 'static,
        join: impl Fn(&V, Option<&W>) -> R + Send + Sync + 'static,
    ) -> Table<K, R> {
        self.join_foreign(
            other,
            JoinKind::Left,
            options.into(),
            Box::new(select),
            Arc::new(move |left, right| Some(join(left?, right))),
        )
    }

    #[track_caller]
    fn join_foreign<F: Clone + 'static, W: Item, R: Item>(
        &self,
        other: &Table<F, W>,
        kind: JoinKind,
        options: ForeignKeyJoin<K, V, F, W, R>,
        select: Select<K, V, F>,
        join: Joiner<V, W, R>,
    ) -> Table<K, R> {
        let (plan, [there, store, back]) = (self.plan(), options.names);
        plan.assert_same(other.plan());
        // The old right rows are not used, but they decide which tombstones filters emit.
        plan.graph().send_old(other.node());
        plan.graph().send_old(self.node());
        let there = plan.graph().repartition_topic(&there, None);
        let back = plan.graph().repartition_topic(&back, None);
        let (primary, foreign) = (self.changes.key_codec(), other.changes.key_codec());
        let (left_rows, right_rows) =
            (options.left.resolve(self.value.clone()), options.right.resolve(other.value.clone()));
        let topic = |suffix: &str| format!("{}-{suffix}", there.name);
        let foreign_key = || Encoder { codec: foreign.clone(), topic: topic("fk"), part: Part::Key };
        let left = Arc::new(Left {
            table: self.node(),
            repairs: options.repairs,
            kind,
            select,
            primary_key: Encoder { codec: primary.clone(), topic: topic("pk"), part: Part::Key },
            foreign_key: foreign_key(),
            value: Encoder { codec: left_rows, topic: topic("vh"), part: Part::Value },
        });
        let store = StoreOptions { is_cached: Some(false), ..StoreOptions::new(store) };
        let right = Right {
            repairs: options.repairs,
            store: store.declare(
                plan,
                Arc::new(KeyValueLayout),
                default_codec(),
                Arc::new(SubscriptionCodec),
            ),
            foreign_key: foreign_key(),
            value: Encoder { codec: right_rows.clone(), topic: back.name.to_string(), part: Part::Value },
        };

        let subscriber = left.clone();
        let sent: Rekeyed<_, _> = self.changes.then("foreign-key-subscribe", move |cx, key, change, next| {
            subscriber.subscribe(cx, key, change, next)
        });
        let topic = Topic::with_codecs(&there.name, Nullable(foreign), SubscriptionCodec);
        let to_right = Topic { partitioner: options.partitioner, ..topic };
        let subscriptions = sent.through(to_right.clone(), there);
        plan.graph().copartition(&[subscriptions.node, other.node()]);

        right.answers(other, subscriptions).sink(to_subscribers(back.name.clone()));
        let rows = AnswerCodec(Arc::new(WithoutHeaders(right_rows)));
        let topic = Topic::with_codecs(&back.name, WithoutHeaders(primary), rows);
        let answers = plan.source(topic.offset_reset(OffsetReset::Earliest), Some(back));
        plan.graph().copartition(&[answers.node, self.node()]);
        left.resolve(self, answers, to_right, join).to_table_with_tombstones(options.result)
    }
}

fn to_subscribers(name: TopicName) -> Topic<Vec<u8>, Answer<Bytes>> {
    Topic::<Vec<u8>, Answer<Bytes>>::of(name, default_codec(), Arc::new(AnswerCodec(default_codec())))
        .partition_by(|key, answer, count| {
            [answer.and_then(|answer| answer.partition).unwrap_or_else(|| partition_of(key, count).0)]
        })
}
