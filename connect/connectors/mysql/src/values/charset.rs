//! The character sets of columns and of statements. The binlog has the bytes as they are stored.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use encoding_rs::Encoding;

#[derive(Clone, Debug)]
pub(crate) enum Charset {
    /// The letter for each byte, as the server has told them.
    Bytes(Arc<[char]>),
    /// The letter for each sequence of up to three bytes, as the server has told them. Its tables differ from those of browsers.
    Sequences(Arc<BTreeMap<Vec<u8>, char>>),
    Utf32,
    Other(&'static Encoding),
}

impl Charset {
    /// The character set with this name, if it has all letters of Unicode.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Some(Self::Other(match name {
            "" | "binary" | "utf8" | "utf8mb3" | "utf8mb4" => encoding_rs::UTF_8,
            "ucs2" | "utf16" => encoding_rs::UTF_16BE,
            "utf16le" => encoding_rs::UTF_16LE,
            "utf32" => return Some(Self::Utf32),
            "gb18030" => encoding_rs::GB18030,
            _ => return None,
        }))
    }

    pub(crate) fn decode<'a>(&self, bytes: &'a [u8]) -> Cow<'a, str> {
        match self {
            Self::Bytes(letters) => bytes.iter().map(|byte| letters[usize::from(*byte)]).collect(),
            Self::Sequences(letters) => {
                let mut rest = bytes;
                let next = || {
                    let found = (1..=rest.len().min(3))
                        .rev()
                        .find_map(|length| Some((*letters.get(&rest[..length])?, length)));
                    let (letter, length) = found.unwrap_or(('?', 1));
                    rest = rest.get(length..)?;
                    Some(letter)
                };
                std::iter::from_fn(next).collect()
            }
            Self::Utf32 => bytes
                .as_chunks()
                .0
                .iter()
                .map(|bytes| {
                    char::from_u32(u32::from_be_bytes(*bytes)).unwrap_or(char::REPLACEMENT_CHARACTER)
                })
                .collect(),
            Self::Other(encoding) => encoding.decode_without_bom_handling(bytes).0,
        }
    }
}
