//! Reads the records that are copied into dead letters.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use record::{AnyHeader, Batches, Limits, Record};
use remote_storage::Cause;
use storage::IoMode;
use types::Offset;

use crate::partition::{Isolation, Partition, PartitionReadError, ReadRequest, Source, TierError};
use crate::share_groups::ShareGroups;

/// How many bytes of the source partition are read at once, to copy the original records.
const READ_BYTES: usize = 1 << 20;

/// The original records, by offset.
pub(super) type Originals = BTreeMap<i64, Record>;

/// Why the originals were not read.
pub(super) enum ReadFailure {
    /// The records exist, but a download, an outage of the store or a change of the leader has to end first.
    Delayed(String),
    /// The segment is missing or damaged.
    Unreadable(String),
}

impl From<PartitionReadError> for ReadFailure {
    fn from(error: PartitionReadError) -> Self {
        let is_unreadable = match &error {
            PartitionReadError::Read(_) | PartitionReadError::Tier(TierError::NoSegment(_)) => true,
            PartitionReadError::Tier(TierError::Store(error)) => {
                matches!(error.cause, Cause::NotFound | Cause::Damaged)
            }
            PartitionReadError::Tier(_) | PartitionReadError::Leadership(_) => false,
        };
        if is_unreadable { Self::Unreadable(error.to_string()) } else { Self::Delayed(error.to_string()) }
    }
}

impl ShareGroups {
    /// Reads the records in `first..end`, and stops after about `bytes_max` bytes. Records that are no longer in the
    /// log are left out. Also returns the offset up to which the log was searched.
    pub(super) async fn originals(
        &self,
        source: &Arc<Partition>,
        first: i64,
        end: i64,
        bytes_max: usize,
    ) -> Result<(Originals, i64), ReadFailure> {
        let offsets = source.log().offsets();
        if first < offsets.log_start.0 || first >= offsets.log_end.0 {
            return Ok((
                Originals::new(),
                if first < offsets.log_start.0 { end.min(offsets.log_start.0) } else { end },
            ));
        }
        let fetch = self.parts.fetch.clone();
        let source = source.clone();
        let read = move || {
            let request = ReadRequest::of_consumer(Offset(first), READ_BYTES, Isolation::ReadUncommitted);
            let read = fetch.read(&source, request, IoMode::Blocking)?;
            match read.records {
                Some(region) => {
                    let batches =
                        region.read().map_err(|error| ReadFailure::Unreadable(error.to_string()))?;
                    Ok(decoded(batches, first, end, bytes_max))
                }
                None if read.source == Source::Local && first < read.high_watermark.0 => {
                    Ok((Originals::new(), end))
                }
                None => Err(ReadFailure::Delayed("the originals cannot be read yet".to_owned())),
            }
        };
        self.parts.ports.blocking.run(read).await
    }
}

/// Decodes the records for [`ShareGroups::originals`]. A record that cannot be decoded is left out, so its dead letter has no key
/// and no value. A damaged record causes no error here, because the damage may be the very reason why the record needs a dead letter.
fn decoded(batches: Bytes, first: i64, end: i64, bytes_max: usize) -> (Originals, i64) {
    let mut originals = Originals::new();
    let mut bytes = 0;
    let mut covered = first + 1;
    for batch in Batches::new(batches).map_while(Result::ok) {
        let is_control = matches!(batch.header(), AnyHeader::Batch(header) if header.attributes.is_control());
        let mut records = batch.records(Limits::default()).ok().filter(|_| !is_control);
        while let Some(record) = records.as_mut().and_then(|records| records.next().ok()?) {
            let headers = record.headers.iter().flat_map(|header| [Some(header.key), header.value]);
            let size: usize = headers.chain([record.key, record.value]).flatten().map(<[u8]>::len).sum();
            if record.offset.0 >= end || bytes > bytes_max {
                return (originals, end.min(record.offset.0));
            }
            if record.offset.0 >= first && size <= bytes_max {
                bytes += size;
                originals.insert(record.offset.0, record.to_record());
            }
        }
        covered = covered.max(batch.last_offset().0 + 1);
    }
    (originals, end.min(covered))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_of_the_store_does_not_cost_letters_their_copies() {
        let failure =
            |cause: Cause| ReadFailure::from(PartitionReadError::Tier(cause.because("a test").into()));
        for cause in [Cause::Away, Cause::SlowDown, Cause::Credentials] {
            assert!(matches!(failure(cause), ReadFailure::Delayed(_)));
        }
        for cause in [Cause::NotFound, Cause::Damaged] {
            assert!(matches!(failure(cause), ReadFailure::Unreadable(_)));
        }
    }
}
