//! How JSON is read as the data of a record, where several types of schemas agree or the writer can choose.

use types::rfc3339::{self, Time};

use crate::json::Json;

/// What Confluent's REST Proxy does with its input, and a codec only on request: each rule changes or refuses data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct InputRules {
    /// Avro: a member that is no field of its record is left out, instead of being an error.
    pub drops_unknown_members: bool,
    /// JSON Schema up to draft 7: a text must have its `format`, and a missing property gets its `default`.
    pub applies_formats_and_defaults: bool,
}

/// Reads a time of RFC 3339, whose offset may also be `+01` or `+0100`, as in ISO 8601 and in the exports of databases.
pub(crate) fn instant(text: &str) -> Option<Time> {
    rfc3339::instant(text).or_else(|| {
        let (until_hours, minutes) = text.split_at_checked(text.rfind(['+', '-'])? + "+01".len())?;
        rfc3339::instant(&format!("{until_hours}:{}", if minutes.is_empty() { "00" } else { minutes }))
    })
}

/// Reads bytes as serde writes them: an array of the numbers 0 to 255.
pub(crate) fn byte_array(value: &Json) -> Option<Vec<u8>> {
    value.as_array()?.iter().map(|item| item.as_i64()?.try_into().ok()).collect()
}
