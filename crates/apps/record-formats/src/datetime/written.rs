//! Dates as people and spreadsheets write them, converted to ISO 8601.

const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];
const WEEKDAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/// The order of day and month in a date of numbers that ends with the year.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DateOrder {
    /// `01/02/2000` is 1 February.
    DayFirst,
    /// `01/02/2000` is 2 January.
    MonthFirst,
}

/// The meaning of a text that has the form of a date.
pub(super) enum Written {
    /// The same time in ISO 8601. The ranges of its numbers are not checked.
    Iso(String),
    /// Day and month can be exchanged, and no order is given.
    Ambiguous,
    /// As `Iso`, for a time that no record can have as its timestamp.
    Before1970(String),
}

/// Reads a date with a year of four digits. A weekday may precede the date, and a time of day may follow it.
pub(super) fn read(text: &str, order: Option<DateOrder>) -> Option<Written> {
    let text = text.to_ascii_lowercase();
    let mut rest = text.trim();
    let mut first = next_part(&mut rest);
    if number_of(&WEEKDAYS, first).is_some() {
        first = next_part(&mut rest);
    }
    // The countries that write dots put the day first.
    let order = order.or(rest.starts_with('.').then_some(DateOrder::DayFirst));
    let (second, third) = (next_part(&mut rest), next_part(&mut rest));
    let number = |part: &str| part.parse::<usize>().ok();
    let (year, month, day) = match (number_of(&MONTHS, first), number_of(&MONTHS, second)) {
        (Some(month), _) => (third, month, number(second)?),
        (_, month) if first.len() == 4 => (first, month.or(number(second))?, number(third)?),
        (_, Some(month)) => (third, month, number(first)?),
        _ if third.len() != 4 => return None,
        _ => match (number(first)?, number(second)?, order) {
            (day, month, Some(DateOrder::DayFirst)) | (day @ 13.., month, None) => (third, month, day),
            (month, day @ ..=12, None) if month != day => return Some(Written::Ambiguous),
            (month, day, _) => (third, month, day),
        },
    };
    let iso = format!("{year}-{month:02}-{day:02}T{}", time_of_day(rest)?);
    Some(match number(year)? {
        ..1000 => return None,
        1000..1970 => Written::Before1970(iso),
        _ => Written::Iso(iso),
    })
}

/// Takes the next run of digits or of letters.
fn next_part<'a>(rest: &mut &'a str) -> &'a str {
    let text = rest.trim_start_matches([' ', ',', '.', '/', '-']);
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    let letters = text.bytes().take_while(u8::is_ascii_alphabetic).count();
    let (part, after) = text.split_at(digits.max(letters));
    *rest = after;
    part
}

/// The position, from 1, of the name that `part` spells or abbreviates.
fn number_of(names: &[&str], part: &str) -> Option<usize> {
    names.iter().position(|name| part.len() >= 3 && name.starts_with(part)).map(|index| index + 1)
}

/// Converts a time such as `3:04 pm utc` to `15:04`. An offset from UTC is kept.
pub(super) fn time_of_day(text: &str) -> Option<String> {
    let text = text.trim_start_matches([',', 't']).trim_start();
    if text.is_empty() {
        return Some("00:00".to_owned());
    }
    let (hour, rest) = text.split_once(':')?;
    let hour: u8 = hour.parse().ok().filter(|_| !hour.starts_with('+'))?;
    let is_of_clock = |byte: &u8| byte.is_ascii_digit() || b":.".contains(byte);
    let (minutes, rest) = rest.split_at(rest.bytes().take_while(is_of_clock).count());
    let (hour, zone) = match (hour, rest.trim_start().split_at_checked(2)) {
        (1..=12, Some(("am", zone))) => (hour % 12, zone.trim_start()),
        (1..=12, Some(("pm", zone))) => (hour % 12 + 12, zone.trim_start()),
        _ => (hour, rest.trim_start()),
    };
    let offset = ["utc", "gmt", "z"].iter().find_map(|name| zone.strip_prefix(name)).unwrap_or(zone);
    (offset.is_empty() || offset.starts_with(['+', '-'])).then(|| format!("{hour}:{minutes}{offset}"))
}

#[cfg(test)]
mod tests {
    use super::DateOrder::{DayFirst, MonthFirst};
    use crate::datetime::{parse, parse_cell_ms};

    #[test]
    fn dates_are_read_as_people_write_them() {
        for (written, order, iso) in [
            ("2012/01/02", Some(DayFirst), "2012-01-02"),
            ("Jan 1 2000", None, "2000-01-01"),
            ("1 Jan 2000", None, "2000-01-01"),
            ("02-MAR-2000", None, "2000-03-02"),
            ("01.02.2000", None, "2000-02-01"),
            ("13/02/2000", None, "2000-02-13"),
            ("2/13/2000 12:30 AM", None, "2000-02-13T00:30"),
            ("02/02/2000", None, "2000-02-02"),
            ("01/02/2000", Some(DayFirst), "2000-02-01"),
            ("01/02/2000", Some(MonthFirst), "2000-01-02"),
            ("June 3, 2000, 3:04:05\u{202f}PM", None, "2000-06-03T15:04:05"),
            ("Sat, 01 Jan 2000 10:00:00 +0100", None, "2000-01-01T09:00"),
            ("2000-01-01 10:00:00.5 UTC", None, "2000-01-01T10:00:00.5"),
        ] {
            assert_eq!(parse_cell_ms(written, order), Ok(parse(iso).expect(iso)), "{written}");
        }
    }

    #[test]
    fn no_date_is_guessed() {
        for (written, order, reason) in [
            ("01/02/2000", None, "--date-order"),
            ("01-02-2000", None, "--date-order"),
            ("13/02/2000", Some(MonthFirst), "expected"),
            ("01/02/03", Some(DayFirst), "expected"),
            ("30 Feb 2000", None, "expected"),
            ("1 Jan 2000 10:00 EST", None, "expected"),
            ("1 Jan 2000 13:00 AM", None, "expected"),
            ("2000-01-01+01:00", None, "expected"),
            ("1 Jän 2000", None, "expected"),
            ("1969-12-31", None, "before 1970"),
        ] {
            assert!(parse_cell_ms(written, order).is_err_and(|it| it.contains(reason)), "{written}");
        }
    }
}
