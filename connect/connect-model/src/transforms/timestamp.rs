//! `TimestampConverter`: times as strings, as Unix time, and as Connect's logical types.

use super::shape::{Shape, edit, shape, values};
use super::{Created, Side};
use crate::error::{DataError, Outcome, fail};
use crate::java::{DAY_MS, DateFormat};
use crate::settings::{Key, NULLS, Settings};
use crate::{Data, Field, Logical, Nulls, Schema, SchemaCache, Text, Type, Value};

pub(super) const KEYS: &[Key] = &[
    Key::string("field", "The field with the time; empty for the whole key or value.").default(""),
    Key::string("target.type", "What the time becomes.").required().one_of(&[
        "string",
        "unix",
        "Date",
        "Time",
        "Timestamp",
    ]),
    Key::string("format", "A pattern of Java's `SimpleDateFormat`, in UTC, to read or write strings.")
        .default(""),
    Key::string("unix.precision", "The unit of an int64 that is read or written.")
        .default("milliseconds")
        .one_of(&["seconds", "milliseconds", "microseconds", "nanoseconds"]),
    NULLS,
];

struct Conversion {
    target: Schema,
    format: Option<DateFormat>,
    units_per_second: i128,
    nulls: Nulls,
}

pub(super) fn create(settings: &Settings, side: Side) -> Created {
    let target: Schema = match settings.text("target.type") {
        Some("string") => settings.filled::<DateFormat>("format").map(|_| Type::String.into())?,
        Some("unix") => Type::Int64.into(),
        Some("Date") => Logical::Date.into(),
        Some("Time") => Logical::Time.into(),
        _ => Logical::Timestamp.into(),
    };
    let units_per_second = match settings.text("unix.precision") {
        Some("seconds") => 1,
        Some("microseconds") => 1_000_000,
        Some("nanoseconds") => 1_000_000_000,
        _ => 1000,
    };
    let targets = [target.clone(), target.clone().optional()];
    let conversion = Conversion {
        target,
        format: settings.optional("format")?,
        units_per_second,
        nulls: settings.get(NULLS.name)?,
    };
    let mut plans = SchemaCache::default();
    match settings.optional::<Text>("field")? {
        Some(name) => side.always(move |data| {
            conversion.of_field(&name, data, &mut plans).map_err(|error| error.in_field(&name))
        }),
        None => side.always(move |data| {
            data.schema =
                data.schema.as_ref().map(|schema| targets[usize::from(schema.is_optional())].clone());
            conversion.apply(&mut data.value)
        }),
    }
}

/// The new schema, and the position of the field if there is one.
type Plan = (Schema, Option<usize>);

impl Conversion {
    fn of_field(&self, name: &str, data: &mut Data, plans: &mut SchemaCache<Plan>) -> Outcome<()> {
        if let Some(schema) = &mut data.schema {
            let (new, at) = plans.get(schema, || self.plan(schema, name))?;
            self.in_struct(schema, *at, &mut data.value)?;
            *schema = new.clone();
        } else if !data.value.is_null()
            && let Shape::Map(map) = shape(data, self.nulls)?
        {
            edit(map, |map| self.apply(map.entry(name)))?;
        }
        Ok(())
    }

    fn plan(&self, schema: &Schema, name: &str) -> Outcome<Plan> {
        let Some((at, old)) = schema.field(name) else { return Ok((schema.clone(), None)) };
        let (mut fields, mut default) = (schema.fields().to_vec(), schema.default_value().clone());
        fields[at] = Field::new(name, self.target.clone().optional_if(old.is_optional()));
        self.in_struct(schema, Some(at), &mut default)?;
        Ok((schema.with_fields(fields)?.optional_if(schema.is_optional()).with_default(default), Some(at)))
    }

    fn in_struct(&self, schema: &Schema, at: Option<usize>, value: &mut Value) -> Outcome<()> {
        if value.is_null() {
            return Ok(());
        }
        let values = values(schema, value)?;
        self.nulls.fill(schema, values);
        at.map_or(Ok(()), |at| self.apply(&mut values[at]))
    }

    fn apply(&self, value: &mut Value) -> Outcome<()> {
        let format =
            || self.format.as_ref().ok_or_else(|| DataError::new("a string needs the setting format"));
        let scaled = |number: i64, times: i128, by: i128| {
            (i128::from(number) * times / by).clamp(i64::MIN.into(), i64::MAX.into()) as i64
        };
        let time_ms = match &*value {
            Value::Null => return Ok(()),
            Value::Int64(units) => scaled(*units, 1000, self.units_per_second),
            Value::String(text) => format()?
                .parse(text)
                .ok_or_else(|| DataError::new("the string does not fit the setting format"))?,
            other => other
                .as_time_ms()
                .ok_or_else(|| DataError::new(format!("{} is not a type for times", other.type_name())))?,
        };
        *value = match (self.target.logical(), self.target.kind()) {
            (Some(Logical::Date), _) => Value::Date(
                time_ms
                    .div_euclid(DAY_MS)
                    .try_into()
                    .or_else(|_| fail("the date is out of range; check unix.precision"))?,
            ),
            (Some(Logical::Time), _) => Value::Time(time_ms.rem_euclid(DAY_MS) as i32),
            (Some(_), _) => Value::Timestamp(time_ms),
            (None, Type::String) => format()?.format(time_ms).into(),
            (None, _) => scaled(time_ms, self.units_per_second, 1000).into(),
        };
        Ok(())
    }
}
