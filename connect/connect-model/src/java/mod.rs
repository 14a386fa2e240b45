//! Java's conventions where settings or records show them: patterns, dates and numbers.

mod date_format;
mod pattern;

use std::fmt::UpperExp;
use std::str::FromStr;

pub use date_format::DateFormat;
pub(crate) use date_format::MILLI_NS;
pub use pattern::{Pattern, Rewrite};
use smol_str::format_smolstr;
pub(crate) use types::java_dates::calendar::DAY_MS;

use crate::Text;

/// The UUID that gets the bits of its version and its variant, and takes the others from `bytes`.
pub fn uuid_text(mut bytes: [u8; 16], version: u8) -> String {
    (bytes[6], bytes[8]) = (bytes[6] & 0x0f | version << 4, bytes[8] & 0x3f | 0x80);
    [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex::encode(&bytes[part])).join("-")
}

/// `Float.toString` or `Double.toString` of Java 19 and newer. It runs for each record, so unlike [`types::java_numbers`] it formats
/// once, and allocates nothing for a text of up to 23 bytes.
pub fn float_text<F: Copy + Into<f64> + UpperExp + zmij::Float>(number: F) -> Text {
    let wide: f64 = number.into();
    if wide.is_infinite() {
        return if wide > 0.0 { "Infinity" } else { "-Infinity" }.into();
    }
    let mut buffer = zmij::Buffer::new();
    let shortest = buffer.format(number);
    if wide.is_nan() || wide == 0.0 || (1e-3..1e7).contains(&wide.abs()) {
        return shortest.into();
    }
    let unsigned = shortest.trim_start_matches('-');
    let (mantissa, exponent) = unsigned.split_once('e').unwrap_or((unsigned, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = Text::from_iter([whole, fraction]);
    let digits = digits.trim_start_matches('0');
    let exponent = exponent.parse::<isize>().expect("an exponent is an integer") + digits.len() as isize
        - fraction.len() as isize
        - 1;
    match digits.trim_end_matches('0').split_at(1) {
        // Java prints at least two digits.
        (_, "") => format_smolstr!("{number:.1E}"),
        (first, rest) => format_smolstr!("{}{first}.{rest}E{exponent}", if wide < 0.0 { "-" } else { "" }),
    }
}

/// `Double.parseDouble`, without hexadecimal numbers.
pub(crate) fn parse_float<F: FromStr>(text: &str) -> Option<F> {
    let text = trim(text);
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    if unsigned.starts_with(char::is_alphabetic) && !matches!(unsigned, "NaN" | "Infinity") {
        return None;
    }
    text.strip_suffix(['d', 'D', 'f', 'F']).unwrap_or(text).parse().ok()
}

/// `String.trim`.
pub(crate) fn trim(text: &str) -> &str {
    text.trim_matches(|letter| letter <= ' ')
}
