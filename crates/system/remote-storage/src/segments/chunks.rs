//! Where the chunks of a segment are in its object, as a manifest says it.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};

/// Aiven's limit for the encoded sizes.
const SIZES_BYTES_MAX: usize = 10 << 20;

/// `chunkIndex`. All chunks but the last have the same number of the segment's bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "camelCase", rename_all_fields = "camelCase", deny_unknown_fields)]
pub(super) enum ChunkIndex {
    Fixed {
        original_chunk_size: u32,
        original_file_size: u32,
        transformed_chunk_size: u32,
        final_transformed_chunk_size: u32,
    },
    Variable {
        original_chunk_size: u32,
        original_file_size: u32,
        /// Base64 of zstd of [`encode_sizes`].
        transformed_chunks: String,
    },
}

/// The positions of the chunks in the object.
#[derive(Debug)]
pub(super) struct Chunks {
    /// Bytes of the segment in a chunk.
    pub(super) original_bytes: u64,
    positions: Positions,
}

#[derive(Debug)]
enum Positions {
    Even {
        stored_bytes: u64,
        end: u64,
    },
    /// Of each chunk, and the end of the last one.
    Listed(Vec<u64>),
}

impl ChunkIndex {
    /// Of a segment whose chunks all grow by the same number of bytes.
    pub(super) fn fixed(chunk_bytes: u32, segment_bytes: u32, added: u32) -> Self {
        let last = segment_bytes.checked_sub(1).map_or(0, |before| before % chunk_bytes + 1 + added);
        Self::Fixed {
            original_chunk_size: chunk_bytes,
            original_file_size: segment_bytes,
            transformed_chunk_size: chunk_bytes + added,
            final_transformed_chunk_size: last,
        }
    }

    /// Of a segment whose chunks have these sizes in the object.
    pub(super) fn variable(chunk_bytes: u32, segment_bytes: u32, sizes: &[u32]) -> Result<Self, String> {
        let encoded = encode_sizes(sizes);
        if encoded.len() > SIZES_BYTES_MAX {
            return Err("there are too many chunks: raise chunk.size".to_owned());
        }
        let compressed = zstd::bulk::compress(&encoded, 0).map_err(|error| error.to_string())?;
        let transformed_chunks = STANDARD.encode(compressed);
        Ok(Self::Variable {
            original_chunk_size: chunk_bytes,
            original_file_size: segment_bytes,
            transformed_chunks,
        })
    }

    /// `None` if it does not describe a segment of so many bytes.
    pub(super) fn chunks(&self, segment_bytes: u64) -> Option<Chunks> {
        let (Self::Fixed { original_chunk_size, original_file_size, .. }
        | Self::Variable { original_chunk_size, original_file_size, .. }) = self;
        let original_bytes = u64::from(*original_chunk_size);
        if original_bytes == 0 || u64::from(*original_file_size) != segment_bytes {
            return None;
        }
        let count = segment_bytes.div_ceil(original_bytes);
        let positions = match self {
            Self::Fixed { transformed_chunk_size, final_transformed_chunk_size, .. } => {
                let stored_bytes = u64::from(*transformed_chunk_size);
                let end = count.saturating_sub(1) * stored_bytes + u64::from(*final_transformed_chunk_size);
                Positions::Even { stored_bytes, end }
            }
            Self::Variable { transformed_chunks, .. } => {
                let encoded =
                    zstd::bulk::decompress(&STANDARD.decode(transformed_chunks).ok()?, SIZES_BYTES_MAX)
                        .ok()?;
                let sizes = decode_sizes(&encoded).filter(|sizes| sizes.len() as u64 >= count)?;
                let ends = sizes.into_iter().scan(0, |end, size| {
                    *end += size;
                    Some(*end)
                });
                Positions::Listed([0].into_iter().chain(ends).collect())
            }
        };
        Some(Chunks { original_bytes, positions })
    }
}

impl Chunks {
    /// Where the chunk with this number begins; for the one after the last, where that ends.
    pub(super) fn position(&self, number: u64) -> u64 {
        match &self.positions {
            Positions::Even { stored_bytes, end } => (number * stored_bytes).min(*end),
            Positions::Listed(positions) => positions[number as usize],
        }
    }
}

/// The count; of all sizes but the last the smallest, the width of a difference from it, and these differences; the last size.
fn encode_sizes(sizes: &[u32]) -> Vec<u8> {
    let mut bytes = (sizes.len() as u32).to_be_bytes().to_vec();
    let Some((last, others)) = sizes.split_last() else { return bytes };
    if let (Some(smallest), Some(largest)) = (others.iter().min(), others.iter().max()) {
        let width = (4 - (largest - smallest).leading_zeros() as usize / 8).max(1);
        bytes.extend(smallest.to_be_bytes());
        bytes.push(width as u8);
        others.iter().for_each(|size| bytes.extend(&(size - smallest).to_be_bytes()[4 - width..]));
    }
    bytes.extend(last.to_be_bytes());
    bytes
}

fn decode_sizes(bytes: &[u8]) -> Option<Vec<u64>> {
    let number = |bytes: &[u8]| bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
    let (count, rest) = bytes.split_first_chunk::<4>()?;
    let mut sizes = Vec::new();
    if let Some((others, last)) = rest.split_last_chunk::<4>() {
        if let Some((smallest, [width @ 1..=4, differences @ ..])) = others.split_first_chunk::<4>() {
            sizes.extend(
                differences.chunks((*width).into()).map(|difference| number(smallest) + number(difference)),
            );
        }
        sizes.push(number(last));
    }
    (sizes.len() as u64 == number(count)).then_some(sizes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_of_chunks_take_as_few_bytes_as_their_differences_need() {
        assert_eq!(encode_sizes(&[1000, 1256, 7]), [0, 0, 0, 3, 0, 0, 3, 232, 2, 0, 0, 1, 0, 0, 0, 0, 7]);
        for sizes in
            [&[][..], &[5], &[5, 6], &[9, 9, 9], &[0, 255, 1], &[0, 1 << 16, 1], &[i32::MAX as u32, 0, 1]]
        {
            let (encoded, expected) =
                (encode_sizes(sizes), sizes.iter().map(|size| u64::from(*size)).collect());
            assert_eq!(decode_sizes(&encoded), Some(expected));
        }
        assert_eq!(decode_sizes(&[255; 40]), None);
    }
}
