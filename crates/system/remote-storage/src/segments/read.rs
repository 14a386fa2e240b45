//! From the objects of a segment back to its bytes.

use std::ops::Range;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures_util::{StreamExt, TryFutureExt, TryStreamExt, stream};
use tiering::RemoteSegment;

use super::chunks::Chunks;
use super::keyring::Keyring;
use super::manifest::{Manifest, SegmentIndexes};
use super::names::{INDEXES, LOG, MANIFEST};
use super::transform::{DataKey, Transform};
use super::{Index, Meter, RemoteSegments, damaged};
use crate::settings::Format;
use crate::store::READ_BYTES_MAX;
use crate::{Cause, Key, Pieces, StoreError};

/// A segment that can be read. Clones share its manifest.
#[derive(Clone, Debug)]
pub struct OpenSegment {
    segment: Arc<RemoteSegment>,
    /// `None` if each file is an object.
    layout: Option<Arc<Layout>>,
}

#[derive(Debug)]
struct Layout {
    chunks: Chunks,
    indexes: SegmentIndexes,
    transform: Transform,
}

impl OpenSegment {
    /// The byte position at which [`RemoteSegments::read`] stops for a range that ends at `end`.
    pub fn read_end(&self, end: u64) -> u64 {
        let transformed = self.layout.as_ref().filter(|layout| !layout.transform.is_none());
        end.next_multiple_of(transformed.map_or(1, |layout| layout.chunks.original_bytes))
            .min(self.segment.bytes)
    }
}

impl RemoteSegments {
    /// Reads the manifest of a segment, if it has one.
    ///
    /// # Errors
    /// If the store fails, the manifest does not describe the segment, or its key cannot be decrypted.
    #[io::boxed]
    pub async fn open(&self, segment: &Arc<RemoteSegment>, meter: &Meter) -> Result<OpenSegment, StoreError> {
        let layout = match self.settings.format {
            Format::Files => None,
            Format::Aiven(_) => {
                let (key, keyring, bytes) =
                    (self.key(segment, MANIFEST)?, self.keyring.clone(), segment.bytes);
                let content = self.get(&key, None, meter).await?;
                Some(Arc::new(self.blocking.run(move || layout(&key, &content, bytes, &*keyring)).await?))
            }
        };
        Ok(OpenSegment { segment: segment.clone(), layout })
    }

    /// The batches at these positions, which are at most 64 MiB, and up to the end of the last chunk, which is downloaded anyway. Checksums
    /// are not verified. It ends with an error if the store fails, or a chunk is damaged.
    pub fn read<'a>(&'a self, open: &'a OpenSegment, range: Range<u64>, meter: &'a Meter) -> Pieces<'a> {
        let range = range.start.min(open.segment.bytes)..range.end.min(open.segment.bytes);
        let pieces = async move {
            let key = self.key(&open.segment, LOG)?;
            Ok(match open.layout.clone().filter(|layout| !layout.transform.is_none()) {
                _ if range.is_empty() => stream::empty().boxed(),
                Some(layout) => stream::once(self.restore(key, layout, open, range, meter)).boxed(),
                None => {
                    meter.note_read();
                    let pieces = self.store.get_pieces(key.clone(), range);
                    pieces
                        .inspect_ok(|piece| meter.note_download(piece))
                        .map_err(move |error| named(error, &key))
                        .boxed()
                }
            })
        };
        pieces.try_flatten_stream().boxed()
    }

    async fn restore(
        &self,
        key: Key,
        layout: Arc<Layout>,
        open: &OpenSegment,
        range: Range<u64>,
        meter: &Meter,
    ) -> Result<Bytes, StoreError> {
        let segment_bytes = open.segment.bytes;
        let chunk_bytes = layout.chunks.original_bytes;
        let numbers = range.start / chunk_bytes..range.end.div_ceil(chunk_bytes);
        let stored = layout.chunks.position(numbers.start)..layout.chunks.position(numbers.end);
        let stored = self.get_range(&key, stored, meter).await?;
        let restored = self.blocking.run(move || layout.restore(stored.into(), numbers, segment_bytes)).await;
        let restored = Bytes::from(restored.map_err(|reason| damaged(&key, reason))?);
        Ok(restored.slice((range.start % chunk_bytes) as usize..))
    }

    /// One of the other files; empty if the segment does not have it.
    ///
    /// # Errors
    /// If the store fails, or the bytes cannot be decrypted.
    #[io::boxed]
    pub async fn index(&self, open: &OpenSegment, index: Index, meter: &Meter) -> Result<Bytes, StoreError> {
        let Some(layout) = open.layout.clone() else {
            return match self.get(&self.key(&open.segment, index.suffix())?, None, meter).await {
                Err(error) if error.cause == Cause::NotFound && index == Index::Transactions => {
                    Ok(Bytes::new())
                }
                content => content,
            };
        };
        let key = self.key(&open.segment, INDEXES)?;
        let stored = self.get_range(&key, layout.indexes.range(index).unwrap_or_default(), meter).await?;
        if stored.is_empty() || layout.transform.key.is_none() {
            return Ok(stored);
        }
        let decrypt = move || layout.transform.decrypt_owned(stored);
        self.blocking.run(decrypt).await.map_err(|reason| damaged(&key, reason))
    }

    /// Any number of bytes, also none.
    async fn get_range(&self, key: &Key, range: Range<u64>, meter: &Meter) -> Result<Bytes, StoreError> {
        let mut pieces = Vec::new();
        for start in range.clone().step_by(READ_BYTES_MAX as usize) {
            pieces.push(self.get(key, Some(start..range.end.min(start + READ_BYTES_MAX)), meter).await?);
        }
        Ok(if pieces.len() == 1 { pieces.remove(0) } else { pieces.concat().into() })
    }

    async fn get(&self, key: &Key, range: Option<Range<u64>>, meter: &Meter) -> Result<Bytes, StoreError> {
        meter.note_read();
        let content = self.store.get(key, range).await;
        content.inspect(|content| meter.note_download(content)).map_err(|error| named(error, key))
    }
}

/// Stores do not say which object they miss.
pub(super) fn named(error: StoreError, key: &Key) -> StoreError {
    if error.cause == Cause::NotFound { error.cause.because(key) } else { error }
}

fn layout(
    key: &Key,
    content: &[u8],
    segment_bytes: u64,
    keyring: &dyn Keyring,
) -> Result<Layout, StoreError> {
    let manifest: Manifest = serde_json::from_slice(content).map_err(|error| damaged(key, error))?;
    let chunks =
        manifest.chunk_index.chunks(segment_bytes).filter(|_| manifest.segment_indexes.are_adjacent());
    let chunks = chunks.ok_or_else(|| damaged(key, "it does not describe its segment"))?;
    let data_key = manifest.encryption.map(|encryption| {
        let aad = STANDARD.decode(encryption.aad).map_err(|error| error.to_string())?;
        DataKey::new(&keyring.decrypt(&encryption.data_key)?, aad)
    });
    let data_key = data_key.transpose().map_err(|reason| Cause::Other.because(format!("{key}: {reason}")))?;
    let transform = Transform { compresses: manifest.compression, key: data_key };
    Ok(Layout { chunks, indexes: manifest.segment_indexes, transform })
}

impl Layout {
    /// The bytes of the segment in the chunks with these numbers.
    fn restore(
        &self,
        mut stored: Vec<u8>,
        numbers: Range<u64>,
        segment_bytes: u64,
    ) -> Result<Vec<u8>, String> {
        let (base, chunk_bytes) = (self.chunks.position(numbers.start), self.chunks.original_bytes);
        let original = |number: u64| (number * chunk_bytes).min(segment_bytes) as usize;
        let mut restored = Vec::with_capacity(original(numbers.end) - original(numbers.start));
        for number in numbers {
            let [start, end] =
                [number, number + 1].map(|number| (self.chunks.position(number) - base) as usize);
            self.transform.restore(
                &mut stored[start..end],
                original(number + 1) - original(number),
                &mut restored,
            )?;
        }
        Ok(restored)
    }
}
