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
    let text = text
        .strip_prefix('+')
        .unwrap_or(text)
        .strip_prefix('P')
        .filter(|it| !it.is_empty() && !it.ends_with('T'))?;
    let (days, mut time) = text.split_once('T').unwrap_or((text, ""));
    let mut total_ms =
        if days.is_empty() { 0 } else { whole(days.strip_suffix('D')?)?.saturating_mul(86_400_000) };
    for (unit, unit_ms) in [('H', 3_600_000), ('M', 60_000)] {
        if let Some((number, rest)) = time.split_once(unit) {
            (total_ms, time) = (total_ms.saturating_add(whole(number)?.saturating_mul(unit_ms)), rest);
        }
    }
    if time.is_empty() {
        return Some(total_ms);
    }
    let seconds = time.strip_suffix('S')?;
    let (seconds, fraction) = seconds.split_once(['.', ',']).unwrap_or((seconds, ""));
    let is_fraction = fraction.len() <= 9 && fraction.bytes().all(|byte| byte.is_ascii_digit());
    let fraction_ms = is_fraction.then(|| whole(&format!("{fraction:0<3.3}")))??;
    Some(total_ms.saturating_add(whole(seconds)?.saturating_mul(1_000)).saturating_add(fraction_ms))
}

/// A whole number that is not negative, small enough for the seconds of any unit.
fn whole(text: &str) -> Option<i64> {
    text.parse().ok().filter(|number| (0..=i64::MAX / 86_400).contains(number))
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
