//! Which cluster decides the offset of a group in one partition. Consumers may read a mirror, with or without joining their group, so a
//! link compares the offsets of both clusters with those of its previous sync.
//!
//! *Invariant:* an offset that a consumer has committed here is never lowered, and one of the source is copied or reported as a conflict.
//! *Invariant:* a group counts as moved only on evidence of a commit here. A copy that the source has left behind by a rewind is none.

use types::Offset;

/// Where a group reads a partition. The order is that of the need for attention.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Owner {
    /// Only in the source, so the link copies the offset.
    Source,
    /// It has moved to this cluster, and keeps its offset here.
    Destination,
    /// It has committed here, and the source has gone on. The offset here stays until an operator chooses.
    Both,
}

/// What a sync has read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Observation {
    /// The offset in the source.
    pub source: Offset,
    /// The source's offset, moved into the range of the mirror.
    pub wanted: Offset,
    /// The offset in this cluster.
    pub here: Option<Offset>,
    /// Whether `here` was committed with a leader epoch. Most consumers send one, and a link never does.
    pub has_epoch: bool,
    /// Whether the group has members in this cluster. Its coordinator then rejects the link's commits.
    pub has_members: bool,
}

/// What one sync leaves for the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tracked {
    last: Observation,
    owner: Owner,
}

impl Tracked {
    /// After a broker's first sync. `stored` is the owner that an earlier coordinator has found for the topic. A former source
    /// (`is_reverse`) has offsets from before the failover, which must give way.
    pub fn first(now: Observation, stored: Owner, is_reverse: bool) -> Self {
        let is_beyond_source = now.here > Some(now.source.max(now.wanted));
        // Without this evidence, a higher offset may be a copy from before a rewind in the source.
        let is_used_here = stored == Owner::Destination || now.has_epoch;
        let by_history = match stored {
            Owner::Source if is_reverse || !is_beyond_source => Owner::Source,
            Owner::Source | Owner::Destination if is_used_here && now.here > Some(now.wanted) => {
                Owner::Destination
            }
            _ => Owner::Both,
        };
        Self::of(stored, now, by_history, is_used_here)
    }

    /// After a further sync.
    pub fn next(self, now: Observation) -> Self {
        let Self { last, owner } = self;
        // A commit may take effect although it has timed out, and another broker may have coordinated in between.
        let may_be_copy = owner == Owner::Source
            && (now.here == Some(last.wanted)
                || (last.here..=Some(now.source.max(now.wanted))).contains(&now.here));
        let (has_moved_here, has_moved_there) =
            (now.here != last.here && !may_be_copy, now.source != last.source);
        Self::of(
            owner,
            now,
            match (owner, has_moved_here, has_moved_there) {
                (Owner::Source, false, _) => Owner::Source,
                (_, _, true) => Owner::Both,
                (Owner::Both, true, false) if now.here < Some(now.wanted) => Owner::Both,
                (_, true, false) => Owner::Destination,
                (_, false, false) => owner,
            },
            has_moved_here || owner == Owner::Destination || now.has_epoch,
        )
    }

    /// What the present decides comes before `by_history`. Members alone prove nothing, because they may read other topics.
    fn of(previous: Owner, now: Observation, by_history: Owner, is_used_here: bool) -> Self {
        let owner = match now.here {
            None => Owner::Source,
            Some(here) if here == now.wanted => Owner::Source,
            Some(here) if here > now.wanted && now.has_members && is_used_here => Owner::Destination,
            Some(_) => by_history,
        };
        let tracked = Self { last: now, owner };
        debug_assert_eq!(tracked.breach(previous, now), None);
        tracked
    }

    /// Whether the link may commit the wanted offset.
    pub fn is_copied(&self) -> bool {
        self.owner == Owner::Source && !self.last.has_members
    }

    /// Whether the offset `here` is still the link's copy, so that it may be deleted with the source's.
    pub fn is_copy(&self, here: Offset) -> bool {
        self.owner == Owner::Source && Some(here) == self.last.here
    }

    /// The link's commit has succeeded.
    pub fn note_commit(&mut self) {
        self.last.here = Some(self.last.wanted);
    }

    /// The owner as it is reported. Members that keep the source's offset out are a conflict until they leave or catch up.
    pub fn owner(&self) -> Owner {
        let is_blocked = self.last.has_members && self.last.here != Some(self.last.wanted);
        if self.owner == Owner::Source && is_blocked { Owner::Both } else { self.owner }
    }
}
