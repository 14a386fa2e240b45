//! JSON whose parts stay as they were written: the data of events, and patterns.

use json_reader::{Dialect, Expected, HalfSurrogates, SyntaxError};
use serde::de::DeserializeOwned;

pub(crate) type Reader<'a> = json_reader::Reader<'a, Verbatim>;

/// The bus takes only the outermost level apart, and passes on data of any depth.
pub(crate) struct Verbatim;

impl Dialect for Verbatim {
    const DEPTH_MAX: usize = usize::MAX;
    const HALF_SURROGATES: HalfSurrogates = HalfSurrogates::Refused;

    type Error = Box<SyntaxError>;

    fn error(text: &str, position: usize, expected: Expected) -> Self::Error {
        SyntaxError::expected(text, position, expected)
    }
}

/// Reads a request whose member `pattern` is a string or an object. The field that `pattern` selects gets an object's exact text.
pub(crate) fn with_pattern<T: DeserializeOwned>(
    body: &[u8],
    pattern: fn(&mut T) -> &mut Option<String>,
) -> Result<T, String> {
    let text = str::from_utf8(body).map_err(|error| error.to_string())?;
    let mut plain = body.to_vec();
    let mut written = None;
    let read = Reader::new(text).object(|reader, name, _| {
        let start = reader.start();
        let value = reader.value()?;
        if name == "pattern" && value.starts_with('{') {
            blank(&mut plain[start..reader.position()]);
            written = Some(value);
        }
        Ok(())
    });
    read.map_err(|error| error.to_string())?;
    let mut request = serde_json::from_slice(&plain).map_err(|error| error.to_string())?;
    if let Some(written) = written {
        *pattern(&mut request) = Some(written.to_owned());
    }
    Ok(request)
}

/// Overwrites an object with `""` and white space, so that an error behind it keeps its line and column.
fn blank(object: &mut [u8]) {
    object.iter_mut().filter(|byte| **byte != b'\n').for_each(|byte| *byte = b' ');
    let room = object.windows(2).position(|pair| pair == b"  ").unwrap_or(0);
    object[room..room + 2].fill(b'"');
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Rule, to_json};

    fn rule(body: &str) -> Result<Rule, String> {
        with_pattern(body.as_bytes(), |rule: &mut Rule| &mut rule.pattern)
    }

    #[test]
    fn a_pattern_is_stored_as_it_was_written() {
        for pattern in ["{}", "{\n}", r#"{ "ö": [1.50, 1e999, "\ud83d"], "a": [9007199254740993.0] }"#] {
            for member in [pattern, &serde_json::to_string(pattern).unwrap()] {
                let read =
                    rule(&format!(r#"{{"pattern": {member}, "notes": {{"pattern": {{}}}}}}"#)).unwrap();
                let stored: Rule = serde_json::from_slice(&to_json(&read)).unwrap();
                assert_eq!(stored.pattern.as_deref(), Some(pattern));
                assert!(stored.notes["pattern"].is_object());
            }
        }
        assert_eq!(rule(r#"{"pattern":null}"#).unwrap().pattern, None);
    }

    #[test]
    fn an_error_names_its_place_in_the_body() {
        for (body, expected) in [
            ("{\"pattern\":{\n\"a\":[1]\n},\"x\":1}", "at line 3 column 5"),
            (r#"{"pattern":{"a"}}"#, "line 1, column 16: expected a colon"),
            (r#"{"pattern":{},"pattern":{}}"#, "duplicate field `pattern`"),
            (r#"{"pattern":{}} x"#, "at line 1 column 16"),
        ] {
            let error = rule(body).err().unwrap();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn no_name_in_notes_is_special() {
        let read = rule(r#"{"notes":{"a":{"$serde_json::private::RawValue":"1"}}}"#).unwrap();
        assert!(read.notes["a"].is_object(), "a crate has switched on the feature raw_value of serde_json");
    }
}
