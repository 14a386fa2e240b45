//! The key-value stores of processors.

use std::marker::PhantomData;
use std::ops::RangeBounds;
use std::sync::Arc;

use super::Store;
use super::rows::{Rows, byte_range};
use super::typed::TypedStore;
use crate::builder::{Builder, Plan};
use crate::codec::{Data, SharedCodec, default_codec};
use crate::engine::Context;
use crate::error::{Flow, Halt, Stage};
use crate::graph::{NodeId, StoreId};
use crate::record::{RawRecord, Timestamped};
use crate::state::{Cursor, KeyValueLayout, after_prefix};

/// The handle of a store of any kind, as processors list them. Only this crate implements it.
pub trait AnyStore {
    #[doc(hidden)]
    fn id(&self) -> StoreId;
}

impl Plan {
    /// Lets a node use the stores that the application has listed.
    #[track_caller]
    pub fn connect(&self, node: NodeId, stores: &[&dyn AnyStore]) {
        let mut graph = self.graph();
        for store in stores {
            assert!(
                store.id().0 < graph.stores.len(),
                "the stores of an operator must come from its builder"
            );
            graph.connect(node, store.id());
        }
    }
}

impl Builder {
    /// Declares a store for processors. [`Processor`](crate::Processor) has an example.
    #[track_caller]
    pub fn key_value_store<K: Data, V: 'static>(&self, store: impl Into<Store<K, V>>) -> KeyValueStore<K, V> {
        KeyValueStore::declare(&self.plan, store.into(), default_codec(), None)
    }

    /// Declares a store that keeps the `keys_max` keys of each task that were last read with `get` or written. After a
    /// restart, the order of use is that of the timestamps.
    #[track_caller]
    pub fn lru_store<K: Data, V: 'static>(
        &self,
        store: impl Into<Store<K, V>>,
        keys_max: usize,
    ) -> KeyValueStore<K, V> {
        if keys_max == 0 {
            self.plan.graph().mistake("an LRU store needs room for at least one key".into());
        }
        KeyValueStore { keys_max: Some(keys_max), ..self.key_value_store(store) }
    }
}

/// The handle of a store whose values have timestamps: Java's `KeyValueStore` and `TimestampedKeyValueStore`.
///
/// Each task has its own content. The methods stop the task if the storage fails. A row that is refused, as for a null key,
/// follows [`Builder::on_producing_error`], and one that cannot be decoded follows [`Builder::on_undecodable_row`].
pub struct KeyValueStore<K, V> {
    id: StoreId,
    keys_max: Option<usize>,
    is_of_table: bool,
    types: PhantomData<fn(K) -> V>,
}

impl<K: 'static, V: 'static> KeyValueStore<K, V> {
    /// The value of a key.
    pub fn get(&self, cx: &mut Context<'_>, key: &K) -> Result<Option<V>, Halt> {
        Ok(self.get_timestamped(cx, key)?.map(|found| found.value))
    }

    /// The value of a key with its time.
    pub fn get_timestamped(&self, cx: &mut Context<'_>, key: &K) -> Result<Option<Timestamped<V>>, Halt> {
        let found = self.typed(cx)?.get(cx, key)?;
        if let Some(found) = &found {
            self.note_use(cx, key, Some(&found.value))?;
        }
        Ok(found)
    }

    /// Sets the value of a key, with the time of the current record. Null deletes the key.
    pub fn put(&self, cx: &mut Context<'_>, key: &K, value: &V) -> Result<(), Halt> {
        self.put_at(cx, key, value, cx.timestamp())
    }

    /// As [`Self::put`], with a time in milliseconds since 1970. A negative time is refused.
    pub fn put_at(&self, cx: &mut Context<'_>, key: &K, value: &V, timestamp: i64) -> Result<(), Halt> {
        if timestamp < 0 {
            return Err(cx.refuse(Stage::State, format!("the timestamp {timestamp} is negative").into()));
        }
        self.write(cx, key, Some(value), timestamp)
    }

    /// Deletes a key.
    pub fn delete(&self, cx: &mut Context<'_>, key: &K) -> Result<(), Halt> {
        self.write(cx, key, None, cx.timestamp())
    }

    /// All rows.
    pub fn all(&self) -> Rows<K, V> {
        self.prefix([])
    }

    /// The rows whose encoded keys begin with these bytes (KIP-614).
    pub fn prefix(&self, prefix: impl AsRef<[u8]>) -> Rows<K, V> {
        Rows::new(self.id, Cursor::new(prefix.as_ref().to_vec(), after_prefix(prefix.as_ref())))
    }

    /// The rows in a range of keys. Keys are compared by their bytes, so negative numbers follow positive ones.
    pub fn range(&self, cx: &mut Context<'_>, keys: impl RangeBounds<K>) -> Result<Rows<K, V>, Halt> {
        let store = self.typed(cx)?;
        let (from, to) = byte_range(keys, |key, out| store.encode_key(cx, key, out))?;
        Ok(Rows::new(self.id, Cursor::new(from, to)))
    }

    /// `key` and `value` are the codecs that the store can inherit.
    #[track_caller]
    pub(crate) fn declare(
        plan: &Plan,
        mut store: Store<K, V>,
        key: SharedCodec<K>,
        value: Option<SharedCodec<V>>,
    ) -> Self {
        if store.options.versions.is_some() {
            plan.graph().mistake(format!(
                "the store {:?} cannot be versioned; use versioned_store",
                store.options.name
            ));
        }
        store.options.is_cached.get_or_insert(false);
        let id = store.declare(plan, Arc::new(KeyValueLayout), key, value).id;
        Self { id, keys_max: None, is_of_table: false, types: PhantomData }
    }

    pub(crate) fn of_table(id: StoreId) -> Self {
        Self { id, keys_max: None, is_of_table: true, types: PhantomData }
    }

    fn write(&self, cx: &mut Context<'_>, key: &K, value: Option<&V>, timestamp: i64) -> Flow {
        if self.is_of_table {
            return Err(cx.halt(Stage::State, "the store of a table can only be read here".into()));
        }
        // A row that is skipped must evict no other. Otherwise, the changelog has the eviction first.
        if cx.task.survives_halts() {
            self.typed(cx)?.put(cx, key, value, timestamp)?;
            return self.note_use(cx, key, value);
        }
        self.note_use(cx, key, value)?;
        self.typed(cx)?.put(cx, key, value, timestamp)
    }

    fn typed<'a>(&self, cx: &mut Context<'a>) -> Flow<&'a TypedStore<K, V>> {
        TypedStore::of(cx, self.id)
    }

    /// In an LRU store, notes that a key has this value now, and deletes the keys for which there is no room.
    fn note_use(&self, cx: &mut Context<'_>, key: &K, value: Option<&V>) -> Flow {
        let Some(keys_max) = self.keys_max else { return Ok(()) };
        let store = self.typed(cx)?;
        if cx.task.stores.get(self.id).local.is_foreign {
            return Ok(());
        }
        cx.with_buffers(|cx, bytes, _| {
            store.encode_key(cx, key, bytes)?;
            let evicted = cx.task.stores.get(self.id).recency().map(|recency| {
                match value {
                    Some(value) if !store.value.is_null(value) => recency.touch(bytes),
                    _ => drop(recency.remove(bytes)),
                }
                std::iter::from_fn(|| recency.evict(keys_max)).collect::<Vec<_>>()
            });
            cx.check(evicted)?
                .iter()
                .try_for_each(|key| cx.write(self.id, &RawRecord::new(Some(key), None, cx.timestamp())))
        })
    }
}

impl<K, V> AnyStore for KeyValueStore<K, V> {
    fn id(&self) -> StoreId {
        self.id
    }
}

impl<K, V> Clone for KeyValueStore<K, V> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<K, V> Copy for KeyValueStore<K, V> {}
