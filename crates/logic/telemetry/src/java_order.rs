//! The order in which Java's hash tables return texts.
//!
//! Kafka computes the id of a subscription from the names of its metrics in this order. With the same order, a client that moves
//! between brokers of Kafka and Milena keeps its subscription.

use types::java_order::{HashOrder, hash_of_text};

/// Sorts texts as a `HashSet` returns them that was made from a collection of them.
pub(crate) fn sort_as_copied_set(texts: &mut [String]) {
    sort(HashOrder::of_set_copied_from(texts.len()), texts);
}

/// Sorts texts as a `HashSet` returns them that they were added to, in this order.
pub(crate) fn sort_as_grown_set(texts: &mut [String]) {
    sort(HashOrder::of_map_grown_to(texts.len()), texts);
}

/// The place of a key in a `ConcurrentHashMap` with this number of entries. It grows one entry earlier than a `HashMap`.
pub(crate) fn place_in_map(key: &str, entries: usize) -> usize {
    HashOrder::of_map_grown_to(entries + 1).place(hash_of_text(key))
}

/// Texts in one bucket keep their order.
fn sort(order: HashOrder, texts: &mut [String]) {
    texts.sort_by_cached_key(|text| order.place(hash_of_text(text)));
}
