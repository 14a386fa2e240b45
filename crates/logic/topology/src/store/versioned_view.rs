//! Queries of the committed content of versioned stores (KIP-960, KIP-968).

use std::ops::RangeInclusive;
use std::sync::Arc;

use super::typed::TypedStore;
use crate::codec::Part;
use crate::error::StateError;
use crate::graph::StoreNode;
use crate::state::{Keyspace, Local, Version, VersionedLayout};
use crate::topology::Topology;

/// Reads what some tasks have committed to a versioned store, from any thread. Reads fail if the storage or a codec does.
///
/// Times are in milliseconds since 1970. Before the history of the store, only the latest version of a key is found.
///
/// ```
/// # use topology::*;
/// # use std::time::Duration;
/// # let app = Builder::new("app");
/// app.table::<i32, i32>(Store::new("prices").versioned(Duration::from_secs(60)), "in");
/// let mut driver = TestDriver::new(&app.build()?);
/// driver.send_at("in", 1, 200, 3000)?;
/// driver.send_at("in", 1, 100, 1000)?;
/// let price = driver.versioned_store("prices")?.get_as_of(&1, 2000)?.ok_or("no price")?;
/// assert_eq!((100, 1000, Some(3000)), (price.value, price.valid_from, price.valid_to));
/// # Ok::<(), BoxError>(())
/// ```
pub struct VersionedView<K, V> {
    store: StoreNode,
    typed: Arc<TypedStore<K, V>>,
    keyspaces: Vec<Arc<dyn Keyspace>>,
}

impl<K: 'static, V: 'static> VersionedView<K, V> {
    /// For runtimes: opens a store in the keyspaces of some tasks. Fails unless its kind and its types are the right ones.
    #[doc(hidden)]
    pub fn open(
        topology: &Topology,
        name: &str,
        keyspaces: Vec<Arc<dyn Keyspace>>,
    ) -> Result<Self, StateError> {
        let (store, typed) = topology.find_store::<VersionedLayout, K, V>(name)?;
        Ok(Self { store: store.clone(), typed, keyspaces })
    }

    /// The version with the largest time, unless that is a tombstone.
    pub fn get(&self, key: &K) -> Result<Option<Version<V>>, StateError> {
        self.get_as_of(key, i64::MAX)
    }

    /// The version that is valid at a time.
    pub fn get_as_of(&self, key: &K, timestamp: i64) -> Result<Option<Version<V>>, StateError> {
        Ok(self.versions(key, timestamp..=timestamp, 1)?.pop())
    }

    /// The oldest `versions_max` versions that are valid at any of these times, oldest first. They can be from several commits.
    pub fn versions(
        &self,
        key: &K,
        times: RangeInclusive<i64>,
        versions_max: usize,
    ) -> Result<Vec<Version<V>>, StateError> {
        let Some(key) = self.store.code(Part::Key, |place| self.typed.key.to_vec(key, place))? else {
            return Ok(Vec::new());
        };
        let layout = self.store.versions().expect("the kind of the store was checked");
        let decode =
            |bytes: &[u8]| self.store.code(Part::Value, |place| self.typed.value.decode(bytes, place));
        for keyspace in &self.keyspaces {
            let mut local = Local::new(&self.store.description.name, keyspace.clone());
            let found = layout.versions(&mut local, &key, times.clone(), versions_max)?;
            if !found.is_empty() {
                return found.into_iter().map(|version| version.decode(decode)).collect();
            }
        }
        Ok(Vec::new())
    }
}
