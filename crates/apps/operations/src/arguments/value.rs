//! Values with units: 7 days are 604800000 milliseconds.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use config::{ConfigError, KnownKey, Measure, Properties};
use record_formats::duration;
use terminal::output::{Value, words};

use super::key_value;

/// The units of all keys, in a map: there are hundreds of keys, and a cluster may have thousands of topics.
static MEASURES: LazyLock<BTreeMap<&str, Measure>> = LazyLock::new(|| {
    let measured = KnownKey::all().filter_map(|key| Some((key.name(), key.measure()?)));
    measured.collect()
});

const NO_LIMIT: [&str; 4] = ["no limit", "unlimited", "for ever", "forever"];

/// `KEY=VALUE` on the command line, with the value as brokers expect it: `retention.ms=7d` is `retention.ms=604800000`.
///
/// # Errors
/// Describes the expected form.
pub fn parse_setting(text: &str) -> Result<(String, String), String> {
    let (key, value) = key_value::parse(text)?;
    let value = plain(&key, value)?;
    Ok((key, value))
}

/// Checks a value for a field whose label, unlike `key`, names no unit.
///
/// # Errors
/// If it is a positive number without a unit, and `key` is a time or a size.
pub fn expect_unit(key: &str, typed: &str) -> Result<(), String> {
    let typed = typed.trim();
    let units = match MEASURES.get(key).filter(|_| typed.parse().is_ok_and(|number: f64| number > 0.0)) {
        None | Some(Measure::Ratio) => return Ok(()),
        Some(Measure::Bytes | Measure::BytesPerSecond) => ["GiB", "MiB"],
        Some(_) => ["days", "hours"],
    };
    Err(format!("{typed} needs a unit, such as {typed} {} or {typed} {}", units[0], units[1]))
}

/// The same for `--override` of a node. Other values are not changed: the checks of all settings report them.
///
/// # Errors
/// If it is no assignment.
pub fn parse_override(text: &str) -> Result<(String, String), ConfigError> {
    let (key, value) = Properties::parse_assignment(text)?;
    let value = plain(&key, value.clone()).unwrap_or(value);
    Ok((key, value))
}

/// A value without its unit. A plain number, or a value of a key without a unit, is not changed: the broker checks it.
///
/// # Errors
/// Describes the expected form.
pub fn plain(key: &str, value: String) -> Result<String, String> {
    let typed = value.trim();
    if typed.is_empty() || typed.parse::<f64>().is_ok() {
        return Ok(value);
    }
    let Some(measure) = MEASURES.get(key) else { return Ok(value) };
    if NO_LIMIT.iter().any(|words| words.eq_ignore_ascii_case(typed)) {
        return no_limit(key)
            .map(str::to_owned)
            .ok_or_else(|| format!("{key} needs a number, not {typed:?}"));
    }
    let unit_ms = match measure {
        Measure::Bytes | Measure::BytesPerSecond => {
            let expected = || format!("expected bytes, such as 1000000, 1MB or 1MiB, not {typed:?}");
            return bytes(typed).map(|bytes| bytes.to_string()).ok_or_else(expected);
        }
        Measure::Ratio => return Ok(value),
        Measure::Milliseconds => 1,
        Measure::Seconds => 1_000,
        Measure::Minutes => 60_000,
        Measure::Hours => 3_600_000,
    };
    let ms = duration::parse(typed)?.as_millis();
    match ms % unit_ms {
        0 => Ok((ms / unit_ms).to_string()),
        _ => Err(format!("{key} is a whole number of {measure}, and {typed} is not")),
    }
}

/// The number that switches the limit `key` off, if there is one.
fn no_limit(key: &str) -> Option<&'static str> {
    if key.trim_start_matches("log.").trim_start_matches("local.").starts_with("retention.")
        && !key.contains("interval")
    {
        return Some("-1");
    }
    KnownKey::named(key).first()?.key.default.filter(|default| default.parse() == Ok(i64::MAX))
}

/// A value for people, with its unit: `7` for `retention.ms` is `7ms`. The value may be typed with a unit.
pub fn for_people(key: &str, value: &str) -> String {
    let value = plain(key, value.trim().to_owned()).unwrap_or_else(|_| value.to_owned());
    match in_words(key, &value) {
        _ if no_limit(key) == Some(&value) => NO_LIMIT[0].to_owned(),
        Some(words) if words.trim_end_matches(|sign: char| !sign.is_ascii_digit()) == value => words,
        Some(words) => format!("{words} ({value})"),
        None => format!("{value:?}"),
    }
}

/// The exact value of `key` as someone would type it, with a unit if it has one.
pub fn with_unit(key: &str, value: &str) -> String {
    let bytes = in_words(key, value).map(|_| format!("{value} B"));
    let mut spellings = in_words(key, value).into_iter().chain(bytes).chain([format!("{value}ms")]);
    let is_exact = |typed: &String| plain(key, typed.clone()).is_ok_and(|number| number == value);
    spellings.find(is_exact).unwrap_or_else(|| value.to_owned())
}

/// `1GB` is 10⁹ bytes, `1GiB` is 2³⁰.
pub fn bytes(typed: &str) -> Option<u64> {
    const UNITS: [(&str, u64); 11] = [
        ("KiB", 1 << 10),
        ("MiB", 1 << 20),
        ("GiB", 1 << 30),
        ("TiB", 1 << 40),
        ("KB", 1_000),
        ("MB", 1_000_000),
        ("GB", 1_000_000_000),
        ("TB", 1_000_000_000_000),
        ("B", 1),
        ("byte", 1),
        ("bytes", 1),
    ];
    let letters = typed.find(|sign: char| sign.is_ascii_alphabetic())?;
    let (number, unit) = (typed[..letters].trim(), &typed[letters..]);
    let (_, size) = UNITS.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(unit))?;
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits = |text: &str| text.bytes().all(|digit| digit.is_ascii_digit());
    if whole.is_empty() || !digits(whole) || !digits(fraction) || fraction.len() > 6 {
        return None;
    }
    let whole = whole.parse::<u64>().ok()?.checked_mul(size)?;
    let parts = 10_u64.pow(fraction.len() as u32);
    let part = size.checked_mul(if fraction.is_empty() { 0 } else { fraction.parse().ok()? })?;
    (part % parts == 0).then(|| whole.checked_add(part / parts)).flatten()
}

/// The value as the broker returns it, because it is set in this form; tables show the value in words, too.
pub fn of_key(name: &str, value: Option<String>) -> Value {
    let words = value.as_deref().and_then(|number| in_words(name, number));
    match (value, words) {
        // For 500 milliseconds, 500ms would add nothing.
        (Some(value), Some(words)) if !words.starts_with(&value) => {
            let message = format!("{value} ({words})");
            Value::from(value).in_words(message)
        }
        (value, _) => value.into(),
    }
}

/// `None` for keys without a unit, and for -1 and the largest number, which mean that there is no limit.
fn in_words(name: &str, number: &str) -> Option<String> {
    let number: i64 = number.parse().ok()?;
    if !(1..i64::MAX).contains(&number) {
        return None;
    }
    let unit_ms = match MEASURES.get(name)? {
        Measure::Bytes => return Some(bytes_in_words(number)),
        Measure::BytesPerSecond => return Some(format!("{}/s", bytes_in_words(number))),
        Measure::Ratio => return None,
        Measure::Milliseconds => 1,
        Measure::Seconds => 1_000,
        Measure::Minutes => 60_000,
        Measure::Hours => 3_600_000,
    };
    number.checked_mul(unit_ms).map(words::duration_ms)
}

/// Many sizes are powers of two: `1 GiB` is exact, and can be typed again.
fn bytes_in_words(number: i64) -> String {
    const UNITS: [(&str, i64); 3] = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];
    match UNITS.into_iter().find(|(_, size)| number % size == 0) {
        Some((unit, size)) => format!("{} {unit}", number / size),
        None => words::bytes(number),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_show_numbers_with_units() {
        for (name, value, expected) in [
            ("retention.ms", "604800000", "604800000 (7d)"),
            ("log.retention.hours", "168", "168 (7d)"),
            ("segment.bytes", "1073741824", "1073741824 (1 GiB)"),
            ("segment.bytes", "1000000000", "1000000000 (1.0 GB)"),
            ("leader.replication.throttled.rate", "1572864", "1572864 (1536 KiB/s)"),
            ("retention.bytes", "-1", "-1"),
            ("flush.ms", "9223372036854775807", "9223372036854775807"),
            ("replica.fetch.wait.max.ms", "500", "500"),
            ("log.retention.hours", "5", "5"),
            ("fetch.max.bytes", "1000", "1000 (1.0 kB)"),
            ("min.insync.replicas", "2", "2"),
            ("cleanup.policy", "compact", "compact"),
            ("no.such.key", "1000", "1000"),
        ] {
            let value = of_key(name, Some(value.to_owned()));
            assert_eq!(value.cell(), expected, "{name}");
            assert_eq!(Some(value.plain().as_str()), expected.split(' ').next(), "{name}");
        }
        assert_eq!(of_key("retention.ms", None), Value::Null);
    }

    #[test]
    fn values_are_written_with_units() {
        for (typed, expected) in [
            ("retention.ms=7d", "604800000"),
            ("retention.ms=604800000", "604800000"),
            ("retention.ms=3 days", "259200000"),
            ("retention.bytes=No limit", "-1"),
            ("flush.ms=no limit", "9223372036854775807"),
            ("max.message.bytes=900 bytes", "900"),
            ("retention.ms=-1", "-1"),
            ("log.retention.hours=7d", "168"),
            ("segment.bytes=1GiB", "1073741824"),
            ("segment.bytes=1GB", "1000000000"),
            ("segment.bytes=1.5mb", "1500000"),
            ("max.message.bytes=512 KiB", "524288"),
            ("leader.replication.throttled.rate=10MB", "10000000"),
            ("cleanup.policy=compact", "compact"),
            ("min.cleanable.dirty.ratio=0.5f", "0.5f"),
            ("num.partitions=3x", "3x"),
        ] {
            let value = parse_setting(typed).map(|(_, value)| value);
            assert_eq!(value.as_deref(), Ok(expected), "{typed}");
        }
        for typed in [
            "retention.ms=7 days ago",
            "log.retention.hours=90m",
            "delete.retention.ms=no limit",
            "segment.bytes=1G",
            "segment.bytes=1.3B",
            "segment.bytes=GB",
        ] {
            assert!(parse_setting(typed).is_err(), "{typed}");
        }
    }
}
