//! A time in the past on a command line.

use io::Clock;
use record_formats::{datetime, duration};

/// How far the clock from which a time was read may be ahead of this machine's.
const CLOCK_SKEW_MS: i64 = 60_000;

/// Milliseconds since 1970, from a time or from how long ago it was.
pub fn parse(text: &str) -> Result<i64, String> {
    datetime::parse_ms(text).or_else(|reason| {
        let ago = duration::parse(text).map_err(|_| reason)?.as_millis();
        Ok((Clock::System.now_ms() - i64::try_from(ago).unwrap_or(i64::MAX)).max(0))
    })
}

/// As [`parse`], where a wrong guess would restore the wrong state: rejects a date without a time zone, and the future.
pub fn parse_exact(text: &str) -> Result<i64, String> {
    let ms = parse(text)?;
    // A short number would be a time in 1970.
    if text.parse().is_ok_and(|number: u64| number < 10_000_000) {
        duration::parse_with_unit(text)?;
    }
    let is_number = text.parse::<f64>().is_ok() && datetime::parse_digits(text).is_none();
    let has_zone = text.split_once(':').is_some_and(|(_, clock)| {
        clock.contains(['Z', '+', '-']) || clock.contains("UTC") || clock.contains("GMT")
    });
    if !is_number && !has_zone && datetime::parse_ms(text).is_ok() {
        return Err(
            "add the time and its zone, as in 2026-11-21T15:00:00Z or 2026-11-21T16:00:00+01:00".to_owned()
        );
    }
    if ms > Clock::System.now_ms() + CLOCK_SKEW_MS {
        return Err("this time is in the future; check its zone".to_owned());
    }
    Ok(ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_of_a_restore_has_a_zone_and_is_in_the_past() {
        for text in
            ["2020-01-06T02:50+09:00", "2020-01-05T12:50:00-05:00", "2020-01-05 17:50Z", "1578246600000"]
        {
            assert_eq!(parse_exact(text), Ok(1_578_246_600_000), "{text}");
        }
        assert!(parse_exact("2h").is_ok());
        for text in ["2020-01-06 02:50", "2020-01-06", "20200106", "3600", "2999-01-01T00:00Z"] {
            assert!(parse(text).is_ok() && parse_exact(text).is_err(), "{text}");
        }
    }
}
