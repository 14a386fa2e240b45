//! Which consumer has which group, and the messages that wait outside the window for a busy one.
//!
//! *Invariant:* a consumer gets no message while an earlier one of that partition is aside for it, so each group keeps its order.

use types::SortedMap;

use super::ranges::Ranges;
use super::{LinkId, Span};

/// So many offsets return at a time to a consumer that has room again.
const RETURNING_OFFSETS: i64 = 1000;

#[derive(Default)]
pub(crate) struct Groups {
    /// By the hash of the group.
    owners: SortedMap<u16, LinkId>,
    /// By consumer and partition. None is empty.
    aside: SortedMap<(LinkId, usize), Ranges>,
}

impl Groups {
    pub(crate) fn owner(&self, group: Option<(u16, bool)>) -> Option<LinkId> {
        self.owners.get(&group?.0).copied()
    }

    /// A message of this group goes to this consumer. The group outlives its last message while further ones may be aside.
    pub(crate) fn assign(&mut self, (hash, is_last): (u16, bool), consumer: LinkId) {
        match is_last && self.aside.range((consumer, 0)..=(consumer, usize::MAX)).next().is_none() {
            true => self.owners.remove(&hash),
            false => self.owners.insert(hash, consumer),
        };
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
