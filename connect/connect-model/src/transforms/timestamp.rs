//! `TimestampConverter`: times as strings, as Unix time, and as Connect's logical types. A time keeps all of the precision
//! that the requested type, unit or format has.

use types::rfc3339;

use super::shape::{Shape, edit, shape, values};
use super::{Created, Side};
use crate::error::{DataError, Outcome, fail};
use crate::java::{DAY_MS, DateFormat, MILLI_NS};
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
    Key::string("unix.precision", "The unit of an int64 that is read or written. The default is milliseconds; Debezium's times are read in their own unit.")
        .one_of(&["seconds", "milliseconds", "microseconds", "nanoseconds"]),
    NULLS,
];

const SECOND_NS: i128 = 1000 * MILLI_NS;

struct Conversion {
    target: Schema,
    format: Option<DateFormat>,
    /// `None` if `unix.precision` is not set.
    unit_ns: Option<i128>,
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
    let unit_ns = settings.text("unix.precision").map(|unit| match unit {
        "seconds" => SECOND_NS,
        "microseconds" => 1000,
        "nanoseconds" => 1,
        _ => MILLI_NS,
    });
    let targets = [target.clone(), target.clone().optional()];
    let conversion = Conversion {
        target,
        format: settings.optional("format")?,
        unit_ns,
        nulls: settings.get(NULLS.name)?,
    };
    let mut plans = SchemaCache::default();
    match settings.optional::<Text>("field")? {
        Some(name) => side.always(move |data| {
            conversion.of_field(&name, data, &mut plans).map_err(|error| error.in_field(&name))
        }),
        None => side.always(move |data| {
            conversion.apply(data.schema.as_ref(), &mut data.value)?;
            data.schema =
                data.schema.as_ref().map(|schema| targets[usize::from(schema.is_optional())].clone());
            Ok(())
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
            edit(map, |map| map.get_mut(name).map_or(Ok(()), |value| self.apply(None, value)))?;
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
        at.map_or(Ok(()), |at| self.apply(Some(schema.fields()[at].schema()), &mut values[at]))
    }

    fn apply(&self, schema: Option<&Schema>, value: &mut Value) -> Outcome<()> {
        if !value.is_null() {
            *value = self.write(self.read_ns(schema, value)?)?;
        }
        Ok(())
    }

    fn format(&self) -> Outcome<&DateFormat> {
        self.format.as_ref().ok_or_else(|| DataError::new("a string needs the setting format"))
    }

    /// Nanoseconds since 1970.
    fn read_ns(&self, schema: Option<&Schema>, value: &Value) -> Outcome<i128> {
        let name = schema.and_then(|it| it.name()?.strip_prefix("io.debezium.time.")).unwrap_or_default();
        match value {
            Value::Int64(units) => {
                let own_unit_ns = match name {
                    "MicroTime" | "MicroTimestamp" => 1000,
                    "NanoTime" | "NanoTimestamp" => 1,
                    _ => MILLI_NS,
                };
                Ok(i128::from(*units) * self.unit_ns.unwrap_or(own_unit_ns))
            }
            Value::String(text) => match (name == "ZonedTimestamp").then(|| rfc3339::instant(text)).flatten()
            {
                Some(time) => Ok(i128::from(time.seconds) * SECOND_NS + i128::from(time.nanos)),
                None => self.format()?.parse_ns(text).ok_or_else(|| {
                    DataError::new(
                        "the string is not a valid time, or the setting format does not match all of it",
                    )
                }),
            },
            other => match other.as_time_ms() {
                Some(time_ms) => Ok(i128::from(time_ms) * MILLI_NS),
                None => fail(format!("{} is not a type for times", other.type_name())),
            },
        }
    }

    fn write(&self, time_ns: i128) -> Outcome<Value> {
        let out_of_range = |_| DataError::new("the time is out of range; check unix.precision");
        let in_units = |unit_ns: i128| i64::try_from(time_ns.div_euclid(unit_ns)).map_err(out_of_range);
        let time_ms = in_units(MILLI_NS)?;
        Ok(match (self.target.logical(), self.target.kind()) {
            (Some(Logical::Date), _) => {
                Value::Date(time_ms.div_euclid(DAY_MS).try_into().map_err(out_of_range)?)
            }
            (Some(Logical::Time), _) => Value::Time(time_ms.rem_euclid(DAY_MS) as i32),
            (Some(_), _) => Value::Timestamp(time_ms),
            (None, Type::String) if self.format()?.loses_era(time_ms) => {
                return fail("the time is before the year 1, and the setting format has no era (G)");
            }
            (None, Type::String) => {
                self.format()?.format_finely(time_ms, time_ns.rem_euclid(MILLI_NS) as i64).into()
            }
            (None, _) => in_units(self.unit_ns.unwrap_or(MILLI_NS))?.into(),
        })
    }
}
