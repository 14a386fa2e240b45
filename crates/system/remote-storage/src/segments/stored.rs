//! The segments of a store as a restore finds them: by their keys and manifests, without a ledger.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use futures_util::{StreamExt, stream};
use tiering::{RemoteSegment, SegmentId};
use types::{Offset, PartitionIndex, TopicIdPartition, TopicName};

use super::manifest::{self, Manifest};
use super::names::{self, INDEXES, LOG, MANIFEST};
use super::{RemoteSegments, damaged};
use crate::settings::{Format, SOURCES};
use crate::store::complete;
use crate::{Cause, Key, Object, READ_BYTES_MAX, StoreError};

/// The digits of an id.
const ID_BYTES: usize = 22;

/// A segment of which a listing shows all objects.
#[derive(Clone, Debug)]
pub struct StoredSegment {
    /// Its id.
    pub id: SegmentId,
    /// When its manifest was written, by the clock of the store.
    pub modified_ms: i64,
    start: Offset,
    log: Seen,
    indexes: Seen,
}

/// What a listing shows of an object.
#[derive(Clone, Copy, Debug)]
struct Seen {
    bytes: u64,
    is_frozen: bool,
}

/// The objects of a segment that a listing has shown so far.
#[derive(Default)]
struct Incomplete {
    log: Option<Seen>,
    indexes: Option<Seen>,
    manifest_ms: Option<i64>,
}

#[allow(clippy::missing_errors_doc, reason = "the type says it for all methods")]
impl RemoteSegments {
    /// Adds a store that a restore may read.
    pub fn add_source(&mut self, source: Self) {
        self.sources.push(source);
    }

    /// The store with this URL; this one for an empty URL. The error is a sentence for the operator.
    pub fn source(&self, url: &str) -> Result<&Self, String> {
        if matches!(self.settings.format, Format::Files) {
            return Err("LocalTieredStorage writes no manifests, so nothing can be restored; use the settings of Aiven's plugin, which also has a directory back end".to_owned());
        }
        let stores = || std::iter::once(self).chain(&self.sources);
        let found = stores().find(|it| url.is_empty() || it.settings.has_url(url));
        let found = found.or_else(|| stores().find(|it| it.settings.has_alias(url)));
        found.ok_or_else(|| {
            format!(
                "the brokers' store is {}; they read another one only if {SOURCES} in their files names it",
                self.settings.url()
            )
        })
    }

    /// The segments whose keys have `beginning` after the prefix, by partition and start offset. The latest changes may be missing.
    #[io::boxed]
    pub async fn stored_segments(&self, beginning: &str) -> Result<Vec<StoredSegment>, StoreError> {
        let (mut segments, mut incomplete, mut topic) =
            (Vec::new(), BTreeMap::<_, Incomplete>::new(), TopicName::from(""));
        self.each_object(beginning, &mut |key, object| {
            let [directory, index, file] = key.split('/').collect::<Vec<_>>()[..] else { return None };
            let (name, topic_id) = directory.split_at_checked(directory.len().checked_sub(ID_BYTES)?)?;
            let (name, start) = (name.strip_suffix('-')?, Offset(file.split_once('-')?.0.parse().ok()?));
            let partition = TopicIdPartition {
                topic_id: topic_id.parse().ok()?,
                partition: PartitionIndex(index.parse().ok()?),
            };
            let (id, suffix) = names::parse(&object.key)?;
            let found = incomplete.entry((partition, id)).or_default();
            let seen = Some(Seen { bytes: object.bytes, is_frozen: object.is_frozen });
            match suffix {
                LOG => found.log = seen,
                INDEXES => found.indexes = seen,
                MANIFEST => found.manifest_ms = Some(object.modified_ms),
                _ => {}
            }
            let (log, indexes, modified_ms) = (found.log?, found.indexes?, found.manifest_ms?);
            incomplete.remove(&(partition, id));
            if *topic != *name {
                topic = name.into();
            }
            segments.push(StoredSegment {
                id: SegmentId { topic: topic.clone(), partition, id },
                modified_ms,
                start,
                log,
                indexes,
            });
            Some(())
        })
        .await?;
        segments.sort_by_key(|it| (it.id.partition, it.start, it.id.id));
        Ok(segments)
    }

    /// What the ledger had about a segment. It is [`Cause::Damaged`] if an object is frozen, or was listed with another size than the
    /// manifest says.
    #[io::boxed]
    pub async fn describe(&self, stored: &StoredSegment) -> Result<RemoteSegment, StoreError> {
        let key = self.key_at(&stored.id, stored.start, MANIFEST)?;
        let (manifest, wrong) =
            (self.manifest(&key).await?, || damaged(&key, "it does not describe its segment"));
        let segment = manifest.segment(&stored.id).filter(|it| it.start == stored.start).ok_or_else(wrong)?;
        for (suffix, Seen { bytes, is_frozen }, written) in [
            (LOG, stored.log, manifest.log_bytes(segment.bytes).ok_or_else(wrong)?),
            (INDEXES, stored.indexes, manifest.segment_indexes.bytes()),
        ] {
            let key = self.key(&segment, suffix)?;
            if bytes != written {
                return Err(damaged(&key, format!("it has {bytes} bytes, but its manifest says {written}")));
            }
            // Not every store lists that an object is thawed.
            if is_frozen && bytes > 0 {
                self.store.get(&key, Some(0..1)).await?;
            }
        }
        Ok(segment)
    }

    /// Copies the objects of the segment `old` in `source`, as they are compressed and encrypted, to those of `new`.
    #[io::boxed]
    pub async fn copy_from(
        &self,
        source: &Self,
        old: &RemoteSegment,
        new: &RemoteSegment,
    ) -> Result<(), StoreError> {
        let mut manifest = source.manifest(&source.key(old, MANIFEST)?).await?;
        let (from, to) = (&source.key(old, LOG)?, self.key(new, LOG)?);
        let bytes = manifest.log_bytes(old.bytes).ok_or_else(|| damaged(from, "its manifest has changed"))?;
        let part_bytes = self.settings.part_bytes.min(READ_BYTES_MAX);
        if bytes <= part_bytes {
            self.store.put(&to, source.get_twice(from, None).await?).await?;
        } else {
            let starts = stream::iter((0..bytes).step_by(part_bytes as usize));
            let parts =
                starts.then(|start| source.get_twice(from, Some(start..bytes.min(start + part_bytes))));
            complete(self.store.upload(&to).await?, parts).await?;
        }
        self.store
            .put(&self.key(new, INDEXES)?, source.get_twice(&source.key(old, INDEXES)?, None).await?)
            .await?;
        manifest.remote_log_segment_metadata = manifest::describe(new);
        let content = serde_json::to_vec(&manifest).map_err(|error| Cause::Other.because(error))?;
        self.store.put(&self.key(new, MANIFEST)?, content.into()).await
    }

    /// Passes each object with `beginning` after the prefix to `visit`, with its key after the prefix, in any order.
    #[io::boxed]
    pub(super) async fn each_object(
        &self,
        beginning: &str,
        visit: &mut Visitor<'_>,
    ) -> Result<(), StoreError> {
        let (prefix, mut after) = (&self.settings.prefix, None);
        loop {
            let page = self.store.list(&format!("{prefix}{beginning}"), after).await?;
            for object in &page.objects {
                _ = object.key.as_str().strip_prefix(prefix).and_then(|key| visit(key, object));
            }
            after = page.next;
            if after.is_none() {
                return Ok(());
            }
        }
    }

    async fn manifest(&self, key: &Key) -> Result<Manifest, StoreError> {
        serde_json::from_slice(&self.get_twice(key, None).await?).map_err(|error| damaged(key, error))
    }

    /// These objects have no checksum, and a wrong byte would last.
    #[io::boxed]
    async fn get_twice(&self, key: &Key, range: Option<Range<u64>>) -> Result<Bytes, StoreError> {
        let (first, second) =
            futures_util::future::try_join(self.store.get(key, range.clone()), self.store.get(key, range))
                .await?;
        if first == second { Ok(first) } else { Err(damaged(key, "two downloads differ")) }
    }
}

/// Returns `None` for an object that it skips.
type Visitor<'a> = dyn FnMut(&str, &Object) -> Option<()> + Send + 'a;
