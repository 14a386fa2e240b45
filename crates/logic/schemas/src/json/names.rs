//! Finds repeated names among the members of an object.

use std::collections::BTreeSet;

/// Among the first members of an object, a search finds a repeated name faster than an index does.
pub(super) const UNINDEXED_MEMBERS: usize = 32;

/// The names that an object has had so far, as a Bloom filter.
#[derive(Default)]
pub(super) struct SeenNames([u64; 4]);

impl SeenNames {
    /// Adds a name. False means that it is certainly new.
    #[inline]
    pub fn may_have_had(&mut self, name: &str) -> bool {
        let ends = [name.bytes().next(), name.bytes().next_back()].map(|byte| usize::from(byte.unwrap_or(0)));
        let hash = ends[0] * 31 + ends[1] * 7 + name.len() * 61;
        let (word, bit) = (&mut self.0[hash / 64 % 4], 1 << (hash % 64));
        std::mem::replace(word, *word | bit) & bit != 0
    }
}

/// Whether no two members have the same name.
#[inline]
pub(crate) fn are_distinct<T>(members: &[T], name: impl Fn(&T) -> &str) -> bool {
    if members.len() > UNINDEXED_MEMBERS {
        return BTreeSet::from_iter(members.iter().map(name)).len() == members.len();
    }
    let mut seen = SeenNames::default();
    members.iter().enumerate().all(|(at, member)| {
        !seen.may_have_had(name(member)) || members[..at].iter().all(|earlier| name(earlier) != name(member))
    })
}
