//! `share.auto.offset.reset`: where a share group starts in a partition that it has not read.

/// Where a share group starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetReset {
    /// At the end.
    Latest,
    /// At the first record.
    Earliest,
    /// At the first record that is at most so many milliseconds old.
    ByDuration(i64),
}

impl OffsetReset {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        match text {
            "latest" => Some(Self::Latest),
            "earliest" => Some(Self::Earliest),
            _ => duration_ms(&text.strip_prefix("by_duration:")?.to_ascii_uppercase()).map(Self::ByDuration),
        }
    }
}

/// An ISO 8601 duration of days, hours, minutes and seconds that is not negative, such as `P1DT2H3M4.5S`.
fn duration_ms(text: &str) -> Option<i64> {
    // Each number has to be small enough for the seconds of any unit.
    let is_small = |number: &str| number.parse().is_ok_and(|number: i64| number <= i64::MAX / 86_400);
    let mut numbers = text.split(|sign: char| !sign.is_ascii_digit()).filter(|number| !number.is_empty());
    let duration = types::parse_iso_duration(text).filter(|_| numbers.all(is_small))?;
    Some(i64::try_from(duration.as_millis()).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_to_the_millisecond() {
        for (text, ms) in [
            ("PT1H", 3_600_000),
            ("P1DT2H3M4.5S", 93_784_500),
            ("pt0s", 0),
            ("P2D", 172_800_000),
            ("PT1,0129S", 1_012),
        ] {
            assert_eq!(
                OffsetReset::parse(&format!("by_duration:{text}")),
                Some(OffsetReset::ByDuration(ms)),
                "{text}"
            );
        }
    }

    #[test]
    fn other_words_are_refused() {
        for bad in [
            "",
            "none",
            "LATEST",
            "by_duration:",
            "by_duration:P",
            "by_duration:PT",
            "by_duration:-PT1H",
            "by_duration:P1H",
        ] {
            assert_eq!(OffsetReset::parse(bad), None, "{bad}");
        }
    }
}
