//! One spelling for each JSON value, so that equal keys have equal bytes. It is that of Java's library Jackson, with which Confluent's
//! REST Proxy writes, so that a key also keeps its partition when that proxy is replaced.

use std::fmt::Write;

use json_reader::{Reader, Scalar};
use types::java_numbers;

use super::parser::Schemas;
use super::{Decimal, Quoted};

/// The text without white space, with Jackson's escapes, and with fractions as Java prints doubles. Members keep their order, and a
/// number that a double would round keeps its digits.
///
/// `None` if the text is not JSON, has half a surrogate pair, or is nested deeper than [`super::DEPTH_MAX`].
pub fn respelled(json: &str) -> Option<String> {
    Reader::<Schemas<false>>::whole(json, Reader::skip).ok()?;
    let mut reader = Reader::<Schemas<false>>::new(json);
    let mut result = String::with_capacity(json.len());
    loop {
        match reader.peek() {
            0 => return Some(with_surrogates(result)),
            b'{' | b'}' | b'[' | b']' | b':' | b',' => {
                let sign = &reader.rest()[..1];
                reader.take(sign);
                result.push_str(sign);
            }
            _ => match reader.scalar().ok()? {
                Scalar::Text(text) => Quoted(&text).append_to(&mut result),
                Scalar::Number("-0") => result.push('0'),
                Scalar::Number(digits) if digits.contains(['.', 'e', 'E']) => {
                    result.push_str(as_double(digits).as_deref().unwrap_or(digits));
                }
                Scalar::Number(word) | Scalar::Word(word) => result.push_str(word),
            },
        }
    }
}

fn as_double(digits: &str) -> Option<String> {
    let text = java_numbers::double_text(digits.parse().ok().filter(|number: &f64| number.is_finite())?);
    Decimal::parse(&text)?.compare(&Decimal::parse(digits)?).is_eq().then_some(text)
}

/// When Jackson writes bytes, it escapes the characters beyond U+FFFF.
fn with_surrogates(json: String) -> String {
    if json.is_ascii() {
        return json;
    }
    let mut result = String::with_capacity(json.len());
    for character in json.chars() {
        match *character.encode_utf16(&mut [0; 2]) {
            [high, low] => _ = write!(result, "\\u{high:04X}\\u{low:04X}"),
            _ => result.push(character),
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_one_value_become_equal() {
        for (given, expected) in [
            (r#" { "K\u00f6ln" : [ "\/\u000a\u001b" , null ] }"#, r#"{"Köln":["/\n\u001B",null]}"#),
            (r#""😀\ud83d\ude00""#, r#""\uD83D\uDE00\uD83D\uDE00""#),
            ("[1.50,1e3,1e7,-0,-0.0,1e999]", "[1.5,1000.0,1.0E7,0,-0.0,1e999]"),
        ] {
            assert_eq!(respelled(given).unwrap(), expected);
        }
        assert_eq!(["", "1 2", "[1", "a", r#""\ud83d""#].map(respelled), [const { None }; 5]);
    }

    #[test]
    fn no_value_changes() {
        for digits in [hard_values::integers(), hard_values::decimals()].concat() {
            let number = Decimal::parse(&respelled(&digits).unwrap()).unwrap();
            assert!(number.compare(&Decimal::parse(&digits).unwrap()).is_eq(), "{digits}");
        }
        for text in hard_values::texts() {
            let json = respelled(&serde_json::to_string(&text).unwrap()).unwrap();
            assert_eq!(serde_json::from_str::<String>(&json).unwrap(), text);
        }
    }
}
