//! `TimezoneConverter`: the times in the rows of change events get another zone.

use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::civil::{DateTime, Time};
use jiff::fmt::temporal::Pieces;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

use super::envelope;
use crate::settings::{FromSetting, Key, Problems, Settings};
use crate::transforms::shape::values;
use crate::transforms::{Created, keeping};
use crate::{DataError, Value};

pub(in crate::transforms) const KEYS: &[Key] = &[
    Key::string("converted.timezone", "A name such as `Asia/Tokyo`, or an offset such as `+05:30`. Strings get this zone; numbers are taken as its local times.").required(),
    Key::list("include.list", "What is converted: `source:TABLE` or `topic:TOPIC`, each also with `:FIELD`; or `NAME:FIELD`."),
    Key::list("exclude.list", "What is not converted, in the same form."),
];

struct Zone(TimeZone);

/// The fields that a list names, by the kind of the name (`topic`, `source` or none) and the name. No fields are all of them.
struct Rules(BTreeMap<(String, String), Vec<String>>);

pub(in crate::transforms) fn create(settings: &Settings) -> Created {
    let Zone(zone) = settings.get("converted.timezone")?;
    let (includes, rules) = match (settings.optional("include.list")?, settings.optional("exclude.list")?) {
        (Some(_), Some(_)) => return Err(Problems::of("exclude.list", "cannot be used with include.list")),
        (Some(included), None) => (true, included),
        (None, excluded) => (false, excluded.unwrap_or(Rules(BTreeMap::new()))),
    };
    keeping(move |record| {
        let Some(schema) = envelope(&record.value).filter(|_| !record.value.value.is_null()) else {
            return Ok(());
        };
        let members = values(&schema, &mut record.value.value)?;
        let table = schema.field("source").and_then(|(at, source)| match &members[at] {
            Value::Struct(values) => values.get(source.field("table")?.0)?.as_str(),
            _ => None,
        });
        let table = table.unwrap_or_default();
        let names = [("topic", &*record.topic), ("source", table), ("", &record.topic), ("", table)];
        let listed = names.iter().find_map(|(kind, name)| rules.0.get(&((*kind).into(), (*name).into())));
        for side in ["before", "after"] {
            let Some((at, row)) = schema.field(side).filter(|(at, _)| !members[*at].is_null()) else {
                continue;
            };
            for (field, value) in row.fields().iter().zip(values(row, &mut members[at])?) {
                let is_named = |name: &String| {
                    name.strip_prefix(side).and_then(|rest| rest.strip_prefix('.')).unwrap_or(name)
                        == field.name()
                };
                let is_listed = listed.is_some_and(|fields| fields.is_empty() || fields.iter().any(is_named));
                if is_listed == includes && !value.is_null() {
                    convert(field.schema().name().unwrap_or_default(), value, &zone).ok_or_else(|| {
                        DataError::new(format!("{} has no time that can be converted", field.name()))
                    })?;
                }
            }
        }
        Ok(())
    })
}

fn convert(name: &str, value: &mut Value, zone: &TimeZone) -> Option<()> {
    let of_local = |number: &mut i64, per_second: i64| {
        let local = Offset::UTC.to_datetime(
            Timestamp::from_second(
                number.div_euclid(per_second).clamp(Timestamp::MIN.as_second(), Timestamp::MAX.as_second()),
            )
            .ok()?,
        );
        let (AmbiguousOffset::Unambiguous { offset }
        | AmbiguousOffset::Gap { before: offset, .. }
        | AmbiguousOffset::Fold { before: offset, .. }) = zone.to_ambiguous_timestamp(local).offset();
        number.checked_sub(i64::from(offset.seconds()) * per_second).map(|moment| *number = moment)
    };
    match (name.trim_start_matches("io.debezium.time."), &mut *value) {
        ("Timestamp", Value::Int64(number)) | (_, Value::Timestamp(number)) => of_local(number, 1000)?,
        ("MicroTimestamp", Value::Int64(number)) => of_local(number, 1_000_000)?,
        ("NanoTimestamp", Value::Int64(number)) => of_local(number, 1_000_000_000)?,
        ("ZonedTimestamp", Value::String(text)) if !text.ends_with("infinity") => {
            let (local, own) = parsed(text)?;
            let moment = own.to_timestamp(local).ok().or((local.year() == 9999).then_some(Timestamp::MAX))?;
            let offset = zone.to_offset(moment);
            let local = local.checked_add(offset.duration_since(own)).ok()?;
            *value = format!("{}T{}", local.date(), clock(local.time(), offset)).into();
        }
        ("ZonedTime", Value::String(text)) => {
            let ((local, own), offset) =
                (parsed(&format!("2000-01-01T{text}"))?, zone.to_offset(Timestamp::now()));
            *value = clock(local.time().wrapping_add(offset.duration_since(own)), offset).into();
        }
        _ => {}
    }
    Some(())
}

fn parsed(text: &str) -> Option<(DateTime, Offset)> {
    let pieces = Pieces::parse(text).ok()?;
    Some((pieces.date().to_datetime(pieces.time()?), pieces.to_numeric_offset()?))
}

fn clock(time: Time, offset: Offset) -> String {
    let (sign, seconds) = (if offset.is_negative() { '-' } else { '+' }, offset.seconds().abs());
    match (seconds / 3600, seconds / 60 % 60, seconds % 60) {
        (0, 0, 0) => format!("{time}Z"),
        (hours, minutes, 0) => format!("{time}{sign}{hours:02}:{minutes:02}"),
        (hours, minutes, seconds) => format!("{time}{sign}{hours:02}:{minutes:02}:{seconds:02}"),
    }
}

impl FromSetting for Zone {
    fn from_setting(text: &str) -> Result<Self, String> {
        let fixed = parsed(&format!("2000-01-01T00:00{text}")).filter(|_| text.starts_with(['+', '-']));
        let zone = fixed.map(|(_, offset)| TimeZone::fixed(offset)).or_else(|| TimeZone::get(text).ok());
        zone.map(Self).ok_or_else(|| "must be a zone such as Asia/Tokyo, or an offset such as +05:30".into())
    }
}

impl FromSetting for Rules {
    fn from_setting(text: &str) -> Result<Self, String> {
        let (mut rules, mut kind) = (BTreeMap::<_, Vec<String>>::new(), String::new());
        for rule in Vec::<String>::from_setting(text)? {
            let mut parts = rule.split(':').peekable();
            // A kind also counts for the rules after it.
            if let Some(own) =
                parts.next_if(|first| rule.contains(':') && matches!(*first, "source" | "topic"))
            {
                kind = own.into();
            }
            let (Some(name), field, None) = (parts.next(), parts.next(), parts.next()) else {
                return Err("must be rules such as source:TABLE:FIELD".into());
            };
            rules.entry((kind.clone(), name.into())).or_default().extend(field.map(String::from));
        }
        Ok(Self(rules))
    }
}
