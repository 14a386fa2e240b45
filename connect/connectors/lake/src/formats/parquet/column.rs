//! The entries of a column, packed until the file is finished.

use bytes::{Buf, Bytes};
use parquet::column::writer::{ColumnWriter, ColumnWriterImpl};
use parquet::data_type::{ByteArray, DataType};
use parquet::errors::Result;

/// About so many entries are unpacked at a time.
const STEP_ENTRIES: usize = 1024;

#[derive(Clone, Copy, Default)]
pub(super) struct Levels {
    /// How many of the optional and repeated fields on the path are present.
    pub(super) definition: i16,
    /// The depth of the list that the entry continues; 0 for a new row.
    pub(super) repetition: i16,
}

#[derive(Default)]
pub(super) struct Column {
    definitions: Vec<i16>,
    repetitions: Vec<i16>,
    /// The values that are present: numbers in big-endian, and arrays of bytes after a length of 32 bits.
    values: Vec<u8>,
    /// Numbers of entries and of bytes.
    mark: (usize, usize),
}

impl Column {
    /// Adds an entry, and returns the place for its value.
    pub(super) fn push(&mut self, levels: Levels) -> &mut Vec<u8> {
        self.definitions.push(levels.definition);
        self.repetitions.push(levels.repetition);
        &mut self.values
    }

    pub(super) fn mark(&mut self) {
        self.mark = (self.definitions.len(), self.values.len());
    }

    pub(super) fn return_to_mark(&mut self) {
        self.definitions.truncate(self.mark.0);
        self.repetitions.truncate(self.mark.0);
        self.values.truncate(self.mark.1);
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.definitions.len() * size_of::<Levels>() + self.values.len()
    }

    pub(super) fn write(self, writer: &mut ColumnWriter<'_>) -> Result<()> {
        match writer {
            ColumnWriter::BoolColumnWriter(writer) => self.unpack(writer, |rest| rest.get_u8() == 1),
            ColumnWriter::Int32ColumnWriter(writer) => self.unpack(writer, Bytes::get_i32),
            ColumnWriter::Int64ColumnWriter(writer) => self.unpack(writer, Bytes::get_i64),
            ColumnWriter::FloatColumnWriter(writer) => self.unpack(writer, Bytes::get_f32),
            ColumnWriter::DoubleColumnWriter(writer) => self.unpack(writer, Bytes::get_f64),
            ColumnWriter::ByteArrayColumnWriter(writer) => self.unpack(writer, take_array),
            ColumnWriter::FixedLenByteArrayColumnWriter(writer) => {
                self.unpack(writer, |rest| take_array(rest).into())
            }
            ColumnWriter::Int96ColumnWriter(_) => unreachable!("no leaf has this type"),
        }
    }

    fn unpack<T: DataType>(
        self,
        writer: &mut ColumnWriterImpl<'_, T>,
        take: fn(&mut Bytes) -> T::T,
    ) -> Result<()> {
        let (present, entries) = (writer.get_descriptor().max_def_level(), self.definitions.len());
        let (mut rest, mut start) = (Bytes::from(self.values), 0);
        while start < entries {
            // The library takes only whole rows.
            let end =
                (start + STEP_ENTRIES..entries).find(|at| self.repetitions[*at] == 0).unwrap_or(entries);
            let definitions = &self.definitions[start..end];
            let values = Vec::from_iter(
                definitions.iter().filter(|level| **level == present).map(|_| take(&mut rest)),
            );
            writer.write_batch(&values, Some(definitions), Some(&self.repetitions[start..end]))?;
            start = end;
        }
        Ok(())
    }
}

pub(super) fn put_array(bytes: &[u8], out: &mut Vec<u8>) {
    out.extend((bytes.len() as u32).to_be_bytes());
    out.extend(bytes);
}

fn take_array(rest: &mut Bytes) -> ByteArray {
    let length = rest.get_u32();
    rest.split_to(length as usize).into()
}
