//! A *pointer* takes the place of a batch in the log of a diskless topic. The batch itself is in a shared object of the store.
//!
//! A pointer has the header of its batch, with codec 7 and its own length and checksum. So the rules for producers, transactions and epochs
//! apply unchanged. No producer can forge a pointer, because validation refuses that codec. `docs/data-format.md` lists the fields.

use std::fmt;

use bytes::{Buf, BufMut, Bytes};
use types::NodeId;

use crate::{BatchHeader, Codec, HEADER_SIZE, RecordBatch};

const VERSION: u8 = 0;

/// The id of a shared object. Older objects sort first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectId {
    /// Objects are deleted by generation.
    pub generation: i64,
    /// When the object was written: seconds since 1970. No deletion depends on this time.
    pub written_s: u32,
    /// The broker that has written the object.
    pub writer: NodeId,
    /// Random for each start of the writer and each generation. The objects of a series are encrypted with the same key.
    pub series: u64,
    /// Counts the objects of the series.
    pub number: u32,
}

/// Where a batch is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pointer {
    /// The codec of the batch.
    pub codec: Codec,
    /// Whether the batch is encrypted in the object.
    pub is_sealed: bool,
    /// The checksum of the batch in the object.
    pub crc: u32,
    /// The object.
    pub object: ObjectId,
    /// The first byte of the batch in the object.
    pub position: u32,
    /// The size of the batch, without encryption.
    pub bytes: u32,
}

impl ObjectId {
    const SIZE: usize = 28;

    /// The id as pointers and requests have it.
    pub fn to_bytes(&self) -> Bytes {
        let mut bytes = Vec::with_capacity(Self::SIZE);
        bytes.put_i64(self.generation);
        bytes.put_u32(self.written_s);
        bytes.put_i32(self.writer.0);
        bytes.put_u64(self.series);
        bytes.put_u32(self.number);
        bytes.into()
    }

    /// The inverse of [`Self::to_bytes`]; `None` for another length.
    pub fn parse(mut bytes: &[u8]) -> Option<Self> {
        (bytes.len() == Self::SIZE).then(|| Self {
            generation: bytes.get_i64(),
            written_s: bytes.get_u32(),
            writer: NodeId(bytes.get_i32()),
            series: bytes.get_u64(),
            number: bytes.get_u32(),
        })
    }
}

/// The end of the object's key.
impl fmt::Display for ObjectId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { generation, written_s, writer, series, number } = self;
        write!(f, "{generation:017}/{series:016x}-{number}-{writer}-{written_s}")
    }
}

impl Pointer {
    /// The bytes of a pointer in a log, with its header.
    pub const SIZE: usize = HEADER_SIZE + 15 + ObjectId::SIZE;

    /// The pointer as a batch for the log. `of` is the header of the batch that it points to.
    pub fn to_batch(&self, of: &BatchHeader) -> Bytes {
        let mut body = vec![VERSION, self.codec.id(), self.is_sealed.into()];
        [self.crc, self.position, self.bytes].into_iter().for_each(|field| body.put_u32(field));
        body.put(self.object.to_bytes());
        let length = (Self::SIZE - crate::batch::LOG_OVERHEAD) as i32;
        let mut header = BatchHeader { length, attributes: of.attributes.of_pointer(), ..*of };
        header.crc = header.compute_crc(&body);
        [&header.to_bytes()[..], &body].concat().into()
    }

    /// Reads a batch of a log; `None` if the batch is no pointer of a known version. The checksum is not verified.
    pub fn parse(batch: &[u8]) -> Option<Self> {
        if batch.len() != Self::SIZE || !BatchHeader::parse(batch).ok()?.attributes.is_pointer() {
            return None;
        }
        let mut body = batch[HEADER_SIZE..].strip_prefix(&[VERSION])?;
        Some(Self {
            codec: Codec::from_id(body.get_u8())?,
            is_sealed: body.get_u8() != 0,
            crc: body.get_u32(),
            position: body.get_u32(),
            bytes: body.get_u32(),
            object: ObjectId::parse(body)?,
        })
    }

    /// The header and the body of the batch that consumers get: `stored`, with the offset, epoch and append time of the pointer's header
    /// `logged`. `None` if `stored` is damaged, or is another batch.
    pub fn resolve(&self, logged: &BatchHeader, stored: Bytes) -> Option<(BatchHeader, Bytes)> {
        let batch = RecordBatch::new(stored).ok()?;
        let mut header = *batch.header();
        if header.size() != self.bytes as usize || header.crc != self.crc || batch.verify_crc().is_err() {
            return None;
        }
        header.base_offset = logged.base_offset;
        header.partition_leader_epoch = logged.partition_leader_epoch;
        if header.max_timestamp != logged.max_timestamp {
            header.max_timestamp = logged.max_timestamp;
            header.crc = header.compute_crc(batch.body());
        }
        Some((header, batch.body_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use types::{LeaderEpoch, Offset};

    use super::*;
    use crate::{BatchBuilder, BatchOptions, Limits};

    fn batch(value: &[u8]) -> (RecordBatch, Pointer) {
        let mut builder = BatchBuilder::new(BatchOptions::default()).unwrap();
        builder.append(5, None, Some(value), &[]).unwrap();
        let batch = RecordBatch::new(builder.build().unwrap().unwrap()).unwrap();
        let object = ObjectId { generation: 1, written_s: 2, writer: NodeId(3), series: 4, number: 5 };
        let (crc, bytes) = (batch.header().crc, batch.bytes().len() as u32);
        (batch, Pointer { codec: Codec::None, is_sealed: true, crc, object, position: 6, bytes })
    }

    #[test]
    fn a_pointer_has_the_bytes_of_format_2_and_no_readable_records() {
        let (batch, pointer) = batch(b"a");
        let logged = RecordBatch::new(Pointer { crc: 7, ..pointer }.to_batch(batch.header())).unwrap();
        let body: String = logged.body().iter().map(|byte| format!("{byte:02x}")).collect();
        let fields = "00 00 01 00000007 00000006 00000045 0000000000000001 00000002 00000003 0000000000000004 00000005";
        assert_eq!(body, fields.replace(' ', ""));
        assert_eq!(pointer.object.to_string(), "00000000000000001/0000000000000004-5-3-2");
        assert!(logged.verify_crc().is_ok() && logged.records(Limits::default()).is_err());
        assert_eq!(Pointer::parse(&pointer.to_batch(batch.header())), Some(pointer));
    }

    #[test]
    fn no_flipped_bit_and_no_other_batch_is_served() {
        let ((stored, pointer), (other, _)) = (batch(b"a"), batch(b"b"));
        let logged = BatchHeader {
            base_offset: Offset(9),
            partition_leader_epoch: LeaderEpoch(2),
            max_timestamp: 77,
            ..*stored.header()
        };
        let right = pointer.resolve(&logged, stored.bytes().clone()).unwrap();
        assert_eq!(right.0, BatchHeader { crc: logged.compute_crc(&right.1), ..logged });
        assert_eq!(pointer.resolve(&logged, other.bytes().clone()), None);
        for bit in 0..8 * stored.bytes().len() {
            let mut wrong = stored.bytes().to_vec();
            wrong[bit / 8] ^= 1 << (bit % 8);
            assert!(pointer.resolve(&logged, wrong.into()).is_none_or(|served| served == right), "bit {bit}");
        }
    }
}
