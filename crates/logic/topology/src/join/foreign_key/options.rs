//! The names and codecs of a foreign-key join.

use std::sync::Arc;

use super::messages::Subscription;
use crate::codec::{Choice, Codec, Data, default_codec};
use crate::store::Store;
use crate::topic::Partitioner;

/// The name and the options of a foreign-key join: Java's `TableJoined`. A `&str` converts to one.
///
/// The join has the topics `<application>-<name>-subscription-registration-topic` and `…-subscription-response-topic`, and the store
/// `<name>-subscription-store`. If a later operator needs the rows of a result that is not [materialized](crate::Table::materialize),
/// they are in the store `<name>-result`.
#[must_use]
pub struct ForeignKeyJoin<K, V, F, W, R> {
    /// The topic of the subscriptions, their store, and the topic of the answers.
    pub(super) names: [String; 3],
    pub(super) left: Choice<V>,
    pub(super) right: Choice<W>,
    pub(super) result: Store<K, R>,
    pub(super) repairs: bool,
    pub(super) partitioner: Option<Partitioner<Option<F>, Subscription>>,
}

impl<K: 'static, V: 'static, F: 'static, W: 'static, R: 'static> ForeignKeyJoin<K, V, F, W, R> {
    /// A join with the codecs with which the rows were read or stored, or else with the defaults of their types.
    pub fn new(name: impl AsRef<str>) -> Self
    where
        V: Data,
        W: Data,
        R: Data,
    {
        Self::of(
            name.as_ref(),
            Choice::Default(default_codec()),
            Choice::Default(default_codec()),
            default_codec::<R>(),
        )
    }

    /// A join with these codecs: for the hashes of left rows that are not stored, for the answers, and for a stored result.
    pub fn with_codecs(
        name: impl AsRef<str>,
        left: impl Codec<V>,
        right: impl Codec<W>,
        result: impl Codec<R>,
    ) -> Self {
        Self::of(name.as_ref(), Choice::Explicit(Arc::new(left)), Choice::Explicit(Arc::new(right)), result)
    }

    fn of(name: &str, left: Choice<V>, right: Choice<W>, result: impl Codec<R>) -> Self {
        let names = ["registration-topic", "store", "response-topic"]
            .map(|part| format!("{name}-subscription-{part}"));
        let result = Store::with_codec(format!("{name}-result"), result).only_if_needed();
        Self { names, left, right, result, repairs: true, partitioner: None }
    }

    /// Sets the whole names after the application's prefix, for example to those that Java has generated.
    pub fn internal_names(self, registration_topic: &str, store: &str, response_topic: &str) -> Self {
        Self { names: [registration_topic, store, response_topic].map(str::to_owned), ..self }
    }

    /// Sends exactly the messages of Java, whose result can keep a row that it should have deleted.
    ///
    /// That happens if a left row changes while its tombstone is on the way, or if a right row comes and goes within a cache. By
    /// default, the join checks such rows again at the next commit, which can repeat a result.
    pub fn without_repairs(self) -> Self {
        Self { repairs: false, ..self }
    }

    /// Tells the partition of a right row from its key and the number of partitions, if that is not the default (KIP-775).
    /// The left rows can be partitioned in any way.
    pub fn right_partitioned_by(self, choose: impl Fn(&F, i32) -> i32 + Send + Sync + 'static) -> Self {
        // Any partition can answer that a null key has no row.
        Self {
            partitioner: Some(Arc::new(move |key, _, count, send| {
                send(key.as_ref().map_or(0, |key| choose(key, count)))
            })),
            ..self
        }
    }
}

impl<K: 'static, V: Data, F: 'static, W: Data, R: Data> From<&str> for ForeignKeyJoin<K, V, F, W, R> {
    fn from(name: &str) -> Self {
        Self::new(name)
    }
}
