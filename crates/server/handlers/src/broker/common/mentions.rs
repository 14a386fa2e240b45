//! Requests that are answered once for each mention of an item. A few bytes can stand for megabytes there, so mentions are limited.

use std::hash::{DefaultHasher, Hash, Hasher};

use net::CloseReason;

/// More than a careless client reaches.
const MENTIONS_MAX: usize = 16;

/// Counts the mentions of each item.
///
/// # Errors
/// The connection ends if there are too many of one.
pub(crate) fn check<K: Ord>(items: impl IntoIterator<Item = K>) -> Result<(), CloseReason> {
    let mut items = Vec::from_iter(items);
    items.sort_unstable();
    if items.chunk_by(K::eq).any(|same| same.len() > MENTIONS_MAX) {
        return Err(CloseReason::refused(format!("a request names one item more than {MENTIONS_MAX} times")));
    }
    Ok(())
}

/// The partitions of a topic as items, whose comparison is quick however long the name is.
pub(crate) fn partitions(topic: impl Hash, indexes: &[i32]) -> impl Iterator<Item = (u64, i32)> {
    let topic = digest(topic);
    indexes.iter().map(move |index| (topic, *index))
}

/// The offsets of a group as items: those in some partitions, or one item for all.
pub(crate) fn offsets<'a, T, N: Hash>(
    group_id: &str,
    topics: Option<&'a [T]>,
    parts: impl Fn(&'a T) -> (N, &'a [i32]),
) -> impl Iterator<Item = (u64, i32)> {
    let group = digest(group_id);
    let named = topics.into_iter().flatten().map(parts);
    named
        .flat_map(move |(topic, indexes)| partitions((group, topic), indexes))
        .chain(topics.is_none().then_some((group, -1)))
}

fn digest(name: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    name.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_and_a_topic_may_be_named_once_for_each_partition() {
        let passes = |mention: fn(i32) -> (i32, i32, i32)| {
            let asked =
                (0..17).map(mention).map(|(group, topic, index)| (group.to_string(), [(topic, [index])]));
            let asked = Vec::from_iter(asked);
            check(asked.iter().flat_map(|(group, topics)| offsets(group, Some(topics), |it| (it.0, &it.1))))
                .is_ok()
        };
        assert!(passes(|at| (at, 0, 0)) && passes(|at| (0, at, 0)) && passes(|at| (0, 0, at)));
        assert!(!passes(|_| (0, 0, 0)));
    }
}
