//! The formats of Kafka's serializers, and JSON.

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use typed_json::{Spelling, Written};
use types::Uuid;

use super::{Codec, CodecError, Place};

/// UTF-8. A UUID has hexadecimal digits and hyphens, as in Java's `UUIDSerializer`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Text;

/// Numbers with the most significant byte first. A `bool` is the byte 0 or 1.
#[derive(Clone, Copy, Debug, Default)]
pub struct BigEndian;

/// Bytes as they are.
#[derive(Clone, Copy, Debug, Default)]
pub struct Raw;

/// Implements a codec with an expression for the bytes and one for the value.
macro_rules! codec {
    ($codec:ty, $data:ty, |$value:ident| $encode:expr, |$bytes:ident| $decode:expr) => {
        impl Codec<$data> for $codec {
            #[inline]
            fn encode(&self, $value: &$data, out: &mut Vec<u8>, _: &mut Place<'_>) -> Result<(), CodecError> {
                out.extend_from_slice($encode);
                Ok(())
            }

            #[inline]
            fn decode(&self, $bytes: &[u8], _: &Place<'_>) -> Result<$data, CodecError> {
                $decode
            }
        }
    };
}

macro_rules! numbers {
    ($($number:ty),*) => {
        $(codec!(BigEndian, $number, |value| &value.to_be_bytes(), |bytes| exactly(bytes).map(<$number>::from_be_bytes));)*
    };
}

numbers!(i16, i32, i64, u16, u32, u64, f32, f64);
codec!(BigEndian, bool, |value| &[u8::from(*value)], |bytes| parse_bool(bytes));
codec!(Text, String, |value| value.as_bytes(), |bytes| parse_text(bytes).map(str::to_owned));
codec!(Text, Uuid, |value| hyphenated(value).as_bytes(), |bytes| parse_uuid(parse_text(bytes)?));
codec!(Raw, Vec<u8>, |value| value, |bytes| Ok(bytes.to_vec()));
codec!(Raw, Bytes, |value| value, |bytes| Ok(Bytes::copy_from_slice(bytes)));

fn exactly<const N: usize>(bytes: &[u8]) -> Result<[u8; N], CodecError> {
    bytes.try_into().map_err(|_| CodecError::invalid(format!("expected {N} bytes, found {}", bytes.len())))
}

fn parse_bool(bytes: &[u8]) -> Result<bool, CodecError> {
    match exactly(bytes)? {
        [byte @ (0 | 1)] => Ok(byte == 1),
        [byte] => Err(CodecError::invalid(format!("expected the byte 0 or 1, found {byte}"))),
    }
}

fn parse_text(bytes: &[u8]) -> Result<&str, CodecError> {
    str::from_utf8(bytes).map_err(CodecError::invalid)
}

fn hyphenated(id: &Uuid) -> String {
    let digits = format!("{:032x}", u128::from_be_bytes(*id.as_bytes()));
    [&digits[..8], &digits[8..12], &digits[12..16], &digits[16..20], &digits[20..]].join("-")
}

fn parse_uuid(text: &str) -> Result<Uuid, CodecError> {
    let number = u128::from_str_radix(&text.replace('-', ""), 16).ok();
    let id = number.map(|number| Uuid::from_bytes(number.to_be_bytes()));
    id.filter(|id| hyphenated(id).eq_ignore_ascii_case(text))
        .ok_or_else(|| CodecError::invalid("expected a UUID"))
}

/// JSON, for each type with serde's traits. As in Jackson, a float that is not finite is `"NaN"`, `"Infinity"` or `"-Infinity"`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Json;

impl<T: Serialize + DeserializeOwned> Codec<T> for Json {
    fn encode(&self, value: &T, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        let start = out.len();
        match typed_json::write(value, out).map_err(CodecError::invalid)? {
            Written::Plain => Ok(()),
            // A row that cannot be read would stop the task at each later record of its key.
            Written::Unusual => self.decode(&out[start..], place).map(drop::<T>),
        }
    }

    fn decode(&self, bytes: &[u8], _: &Place<'_>) -> Result<T, CodecError> {
        // One check of the whole text is faster than one for each string in it.
        let Ok(text) = str::from_utf8(bytes) else {
            return serde_json::from_slice(bytes).map_err(CodecError::invalid);
        };
        serde_json::from_str(text).or_else(|error| {
            let has_quoted_float = text.contains("NaN\"") || text.contains("Infinity\"");
            let value = has_quoted_float.then(|| typed_json::read(text, &[], Spelling::Strict));
            value.unwrap_or(Err(error)).map_err(CodecError::invalid)
        })
    }
}

/// Writes null, and refuses to read anything else (KIP-527).
#[derive(Clone, Copy, Debug, Default)]
pub struct Void;

impl Codec<()> for Void {
    fn encode(&self, (): &(), _: &mut Vec<u8>, _: &mut Place<'_>) -> Result<(), CodecError> {
        Ok(())
    }

    fn decode(&self, bytes: &[u8], _: &Place<'_>) -> Result<(), CodecError> {
        Err(CodecError::invalid(format!("expected null for the type (), found {} bytes", bytes.len())))
    }

    fn null(&self) -> Option<()> {
        Some(())
    }

    fn is_null(&self, (): &()) -> bool {
        true
    }
}

/// The codec of an `Option`: `None` is null, and other values have the inner codec.
#[derive(Clone, Copy, Debug, Default)]
pub struct Nullable<C>(pub C);

impl<T, C: Codec<T>> Codec<Option<T>> for Nullable<C> {
    fn encode(&self, value: &Option<T>, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        value.as_ref().map_or(Ok(()), |value| self.0.encode(value, out, place))
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<Option<T>, CodecError> {
        self.0.decode(bytes, place).map(Some)
    }

    fn null(&self) -> Option<Option<T>> {
        Some(None)
    }

    fn is_null(&self, value: &Option<T>) -> bool {
        value.as_ref().is_none_or(|value| self.0.is_null(value))
    }

    fn partition_bytes<'a>(&self, key: &'a [u8]) -> &'a [u8] {
        self.0.partition_bytes(key)
    }
}
