//! Durations in the notation of ISO 8601, as Kafka's settings and tools have them.

use std::time::Duration;

/// Parses days, hours, minutes and seconds in upper case, such as `P1DT2H3M4.5S`. The seconds may have up to nine decimal places,
/// after a point or a comma. The duration and each of its numbers may have a plus sign.
///
/// Returns `None` for any other text, for a negative duration, and for more seconds than 64 bits hold.
pub fn parse_iso_duration(text: &str) -> Option<Duration> {
    let text = text.strip_prefix('+').unwrap_or(text).strip_prefix('P')?;
    if text.is_empty() || text.ends_with('T') {
        return None;
    }
    let (days, mut time) = text.split_once('T').unwrap_or((text, ""));
    let mut total = if days.is_empty() { Duration::ZERO } else { whole(days.strip_suffix('D')?, 86_400)? };
    for (unit, unit_seconds) in [('H', 3600), ('M', 60)] {
        if let Some((number, rest)) = time.split_once(unit) {
            total = total.checked_add(whole(number, unit_seconds)?)?;
            time = rest;
        }
    }
    if time.is_empty() {
        return Some(total);
    }
    let seconds = time.strip_suffix('S')?;
    let (seconds, fraction) = seconds.split_once(['.', ',']).unwrap_or((seconds, ""));
    if fraction.len() > 9 || !fraction.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let fraction = Duration::from_nanos(format!("{fraction:0<9}").parse().ok()?);
    total.checked_add(whole(seconds, 1)?)?.checked_add(fraction)
}

/// A whole number of units, each of `unit_seconds`.
fn whole(number: &str, unit_seconds: u64) -> Option<Duration> {
    let number = u64::try_from(number.parse::<i128>().ok()?).ok()?;
    number.checked_mul(unit_seconds).map(Duration::from_secs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_unit_occurs_once_and_in_its_place() {
        assert_eq!(parse_iso_duration("+P1DT+2H3M4,000000005S"), Some(Duration::new(93_784, 5)));
        for text in ["P", "P1DT", "P1H", "PT1D", "PT1M1H", "PT1H1H", "PT1.5H", "PT-1S", "P213503982334602D"] {
            assert_eq!(parse_iso_duration(text), None, "{text}");
        }
    }
}
