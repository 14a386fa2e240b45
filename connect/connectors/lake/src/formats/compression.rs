//! The codecs, and the compression of a whole file.

use std::io::Write;

use connect_model::settings::FromSetting;
use flate2::write::GzEncoder;

/// The streams of snappy-java begin with this name and two versions.
const SNAPPY_HEADER: &[u8] = b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";
const SNAPPY_BLOCK_BYTES: usize = 32 << 10;

#[derive(Clone, Copy)]
pub(crate) enum Compression {
    None,
    Gzip(flate2::Compression),
    Snappy,
    Zstd,
}

impl FromSetting for Compression {
    fn from_setting(text: &str) -> Result<Self, String> {
        match text {
            "none" | "null" | "uncompressed" => Ok(Self::None),
            "gzip" | "deflate" => Ok(Self::Gzip(flate2::Compression::default())),
            "snappy" => Ok(Self::Snappy),
            "zstd" | "zstandard" => Ok(Self::Zstd),
            _ => Err("this codec is not supported".into()),
        }
    }
}

impl Compression {
    pub(crate) fn extension(self) -> &'static str {
        match self {
            Self::None => "",
            Self::Gzip(_) => ".gz",
            Self::Snappy => ".snappy",
            Self::Zstd => ".zst",
        }
    }

    pub(super) fn apply(self, file: Vec<u8>) -> std::io::Result<Vec<u8>> {
        match self {
            Self::None => Ok(file),
            Self::Gzip(level) => {
                let mut encoder = GzEncoder::new(Vec::new(), level);
                encoder.write_all(&file)?;
                encoder.finish()
            }
            Self::Snappy => {
                let (mut stream, mut encoder) = (SNAPPY_HEADER.to_vec(), snap::raw::Encoder::new());
                for block in file.chunks(SNAPPY_BLOCK_BYTES) {
                    let block = encoder.compress_vec(block)?;
                    stream.extend((block.len() as u32).to_be_bytes());
                    stream.extend(block);
                }
                Ok(stream)
            }
            Self::Zstd => zstd::bulk::compress(&file, 0),
        }
    }
}
