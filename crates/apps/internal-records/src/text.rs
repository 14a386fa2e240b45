//! Bytes, numbers and fields as the texts that Java makes of them.

use std::borrow::Cow;
use std::fmt::{self, Write};

use json_reader::{HexCase, push_quoted};
use protocol::FieldValue;
use types::base64;

/// The text of bytes that need not be UTF-8. Java replaces an encoded surrogate by one sign, Rust by one for each byte.
pub fn utf8(mut bytes: &[u8]) -> Cow<'_, str> {
    let mut text = Cow::Borrowed("");
    while let Some(chunk) = bytes.utf8_chunks().next() {
        text += chunk.valid();
        let rest = &bytes[chunk.valid().len()..];
        let replaced = match rest {
            [] => break,
            [0xed, 0xa0..=0xbf, 0x80..=0xbf, ..] => 3,
            [0xed, 0xa0..=0xbf, ..] => 2,
            _ => chunk.invalid().len(),
        };
        text.to_mut().push(char::REPLACEMENT_CHARACTER);
        bytes = &rest[replaced..];
    }
    text
}

/// A fractional number: with at least one decimal, and with an exponent outside of 0.001 to 10,000,000.
pub fn decimal<T: Copy + Into<f64> + std::fmt::Debug + std::fmt::LowerExp>(value: T) -> String {
    let wide: f64 = value.into();
    if wide.is_infinite() {
        return if wide > 0.0 { "Infinity" } else { "-Infinity" }.to_owned();
    }
    if wide.is_nan() || wide == 0.0 || (1e-3..1e7).contains(&wide.abs()) {
        return format!("{value:?}");
    }
    let text = format!("{value:e}");
    text.replace('e', if text.contains('.') { "E" } else { ".0E" })
}

/// Displays fields as Kafka's JSON, without spaces.
pub struct Json<'a>(pub &'a FieldValue);

impl fmt::Display for Json<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let comma = |at: usize| if at == 0 { "" } else { "," };
        match self.0 {
            FieldValue::Null => f.write_str("null"),
            FieldValue::Bool(flag) => write!(f, "{flag}"),
            FieldValue::Integer(number) => write!(f, "{number}"),
            FieldValue::Float(number) if number.is_finite() => f.write_str(&decimal(*number)),
            FieldValue::Float(number) => quote(&decimal(*number), f),
            FieldValue::Text(text) => quote(text, f),
            FieldValue::Bytes(bytes) => write!(f, "\"{}\"", base64::encode(bytes)),
            FieldValue::List(values) => {
                f.write_char('[')?;
                for (at, value) in values.iter().enumerate() {
                    write!(f, "{}{}", comma(at), Json(value))?;
                }
                f.write_char(']')
            }
            FieldValue::Struct(fields) => {
                f.write_char('{')?;
                for (at, (name, value)) in fields.iter().enumerate() {
                    write!(f, "{}\"{name}\":{}", comma(at), Json(value))?;
                }
                f.write_char('}')
            }
        }
    }
}

fn quote(text: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let mut json = String::new();
    push_quoted(&mut json, text, HexCase::Upper);
    f.write_str(&json)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_encoded_surrogate_is_one_unknown_sign() {
        assert_eq!(utf8(b"a\xed\xa0\x80b\xed\xa0c\xff\xc3"), "a\u{fffd}b\u{fffd}c\u{fffd}\u{fffd}");
        assert!(matches!(utf8("ü".as_bytes()), Cow::Borrowed("ü")));
    }

    #[test]
    fn texts_and_fractions_are_written_as_in_java() {
        let text = FieldValue::Text("'\"\n\x1fü".to_owned());
        let values = FieldValue::List(vec![text, FieldValue::Float(1e7), FieldValue::Float(f64::NAN)]);
        assert_eq!(Json(&values).to_string(), r#"["'\"\n\u001Fü",1.0E7,"NaN"]"#);
    }

    #[test]
    fn large_and_small_fractions_have_an_exponent() {
        let written = [1024.0, 9_999_999.5, 1e7, 10_485_760.0, 0.001, -0.0001, 0.0, f64::NAN].map(decimal);
        assert_eq!(written, ["1024.0", "9999999.5", "1.0E7", "1.048576E7", "0.001", "-1.0E-4", "0.0", "NaN"]);
        assert_eq!(decimal(0.1_f32), "0.1");
    }
}
