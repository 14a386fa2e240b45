//! When a rule ticks: `rate(5 minutes)` and `cron(0 12 ? * MON-FRI *)`, as in Amazon EventBridge. All times are UTC.

use std::ops::Range;

use chrono::DateTime;
use croner::Cron;
use croner::parser::{CronParser, Seconds, Year};

const TEXT_BYTES_MAX: usize = 256;
/// The values of each field, and their names. Years do not begin again.
const CYCLES: [(Range<usize>, &str); 6] = [
    (0..60, ""),
    (0..24, ""),
    (1..32, ""),
    (1..13, "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC"),
    (1..8, "SUN MON TUE WED THU FRI SAT"),
    (0..0, ""),
];

pub(crate) enum Schedule {
    Rate { period_ms: i64 },
    Cron(Box<Cron>),
}

impl Schedule {
    pub fn parse(text: &str) -> Result<Self, String> {
        let call = text.trim().strip_suffix(')').filter(|_| text.len() <= TEXT_BYTES_MAX && text.is_ascii());
        let (function, arguments) = call.and_then(|call| call.split_once('(')).unwrap_or_default();
        match (function, &Vec::from_iter(arguments.split_whitespace())[..]) {
            ("rate", [count, unit]) => rate(count, unit)
                .ok_or_else(|| "a rate is a positive number of seconds, minutes, hours or days".into()),
            ("cron", [_, _, day, _, weekday, _]) if (*day == "?") == (*weekday == "?") => {
                Err("either the day of the month or the day of the week must be ?".into())
            }
            ("cron", fields @ [_, _, _, _, _, _]) => {
                let parser = CronParser::builder().seconds(Seconds::Required).year(Year::Required);
                let parser = parser.alternative_weekdays(true).sloppy_ranges(true).build();
                let fields = Vec::from_iter(fields.iter().zip(CYCLES).map(|(field, cycle)| {
                    Vec::from_iter(
                        field.split(',').map(|item| unwrapped(item, &cycle).unwrap_or(item.into())),
                    )
                    .join(",")
                }));
                let parsed = parser.parse(&format!("0 {}", fields.join(" ")));
                parsed.map(|cron| Self::Cron(cron.into())).map_err(|error| error.to_string())
            }
            _ => Err("expected rate(NUMBER UNIT) or cron(MINUTE HOUR DAY MONTH WEEKDAY YEAR)".into()),
        }
    }

    /// The first tick after the schedule was set and after its last tick; `None` if there is none.
    pub fn next_ms(&self, set_ms: i64, last_ms: i64) -> Option<i64> {
        let after_ms = set_ms.max(last_ms);
        match self {
            Self::Rate { period_ms } => Some(after_ms - (after_ms - set_ms) % period_ms + period_ms),
            Self::Cron(cron) => {
                let after = DateTime::from_timestamp(after_ms.div_euclid(1000), 0)?;
                Some(cron.find_next_occurrence(&after, false).ok()?.timestamp_millis())
            }
        }
    }
}

/// The list for a range that passes the end of its field, such as the hours `20-2`. The library has no such ranges.
fn unwrapped(item: &str, (values, names): &(Range<usize>, &str)) -> Option<String> {
    let value = |text: &str| {
        let named = names.split_whitespace().position(|name| name.eq_ignore_ascii_case(text));
        named.map(|at| at + 1).or(text.parse().ok()).filter(|value| values.contains(value))
    };
    let (range, step) = item.split_once('/').unwrap_or((item, "1"));
    let (first, last) = range.split_once('-').and_then(|(first, last)| value(first).zip(value(last)))?;
    let all =
        (first..values.end).chain(values.start..=last).step_by(step.parse().ok().filter(|step| *step > 0)?);
    (first > last).then(|| Vec::from_iter(all.map(|value| value.to_string())).join(","))
}

fn rate(count: &str, unit: &str) -> Option<Schedule> {
    let units = [("second", 1), ("minute", 60), ("hour", 3600), ("day", 86_400)];
    let (_, seconds) = units.into_iter().find(|(name, _)| *name == unit.strip_suffix('s').unwrap_or(unit))?;
    let count = count.parse::<u32>().ok().filter(|count| *count > 0)?;
    Some(Schedule::Rate { period_ms: i64::from(count) * seconds * 1000 })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(time: &str) -> i64 {
        types::rfc3339::instant(&format!("{time}:00Z")).unwrap().seconds * 1000
    }

    #[test]
    fn expressions_have_the_meaning_of_eventbridge() {
        let thursday = ms("2026-01-01T10:07");
        for (text, next) in [
            ("rate(5 minutes)", "2026-01-01T10:12"),
            ("rate(1 day)", "2026-01-02T10:07"),
            ("cron(0/15 * * * ? *)", "2026-01-01T10:15"),
            ("cron(7 10 * * ? *)", "2026-01-02T10:07"),
            ("cron(0 8 ? * 1 *)", "2026-01-04T08:00"),
            ("cron(0 8 ? * 7 *)", "2026-01-03T08:00"),
            ("cron(0 8 ? * MON-WED *)", "2026-01-05T08:00"),
            ("cron(0 8 ? * SAT-SUN *)", "2026-01-03T08:00"),
            ("cron(0/30 20-2 ? * MON-FRI *)", "2026-01-01T20:00"),
            ("cron(0 8 ? NOV-FEB SAT-MON *)", "2026-01-03T08:00"),
            ("cron(0 8 ? * 6L *)", "2026-01-30T08:00"),
            ("cron(0 8 ? * 3#2 *)", "2026-01-13T08:00"),
            ("cron(0 8 3W * ? *)", "2026-01-02T08:00"),
            ("cron(0 0 L FEB ? 2028)", "2028-02-29T00:00"),
        ] {
            let schedule = Schedule::parse(text).unwrap_or_else(|reason| panic!("{text}: {reason}"));
            assert_eq!(schedule.next_ms(thursday, 0), Some(ms(next)), "{text}");
        }
        assert_eq!(Schedule::parse("cron(0 0 1 1 ? 2020)").unwrap().next_ms(thursday, 0), None);
    }

    #[test]
    fn a_late_tick_does_not_move_the_next_ones() {
        assert_eq!(Schedule::parse("rate(1 minute)").unwrap().next_ms(500, 200_000), Some(240_500));
    }

    #[test]
    fn mistakes_are_refused() {
        for text in
            ["", "rate(0 days)", "rate(1 week)", "cron(* * * * *)", "cron(0 0 * * * *)", "cron(60 0 * * ? *)"]
        {
            assert!(Schedule::parse(text).is_err(), "{text}");
        }
    }
}
