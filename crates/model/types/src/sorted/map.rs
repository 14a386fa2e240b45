//! The map.

use std::borrow::Borrow;
use std::ops::{Bound, RangeBounds};

use super::chunks::{Chunks, Place};
use super::entry::{Entry, OccupiedEntry, VacantEntry};
use super::walk::{IntoKeys, IntoValues, Iter, IterMut, Keys, Values, ValuesMut, Walk};

/// A map in the order of its keys. A lookup is a binary search, and a change moves at most 64 entries; about one change in 32 also
/// moves a pointer for every 32 to 64 entries of the map.
#[derive(Clone)]
pub struct SortedMap<K, V>(pub(super) Chunks<(K, V)>);

impl<K, V> SortedMap<K, V> {
    /// An empty map, which allocates nothing.
    pub const fn new() -> Self {
        Self(Chunks::new())
    }

    /// The number of entries.
    pub fn len(&self) -> usize {
        self.0.len
    }

    /// Whether there is no entry.
    pub fn is_empty(&self) -> bool {
        self.0.len == 0
    }

    /// Removes all entries.
    pub fn clear(&mut self) {
        *self = Self::new();
    }

    /// The entries.
    pub fn iter(&self) -> Iter<'_, K, V> {
        Iter(Walk::whole(self.0.list.iter()))
    }

    /// The entries, to change their values.
    pub fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        IterMut(Walk::whole(self.0.list.iter_mut()))
    }

    /// The keys.
    pub fn keys(&self) -> Keys<'_, K, V> {
        Keys(self.iter().0)
    }

    /// The values, in the order of their keys.
    pub fn values(&self) -> Values<'_, K, V> {
        Values(self.iter().0)
    }

    /// The values, to change them.
    pub fn values_mut(&mut self) -> ValuesMut<'_, K, V> {
        ValuesMut(self.iter_mut().0)
    }

    /// Takes the keys.
    pub fn into_keys(self) -> IntoKeys<K, V> {
        IntoKeys(self.into_iter().0)
    }

    /// Takes the values.
    pub fn into_values(self) -> IntoValues<K, V> {
        IntoValues(self.into_iter().0)
    }

    /// The entry with the lowest key.
    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next()
    }

    /// The entry with the highest key.
    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next_back()
    }

    /// The entry with the lowest key, to change or remove it.
    pub fn first_entry(&mut self) -> Option<OccupiedEntry<'_, K, V>> {
        (!self.is_empty()).then_some(OccupiedEntry { chunks: &mut self.0, place: Place::default() })
    }

    /// Removes the entry with the lowest key.
    pub fn pop_first(&mut self) -> Option<(K, V)> {
        Some(self.first_entry()?.remove_entry())
    }

    /// Removes the entry with the highest key.
    pub fn pop_last(&mut self) -> Option<(K, V)> {
        Some(self.0.remove(self.0.last()?).0)
    }

    /// Removes the entries that `stays` refuses. It is called in the order of the keys.
    pub fn retain(&mut self, mut stays: impl FnMut(&K, &mut V) -> bool) {
        self.0.retain(&mut |(key, value)| stays(key, value));
    }
}

impl<K: Ord, V> SortedMap<K, V> {
    fn search<Q: Ord + ?Sized>(&self, key: &Q) -> Result<Place, Place>
    where
        K: Borrow<Q>,
    {
        self.0.search(|(known, _)| known.borrow().cmp(key))
    }

    fn places<Q: Ord + ?Sized>(&self, start: Bound<&Q>, end: Bound<&Q>) -> (Place, Place)
    where
        K: Borrow<Q>,
    {
        let place = |key, is_after| match self.search(key) {
            Ok(place) if is_after => self.0.after(place),
            Ok(place) | Err(place) => place,
        };
        let start = match start {
            Bound::Included(key) => place(key, false),
            Bound::Excluded(key) => place(key, true),
            Bound::Unbounded => Place::default(),
        };
        let end = match end {
            Bound::Included(key) => place(key, true),
            Bound::Excluded(key) => place(key, false),
            Bound::Unbounded => self.0.end(),
        };
        (start, end)
    }

    /// The value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        Some(&self.0[self.search(key).ok()?].1)
    }

    /// The value of a key, to change it.
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let place = self.search(key).ok()?;
        Some(&mut self.0[place].1)
    }

    /// The entry of a key.
    pub fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        let (key, value) = &self.0[self.search(key).ok()?];
        Some((key, value))
    }

    /// Whether a key has an entry.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.search(key).is_ok()
    }

    /// The entry of a key, or the place for it.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        match self.search(&key) {
            Ok(place) => Entry::Occupied(OccupiedEntry { chunks: &mut self.0, place }),
            Err(place) => Entry::Vacant(VacantEntry { chunks: &mut self.0, place, key }),
        }
    }

    /// Sets the value of a key, and returns its former value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.search(&key) {
            Ok(place) => Some(std::mem::replace(&mut self.0[place].1, value)),
            Err(place) => {
                self.0.insert(place, (key, value));
                None
            }
        }
    }

    /// Removes a key, and returns its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        Some(self.remove_entry(key)?.1)
    }

    /// Removes a key, and returns its entry.
    pub fn remove_entry<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<(K, V)>
    where
        K: Borrow<Q>,
    {
        Some(self.0.remove(self.search(key).ok()?).0)
    }

    /// The entries in a range of keys. A range that ends before it starts has none.
    pub fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(&self, keys: R) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let (start, end) = self.places(keys.start_bound(), keys.end_bound());
        Iter(self.0.between(start, end))
    }

    /// As [`Self::range`], to change the values.
    pub fn range_mut<Q: Ord + ?Sized>(&mut self, keys: impl RangeBounds<Q>) -> IterMut<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let (start, end) = self.places(keys.start_bound(), keys.end_bound());
        IterMut(self.0.between_mut(start, end))
    }

    /// Takes the entries from a key on.
    pub fn split_off<Q: Ord + ?Sized>(&mut self, key: &Q) -> Self
    where
        K: Borrow<Q>,
    {
        let (Ok(place) | Err(place)) = self.search(key);
        Self(self.0.split_off(place))
    }

    /// Takes all entries of `other`, whose values replace those of equal keys.
    pub fn append(&mut self, other: &mut Self) {
        self.extend(std::mem::take(other));
    }

    /// Removes and returns the entries in a range that `goes` accepts, as far as the iterator is read.
    pub fn extract_if(
        &mut self,
        keys: impl RangeBounds<K>,
        mut goes: impl FnMut(&K, &mut V) -> bool,
    ) -> impl Iterator<Item = (K, V)> {
        let (mut place, _) = self.places(keys.start_bound(), Bound::Unbounded);
        std::iter::from_fn(move || {
            while place != self.0.end() && keys.contains(&self.0[place].0) {
                let (key, value) = &mut self.0[place];
                if goes(key, value) {
                    let (entry, next) = self.0.remove(place);
                    place = next;
                    return Some(entry);
                }
                place = self.0.after(place);
            }
            None
        })
    }
}
