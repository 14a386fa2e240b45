//! How far a partition is copied. Java's offset is the last one that was read; Java ignores the members that say in which log.

use client::{LeaderEpoch, Offset, Uuid};
use connect_model::{Map, Value};
use connector::{Fault, Offsets};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Progress {
    pub(super) next: Offset,
    /// As of the first read; `None` with old brokers.
    pub(super) topic_id: Option<Uuid>,
    /// The id of the copy, as of the first read.
    pub(super) copy_id: Option<Uuid>,
    /// Lets the next task notice that the log was cut and has grown again, as after an unclean election (KIP-320).
    pub(super) epoch: LeaderEpoch,
}

impl Progress {
    pub(super) fn at(next: Offset) -> Self {
        Self { next, topic_id: None, copy_id: None, epoch: LeaderEpoch::NONE }
    }

    /// The epoch is stored as `OFFSET:EPOCH`, so that it no longer counts when a user edits the offset.
    pub(super) fn of_offsets(offsets: &Offsets, partition: &Map) -> Result<Option<Self>, Fault> {
        let Some(last) = offsets.number(partition, "offset")? else { return Ok(None) };
        let text = |name| offsets.get(partition)?.get(name)?.as_str();
        let epoch =
            text("leader_epoch").and_then(|text| text.strip_prefix(&format!("{last}:"))?.parse().ok());
        Ok(Some(Self {
            next: Offset(last + 1),
            topic_id: text("topic_id").and_then(|id| id.parse().ok()),
            copy_id: text("copy_id").and_then(|id| id.parse().ok()),
            epoch: epoch.map_or(LeaderEpoch::NONE, LeaderEpoch),
        }))
    }

    pub(super) fn offset(self) -> Map {
        let last = self.next.0 - 1;
        let ids = [("topic_id", self.topic_id), ("copy_id", self.copy_id)];
        let ids =
            ids.into_iter().filter_map(|(name, id)| Some((name, Value::from(id?.to_string().as_str()))));
        let epoch = (self.epoch.0 >= 0).then(|| ("leader_epoch", format!("{last}:{}", self.epoch.0).into()));
        [("offset", Value::from(last))].into_iter().chain(ids).chain(epoch).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_epoch_is_optional_and_counts_only_for_its_offset() {
        let read = |offset| {
            Progress::of_offsets(&Offsets::of(Map::default(), offset), &Map::default()).unwrap().unwrap()
        };
        let progress = Progress {
            next: Offset(8),
            topic_id: Some(Uuid::from_halves(1, 2)),
            copy_id: Some(Uuid::from_halves(3, 4)),
            epoch: LeaderEpoch(3),
        };
        let mut offset = progress.offset();
        assert_eq!(read(offset.clone()), progress);
        *offset.entry("offset") = 20_i64.into();
        let edited = Progress { next: Offset(21), epoch: LeaderEpoch::NONE, ..progress };
        assert_eq!(read(offset.clone()), edited);
        offset.remove("leader_epoch");
        assert_eq!(read(offset), edited);
    }
}
