//! Confluent's partitioners: the directories between the topic and the file.

use connect_model::Text;
use connect_model::settings::{Key, Problems, Settings};
use types::java_dates::{DatePattern, Part};

use super::{class_in, unsupported};
use crate::classes::{TIME_MS_MAX, limit};
use crate::naming::{Piece, Template};
use crate::times::{DAY_MS, HOUR_MS, TimeSource};

const DURATION: &str = "partition.duration.ms";
/// The letters that mean the same in Joda-Time and in `SimpleDateFormat`.
const LETTERS: &str = "yMdDEaHkKhms";

pub(super) const KEYS: &[Key] = &[
    Key::class(
        "partitioner.class",
        "`DefaultPartitioner`, `FieldPartitioner`, `TimeBasedPartitioner`, `DailyPartitioner` or \
         `HourlyPartitioner`.",
    )
    .default("DefaultPartitioner"),
    Key::list(
        "partition.field.name",
        "For `FieldPartitioner`: the fields, each of which gives a directory `NAME=VALUE`.",
    ),
    Key::string(
        "path.format",
        "For `TimeBasedPartitioner`: a pattern of Joda-Time, such as `'dt'=YYYY-MM-dd`.",
    ),
    Key::long(DURATION, "For `TimeBasedPartitioner`: the period to which a time is rounded down.")
        .range(-1, TIME_MS_MAX),
    Key::string("timezone", "The zone of directories and of the schedule.").default("UTC"),
    Key::string("locale", "It must be English if `path.format` has names of months or days.").default("en"),
    Key::string("timestamp.extractor", "Where the time of a record comes from.")
        .one_of(&["Wallclock", "Record", "RecordField"])
        .default("Wallclock"),
    Key::string(
        "timestamp.field",
        "For `RecordField`: a timestamp, milliseconds as a number or a string, or ISO 8601. Dots lead into structs.",
    )
    .default("timestamp"),
];

/// The directories, with a slash at their end, and the period of their time in milliseconds.
pub(super) fn read(settings: &Settings) -> Result<(Vec<Piece>, Option<i64>), Problems> {
    let slash = || Piece::Text("/".into());
    let (pattern, period_ms) = match class_in(settings, "partitioner.class") {
        "DefaultPartitioner" => {
            return Ok((
                vec![Piece::Text("partition=".into()), Piece::Partition { width: 0 }, slash()],
                None,
            ));
        }
        "FieldPartitioner" => {
            let names = settings.filled::<Vec<Text>>("partition.field.name")?.into_iter();
            return Ok((
                names
                    .flat_map(|name| [Piece::Text(format!("{name}=")), Piece::Field(name), slash()])
                    .collect(),
                None,
            ));
        }
        "DailyPartitioner" => ("'year'=YYYY/'month'=MM/'day'=dd".to_owned(), DAY_MS),
        "HourlyPartitioner" => ("'year'=YYYY/'month'=MM/'day'=dd/'hour'=HH".to_owned(), HOUR_MS),
        "TimeBasedPartitioner" => {
            let period_ms =
                limit(settings, DURATION)?.ok_or_else(|| Problems::of(DURATION, "needs a value above 0"))?;
            (settings.filled("path.format")?, period_ms)
        }
        _ => return Err(unsupported("partitioner.class")),
    };
    let time = Piece::Time(joda(pattern.trim_end_matches('/'), settings.text("locale").unwrap_or_default())?);
    Template(vec![time.clone()]).check().map_err(|reason| Problems::of("path.format", reason))?;
    Ok((vec![time, slash()], Some(period_ms)))
}

pub(super) fn time_source(settings: &Settings) -> Result<TimeSource, Problems> {
    Ok(match settings.text("timestamp.extractor") {
        Some("Record") => TimeSource::Record,
        Some("RecordField") => TimeSource::Field(settings.filled("timestamp.field")?),
        _ => TimeSource::Clock,
    })
}

/// Joda's `Y` is the year of the calendar, and not that of the week.
fn joda(pattern: &str, locale: &str) -> Result<DatePattern, Problems> {
    let unquoted =
        |(at, text): (usize, &str)| if at % 2 == 0 { text.replace('Y', "y") } else { text.to_owned() };
    let pattern =
        DatePattern::new(&Vec::from_iter(pattern.split('\'').enumerate().map(unquoted)).join("'")).ok();
    let is_foreign = |part: &Part| matches!(part, Part::Field(letter, _) if !LETTERS.contains(*letter));
    let pattern = pattern.filter(|pattern| !pattern.parts().iter().any(is_foreign));
    let pattern = pattern.ok_or_else(|| {
        Problems::of("path.format", format!("may have the letters Y{LETTERS}, and others between quotes"))
    })?;
    let has_words = pattern.parts().iter().any(|part| matches!(part, Part::Field(..)) && !part.is_number());
    if has_words && !locale.starts_with("en") && locale != "US" {
        return Err(Problems::of("locale", "only English names of months and days are supported"));
    }
    Ok(pattern)
}
