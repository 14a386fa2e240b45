//! The batches of a file by Kafka's rules: they end silently where the next one is incomplete.

use std::fmt::Display;

use kafka_commands::exception::{Exception, Outcome, Stop, illegal};
use record::{AnyBatch, AnyHeader, HEADER_SIZE, PREFIX_SIZE};

use super::named_file::NamedFile;
use crate::segment_file::SegmentFile;

const MAGIC_AT: usize = PREFIX_SIZE - 1;
/// Bytes of offset and length, and the fewest that follow them.
const LOG_OVERHEAD: i64 = 12;
const LENGTH_MIN: i64 = 14;

/// A file of batches.
pub(crate) struct LogFile<'a> {
    name: &'a NamedFile,
    file: SegmentFile,
}

/// Some bytes of a file, from `position` to before `end`.
#[derive(Clone, Copy)]
pub(crate) struct Slice {
    pub(super) position: u64,
    pub(super) end: u64,
}

impl<'a> LogFile<'a> {
    pub(crate) fn open(name: &'a NamedFile) -> Outcome<Self> {
        Ok(Self { name, file: SegmentFile::open(name.path()).map_err(|error| name.unreadable(&error))? })
    }

    /// At most `size` bytes from a position.
    pub(crate) fn slice(&self, position: i32, size: i32) -> Outcome<Slice> {
        let whole =
            || format!("FileRecords(size={}, file={}, start=0, end={})", self.file.size, self.name, i32::MAX);
        match (u64::try_from(position), u64::try_from(size)) {
            (Err(_), _) => Err(illegal(format!("Invalid position: {position} in read from {}", whole()))),
            (Ok(position), _) if position > self.file.size => {
                Err(illegal(format!("Slice from position {position} exceeds end position of {}", whole())))
            }
            (_, Err(_)) => Err(illegal(format!("Invalid size: {size} in read from {}", whole()))),
            (Ok(position), Ok(size)) => Ok(Slice { position, end: self.file.size.min(position + size) }),
        }
    }

    /// Takes the first batch off `rest`, without reading it.
    pub(crate) fn next(&self, rest: &mut Slice) -> Outcome<Option<Slice>> {
        let position = rest.position;
        if position + PREFIX_SIZE as u64 >= rest.end {
            return Ok(None);
        }
        let size = self.file.declared_size(position).map_err(|error| self.name.unreadable(&error))?;
        if size - LOG_OVERHEAD < LENGTH_MIN {
            let message = format!(
                "Found record size {} smaller than minimum record overhead ({LENGTH_MIN}) in file {}.",
                size - LOG_OVERHEAD,
                self.name
            );
            return Err(
                Exception::new("org.apache.kafka.common.errors.CorruptRecordException", message).into()
            );
        }
        let end = position + size.unsigned_abs();
        if end > rest.end {
            return Ok(None);
        }
        rest.position = end;
        Ok(Some(Slice { position, end }))
    }

    /// The header of a batch.
    pub(super) fn header(&self, place: Slice) -> Outcome<AnyHeader> {
        let (bytes, _) =
            self.bytes(Slice { end: place.end.min(place.position + HEADER_SIZE as u64), ..place })?;
        AnyHeader::parse(&bytes).map_err(invalid)
    }

    /// A batch, and the magic that it claims.
    pub(crate) fn batch(&self, place: Slice) -> Outcome<(AnyBatch, i8)> {
        let (bytes, magic) = self.bytes(place)?;
        Ok((AnyBatch::new(bytes.into()).map_err(invalid)?, magic))
    }

    /// Kafka reads a magic above 2 as 2, and finds the offset of one below 0.
    fn bytes(&self, place: Slice) -> Outcome<(Vec<u8>, i8)> {
        let read = self.file.read(place.position, place.end - place.position);
        let mut bytes = read.map_err(|error| self.name.unreadable(&error))?;
        let magic = bytes[MAGIC_AT].cast_signed();
        bytes[MAGIC_AT] = u8::try_from(magic).map_or(1, |magic| magic.min(2));
        Ok((bytes, magic))
    }
}

/// A batch or a record that cannot be read.
pub(crate) fn invalid(reason: impl Display) -> Stop {
    Exception::new("org.apache.kafka.common.InvalidRecordException", reason).into()
}
