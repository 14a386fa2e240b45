//! Remembers what was derived from a schema, so that the work is not repeated for each record.

use std::hash::Hash;

use super::schema::Schema;
use crate::HashMap;

/// About the envelopes of a thousand tables with 40 columns.
const SIZE_BYTES_MAX: usize = 32 << 20;
const ENTRIES_MAX: usize = 8192;

/// A `T` for each schema, or for each pair of a schema and a `K`. The cache empties itself above 8192 entries or 32 MiB of schemas.
///
/// A look-up compares addresses: clones of a schema share an entry, and an equal schema that was built again gets another.
#[derive(Debug)]
pub struct SchemaCache<T, K = ()> {
    /// An entry holds its schema, so that no other schema gets the address.
    entries: HashMap<(usize, K), (Schema, T)>,
    size_bytes: usize,
}

impl<T, K> Default for SchemaCache<T, K> {
    fn default() -> Self {
        Self { entries: HashMap::default(), size_bytes: 0 }
    }
}

impl<T> SchemaCache<T> {
    /// The entry of a schema, which `derive` makes if there is none.
    ///
    /// # Errors
    /// That of `derive`, which is not remembered.
    pub fn get<E>(&mut self, schema: &Schema, derive: impl FnOnce() -> Result<T, E>) -> Result<&T, E> {
        self.get_with(schema, (), derive)
    }
}

impl<T, K: Eq + Hash> SchemaCache<T, K> {
    /// The entry of a schema and a small `key`, such as a topic, which `derive` makes if there is none.
    ///
    /// # Errors
    /// That of `derive`, which is not remembered.
    pub fn get_with<E>(
        &mut self,
        schema: &Schema,
        key: K,
        derive: impl FnOnce() -> Result<T, E>,
    ) -> Result<&T, E> {
        use hashbrown::hash_map::Entry;
        if self.size_bytes > SIZE_BYTES_MAX || self.entries.len() > ENTRIES_MAX {
            *self = Self::default();
        }
        Ok(match self.entries.entry((schema.identity(), key)) {
            Entry::Occupied(entry) => &entry.into_mut().1,
            Entry::Vacant(entry) => {
                let derived = derive()?;
                self.size_bytes += schema.size_bytes();
                &entry.insert((schema.clone(), derived)).1
            }
        })
    }
}
