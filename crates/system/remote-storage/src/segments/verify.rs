//! Reads a whole segment, and checks it.

use std::ops::Range;
use std::sync::Arc;

use bytes::{Buf, Bytes};
use futures_util::TryStreamExt;
use record::checksum::{Checksum, crc32c};
use record::{AnyHeader, BatchError, HEADER_SIZE};
use tiering::RemoteSegment;
use types::Offset;

use super::names::{INDEXES, LOG};
use super::{Index, Meter, RemoteSegments, damaged};
use crate::StoreError;

/// What is in memory at a time, up to the end of a chunk.
const WINDOW_BYTES: u64 = 8 << 20;
/// The positions of the CRCs. Each covers all that follows it.
const BATCH_CRC_AT: usize = 17;
const LEGACY_CRC_AT: usize = 12;
const SNAPSHOT_CRC_AT: usize = 2;

/// Checks batches that arrive in pieces. It keeps none of them, because a damaged length may be that of the whole segment.
struct Scan {
    /// The offsets that further batches may have.
    offsets: Range<Offset>,
    /// The beginning of a header.
    head: Vec<u8>,
    body: Option<Body>,
}

/// A batch whose header has been read.
struct Body {
    first: Offset,
    unread: usize,
    stored_crc: u32,
    crc: Checksum,
}

impl RemoteSegments {
    /// Reads all batches and indexes of a segment. The sizes of its objects are checked by [`Self::describe`].
    ///
    /// # Errors
    /// If the store fails, or lacks an object. [`crate::Cause::Damaged`] if a checksum is wrong, the offsets do not ascend within those of
    /// the segment, or the last batch is incomplete.
    #[io::boxed]
    pub async fn verify(&self, segment: &Arc<RemoteSegment>) -> Result<(), StoreError> {
        let (key, meter) = (self.key(segment, LOG)?, Meter::default());
        let open = self.open(segment, &meter).await?;
        let (mut scan, mut position) = (Scan::new(segment.start..segment.end), 0);
        while position < segment.bytes {
            let end = open.read_end(position + WINDOW_BYTES);
            let pieces: Vec<Bytes> = self.read(&open, position..end, &meter).try_collect().await?;
            position += pieces.iter().map(|piece| piece.len() as u64).sum::<u64>();
            if position < end {
                return Err(damaged(&key, "it is cut short"));
            }
            let check = move || pieces.iter().try_for_each(|piece| scan.add(piece)).map(|()| scan);
            scan = self.blocking.run(check).await.map_err(|reason| damaged(&key, reason))?;
        }
        scan.finish().map_err(|reason| damaged(&key, reason))?;
        for index in [Index::Offsets, Index::Times, Index::Producers, Index::Epochs, Index::Transactions] {
            let content = self.index(&open, index, &meter).await?;
            // The other indexes have no checksum.
            if index == Index::Producers && !self.blocking.run(move || is_intact_snapshot(&content)).await {
                return Err(damaged(&self.key(segment, INDEXES)?, "the checksum of its producers is wrong"));
            }
        }
        Ok(())
    }
}

fn is_intact_snapshot(content: &[u8]) -> bool {
    let checked = content.get(SNAPSHOT_CRC_AT..).and_then(<[u8]>::split_first_chunk);
    content.is_empty() || checked.is_some_and(|(crc, rest)| u32::from_be_bytes(*crc) == crc32c(rest))
}

impl Scan {
    fn new(offsets: Range<Offset>) -> Self {
        Self { offsets, head: Vec::new(), body: None }
    }

    fn add(&mut self, mut piece: &[u8]) -> Result<(), String> {
        while !piece.is_empty() {
            let taken = match &mut self.body {
                None => self.add_to_head(piece)?,
                Some(body) => body.add(piece),
            };
            piece = &piece[taken..];
            if let Some(body) = self.body.take_if(|body| body.unread == 0)
                && body.crc.get() != body.stored_crc
            {
                return Err(format!("the batch at offset {} has a wrong checksum", body.first));
            }
        }
        Ok(())
    }

    /// Returns how many bytes it has taken.
    fn add_to_head(&mut self, piece: &[u8]) -> Result<usize, String> {
        let (before, Range { start, end }) = (self.head.len(), self.offsets.clone());
        self.head.extend_from_slice(&piece[..piece.len().min(HEADER_SIZE - before)]);
        let header = match AnyHeader::parse(&self.head) {
            Err(BatchError::TooShort { .. }) if self.head.len() < HEADER_SIZE => return Ok(piece.len()),
            parsed => parsed.map_err(|error| format!("the batch at offset {start} or later: {error}"))?,
        };
        let last = header.last_offset();
        let first = header.base_offset().unwrap_or(last);
        if first < start || last < first || last >= end {
            return Err(format!(
                "a batch has the offsets {first} to {last}, outside {start} to {}",
                end.plus(-1)
            ));
        }
        self.offsets.start = last.plus(1);
        // A message of an old format may be shorter than the header of a batch.
        self.head.truncate(header.size());
        let mut covered =
            &self.head[if header.as_batch().is_some() { BATCH_CRC_AT } else { LEGACY_CRC_AT }..];
        let (stored_crc, mut crc) = (covered.get_u32(), Checksum::of_magic(header.magic().cast_signed()));
        crc.update(covered);
        self.body = Some(Body { first, unread: header.size() - self.head.len(), stored_crc, crc });
        Ok(self.head.drain(..).len().saturating_sub(before))
    }

    fn finish(self) -> Result<(), String> {
        let is_whole = self.head.is_empty() && self.body.is_none();
        is_whole.then_some(()).ok_or_else(|| "it has bytes after its last whole batch".to_owned())
    }
}

impl Body {
    /// Returns how many bytes it has taken.
    fn add(&mut self, piece: &[u8]) -> usize {
        let taken = piece.len().min(self.unread);
        self.crc.update(&piece[..taken]);
        self.unread -= taken;
        taken
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::segments::stored_test::batch;

    /// A message of magic 0 with an empty key and an empty value.
    fn message(offset: i64) -> Vec<u8> {
        let mut crc = Checksum::of_magic(0);
        crc.update(&[0; 10]);
        [&offset.to_be_bytes()[..], &14_i32.to_be_bytes(), &crc.get().to_be_bytes(), &[0; 10]].concat()
    }

    #[test]
    fn only_whole_ascending_batches_pass_in_pieces_of_any_size() {
        for (batches, is_intact) in [
            (vec![message(10), batch(12, 9), batch(13, 0), message(19)], true),
            (vec![batch(9, 1)], false),
            (vec![batch(20, 1)], false),
            (vec![batch(12, 1), batch(12, 1)], false),
            (vec![batch(12, 1), vec![0]], false),
            (vec![batch(12, 1), vec![0; 100]], false),
            (vec![batch(12, 50)[..100].to_vec()], false),
        ] {
            let content = batches.concat();
            for size in 1..=content.len() {
                let mut scan = Scan::new(Offset(10)..Offset(20));
                let outcome =
                    content.chunks(size).try_for_each(|it| scan.add(it)).and_then(|()| scan.finish());
                assert_eq!(outcome.is_ok(), is_intact, "pieces of {size}: {outcome:?}");
            }
        }
    }
}
