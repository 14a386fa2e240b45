//! Any sequence of operations has the results that it has with the standard library's B-trees.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Bound, RangeBounds};

use proptest::collection::vec;
use proptest::prelude::*;

use super::{SortedMap, SortedSet};

/// Evaluates an expression for both collections.
macro_rules! same {
    ($both:ident, |$it:ident| $result:expr) => {
        assert_eq!(
            {
                let $it = &mut $both.0;
                $result
            },
            {
                let $it = &mut $both.1;
                $result
            }
        )
    };
}

fn bound(key: u8, kind: u32) -> Bound<u8> {
    [Bound::Included(key), Bound::Excluded(key), Bound::Unbounded][kind as usize % 3]
}

/// The items, each from the end that the next bit names.
fn from_both_ends<T>(mut items: impl DoubleEndedIterator<Item = T>, mut bits: u32) -> Vec<T> {
    let hint = items.size_hint();
    let all = Vec::from_iter(std::iter::from_fn(|| {
        bits = bits.rotate_right(1);
        if bits & 1 == 0 { items.next() } else { items.next_back() }
    }));
    assert!(hint == (all.len(), Some(all.len())) || hint == (0, None));
    all
}

proptest! {
    #[test]
    fn a_map_behaves_as_a_b_tree(steps in vec((0..24, 0..60_u8, 0..60_u8, any::<u32>()), 0..150)) {
        let mut both = (SortedMap::<u8, u32>::new(), BTreeMap::<u8, u32>::new());
        for (operation, key, other, value) in steps {
            let keys = (bound(key, value), bound(key + other + 1, value / 3));
            match operation {
                0..3 => same!(both, |map| map.remove_entry(&key)),
                3 => same!(both, |map| (map.pop_first(), map.pop_last())),
                4 => same!(both, |map| map.retain(|key, _| key % 7 != other % 7)),
                5 => same!(both, |map| map.retain(|known, _| !(key..key + 9).contains(known))),
                6 => same!(both, |map| from_both_ends(map.split_off(&key).into_iter(), value)),
                7 => same!(both, |map| map.clone().split_off(&key).len()),
                8 => same!(both, |map| Vec::from_iter(map.extract_if(keys, |_, it| *it < value).take(9))),
                9 => same!(both, |map| from_both_ends(map.range_mut(keys), value)),
                10 => same!(both, |map| map.append(&mut (key..other).zip(0..).collect())),
                11..15 => same!(both, |map| map.entry(key).and_modify(|it| *it /= 2).or_insert(value)),
                _ => same!(both, |map| map.insert(key, value)),
            }
            same!(both, |map| (map.len(), map.get(&other), map.first_key_value(), map.last_key_value()));
            same!(both, |map| (from_both_ends(map.iter(), value), from_both_ends(map.range(keys), value)));
            // A B-tree panics for a range that ends before it starts.
            let any_order = (bound(key, value), bound(other, value / 3));
            let expected = both.1.keys().filter(|key| any_order.contains(*key));
            assert!(both.0.range(any_order).map(|(key, _)| key).eq(expected.clone()));
            assert!(both.0.range_mut(any_order).map(|(key, _)| key).eq(expected));
        }
        same!(both, |map| format!("{map:?}"));
        assert_eq!(both.0, both.1.into_iter().collect());
    }

    #[test]
    fn sets_compare_as_b_trees(first in vec(0..12_u8, 0..20), second in vec(0..12_u8, 0..20)) {
        let lists = [first, second];
        let mut both = (lists.clone().map(SortedSet::from_iter), lists.map(BTreeSet::from_iter));
        same!(both, |sets| Vec::from_iter(sets[0].difference(&sets[1])));
        same!(both, |sets| Vec::from_iter(sets[0].union(&sets[1])));
        same!(both, |sets| Vec::from_iter(sets[0].intersection(&sets[1])));
        same!(both, |sets| (sets[0].is_subset(&sets[1]), sets[0].is_disjoint(&sets[1])));
        same!(both, |sets| Vec::from_iter(sets[0].extract_if(3.., |key| key % 2 == 0)));
        same!(both, |sets| (sets[0].cmp(&sets[1]), sets[0] == sets[1], format!("{sets:?}")));
    }
}
