//! Stores without a changelog. Nothing can bring them up to date, so they are kept only if their task continues at the input
//! offsets that they contain.
//!
//! These offsets are written after the rows. A crash between the two writes empties a good store, and never keeps a stale one.

use std::collections::BTreeMap;

use topology::runtime::StoreDescription;
use topology::{StateError, Subtopology};
use types::{Offset, TopicPartition};

use super::Lease;

/// The keys of stores are longer. The value has a line `STORE TOPIC OFFSET` for each store and input.
const KEY: &[u8] = b"i";

/// Where a task continues to read.
pub(crate) struct InputStart {
    pub partition: TopicPartition,
    pub offset: Offset,
    pub is_committed: bool,
}

impl Lease {
    /// Notes the input offsets of the commit that has just been written to the keyspace.
    pub fn save_inputs(&self, part: &Subtopology) -> Result<(), StateError> {
        let mut lines = String::new();
        for store in unlogged(part) {
            for (input, offset) in self.states.progress(self.id).inputs {
                lines += &format!("{} {} {offset}\n", store.name, input.topic);
            }
        }
        if lines.is_empty() { Ok(()) } else { self.keyspace.write(vec![(KEY.to_vec(), Some(lines.into()))]) }
    }

    /// Empties the stores that have missed records, or would see some again. It can take long.
    pub fn empty_stale_stores(&self, part: &Subtopology, starts: &[InputStart]) -> Result<(), StateError> {
        let mut saved = Vec::new();
        self.keyspace.get(KEY, &mut saved)?;
        for store in unlogged(part) {
            let Some(start) = first_gap(&String::from_utf8_lossy(&saved), &store.name, starts) else {
                continue;
            };
            tracing::warn!(
                store = store.name, input = %start.partition, offset = %start.offset,
                "the store starts empty: it has no changelog, and no local state for this offset"
            );
            store.restorer(self.keyspace()).wipe()?;
            self.update(|progress| progress.emptied_stores.push(store.name.clone()));
        }
        Ok(())
    }
}

fn unlogged(part: &Subtopology) -> impl Iterator<Item = &StoreDescription> {
    part.stores.iter().filter(|store| store.changelog.is_none())
}

/// An input that does not continue where the store has ended. An input that nobody has read yet is no gap.
fn first_gap<'a>(saved: &str, store: &str, starts: &'a [InputStart]) -> Option<&'a InputStart> {
    let own = saved.lines().filter_map(|line| line.strip_prefix(store)?.strip_prefix(' ')?.split_once(' '));
    let ends: BTreeMap<&str, &str> = own.collect();
    starts.iter().find(|start| match ends.get(&*start.partition.topic) {
        Some(end) => end.parse() != Ok(start.offset.0),
        None => start.is_committed,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_is_kept_only_if_each_input_continues_it() {
        let is_kept = |store, topic: &str, offset, is_committed| {
            let start =
                InputStart { partition: TopicPartition::new(topic, 0), offset: Offset(offset), is_committed };
            first_gap("seen lines 7\nseen-too lines 8\n", store, &[start]).is_none()
        };
        assert_eq!([6, 7, 8].map(|offset| is_kept("seen", "lines", offset, true)), [false, true, false]);
        assert_eq!([0, 7].map(|offset| is_kept("seen", "lines", offset, false)), [false, true]);
        assert_eq!([false, true].map(|is_read| is_kept("seen", "added", 3, is_read)), [true, false]);
        assert!(!is_kept("other", "lines", 7, true));
    }
}
