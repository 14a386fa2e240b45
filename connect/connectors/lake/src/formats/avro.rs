//! Avro's object container files: a header with the schema, and blocks of rows.

use std::io::Write;

use connect_model::{Data, DataError, Schema};
use flate2::write::DeflateEncoder;
use io::Entropy;
use registry_converters::AvroWriter;

use super::{Compression, Writer};

/// Readers split a file between blocks.
const BLOCK_BYTES: usize = 64_000;

#[derive(Clone, Copy)]
pub(crate) struct Avro {
    /// Of each block.
    pub(crate) codec: Compression,
    /// Of the whole file.
    pub(crate) compression: Compression,
    pub(crate) has_labels: bool,
}

pub(super) struct AvroFile {
    format: Avro,
    schema: Schema,
    encoder: AvroWriter,
    rows: Vec<u8>,
    /// Where each row begins.
    starts: Vec<usize>,
}

impl Avro {
    pub(super) fn file(self, schema: Schema) -> Result<AvroFile, DataError> {
        let encoder = AvroWriter::new(&schema, self.has_labels)?;
        Ok(AvroFile { format: self, schema, encoder, rows: Vec::new(), starts: Vec::new() })
    }

    fn codec_name(self) -> &'static str {
        match self.codec {
            Compression::None => "null",
            Compression::Gzip(_) => "deflate",
            Compression::Snappy => "snappy",
            Compression::Zstd => "zstandard",
        }
    }

    fn compress(self, block: &[u8]) -> std::io::Result<Vec<u8>> {
        match self.codec {
            Compression::Gzip(level) => {
                let mut encoder = DeflateEncoder::new(Vec::new(), level);
                encoder.write_all(block)?;
                encoder.finish()
            }
            Compression::Snappy => {
                let mut checksum = flate2::Crc::new();
                checksum.update(block);
                Ok([&snap::raw::Encoder::new().compress_vec(block)?[..], &checksum.sum().to_be_bytes()]
                    .concat())
            }
            Compression::None | Compression::Zstd => self.codec.apply(block.to_vec()),
        }
    }
}

impl Writer for AvroFile {
    fn schema(&self) -> Option<&Schema> {
        Some(&self.schema)
    }

    fn push(&mut self, data: &Data) -> Result<(), DataError> {
        self.starts.push(self.rows.len());
        self.encoder.write(&data.value, &mut self.rows)
    }

    fn undo(&mut self) {
        self.rows.truncate(self.starts.pop().unwrap_or(0));
    }

    fn size_bytes(&self) -> usize {
        self.rows.len() + size_of_val(&self.starts[..])
    }

    fn finish(self: Box<Self>) -> std::io::Result<Vec<u8>> {
        // A record must not be able to contain the marker.
        let (mut file, marker) = (b"Obj\x01".to_vec(), Entropy::from_system()?.bytes16());
        put_count(2, &mut file);
        for text in ["avro.schema", self.encoder.schema_text(), "avro.codec", self.format.codec_name()] {
            put_bytes(text.as_bytes(), &mut file);
        }
        put_count(0, &mut file);
        file.extend(marker);
        let mut blocks = self.starts.chunk_by(|one, next| one / BLOCK_BYTES == next / BLOCK_BYTES).peekable();
        while let Some(starts) = blocks.next() {
            let end = blocks.peek().map_or(self.rows.len(), |next| next[0]);
            put_count(starts.len(), &mut file);
            put_bytes(&self.format.compress(&self.rows[starts[0]..end])?, &mut file);
            file.extend(marker);
        }
        self.format.compression.apply(file)
    }
}

fn put_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    put_count(bytes.len(), out);
    out.extend(bytes);
}

/// Avro's `long`, for a number that is not negative.
fn put_count(count: usize, out: &mut Vec<u8>) {
    let mut rest = count << 1;
    while rest >= 0x80 {
        out.push(rest as u8 | 0x80);
        rest >>= 7;
    }
    out.push(rest as u8);
}
