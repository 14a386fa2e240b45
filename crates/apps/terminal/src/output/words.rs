//! Numbers with units for people. Programs get plain numbers.

use types::calendar::DateTime;

/// Units with a factor of 1000, as for disks.
const SIZES: [(&str, i64); 6] = [
    ("EB", 1_000_000_000_000_000_000),
    ("PB", 1_000_000_000_000_000),
    ("TB", 1_000_000_000_000),
    ("GB", 1_000_000_000),
    ("MB", 1_000_000),
    ("kB", 1_000),
];

const DAY_MS: i64 = 86_400_000;
const TIMES: [(&str, i64); 5] = [("d", DAY_MS), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1)];

/// `1.2 GB`; rounded down, so that free space is never shown as larger than it is.
pub fn bytes(count: impl TryInto<i64>) -> String {
    let count = count.try_into().unwrap_or(i64::MAX);
    match SIZES.into_iter().find(|(_, size)| count >= *size) {
        Some((unit, size)) => {
            let tenths = count / (size / 10);
            format!("{}.{} {unit}", tenths / 10, tenths % 10)
        }
        None => format!("{count} B"),
    }
}

/// `3m 20s`: the two largest units that are not 0.
pub fn duration_ms(ms: i64) -> String {
    let first = TIMES.iter().position(|(_, size)| ms >= *size).unwrap_or(TIMES.len() - 1);
    let (unit, size) = TIMES[first];
    let largest = format!("{}{unit}", ms / size);
    match TIMES.get(first + 1) {
        Some((unit, next)) if ms % size >= *next => format!("{largest} {}{unit}", ms % size / next),
        _ => largest,
    }
}

/// `2026-11-21T15:04:05.678Z` (RFC 3339) for milliseconds since 1970; empty for negative numbers, with which Kafka marks a
/// missing time.
pub fn time_ms(ms: i64) -> String {
    if ms < 0 {
        return String::new();
    }
    format!("{}.{:03}Z", DateTime::of_seconds(ms / 1000), ms % 1000)
}

/// `1 broker`, `2 brokers`.
pub fn counted(count: impl std::fmt::Display, one: &str) -> String {
    let count = count.to_string();
    let plural = if count == "1" { "" } else { "s" };
    format!("{count} {one}{plural}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_a_unit() {
        for (count, expected) in [
            (0, "0 B"),
            (999, "999 B"),
            (1_000, "1.0 kB"),
            (999_999, "999.9 kB"),
            (1_234_567_890, "1.2 GB"),
            (i64::MAX, "9.2 EB"),
        ] {
            assert_eq!(bytes(count), expected);
        }
        assert_eq!(bytes(u64::MAX), "9.2 EB");
    }

    #[test]
    fn durations_have_two_units_at_most() {
        for (ms, expected) in [
            (0, "0ms"),
            (250, "250ms"),
            (1_500, "1s 500ms"),
            (200_000, "3m 20s"),
            (3_600_005, "1h"),
            (604_800_000, "7d"),
            (DAY_MS + 7_199_999, "1d 1h"),
        ] {
            assert_eq!(duration_ms(ms), expected);
        }
    }

    #[test]
    fn one_is_not_plural() {
        assert_eq!([counted(0, "row"), counted(1, "row"), counted(2, "row")], ["0 rows", "1 row", "2 rows"]);
    }
}
