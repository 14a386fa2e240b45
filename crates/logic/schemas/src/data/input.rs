//! How JSON is read as the data of a record, where several types of schemas agree or the writer can choose.

use std::fmt::Display;

use types::rfc3339::{self, Time};

use crate::json::{Json, excerpt};

/// What Confluent's REST Proxy does with its input, and a codec only on request: each rule changes or refuses data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct InputRules {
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

/// Whether `text`, a number without an exponent, has another integer part as the float `parsed`. The shortest digits of a float, which
/// JavaScript pads with zeros, still mean that float.
pub(crate) fn rounds_integer<T: Copy + Display + Into<f64>>(text: &str, parsed: T) -> bool {
    let wide: f64 = parsed.into();
    let exact_bits =
        if size_of::<T>() == size_of::<f32>() { f32::MANTISSA_DIGITS } else { f64::MANTISSA_DIGITS };
    if wide.abs() < (1_u64 << exact_bits) as f64 || !wide.is_finite() || text.contains(['e', 'E']) {
        return false;
    }
    let whole = text.split_once('.').map_or(text, |(whole, _)| whole);
    whole != format!("{wide:.0}") && whole != parsed.to_string()
}

/// The reason for rejecting a number for which [`rounds_integer`] is true.
pub(crate) fn rounding(text: &str, type_name: &str) -> String {
    format!("the number {} would be rounded in a {type_name}", excerpt(text))
}
