//! `StringConverter`, with the six encodings that every Java has. Where Java substitutes U+FFFD or `?`, the record is rejected.

use std::borrow::Cow;

use bytes::Bytes;

use super::Converter;
use crate::error::{Outcome, fail};
use crate::settings::{Key, Problems, Settings};
use crate::{Data, Schema, Text, Type, Value};

pub(super) const KEYS: &[Key] = &[Key::string("converter.encoding", "The encoding of the text.")
    .default("UTF-8")
    .one_of(&["UTF-8", "UTF8", "US-ASCII", "ISO-8859-1", "UTF-16", "UTF-16BE", "UTF-16LE"])];

struct StringConverter {
    encoding: Encoding,
    schema: Schema,
}

#[derive(Clone, Copy, PartialEq)]
enum Encoding {
    Utf8,
    /// One byte for each character up to this one.
    UpTo(char),
    /// With a byte order mark.
    Utf16,
    Utf16Be,
    Utf16Le,
}

pub(super) fn create(settings: &Settings) -> Result<Box<dyn Converter>, Problems> {
    let encoding = match settings.text("converter.encoding") {
        Some("US-ASCII") => Encoding::UpTo('\x7F'),
        Some("ISO-8859-1") => Encoding::UpTo('\u{FF}'),
        Some("UTF-16") => Encoding::Utf16,
        Some("UTF-16BE") => Encoding::Utf16Be,
        Some("UTF-16LE") => Encoding::Utf16Le,
        _ => Encoding::Utf8,
    };
    Ok(Box::new(StringConverter { encoding, schema: Schema::from(Type::String).optional() }))
}

impl Converter for StringConverter {
    fn write<'a>(&mut self, data: &'a Data, buffer: &'a mut Vec<u8>) -> Outcome<Option<&'a [u8]>> {
        let text = match &data.value {
            Value::Null => return Ok(None),
            Value::String(text) if self.encoding == Encoding::Utf8 => return Ok(Some(text.as_bytes())),
            _ => data.to_string(),
        };
        let mark = (self.encoding == Encoding::Utf16 && !text.is_empty()).then_some(0xFEFF);
        let units = mark.into_iter().chain(text.encode_utf16());
        buffer.clear();
        match self.encoding {
            Encoding::Utf8 => buffer.extend_from_slice(text.as_bytes()),
            Encoding::UpTo(last) if text.chars().any(|letter| letter > last) => {
                return fail("the string has a character that converter.encoding cannot represent");
            }
            Encoding::UpTo(_) => buffer.extend(text.chars().map(|letter| letter as u8)),
            Encoding::Utf16 | Encoding::Utf16Be => buffer.extend(units.flat_map(u16::to_be_bytes)),
            Encoding::Utf16Le => buffer.extend(units.flat_map(u16::to_le_bytes)),
        }
        Ok(Some(buffer))
    }

    fn read(&mut self, bytes: Option<&Bytes>) -> Outcome<Data> {
        let Some(bytes) = bytes else { return Ok(Data::new(self.schema.clone(), Value::Null)) };
        let text = match (self.encoding, &bytes[..]) {
            (Encoding::Utf8, bytes) => str::from_utf8(bytes).ok().map(Cow::Borrowed),
            (Encoding::UpTo(last), bytes) => {
                bytes.iter().map(|byte| Some(char::from(*byte)).filter(|letter| *letter <= last)).collect()
            }
            (Encoding::Utf16, [0xFF, 0xFE, bytes @ ..]) | (Encoding::Utf16Le, bytes) => {
                String::from_utf16le(bytes).ok().map(Cow::Owned)
            }
            (Encoding::Utf16, [0xFE, 0xFF, bytes @ ..]) | (_, bytes) => {
                String::from_utf16be(bytes).ok().map(Cow::Owned)
            }
        };
        let Some(text) = text else {
            return fail(
                "the bytes are not valid text in converter.encoding; ByteArrayConverter accepts any bytes",
            );
        };
        Ok(Data::new(self.schema.clone(), Text::new(text)))
    }
}
