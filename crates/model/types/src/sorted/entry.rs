//! The result of one search, for a change without a second search.

use super::chunks::{Chunks, Place};

/// The entry of a key, or the place for it.
pub enum Entry<'a, K, V> {
    /// The map has the key.
    Occupied(OccupiedEntry<'a, K, V>),
    /// The map lacks the key.
    Vacant(VacantEntry<'a, K, V>),
}

/// An entry of a map.
pub struct OccupiedEntry<'a, K, V> {
    pub(super) chunks: &'a mut Chunks<(K, V)>,
    pub(super) place: Place,
}

/// The place for a new entry.
pub struct VacantEntry<'a, K, V> {
    pub(super) chunks: &'a mut Chunks<(K, V)>,
    pub(super) place: Place,
    pub(super) key: K,
}

impl<'a, K, V> Entry<'a, K, V> {
    /// The value, which is `value` if the key is new.
    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    /// The value, which `make` returns if the key is new.
    pub fn or_insert_with(self, make: impl FnOnce() -> V) -> &'a mut V {
        self.or_insert_with_key(|_| make())
    }

    /// The value, which `make` derives from the key if the key is new.
    pub fn or_insert_with_key(self, make: impl FnOnce(&K) -> V) -> &'a mut V {
        match self {
            Self::Occupied(entry) => entry.into_mut(),
            Self::Vacant(entry) => {
                let value = make(&entry.key);
                entry.insert(value)
            }
        }
    }

    /// The value, which is the default if the key is new.
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }

    /// Changes the value, if there is one.
    pub fn and_modify(mut self, change: impl FnOnce(&mut V)) -> Self {
        if let Self::Occupied(entry) = &mut self {
            change(entry.get_mut());
        }
        self
    }
}

impl<'a, K, V> OccupiedEntry<'a, K, V> {
    /// The key.
    pub fn key(&self) -> &K {
        &self.chunks[self.place].0
    }

    /// The value.
    pub fn get(&self) -> &V {
        &self.chunks[self.place].1
    }

    /// The value, to change it.
    pub fn get_mut(&mut self) -> &mut V {
        &mut self.chunks[self.place].1
    }

    /// The value, for as long as the map is borrowed.
    pub fn into_mut(self) -> &'a mut V {
        &mut self.chunks[self.place].1
    }

    /// Removes the entry, and returns its value.
    pub fn remove(self) -> V {
        self.remove_entry().1
    }

    /// Removes and returns the entry.
    pub fn remove_entry(self) -> (K, V) {
        self.chunks.remove(self.place).0
    }
}

impl<'a, K, V> VacantEntry<'a, K, V> {
    /// Adds the entry.
    pub fn insert(self, value: V) -> &'a mut V {
        &mut self.chunks.insert(self.place, (self.key, value)).1
    }
}
