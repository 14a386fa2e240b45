//! The keys of the objects of a segment.

use tiering::{RemoteSegment, SegmentId};
use types::{Offset, Uuid};

use super::{Index, RemoteSegments};
use crate::settings::Format;
use crate::{Cause, Key, StoreError};

pub(super) const LOG: &str = "log";
pub(super) const INDEXES: &str = "indexes";
pub(super) const MANIFEST: &str = "rsm-manifest";
pub(super) const TRANSACTIONS: &str = "txnindex";
/// The log, and the files of [`Index`] from the last to the first.
const FILES: [&str; 6] = [LOG, TRANSACTIONS, "leader_epoch_checkpoint", "snapshot", "timeindex", "index"];

impl Index {
    /// Its suffix in `LocalTieredStorage`.
    pub(super) fn suffix(self) -> &'static str {
        FILES[FILES.len() - 1 - self as usize]
    }
}

impl RemoteSegments {
    /// Those of the objects of a segment, in the order in which they are written.
    pub(super) fn suffixes(&self) -> &'static [&'static str] {
        match self.settings.format {
            Format::Files => &FILES,
            Format::Aiven(_) => &[LOG, INDEXES, MANIFEST],
        }
    }

    /// What the keys of a partition begin with.
    pub(super) fn directory(&self, id: &SegmentId) -> String {
        let (prefix, topic) = (&self.settings.prefix, &id.topic);
        let (topic_id, index) = (id.partition.topic_id, id.partition.partition);
        match self.settings.format {
            Format::Files => format!("{prefix}{topic}-{index}-{topic_id}/"),
            Format::Aiven(_) => format!("{prefix}{topic}-{topic_id}/{index}/"),
        }
    }

    /// What the keys of a segment begin with.
    pub(super) fn stem(&self, id: &SegmentId, start: Offset) -> String {
        format!("{}{:020}-{}", self.directory(id), start.0, id.id)
    }

    pub(super) fn key(&self, segment: &RemoteSegment, suffix: &str) -> Result<Key, StoreError> {
        self.key_at(&segment.id, segment.start, suffix)
    }

    /// The name of the topic comes from a record, and must not lead to the objects of others.
    pub(super) fn key_at(&self, id: &SegmentId, start: Offset, suffix: &str) -> Result<Key, StoreError> {
        let key = Key::new(format!("{}.{suffix}", self.stem(id, start))).filter(|_| !id.topic.contains('/'));
        key.ok_or_else(|| Cause::Other.because(format!("{:?} is no name of a topic", id.topic)))
    }
}

/// The segment and the suffix of a key.
pub(super) fn parse(key: &Key) -> Option<(Uuid, &str)> {
    let (stem, suffix) = key.as_str().rsplit('/').next()?.split_once('.')?;
    Some((stem.split_once('-')?.1.parse().ok()?, suffix))
}
