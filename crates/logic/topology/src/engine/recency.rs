//! The order in which the keys of an LRU store were used.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::error::StateError;
use crate::state::{Cursor, Local, Map, split_timestamp};

#[derive(Default)]
pub(crate) struct Recency {
    uses: Map<Rc<[u8]>, u64>,
    keys: BTreeMap<u64, Rc<[u8]>>,
    last_use: u64,
}

impl Recency {
    /// Orders the keys of a key-value store by their timestamps, because reads leave no trace in a changelog.
    pub fn load(local: &mut Local) -> Result<Self, StateError> {
        let (mut cursor, mut keys) = (Cursor::new(Vec::new(), None), Vec::new());
        while let Some((key, value)) = cursor.next(local)? {
            keys.push((split_timestamp(&value)?.timestamp, key));
        }
        keys.sort();
        let mut recency = Self::default();
        keys.iter().for_each(|(_, key)| recency.touch(key));
        Ok(recency)
    }

    pub fn touch(&mut self, key: &[u8]) {
        let key = self.remove(key).unwrap_or_else(|| key.into());
        self.last_use += 1;
        self.uses.insert(key.clone(), self.last_use);
        self.keys.insert(self.last_use, key);
    }

    pub fn remove(&mut self, key: &[u8]) -> Option<Rc<[u8]>> {
        self.keys.remove(&self.uses.remove(key)?)
    }

    /// Removes the least recently used key if there are too many.
    pub fn evict(&mut self, keys_max: usize) -> Option<Rc<[u8]>> {
        let key = self.keys.values().next().filter(|_| self.keys.len() > keys_max)?.clone();
        self.remove(&key)
    }
}
