//! The records that one side of a join has received since the last commit.
//!
//! They become rows only at the commit. In a backlog, many have expired by then, and cost neither rows nor tombstones.

use std::collections::BTreeMap;
use std::ops::Range;

use super::Map;

/// An estimate for a record here and in the two rows that it becomes, without its key and its value.
const RECORD_BYTES: usize = 448;

/// The time of a record and its number in the store, which give the order among the records of a key.
pub(crate) type Rank = (i64, i64);

pub(crate) struct Arrivals {
    /// No row of the store has a later time.
    pub stored_until: i64,
    /// A number for each key, so that the tree compares no bytes.
    keys: Map<Box<[u8]>, usize>,
    /// The places in `values`.
    records: BTreeMap<(usize, Rank), Range<usize>>,
    values: Vec<u8>,
    /// An estimate of the memory during the commit.
    pub bytes: usize,
}

impl Arrivals {
    pub fn after(stored_until: i64) -> Self {
        Self { stored_until, keys: Map::default(), records: BTreeMap::new(), values: Vec::new(), bytes: 0 }
    }

    pub fn add(&mut self, key: &[u8], rank: Rank, value: &[u8]) {
        let id = self.keys.get(key).copied().unwrap_or_else(|| {
            self.keys.insert(key.into(), self.keys.len());
            self.keys.len() - 1
        });
        let start = self.values.len();
        self.values.extend_from_slice(value);
        self.records.insert((id, rank), start..self.values.len());
        self.bytes += RECORD_BYTES + 5 * key.len() + 2 * value.len();
    }

    /// The first record of a key whose rank is at least `from`.
    pub fn first(&self, key: &[u8], from: Rank) -> Option<(Rank, &[u8])> {
        let id = *self.keys.get(key)?;
        let (&(found, rank), place) = self.records.range((id, from)..).next()?;
        (found == id).then(|| (rank, &self.values[place.clone()]))
    }

    /// The key, the rank and the value of each record.
    pub fn all(&self) -> impl Iterator<Item = (&[u8], Rank, &[u8])> {
        let mut keys = vec![&[][..]; self.keys.len()];
        for (key, id) in &self.keys {
            keys[*id] = key;
        }
        self.records.iter().map(move |(&(id, rank), place)| (keys[id], rank, &self.values[place.clone()]))
    }
}
