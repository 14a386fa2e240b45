//! The uncommitted writes of a store.

use std::collections::BTreeMap;
use std::hash::BuildHasher;
use std::ops::Bound;

use foldhash::fast::FixedState;
use hashbrown::HashTable;
use hashbrown::hash_table::Entry as Slot;

use super::entries::{Entries, Head, length_of};
use super::keyspace::Row;
use super::sort_key::{SortKey, words};

/// Estimates for each key: the hash table with the list that a commit sorts, and the tree for scans.
const INDEX_BYTES: usize = 48;
const ORDER_BYTES: usize = 96;

pub(super) struct Writes {
    head: Head,
    entries: Entries,
    /// Where the entry of each key begins.
    places: HashTable<usize>,
    /// The same from the first scan on. Stores without scans do not pay for the order.
    ordered: Option<BTreeMap<SortKey, usize>>,
    /// What the keys in `ordered` need beyond the tree.
    long_key_bytes: usize,
}

impl Writes {
    pub fn new(head: Head) -> Self {
        Self { head, entries: Entries::default(), places: HashTable::new(), ordered: None, long_key_bytes: 0 }
    }

    /// The new value of a key, if it was written.
    pub fn get(&self, key: &[u8]) -> Option<Option<&[u8]>> {
        self.places.find(hash(key), |at| self.entries.key(*at) == key).map(|at| self.entries.row(*at).1)
    }

    /// Sets a key to the concatenation of some parts, or deletes it. The caller checks the limits of keys and values.
    pub fn set(&mut self, key: &[u8], value: Option<&[&[u8]]>) {
        if self.places.len() == self.places.capacity() {
            self.grow();
        }
        let Self { head, entries, places, ordered, long_key_bytes } = self;
        let (length, new) = (value.map_or(0, length_of), entries.bytes());
        let room = match places.entry(hash(key), |at| entries.key(*at) == key, |at| hash(entries.key(*at))) {
            Slot::Occupied(at) if length <= entries.room(*at.get()).len() => {
                return entries.set_value(*at.get(), value);
            }
            Slot::Occupied(at) => {
                let old = std::mem::replace(at.into_mut(), new);
                entries.retire(old);
                length.max(2 * entries.room(old).len())
            }
            Slot::Vacant(slot) => {
                slot.insert(new);
                *long_key_bytes += SortKey::rest(key).len();
                length
            }
        };
        entries.push(*head, key, room);
        entries.set_value(new, value);
        if let Some(ordered) = ordered {
            ordered.insert(SortKey::of(key), new);
        }
    }

    /// Doubles the hash table. By itself, that would read the keys in the order of their hashes.
    #[cold]
    fn grow(&mut self) {
        let hash_at = |at: &usize| hash(self.entries.key(*at));
        self.places = HashTable::with_capacity(2 * self.places.len().max(1));
        for at in self.entries.current() {
            self.places.insert_unique(hash_at(&at), at, hash_at);
        }
    }

    /// The writes in `from..to`, without the head. The caller ensures that `from < to`.
    pub fn range(&mut self, from: &[u8], to: Option<&[u8]>) -> impl DoubleEndedIterator<Item = Row<'_>> {
        let entries = &self.entries;
        let all = || self.places.iter().map(|at| (SortKey::of(entries.key(*at)), *at)).collect();
        let end = to.map_or(Bound::Unbounded, |to| Bound::Excluded(SortKey::of(to)));
        let range = self.ordered.get_or_insert_with(all).range((Bound::Included(SortKey::of(from)), end));
        range.map(|(_, at)| (entries.key(*at), entries.row(*at).1))
    }

    /// All writes in ascending order, with the head.
    pub fn sorted(&self) -> Vec<Row<'_>> {
        let entries = &self.entries;
        if let Some(ordered) = &self.ordered {
            return ordered.values().map(|at| entries.row(*at)).collect();
        }
        // Few comparisons have to leave this list, and the rows then take over its memory, with room for a checkpoint.
        let mut order = Vec::with_capacity(self.len() + 1);
        order.extend(entries.current().map(|at| (words::<3>(entries.key(at)), at)));
        order.sort_unstable_by(|a, b| a.0.cmp(&b.0).then_with(|| entries.key(a.1).cmp(entries.key(b.1))));
        order.into_iter().map(|(_, at)| entries.row(at)).collect()
    }

    pub fn len(&self) -> usize {
        self.places.len()
    }

    /// An estimate of the memory.
    pub fn bytes(&self) -> usize {
        let ordered = self.ordered.as_ref().map_or(0, |keys| keys.len() * ORDER_BYTES + self.long_key_bytes);
        self.entries.bytes() + self.len() * INDEX_BYTES + ordered
    }
}

fn hash(key: &[u8]) -> u64 {
    FixedState::default().hash_one(key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::entries::HEAD_BYTES;

    #[test]
    fn any_writes_agree_with_a_map_with_and_without_scans() {
        let mut numbers = (0_u32..).map(|seed| types::murmur2(&seed.to_be_bytes()) as usize);
        let mut below = |end: usize| numbers.next().unwrap() % end;
        let (mut writes, mut model) = (Writes::new([7; HEAD_BYTES]), BTreeMap::new());
        for step in 0..600 {
            // Keys differ in trailing zeros, and beyond the bytes that are compared as numbers.
            let key = [vec![0; [0, 7, 23, 31, 40][below(5)]], vec![below(2) as u8; below(4)]].concat();
            let half = vec![step as u8; below(1 + step / 9)];
            let (parts, exists) = ([&half[..], &half[..]], below(4) > 0);
            assert_eq!(writes.get(&key), model.get(&key).map(Option::as_deref));
            writes.set(&key, exists.then_some(&parts));
            model.insert(key.clone(), exists.then(|| parts.concat()));
            let own = |key: &[u8], value: Option<&[u8]>| (key.to_vec(), value.map(Vec::from));
            let sorted = writes.sorted().into_iter().map(|(key, value)| own(&key[HEAD_BYTES..], value));
            assert!(sorted.eq(model.clone()));
            if step >= 300 {
                let rest = writes.range(&key, None).map(|(key, value)| own(key, value));
                assert!(rest.eq(model.clone().split_off(&key)));
            }
        }
    }
}
