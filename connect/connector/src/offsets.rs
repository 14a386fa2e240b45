//! Where a source is in each of its partitions. Both are flat maps, such as `{"filename":"in.txt"}` and `{"position":8890}`.

use std::collections::BTreeMap;

use connect_model::{Map, Value};

use crate::fault::Fault;

/// Offsets by partition. Partitions are equal whatever the order of their entries and the width of their integers.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Offsets(BTreeMap<Vec<String>, (Map, Option<Map>)>);

impl Offsets {
    /// A single offset.
    pub fn of(partition: Map, offset: Map) -> Self {
        Self([(identity(&partition), (partition, Some(offset)))].into())
    }

    /// The offset of a partition.
    pub fn get(&self, partition: &Map) -> Option<&Map> {
        self.0.get(&identity(partition))?.1.as_ref()
    }

    /// The member `name` of a partition's offset, as a number that is not negative; `None` without an offset.
    ///
    /// # Errors
    /// The offset has no such number.
    pub fn number(&self, partition: &Map, name: &str) -> Result<Option<i64>, Fault> {
        let Some(offset) = self.get(partition) else { return Ok(None) };
        match offset.get(name).and_then(Value::as_i64) {
            Some(number) if (0..i64::MAX).contains(&number) => Ok(Some(number)),
            _ => Err(Fault::lasting(
                format!("the member {name} of an offset must be an integer that is not negative"),
                "stop the connector, and set valid offsets",
            )),
        }
    }

    /// Whether a partition has an entry, which can be a removal.
    pub fn mentions(&self, partition: &Map) -> bool {
        self.0.contains_key(&identity(partition))
    }

    /// Sets an offset; `None` stands for its removal. List the entries of a partition as Java's connector puts them.
    pub fn set(&mut self, partition: Map, offset: Option<Map>) {
        self.0.insert(identity(&partition), (partition, offset));
    }

    /// Takes over all entries of `newer`.
    pub fn update(&mut self, newer: Self) {
        self.0.extend(newer.0);
    }

    /// The partitions with their offsets, and the removals.
    pub fn iter(&self) -> impl Iterator<Item = &(Map, Option<Map>)> {
        self.0.values()
    }
}

fn identity(partition: &Map) -> Vec<String> {
    let entry = |(key, value): &(Value, Value)| match value.as_i64() {
        Some(number) => format!("{key:?}{number}"),
        None => format!("{key:?}{value:?}"),
    };
    let mut entries = Vec::from_iter(partition.iter().map(entry));
    entries.sort_unstable();
    entries
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_is_found_by_its_content() {
        let offsets = Offsets::of(Map::from_iter([("a", 1_i32), ("b", 2)]), Map::from_iter([("at", 7)]));
        let same = Map::from_iter([("b", 2_i64), ("a", 1)]);
        assert_eq!(offsets.number(&same, "at"), Ok(Some(7)));
        assert!(offsets.number(&same, "other").is_err());
        assert_eq!(offsets.get(&Map::from_iter([("a", "1"), ("b", "2")])), None);
    }
}
