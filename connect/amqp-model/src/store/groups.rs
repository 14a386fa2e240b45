//! Which consumer has which group, and the messages that wait outside the window for a busy one.
//!
//! *Invariant:* a consumer gets no message while an earlier one of that partition is aside for it, so each group keeps its order.

use std::collections::BTreeMap;

use super::ranges::Ranges;
use super::{LinkId, Span};

/// So many offsets return at a time to a consumer that has room again.
const RETURNING_OFFSETS: i64 = 1000;
/// Further open groups share buckets, because each key of a Kafka producer is a group that never ends.
const GROUPS_MAX: usize = 1 << 16;

#[derive(Default)]
pub(crate) struct Groups {
    /// By the hash of the group.
    owners: BTreeMap<u64, LinkId>,
    /// For groups that are not in `owners`. A bucket stays with its consumer when one of its groups ends, because others may be open.
    buckets: BTreeMap<u16, LinkId>,
    /// By consumer and partition. None is empty.
    aside: BTreeMap<(LinkId, usize), Ranges>,
}

impl Groups {
    pub(crate) fn owner(&self, group: Option<(u64, bool)>) -> Option<LinkId> {
        let (hash, _) = group?;
        self.owners.get(&hash).or_else(|| self.buckets.get(&bucket(hash))).copied()
    }

    /// A message of this group goes to this consumer. The group outlives its last message while further ones may be aside.
    pub(crate) fn assign(&mut self, group @ (hash, is_last): (u64, bool), consumer: LinkId) {
        if is_last && self.aside.range((consumer, 0)..=(consumer, usize::MAX)).next().is_none() {
            self.owners.remove(&hash);
            return;
        }
        match self.owner(Some(group)) {
            Some(owner) if owner == consumer => {}
            None if self.owners.len() >= GROUPS_MAX => _ = self.buckets.insert(bucket(hash), consumer),
            _ => _ = self.owners.insert(hash, consumer),
        }
    }

    pub(crate) fn put_aside(&mut self, owner: LinkId, span: Span) {
        self.aside.entry((owner, span.partition)).or_default().add(span.offsets());
    }

    /// Whether this message would overtake one that is aside.
    pub(crate) fn is_behind(&self, owner: LinkId, span: Span) -> bool {
        let first = self.aside.get(&(owner, span.partition)).and_then(|aside| aside.from(0));
        first.is_some_and(|first| first.start <= span.start)
    }

    pub(crate) fn has_aside(&self) -> bool {
        !self.aside.is_empty()
    }

    /// The memory of the ranges that are aside.
    pub(crate) fn weight(&self) -> usize {
        self.aside.values().map(Ranges::weight).sum()
    }

    /// Moves the first offsets that are aside to `unread`, for each consumer that has room and has read those before. Returns whether any moved.
    pub(crate) fn bring_back(
        &mut self,
        unread: &mut [Ranges],
        has_room: &mut dyn FnMut(LinkId) -> bool,
    ) -> bool {
        let mut has_moved = false;
        self.aside.retain(|(owner, partition), aside| {
            let (unread, first) = (&mut unread[*partition], |it: &Ranges| it.from(0).map(|it| it.start));
            if first(unread) > first(aside) && has_room(*owner) {
                let mut left = RETURNING_OFFSETS;
                while let Some(range) = aside.from(0).filter(|_| left > 0) {
                    let part = range.start..range.end.min(range.start + left);
                    left -= part.end - part.start;
                    aside.remove(part.clone());
                    unread.add(part);
                }
                has_moved = true;
            }
            aside.count() > 0
        });
        has_moved
    }

    /// Frees the groups of a consumer that has left. Returns what was aside for it.
    pub(crate) fn release(&mut self, consumer: LinkId) -> Vec<Span> {
        self.owners.retain(|_, owner| *owner != consumer);
        self.buckets.retain(|_, owner| *owner != consumer);
        let mut spans = Vec::new();
        for ((_, partition), aside) in self.aside.extract_if(.., |(owner, _), _| *owner == consumer) {
            spans.extend(aside.within(0..i64::MAX).map(|it| Span {
                partition,
                start: it.start,
                end: it.end,
            }));
        }
        spans
    }
}

fn bucket(hash: u64) -> u16 {
    (hash % 65_521) as u16
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address::hash;

    #[test]
    fn the_end_of_a_group_moves_no_other_group_and_memory_is_bounded() {
        let (mut groups, group) =
            (Groups::default(), |number: u64, is_last| (hash(&number.to_string()), is_last));
        let mut deliver = |number, is_last| {
            let consumer = groups.owner(Some(group(number, is_last))).unwrap_or(LinkId(number % 3));
            groups.assign(group(number, is_last), consumer);
            consumer
        };
        let first = Vec::from_iter((0..200_000).map(|number| deliver(number, false)));
        (0..200_000).step_by(2).for_each(|number| _ = deliver(number, true));
        assert!(
            (1..200_000)
                .step_by(2)
                .all(|it| groups.owner(Some(group(it, false))) == Some(first[it as usize]))
        );
        assert!(groups.owners.len() <= GROUPS_MAX / 2);
    }
}
