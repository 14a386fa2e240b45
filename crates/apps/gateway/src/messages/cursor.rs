//! The place of a reader in a topic. The client keeps it as the id of its last event, so any server can continue.

use std::collections::BTreeMap;
use std::fmt;

use types::{LeaderEpoch, Offset, PartitionIndex, Uuid};

/// The most partitions of one reader. With 30 bytes for each, a cursor still fits into the head of a request.
pub(super) const PARTITIONS_MAX: usize = 2000;

/// Its text is `TOPIC_ID,0:17:2,1:4`: each partition with its offset, and with its leader epoch if that is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Cursor {
    /// Reveals that the topic was deleted and created again.
    pub(super) topic_id: Uuid,
    pub(super) next: Positions,
}

pub(super) type Positions = BTreeMap<PartitionIndex, Position>;

/// The place of a reader in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Position {
    /// The offset of the next record.
    pub(super) offset: Offset,
    /// An epoch at whose end the log reached at least `offset`. If a leader says otherwise, the log was truncated (KIP-320).
    pub(super) epoch: LeaderEpoch,
}

impl Position {
    /// No truncation reaches it, so it needs no epoch.
    pub(super) const FIRST: Self = Self { offset: Offset(0), epoch: LeaderEpoch::NONE };

    pub(super) fn new(offset: Offset, epoch: LeaderEpoch) -> Self {
        if offset == Offset(0) { Self::FIRST } else { Self { offset, epoch } }
    }

    /// Whether `other` is the same place, and a leader that has accepted this position would accept `other`, too.
    pub(super) fn vouches_for(self, other: Self) -> bool {
        self.offset == other.offset
            && (other.epoch == LeaderEpoch::NONE || (0..=other.epoch.0).contains(&self.epoch.0))
    }

    fn parse(text: &str) -> Option<Self> {
        let (offset, epoch) = match text.split_once(':') {
            Some((offset, epoch)) => (offset, LeaderEpoch(epoch.parse().ok().filter(|epoch| *epoch >= 0)?)),
            None => (text, LeaderEpoch::NONE),
        };
        Some(Self::new(Offset(offset.parse().ok().filter(|offset| *offset >= 0)?), epoch))
    }
}

impl Cursor {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (topic_id, positions) = text.split_once(',')?;
        let mut cursor = Self { topic_id: topic_id.parse().ok()?, next: BTreeMap::new() };
        for position in positions.split(',') {
            let (index, position) = position.split_once(':')?;
            let index = index.parse().ok()?;
            if index < 0 || cursor.next.insert(PartitionIndex(index), Position::parse(position)?).is_some() {
                return None;
            }
        }
        Some(cursor)
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.topic_id)?;
        self.next.iter().try_for_each(|(index, Position { offset, epoch })| match epoch.0 {
            0.. => write!(formatter, ",{index}:{offset}:{epoch}"),
            _ => write!(formatter, ",{index}:{offset}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_cursor_is_read() {
        let text = |positions| format!("{}{positions}", Uuid::METADATA_TOPIC);
        assert_eq!(Cursor::parse(&text(",0:17,1:4:2,3:0")).unwrap().to_string(), text(",0:17,1:4:2,3:0"));
        for positions in [
            "",
            ",",
            ",0",
            ",0:",
            ",0:-1",
            ",-1:0",
            ",0:1,0:2",
            "x,0:1",
            ",0:1:",
            ",0:1:-1",
            ",0:1:2:3",
            ",0:99999999999999999999",
        ] {
            assert_eq!(Cursor::parse(&text(positions)), None, "{positions}");
        }
    }

    #[test]
    fn a_position_does_not_vouch_for_one_of_an_earlier_leader() {
        let vouches = |own, other| Position::parse(own).unwrap().vouches_for(Position::parse(other).unwrap());
        assert!(vouches("7:2", "7:2") && vouches("7:2", "7:3") && vouches("7:2", "7"));
        assert!(!vouches("7:2", "7:1") && !vouches("7", "7:1") && !vouches("7:2", "8:2"));
    }
}
