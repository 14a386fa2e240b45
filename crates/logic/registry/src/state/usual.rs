//! Reads the usual record of a schema without a tree of JSON, which would take most of the time of a start.
//!
//! *Invariant:* these functions return what the general readers return, or nothing. They return nothing for any other spelling, and
//! for references, metadata and rules.

use schemas::SchemaType;

use crate::entities::{Content, Subject, SubjectVersion, Version};

/// The place in a key of the newest spelling.
pub(super) fn place(key: &[u8]) -> Option<SubjectVersion> {
    let mut rest = Rest(key);
    let subject = rest.after(r#"{"keytype":"SCHEMA","subject":""#)?.string()?;
    let version = rest.after(r#","version":"#)?.positive()?;
    (rest.0 == br#","magic":1}"#).then(|| Subject::new(&subject).at(version))
}

/// The version in a value, as Milena and Confluent's registry write it.
pub(super) fn version(place: &SubjectVersion, value: &[u8], timestamp_ms: i64) -> Option<Version> {
    let mut rest = Rest(value);
    rest.after(r#"{"subject":""#)?.string()?;
    rest.after(r#","version":"#)?.positive()?;
    let id = rest.after(r#","id":"#)?.positive()?;
    let schema_type = match rest.after(r#","schemaType":""#) {
        Some(rest) => SchemaType::named(&rest.string().filter(|name| !name.is_empty())?),
        None => SchemaType::default(),
    };
    let text = rest.after(r#","schema":""#)?.string()?.into();
    let deleted = match rest.after(r#","deleted":"#)?.0 {
        b"false}" => false,
        b"true}" => true,
        _ => return None,
    };
    let mut version = Version::new(place.clone(), id, Content { schema_type, text, ..Content::default() });
    (version.deleted, version.timestamp_ms) = (deleted, Some(timestamp_ms));
    Some(version)
}

/// The bytes that are not read yet.
struct Rest<'a>(&'a [u8]);

impl Rest<'_> {
    fn after(&mut self, expected: &str) -> Option<&mut Self> {
        self.0 = self.0.strip_prefix(expected.as_bytes())?;
        Some(self)
    }

    fn positive(&mut self) -> Option<i32> {
        let digits = self.0.split_off(..self.0.iter().position(|byte| !byte.is_ascii_digit())?)?;
        str::from_utf8(digits).ok().filter(|digits| !digits.starts_with('0'))?.parse().ok()
    }

    /// The rest of a string, after its opening quote. A schema has an escape every few bytes, so copying runs would be slower.
    fn string(&mut self) -> Option<String> {
        let (mut text, mut bytes) = (Vec::with_capacity(self.0.len()), self.0.iter());
        loop {
            text.push(match *bytes.next()? {
                b'"' => break,
                b'\\' => match *bytes.next()? {
                    byte @ (b'"' | b'\\') => byte,
                    b'n' => b'\n',
                    _ => return None,
                },
                ..b' ' => return None,
                byte => byte,
            });
        }
        self.0 = bytes.as_slice();
        String::from_utf8(text).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::json::parse_json;
    use crate::state::Key;

    /// The text with one byte removed, replaced or added, in many ways.
    fn changed(text: &[u8]) -> impl Iterator<Item = Vec<u8>> {
        let places = (0..=text.len()).flat_map(|at| [(at, at), (at, text.len().min(at + 1))]);
        places.flat_map(move |(start, end)| {
            let insertions = b"\"\\09-.,:}nu \n\xff".chunks(1).chain([&[][..]]);
            insertions.map(move |new| [&text[..start], new, &text[end..]].concat())
        })
    }

    #[test]
    fn a_written_record_is_usual_and_a_changed_one_is_never_misread() {
        let at = Subject::new(":.c:é").at(10);
        let key = Key::Schema(at.clone()).bytes();
        assert_eq!(place(&key).as_ref(), Some(&at));
        for key in changed(&key) {
            if let Some(read) = place(&key) {
                assert_eq!(Key::read(&key), Ok(Key::Schema(read)));
            }
        }
        for schema_type in [SchemaType::Avro, SchemaType::named("X")] {
            let content = Content { schema_type, text: "\"é\\\n".into(), ..Content::default() };
            let mut written = Version::new(at.clone(), i32::MAX, content);
            (written.deleted, written.timestamp_ms) =
                (written.content.schema_type == SchemaType::Avro, Some(7));
            let value = written.to_record().to_string().into_bytes();
            assert_eq!(version(&at, &value, 7), Some(written));
            for value in changed(&value) {
                if let Some(read) = version(&at, &value, 7) {
                    assert_eq!(Version::from_record(at.clone(), &parse_json(&value).unwrap(), 7), Ok(read));
                }
            }
        }
    }
}
