//! Kafka's deserializers whose results have a text.

use std::collections::BTreeSet;
use std::fmt::Write;

use config::Properties;
use internal_records::{decimal, utf8};

const PACKAGE: &str = "org.apache.kafka.common.serialization.";

/// The text for some bytes, or why they have none.
type Decode = fn(&[u8]) -> Result<String, String>;

/// Makes the text of a key, a value or a header.
pub(super) struct Deserializer {
    decode: Decode,
    /// The bytes of each value, if all have the same number.
    size: Option<usize>,
    /// The bytes are a list of such values.
    is_list: bool,
}

impl Deserializer {
    /// The one that the property `PART.deserializer` names. Its own settings follow this name.
    pub(super) fn of(part: &str, properties: &Properties) -> Result<Option<Self>, String> {
        let Some(class) = properties.get(&format!("{part}.deserializer")) else { return Ok(None) };
        let setting = |key: &str| properties.get(&format!("{part}.deserializer.{key}"));
        let role = if part == "key" { "key" } else { "value" };
        let encoding = setting(&format!("{role}.deserializer.encoding")).or(setting("deserializer.encoding"));
        let refused = || format!("The deserializer {class}");
        let name = class.strip_prefix(PACKAGE).and_then(|name| name.strip_suffix("Deserializer"));
        let is_list = name == Some("List");
        let name = if is_list {
            let [list, inner] =
                ["type", "inner"].map(|key| setting(&format!("default.list.{role}.serde.{key}")));
            let inner = inner.and_then(|class| {
                class.strip_prefix(PACKAGE)?.strip_prefix("Serdes$")?.strip_suffix("Serde")
            });
            inner.filter(|_| list.is_some_and(|class| class.starts_with("java.util."))).ok_or_else(|| {
                format!(
                    "ListDeserializer without Java's and Kafka's classes in {part}.deserializer.default.list.{role}.serde.type \
                     and .inner"
                )
            })?
        } else {
            name.ok_or_else(refused)?
        };
        let (decode, size) = match (name, encoding.map(str::to_uppercase).as_deref()) {
            ("String", Some("ISO-8859-1" | "LATIN1")) => (latin1 as Decode, None),
            ("String" | "UUID", Some(other)) if !matches!(other, "UTF-8" | "UTF8") => {
                return Err(format!("The encoding {other} of {class}"));
            }
            _ => single(name).ok_or_else(refused)?,
        };
        Ok(Some(Self { decode, size, is_list }))
    }

    pub(super) fn text(&self, bytes: &[u8]) -> Result<String, String> {
        match self.is_list {
            true => self.list(bytes).ok_or_else(|| "the bytes are no list of such values".to_owned()),
            false => (self.decode)(bytes),
        }
    }

    /// The first byte is 0 if all values have one size: the indexes of nulls follow. After 1, each value has its size.
    fn list(&self, bytes: &[u8]) -> Option<String> {
        fn number(rest: &mut &[u8]) -> Option<i32> {
            Some(i32::from_be_bytes(rest.split_off(..4)?.try_into().ok()?))
        }
        let count = |rest: &mut &[u8]| number(rest).filter(|count| *count >= 0);
        let (strategy, mut rest) = bytes.split_first()?;
        let (size, nulls) = match strategy {
            0 => {
                (Some(self.size?), (0..count(&mut rest)?).map(|_| number(&mut rest)).collect::<Option<_>>()?)
            }
            1 => (None, BTreeSet::new()),
            _ => return None,
        };
        let values = (0..count(&mut rest)?).map(|index| {
            let size = size.map_or_else(|| number(&mut rest), |size| i32::try_from(size).ok())?;
            match size == -1 || nulls.contains(&index) {
                true => Some("null".to_owned()),
                false => (self.decode)(rest.split_off(..usize::try_from(size).ok()?)?).ok(),
            }
        });
        Some(format!("[{}]", values.collect::<Option<Vec<_>>>()?.join(", ")))
    }
}

/// The function for the values of a type, and their size if a list may omit it.
fn single(name: &str) -> Option<(Decode, Option<usize>)> {
    Some(match name {
        "String" => (|bytes| Ok(utf8(bytes).into_owned()), None),
        "Bytes" => (escaped, None),
        "Short" => (|bytes| Ok(i16::from_be_bytes(exactly(bytes)?).to_string()), Some(2)),
        "Integer" => (|bytes| Ok(i32::from_be_bytes(exactly(bytes)?).to_string()), Some(4)),
        "Long" => (|bytes| Ok(i64::from_be_bytes(exactly(bytes)?).to_string()), Some(8)),
        "Float" => (|bytes| Ok(decimal(f32::from_be_bytes(exactly(bytes)?))), Some(4)),
        "Double" => (|bytes| Ok(decimal(f64::from_be_bytes(exactly(bytes)?))), Some(8)),
        "Boolean" => (boolean, None),
        "UUID" => (uuid, Some(36)),
        _ => return None,
    })
}

fn latin1(bytes: &[u8]) -> Result<String, String> {
    Ok(encoding_rs::mem::decode_latin1(bytes).into_owned())
}

fn escaped(bytes: &[u8]) -> Result<String, String> {
    let mut text = String::new();
    for byte in bytes {
        let _ = match byte {
            b' '..=b'~' if *byte != b'\\' => text.write_char(char::from(*byte)),
            _ => write!(text, "\\x{byte:02X}"),
        };
    }
    Ok(text)
}

fn boolean(bytes: &[u8]) -> Result<String, String> {
    match exactly(bytes)? {
        [byte @ 0..=1] => Ok((byte == 1).to_string()),
        [other] => Err(format!("the byte {other} is no boolean")),
    }
}

fn uuid(bytes: &[u8]) -> Result<String, String> {
    let groups = |text: &str| text.split('-').filter(|part| u64::from_str_radix(part, 16).is_ok()).count();
    match std::str::from_utf8(bytes) {
        Ok(text) if text.len() == 36 && groups(text) == 5 => Ok(text.to_lowercase()),
        _ => Err("the bytes are no UUID".to_owned()),
    }
}

fn exactly<const N: usize>(bytes: &[u8]) -> Result<[u8; N], String> {
    bytes.try_into().map_err(|_| format!("expected {N} bytes, not {}", bytes.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_has_nulls_and_ends_with_its_bytes() {
        let (decode, size) = single("Short").unwrap();
        let shorts = Deserializer { decode, size, is_list: true };
        assert_eq!(shorts.text(b"\0\0\0\0\x01\0\0\0\0\0\0\0\x02\0\x07").unwrap(), "[null, 7]");
        assert_eq!(shorts.text(b"\x01\0\0\0\x02\0\0\0\x02\0\x07\xff\xff\xff\xff").unwrap(), "[7, null]");
        assert!(shorts.text(b"\x01\x7f\xff\xff\xff").is_err());
        assert!(shorts.text(b"\0\x7f\xff\xff\xff").is_err());
    }
}
