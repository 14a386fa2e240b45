//! Queries of the committed content of key-value stores.

use std::any::Any;
use std::ops::{ControlFlow, RangeBounds};
use std::sync::Arc;

use super::rows::byte_range;
use super::typed::{TypedStore, null_key};
use crate::codec::Part;
use crate::error::StateError;
use crate::graph::StoreNode;
use crate::record::Timestamped;
use crate::state::{Direction, KeyValueLayout, Keyspace, Local, after_prefix, split_timestamp};
use crate::topology::Topology;

/// Reads what some tasks have committed to a key-value store, from any thread. Reads fail if the storage or a codec does.
pub struct KeyValueView<K, V> {
    store: StoreNode,
    typed: Arc<TypedStore<K, V>>,
    keyspaces: Vec<Arc<dyn Keyspace>>,
    direction: Direction,
}

impl<K: 'static, V: 'static> KeyValueView<K, V> {
    /// For runtimes: opens a store in the keyspaces of some tasks. Fails unless its kind and its types are the right ones.
    #[doc(hidden)]
    pub fn open(
        topology: &Topology,
        name: &str,
        keyspaces: Vec<Arc<dyn Keyspace>>,
    ) -> Result<Self, StateError> {
        let (store, typed) = topology.find_store::<KeyValueLayout, K, V>(name)?;
        Ok(Self { store: store.clone(), typed, keyspaces, direction: Direction::Forward })
    }

    /// The value of a key.
    pub fn get(&self, key: &K) -> Result<Option<V>, StateError> {
        Ok(self.get_timestamped(key)?.map(|found| found.value))
    }

    /// The value of a key with its time.
    pub fn get_timestamped(&self, key: &K) -> Result<Option<Timestamped<V>>, StateError> {
        let Some(key) = self.store.code(Part::Key, |place| self.typed.key.to_vec(key, place))? else {
            return Ok(None);
        };
        for mut local in self.locals() {
            if let Some(stored) = local.get(&key)? {
                return self.decode(stored).map(Some);
            }
        }
        Ok(None)
    }

    /// The same view, whose scans begin with the largest key (KIP-617).
    #[must_use]
    pub fn backward(self) -> Self {
        Self { direction: Direction::Backward, ..self }
    }

    /// All rows, in the order of their encoded keys.
    pub fn all(&self) -> Result<Vec<(K, V)>, StateError> {
        self.range(.., usize::MAX)
    }

    /// The first `rows_max` rows in a range of keys, which are compared by their bytes. The rows of a task are from one commit.
    pub fn range(&self, keys: impl RangeBounds<K>, rows_max: usize) -> Result<Vec<(K, V)>, StateError> {
        let (from, to) = byte_range(keys, |key, out| {
            self.store.code(Part::Key, |place| {
                self.typed.key.write(key, out, place)?.then_some(()).ok_or_else(null_key)
            })
        })?;
        self.rows(&from, to.as_deref(), rows_max)
    }

    /// As [`Self::range`], for the encoded keys that begin with these bytes (KIP-614).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<String, i32>("rows", "in");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [("a1", 1), ("a2", 2), ("b1", 3)].map(|(key, value)| (key.to_owned(), value)))?;
    /// assert_eq!(driver.store::<String, i32>("rows")?.backward().prefix("a", 1)?, [("a2".into(), 2)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn prefix(&self, prefix: impl AsRef<[u8]>, rows_max: usize) -> Result<Vec<(K, V)>, StateError> {
        self.rows(prefix.as_ref(), after_prefix(prefix.as_ref()).as_deref(), rows_max)
    }

    fn rows(&self, from: &[u8], to: Option<&[u8]>, rows_max: usize) -> Result<Vec<(K, V)>, StateError> {
        let mut rows = Vec::new();
        for mut local in self.locals() {
            let before = rows.len();
            local.scan(from, to, self.direction, &mut |key, value| {
                rows.push((key.to_vec(), value.to_vec()));
                if rows.len() - before < rows_max {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                }
            })?;
            rows.sort();
            if self.direction == Direction::Backward {
                rows.reverse();
            }
            rows.truncate(rows_max);
        }
        let key = |bytes: &[u8]| self.store.code(Part::Key, |place| self.typed.key.decode(bytes, place));
        rows.into_iter().map(|(bytes, stored)| Ok((key(&bytes)?, self.decode(&stored)?.value))).collect()
    }

    fn locals(&self) -> impl Iterator<Item = Local> {
        self.keyspaces.iter().map(|keyspace| Local::new(&self.store.description.name, keyspace.clone()))
    }

    fn decode(&self, stored: &[u8]) -> Result<Timestamped<V>, StateError> {
        let Timestamped { value, timestamp } = split_timestamp(stored)?;
        Ok(Timestamped {
            value: self.store.code(Part::Value, |place| self.typed.value.decode(value, place))?,
            timestamp,
        })
    }
}

type FoundStore<'a, K, V> = (&'a StoreNode, Arc<TypedStore<K, V>>);

impl Topology {
    /// The store with this name, if tasks have it and its layout is an `L`.
    pub(crate) fn find_store<L: Any, K: 'static, V: 'static>(
        &self,
        name: &str,
    ) -> Result<FoundStore<'_, K, V>, StateError> {
        let mut used =
            self.graph.nodes.iter().flat_map(|node| &node.stores).map(|id| &self.graph.stores[id.0]);
        used.find(|store| store.description.name == name && <dyn Any>::is::<L>(&*store.description.layout))
            .and_then(|store| Some((store, store.typed.clone().downcast().ok()?)))
            .ok_or_else(|| StateError::Unknown(name.to_owned()))
    }
}
