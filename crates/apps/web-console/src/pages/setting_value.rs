//! The value of a setting in words, such as "7 days" or "no limit".

use config::{KnownKey, Measure};
use terminal::output::{Value, words};

use crate::html::parts::grouped;

const TIMES: [(&str, i64); 4] =
    [("day", 86_400_000), ("hour", 3_600_000), ("minute", 60_000), ("second", 1000)];

const SIZES: [(&str, i64); 7] = [
    ("TB", 1_000_000_000_000),
    ("GiB", 1 << 30),
    ("GB", 1_000_000_000),
    ("MiB", 1 << 20),
    ("MB", 1_000_000),
    ("KiB", 1 << 10),
    ("kB", 1000),
];

/// The value of the setting `key`. Pages show it in words; JSON, CSV and forms have it as the broker does.
pub(super) fn of(key: &str, value: &Value) -> Value {
    let plain = value.plain();
    in_words(key, &plain).map_or_else(|| value.clone(), |words| Value::from(plain).in_words(words))
}

/// A number in the largest unit in which it is exact; `None` if the setting has no unit.
pub(super) fn in_words(key: &str, value: &str) -> Option<String> {
    let number: i64 = value.parse().ok()?;
    match number {
        i64::MAX => return Some("no limit".to_owned()),
        0x7fff_ffff if key.contains("max.connection") => return Some("no limit".to_owned()),
        -1 if key.contains("retention.") => return Some("no limit".to_owned()),
        -2 if key.contains("local.retention.") => {
            return Some(format!("same as {}", key.replace("local.", "")));
        }
        ..=0 => return None,
        _ => {}
    }
    let size = || match SIZES.iter().find(|(_, size)| number % size == 0) {
        Some((unit, size)) => format!("{} {unit}", grouped(number / size)),
        None => words::counted(grouped(number), "byte"),
    };
    let ms = number.checked_mul(match KnownKey::named(key).first()?.measure()? {
        Measure::Bytes => return Some(size()),
        Measure::BytesPerSecond => return Some(size() + "/s"),
        Measure::Ratio => return None,
        Measure::Milliseconds => 1,
        Measure::Seconds => 1000,
        Measure::Minutes => 60_000,
        Measure::Hours => 3_600_000,
    })?;
    Some(match TIMES.iter().find(|(_, length)| ms % length == 0) {
        Some((unit, length)) => words::counted(grouped(ms / length), unit),
        None => format!("{} ms", grouped(ms)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_have_units_and_are_never_rounded() {
        for (key, value, expected) in [
            ("retention.ms", "604800000", "7 days"),
            ("retention.ms", "90000", "90 seconds"),
            ("retention.ms", "7", "7 ms"),
            ("log.retention.hours", "24", "1 day"),
            ("retention.bytes", "-1", "no limit"),
            ("flush.ms", "9223372036854775807", "no limit"),
            ("local.retention.ms", "-2", "same as retention.ms"),
            ("segment.bytes", "1073741824", "1 GiB"),
            ("max.message.bytes", "1048588", "1,048,588 bytes"),
            ("compression.gzip.level", "-1", "-1"),
            ("min.insync.replicas", "2", "2"),
        ] {
            let shown = of(key, &value.into());
            assert_eq!((shown.cell(), shown.plain()), (expected.to_owned(), value.to_owned()));
        }
    }
}
