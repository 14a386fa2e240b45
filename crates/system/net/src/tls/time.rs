//! Dates of certificates: read from DER, and written for people.

use security::der::{DerError, DerValue, tag};
use types::calendar::{Date, DateTime};

/// Seconds since the Unix epoch of a UTCTime or GeneralizedTime.
pub(super) fn read(value: DerValue<'_>) -> Result<i64, DerError> {
    let digits = value.content.strip_suffix(b"Z").ok_or(DerError)?;
    if !digits.iter().all(u8::is_ascii_digit) {
        return Err(DerError);
    }
    let number =
        |digits: &[u8]| digits.iter().fold(0_i64, |number, digit| number * 10 + i64::from(digit - b'0'));
    let (year, rest) = match (value.tag, digits.len()) {
        (tag::UTC_TIME, 12) => {
            let year = number(&digits[..2]);
            // RFC 5280: 50 to 99 are of the last century.
            (if year < 50 { 2000 + year } else { 1900 + year }, &digits[2..])
        }
        (tag::GENERALIZED_TIME, 14) => (number(&digits[..4]), &digits[4..]),
        _ => return Err(DerError),
    };
    let part = |index: usize| number(&rest[2 * index..2 * index + 2]);
    let (month, day) = (part(0), part(1));
    if !(1..=12).contains(&month) || !(1..=31).contains(&day) {
        return Err(DerError);
    }
    let time = DateTime { date: Date { year, month, day }, hour: part(2), minute: part(3), second: part(4) };
    Ok(time.seconds_since_1970())
}

/// Such as `2026-12-22T13:00:00Z`.
pub(super) fn text(seconds: i64) -> String {
    format!("{}Z", DateTime::of_seconds(seconds))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_written_as_they_were_read() {
        for (tag, read_as, written) in [
            (tag::UTC_TIME, "700101000000Z", "1970-01-01T00:00:00Z"),
            (tag::UTC_TIME, "491231235959Z", "2049-12-31T23:59:59Z"),
            (tag::GENERALIZED_TIME, "20240229120000Z", "2024-02-29T12:00:00Z"),
            (tag::GENERALIZED_TIME, "99991231235959Z", "9999-12-31T23:59:59Z"),
        ] {
            let value = DerValue { tag, content: read_as.as_bytes(), encoded: &[] };
            assert_eq!(read(value).map(text).as_deref(), Ok(written));
        }
        for content in ["", "7001010000Z", "700101000000", "70010100000xZ", "701301000000Z"] {
            assert!(
                read(DerValue { tag: tag::UTC_TIME, content: content.as_bytes(), encoded: &[] }).is_err()
            );
        }
        assert_eq!(text(1_700_000_000), "2023-11-14T22:13:20Z");
    }
}
