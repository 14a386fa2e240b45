//! The place of a reader in a topic. The client keeps it as the id of its last event, so any server can continue.

use std::collections::BTreeMap;
use std::fmt;

use types::{Offset, PartitionIndex, Uuid};

/// The most partitions of one reader. With 25 bytes for each, a cursor still fits into the head of a request.
pub(super) const PARTITIONS_MAX: usize = 2000;

/// Its text is `TOPIC_ID,0:17,1:4`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Cursor {
    /// Reveals that the topic was deleted and created again.
    pub(super) topic_id: Uuid,
    /// The offset of the next record of each partition.
    pub(super) next: BTreeMap<PartitionIndex, Offset>,
}

impl Cursor {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (topic_id, positions) = text.split_once(',')?;
        let mut cursor = Self { topic_id: topic_id.parse().ok()?, next: BTreeMap::new() };
        for position in positions.split(',') {
            let (index, offset) = position.split_once(':')?;
            let (index, offset) = (index.parse().ok()?, offset.parse().ok()?);
            if index < 0 || offset < 0 || cursor.next.insert(PartitionIndex(index), Offset(offset)).is_some()
            {
                return None;
            }
        }
        Some(cursor)
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.topic_id)?;
        self.next.iter().try_for_each(|(index, offset)| write!(formatter, ",{index}:{offset}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_cursor_is_read() {
        let text = |positions| format!("{}{positions}", Uuid::METADATA_TOPIC);
        assert_eq!(Cursor::parse(&text(",0:17,3:0")).unwrap().to_string(), text(",0:17,3:0"));
        for positions in
            ["", ",", ",0", ",0:", ",0:-1", ",-1:0", ",0:1,0:2", "x,0:1", ",0:99999999999999999999"]
        {
            assert_eq!(Cursor::parse(&text(positions)), None, "{positions}");
        }
    }
}
