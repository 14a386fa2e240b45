//! Maps that keep an order. The order decides the bytes of a key, and with them its partition and what compaction removes.

use std::collections::BTreeMap;

use types::java_order::{HashOrder, hash_of_text};

use super::Value;

/// Entries in the order in which they are written. A look-up takes linear time; build large maps with `collect`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Map(Vec<(Value, Value)>);

impl Map {
    /// The caller knows that no key is repeated.
    pub(crate) fn of_distinct(entries: Vec<(Value, Value)>) -> Self {
        Self(entries)
    }

    /// The value of a key that is a string.
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.position(name).map(|at| &self.0[at].1)
    }

    pub(crate) fn get_mut(&mut self, name: &str) -> Option<&mut Value> {
        self.position(name).map(|at| &mut self.0[at].1)
    }

    /// The value of a key, which is appended with null if it is missing.
    pub fn entry(&mut self, name: &str) -> &mut Value {
        let at = self.position(name).unwrap_or_else(|| {
            self.0.push((name.into(), Value::Null));
            self.0.len() - 1
        });
        &mut self.0[at].1
    }

    /// Removes an entry, and returns its value.
    pub fn remove(&mut self, name: &str) -> Option<Value> {
        self.position(name).map(|at| self.0.remove(at).1)
    }

    /// The entries in the order of a `new HashMap<>()` of Java, into which they were put in their present order.
    pub fn in_java_order(mut self) -> Self {
        self.reorder(16);
        self
    }

    /// The order of `new HashMap<>(capacity)`: by the place of a hash in the table, then by age. Java's order differs if more than
    /// eight keys share a place, and for keys other than strings, integers and booleans.
    pub(crate) fn reorder(&mut self, capacity: usize) {
        let mut order = HashOrder::with_capacity(capacity);
        order.grow_to(self.len());
        self.0.sort_by_cached_key(|(key, _)| {
            let hash = match key {
                Value::String(text) => hash_of_text(text),
                Value::Boolean(true) => 1231,
                Value::Boolean(false) => 1237,
                Value::Int64(number) => (number ^ number >> 32) as i32,
                _ => key.as_i64().unwrap_or(0) as i32,
            };
            order.place(hash)
        });
    }

    /// The capacity of Java's `new HashMap<>(map)`.
    pub(crate) fn capacity_of_copy(&self) -> usize {
        if self.is_empty() { 16 } else { (self.len() * 4).div_ceil(3) }
    }

    fn position(&self, name: &str) -> Option<usize> {
        self.0.iter().position(|(key, _)| key.as_str() == Some(name))
    }
}

/// A repeated key keeps its first place and its last value.
impl<K: Into<Value>, V: Into<Value>> FromIterator<(K, V)> for Map {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        distinct(entries.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
    }
}

fn distinct(entries: Vec<(Value, Value)>) -> Map {
    let is_new = |at: usize| entries[..at].iter().all(|earlier| earlier.0 != entries[at].0);
    if entries.len() <= 24 && (1..entries.len()).all(is_new) {
        return Map(entries);
    }
    let (mut places, mut kept) = (BTreeMap::new(), Vec::with_capacity(entries.len()));
    for entry in entries {
        // Values have no order, but their texts have one.
        let identity = match &entry.0 {
            Value::String(text) => Ok(text.clone()),
            other => Err(format!("{other:?}")),
        };
        let at = *places.entry(identity).or_insert(kept.len());
        if at == kept.len() { kept.push(entry) } else { kept[at] = entry }
    }
    Map(kept)
}

impl std::ops::Deref for Map {
    type Target = [(Value, Value)];

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl IntoIterator for Map {
    type Item = (Value, Value);
    type IntoIter = std::vec::IntoIter<Self::Item>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}
