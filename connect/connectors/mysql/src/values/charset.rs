//! The character sets of columns and of statements. The binlog has the bytes as they are stored.

use std::borrow::Cow;
use std::sync::Arc;

use encoding_rs::Encoding;

#[derive(Clone, Debug)]
pub(crate) enum Charset {
    /// The letter for each byte, as the server has told them.
    Bytes(Arc<[char]>),
    Utf32,
    Other(&'static Encoding),
}

impl Charset {
    /// The character set with this name, if it has letters of several bytes.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Some(Self::Other(match name {
            "" | "binary" | "utf8" | "utf8mb3" | "utf8mb4" => encoding_rs::UTF_8,
            "ucs2" | "utf16" => encoding_rs::UTF_16BE,
            "utf16le" => encoding_rs::UTF_16LE,
            "utf32" => return Some(Self::Utf32),
            "big5" => encoding_rs::BIG5,
            "gb2312" | "gbk" | "gb18030" => encoding_rs::GB18030,
            "sjis" | "cp932" => encoding_rs::SHIFT_JIS,
            "ujis" | "eucjpms" => encoding_rs::EUC_JP,
            "euckr" => encoding_rs::EUC_KR,
            _ => return None,
        }))
    }

    pub(crate) fn decode<'a>(&self, bytes: &'a [u8]) -> Cow<'a, str> {
        match self {
            Self::Bytes(letters) => bytes.iter().map(|byte| letters[usize::from(*byte)]).collect(),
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
