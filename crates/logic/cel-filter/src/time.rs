//! Timestamps and durations: their ranges and their texts.

use types::calendar::DateTime;
use types::rfc3339;

const SECOND: i128 = 1_000_000_000;

/// Packed, because the alignment of an `i128` would make every value a third larger.
#[derive(Clone, Copy)]
#[repr(Rust, packed(8))]
pub(crate) struct Nanoseconds(i128);

impl Nanoseconds {
    /// `None` outside the years 1 to 9999.
    pub(crate) fn timestamp(count: i128) -> Option<Self> {
        (-62_135_596_800 * SECOND..253_402_300_800 * SECOND).contains(&count).then_some(Self(count))
    }

    pub(crate) fn timestamp_of_seconds(seconds: i64) -> Option<Self> {
        Self::timestamp(i128::from(seconds) * SECOND)
    }

    /// `None` beyond 64 bits, which are about 292 years.
    pub(crate) fn duration(count: i128) -> Option<Self> {
        i64::try_from(count).is_ok().then_some(Self(count))
    }

    pub(crate) fn get(self) -> i128 {
        self.0
    }

    /// Rounded down.
    pub(crate) fn seconds(self) -> i64 {
        self.get().div_euclid(SECOND) as i64
    }
}

/// Reads RFC 3339, such as `2024-05-01T12:00:00.5+02:00`.
pub(crate) fn parse_timestamp(text: &str) -> Option<Nanoseconds> {
    let time = rfc3339::strict_instant(text)?;
    Nanoseconds::timestamp(i128::from(time.seconds) * SECOND + i128::from(time.nanos))
}

/// Reads a signed sequence of numbers with units, such as `-1h30m` or `1.5s`.
pub(crate) fn parse_duration(text: &str) -> Option<Nanoseconds> {
    const UNITS: [(&str, i64); 6] = [
        ("ns", 1),
        ("us", 1000),
        ("ms", 1_000_000),
        ("s", 1_000_000_000),
        ("m", 60_000_000_000),
        ("h", 3_600_000_000_000),
    ];
    let mut rest = text.strip_prefix(['-', '+']).unwrap_or(text);
    if rest == "0" {
        return Nanoseconds::duration(0);
    }
    let mut sum = 0_i128;
    loop {
        let (whole, tail) = split_digits(rest);
        let (billionths, tail) = fraction(tail);
        let whole: u64 = if whole.is_empty() && tail.len() < rest.len() { 0 } else { whole.parse().ok()? };
        let (name, unit) = UNITS.iter().find(|(name, _)| tail.starts_with(name))?;
        let unit = i128::from(*unit);
        sum = sum.checked_add(i128::from(whole) * unit + billionths * unit / SECOND)?;
        rest = &tail[name.len()..];
        if rest.is_empty() {
            return Nanoseconds::duration(if text.starts_with('-') { -sum } else { sum });
        }
    }
}

pub(crate) fn timestamp_text(timestamp: Nanoseconds) -> String {
    let fraction = fraction_text(timestamp.get().rem_euclid(SECOND));
    format!("{}{fraction}Z", DateTime::of_seconds(timestamp.seconds()))
}

pub(crate) fn duration_text(duration: Nanoseconds) -> String {
    let sign = if duration.get() < 0 { "-" } else { "" };
    let length = duration.get().abs();
    format!("{sign}{}{}s", (length / SECOND) as i64, fraction_text(length % SECOND))
}

/// An optional point with digits, in billionths, and the text after it.
fn fraction(text: &str) -> (i128, &str) {
    match text.strip_prefix('.').map(split_digits) {
        Some((digits, rest)) if !digits.is_empty() => {
            let nine = digits.bytes().chain([b'0'; 9]).take(9);
            (nine.fold(0, |sum, digit| sum * 10 + i128::from(digit - b'0')), rest)
        }
        _ => (0, text),
    }
}

fn split_digits(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().take_while(u8::is_ascii_digit).count())
}

fn fraction_text(billionths: i128) -> String {
    format!(".{:09}", billionths as i64).trim_end_matches('0').trim_end_matches('.').to_owned()
}
