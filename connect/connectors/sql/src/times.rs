//! Dates and times as text, and the zone of columns that have none.

use connect_model::settings::FromSetting;
use jiff::Timestamp;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};
use types::calendar::Date;

pub(crate) const ZONE_DOC: &str = "The time zone of timestamps in columns without a zone.";

/// Microseconds since 1970, or since midnight. Any `i64` of days fits.
pub(crate) type Micros = i128;

pub(crate) const SECOND: Micros = 1_000_000;
pub(crate) const DAY: Micros = 86_400 * SECOND;

/// Reads a date or a timestamp of SQL or of ISO 8601. One with an offset is converted to UTC.
pub(crate) fn read_moment(text: &str) -> Option<Micros> {
    let rest = text.trim_end_matches(" BC").trim_end_matches('Z').trim_start_matches(['+', '-']);
    let (date, time) = rest.split_once([' ', 'T']).unwrap_or((rest, "0"));
    let mut numbers = date.splitn(3, '-').map(|number| number.parse::<u32>().ok().map(i64::from));
    let (year, month, day) = (numbers.next()??, numbers.next()??, numbers.next()??);
    let year = match year {
        _ if text.ends_with(" BC") => 1 - year,
        _ if text.starts_with('-') => -year,
        _ => year,
    };
    let date = Some(Date { year, month, day }).filter(|date| date.exists())?;
    Some(Micros::from(date.days_since_1970()) * DAY + read_time(time)?)
}

/// Reads `12:34:56.78+05:30`. In UTC it can lie outside the day.
pub(crate) fn read_time(text: &str) -> Option<Micros> {
    let clock = |text: &str| -> Option<Micros> {
        let parts = text.splitn(3, ':').zip([3600, 60, 1]);
        parts.map(|(part, seconds)| Some(Micros::from(part.parse::<u8>().ok()?) * seconds * SECOND)).sum()
    };
    let (time, zone) = text.split_once(['+', '-']).unwrap_or((text.trim_end_matches('Z'), "0"));
    let (whole, fraction) = time.split_once('.').unwrap_or((time, ""));
    let fraction: Micros = format!("{fraction:0<6.6}").parse().ok()?;
    Some(clock(whole)? + fraction + clock(zone)? * if text.contains('-') { 1 } else { -1 })
}

pub(crate) fn date_text(moment: Micros) -> String {
    dated(moment, |_| ())
}

/// Without a zone; all sessions use UTC.
pub(crate) fn moment_text(moment: Micros) -> String {
    dated(moment, |text| push_time(text, " ", moment.rem_euclid(DAY)))
}

/// As in MySQL, a time can be negative, and longer than a day.
pub(crate) fn time_text(time: Micros) -> String {
    let mut text = String::with_capacity(16);
    push_time(&mut text, if time < 0 { "-" } else { "" }, time.abs());
    text
}

fn dated(moment: Micros, add_time: impl FnOnce(&mut String)) -> String {
    let Date { year, month, day } = Date::of_days(moment.div_euclid(DAY) as i64);
    let (year, era) = if year > 0 { (year, "") } else { (1 - year, " BC") };
    let mut text = String::with_capacity(32);
    push_numbers(&mut text, &[("", year, 4), ("-", month, 2), ("-", day, 2)]);
    add_time(&mut text);
    text + era
}

fn push_time(text: &mut String, prefix: &str, time: Micros) {
    let (seconds, fraction) = ((time / SECOND) as i64, (time % SECOND) as i64);
    push_numbers(text, &[(prefix, seconds / 3600, 2), (":", seconds / 60 % 60, 2), (":", seconds % 60, 2)]);
    if fraction > 0 {
        push_numbers(text, &[(".", fraction, 6)]);
        text.truncate(text.trim_end_matches('0').len());
    }
}

/// Each number follows its prefix, and is padded with zeros to its width. This runs for each record, where `format!` is too slow.
fn push_numbers(text: &mut String, numbers: &[(&str, i64, usize)]) {
    let mut buffer = itoa::Buffer::new();
    for &(prefix, number, width) in numbers {
        let digits = buffer.format(number);
        text.push_str(prefix);
        text.extend(std::iter::repeat_n('0', width.saturating_sub(digits.len())));
        text.push_str(digits);
    }
}

#[derive(Clone, PartialEq)]
pub(crate) struct Zone(TimeZone);

impl FromSetting for Zone {
    fn from_setting(text: &str) -> Result<Self, String> {
        let offset = ["Etc/UTC", "UTC", "GMT", "Z"].iter().find_map(|name| text.strip_prefix(name));
        let offset = Some(offset.unwrap_or(text)).filter(|it| it.is_empty() || it.starts_with(['+', '-']));
        let zone = match offset.and_then(|offset| read_time(&format!("0{offset}"))) {
            Some(midnight) => Offset::from_seconds((-midnight / SECOND) as i32).map(TimeZone::fixed),
            None => TimeZone::get(text),
        };
        zone.map(Self).map_err(|_| "must be a zone such as UTC, Europe/Prague or GMT+8".into())
    }
}

impl Zone {
    pub(crate) const UTC: Self = Self(TimeZone::UTC);

    /// What the clocks show at an instant.
    pub(crate) fn local(&self, instant: Micros) -> Micros {
        instant + Micros::from(self.0.to_offset(nearest(instant)).seconds()) * SECOND
    }

    /// The earliest time that the clocks show from an instant on. Before summer time ends, that is not the present one.
    pub(crate) fn earliest_local(&self, instant: Micros) -> Micros {
        let change =
            self.0.following(nearest(instant)).next().map(|it| it.timestamp().as_microsecond().into());
        self.local(instant).min(self.local(change.unwrap_or(instant)))
    }

    /// The earliest instant for a local time, so that a source that continues there skips no row.
    pub(crate) fn instant(&self, local: Micros) -> Micros {
        let (AmbiguousOffset::Unambiguous { offset }
        | AmbiguousOffset::Gap { after: offset, .. }
        | AmbiguousOffset::Fold { before: offset, .. }) =
            self.0.to_ambiguous_timestamp(Offset::UTC.to_datetime(nearest(local))).offset();
        local - Micros::from(offset.seconds()) * SECOND
    }
}

fn nearest(moment: Micros) -> Timestamp {
    let limit = if moment < 0 { Timestamp::MIN } else { Timestamp::MAX };
    Timestamp::from_second(moment.div_euclid(SECOND) as i64).unwrap_or(limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moments_are_read_and_printed_in_utc() {
        for (text, expected) in [
            ("1969-12-31 23:59:59.9999999", Some("1969-12-31 23:59:59.999999")),
            ("2024-03-01T01:00:00.5+05:30", Some("2024-02-29 19:30:00.5")),
            ("-0043-03-15T12:00:00Z", Some("0044-03-15 12:00:00 BC")),
            ("0044-03-15 12:00:00+00 BC", Some("0044-03-15 12:00:00 BC")),
            ("+12345-06-07Z", Some("12345-06-07 00:00:00")),
            ("0000-00-00", None),
            ("infinity", None),
        ] {
            assert_eq!(read_moment(text).map(moment_text).as_deref(), expected, "{text}");
        }
    }

    #[test]
    fn a_time_has_no_zeros_at_the_end_of_its_fraction() {
        let times = [0, 10 * SECOND, 1, -SECOND / 20, 5 * DAY].map(time_text);
        assert_eq!(times, ["00:00:00", "00:00:10", "00:00:00.000001", "-00:00:00.05", "120:00:00"]);
    }

    #[test]
    fn an_hour_that_comes_twice_is_over_only_the_second_time() {
        let zone = Zone::from_setting("Europe/Prague").unwrap();
        let end = |text| moment_text(zone.earliest_local(read_moment(text).unwrap()));
        assert_eq!(end("2024-10-27 00:30"), "2024-10-27 02:00:00");
        assert_eq!(end("2024-10-27 01:30"), "2024-10-27 02:30:00");
    }

    #[test]
    fn a_local_time_never_comes_back_later() {
        let zone = Zone::from_setting("Europe/Prague").unwrap();
        let back = |text| moment_text(zone.local(zone.instant(read_moment(text).unwrap())));
        assert_eq!(back("2024-03-31 02:30"), "2024-03-31 01:30:00");
        assert_eq!(back("2024-10-27 02:30"), "2024-10-27 02:30:00");
        assert_eq!(Zone::from_setting("GMT+8").unwrap().local(0), DAY / 3);
    }
}
