//! A value as a literal for the type of its column. The database converts the literal, and refuses one that does not fit.

use std::fmt;

use connect_model::converters::JsonFormat;
use connect_model::java::float_text;
use connect_model::{Decimal, Map, Schema, Text, Value};

use super::column_types::{Slot, meaning};
use super::geometry;
use crate::dialect::{Dialect, join};
use crate::times::{DAY, Micros, date_text, moment_text, read_moment, time_text};
use crate::url::Url;

/// Debezium's values for infinity begin here, as a number of any unit of timestamps, and as a moment.
const ENDLESS_COUNT: u64 = 9_223_372_036_825_200_000;
const ENDLESS: Micros = 2_146_033_979 * DAY;

/// A value for a column. It is displayed as SQL.
#[derive(PartialEq)]
pub(super) enum Literal {
    Null,
    Sql(Text),
    /// What PostgreSQL reads as the type of the column. It has no quotes yet, because `COPY` and arrays have their own.
    Input(Text),
}

impl Literal {
    pub(super) fn text(&self) -> &str {
        match self {
            Self::Null => "NULL",
            Self::Sql(text) | Self::Input(text) => text,
        }
    }
}

impl fmt::Display for Literal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null | Self::Sql(_) => out.write_str(self.text()),
            Self::Input(text) => out.write_str(&Dialect::Postgres.text(text)),
        }
    }
}

/// `None` if the column cannot hold the value.
pub(super) fn literal(schema: &Schema, value: &Value, slot: &Slot, url: &Url) -> Option<Literal> {
    let (dialect, sql) = (url.dialect, |text: String| Literal::Sql(text.into()));
    let bare = if dialect == Dialect::Postgres { Literal::Input } else { Literal::Sql };
    if let (Some(number), Slot::Number | Slot::Integer) = (value.as_i64(), slot) {
        return Some(bare(integer(number)));
    }
    let binary = |bytes: &[u8]| match dialect {
        Dialect::Postgres => Literal::Input(bytea(bytes).into()),
        Dialect::MySql | Dialect::Sqlite => sql(dialect.bytes(bytes)),
    };
    match (value, meaning(schema), slot) {
        (Value::Null, ..) => return Some(Literal::Null),
        (Value::Bytes(bytes), "Bits", Slot::Number) if dialect == Dialect::MySql => {
            return Some(sql(format!("b'{}'", bits(bytes, 1))));
        }
        (Value::Bytes(bytes), meaning, _) if meaning != "Bits" || *slot == Slot::Binary => {
            return Some(binary(bytes));
        }
        (Value::String(text), _, Slot::Binary) => return Some(binary(text.as_bytes())),
        (Value::Struct(fields), "Point" | "Geometry" | "Geography", Slot::Other(name))
            if dialect == Dialect::MySql && name != "json" =>
        {
            return geometry::for_mysql(fields).map(sql);
        }
        _ => {}
    }
    let text = text(Some(schema), value, slot, url)?;
    Some(match (dialect, slot, &*text) {
        (Dialect::Sqlite, Slot::Number, "Infinity" | "-Infinity") => sql(text.replace("Infinity", "9e999")),
        // MySQL would compare any other text as 0, and so delete the wrong row.
        (Dialect::MySql | Dialect::Sqlite, Slot::Number, _) => Decimal::parse(&text).map(|_| bare(text))?,
        (_, Slot::Integer, _) if text.contains('.') => {
            bare(Decimal::parse(&text)?.with_scale(0)?.to_string().into())
        }
        // As a text of `money`, 12.34 is 1234 where lc_monetary has a decimal comma.
        (Dialect::Postgres, ..) if slot.is("money") && Decimal::parse(&text).is_some() => {
            sql(dialect.text(&text) + "::numeric::money")
        }
        (Dialect::Postgres, Slot::Array(item), _)
            if item.is("money")
                && text.split('"').skip(1).step_by(2).all(|it| Decimal::parse(it).is_some())
                && value.as_str().is_none() =>
        {
            sql(dialect.text(&text) + "::numeric[]::money[]")
        }
        // A column without a type keeps a text, which is never equal to a number.
        (Dialect::Sqlite, Slot::Other(_), _)
            if value.as_str().is_none() && Decimal::parse(&text).is_some() =>
        {
            bare(text)
        }
        (Dialect::Postgres, ..) if !text.contains('\0') => bare(text),
        _ => sql(dialect.text(&text)),
    })
}

fn text(schema: Option<&Schema>, value: &Value, slot: &Slot, url: &Url) -> Option<Text> {
    let (meaning, items) = (schema.map_or("", meaning), schema.and_then(Schema::items));
    if let Some(text) = temporal(schema, meaning, value, slot, url) {
        return Some(text.into());
    }
    Some(Text::from(match (value, slot) {
        (Value::String(json), _) if meaning == "Json" && slot.is("hstore") => {
            let Value::Map(map) = JsonFormat::default().read(None, json.as_bytes()).ok()? else {
                return None;
            };
            hstore(&map, None, url)?
        }
        (Value::String(text), _) => return Some(text.clone()),
        (Value::Boolean(is_set), _) if *slot == Slot::Text || slot.is("json") || slot.is("jsonb") => {
            return Some(if *is_set { "true" } else { "false" }.into());
        }
        (Value::Boolean(is_set), _) => return Some(integer((*is_set).into())),
        (Value::Int8(_) | Value::Int16(_) | Value::Int32(_) | Value::Int64(_), _) => {
            return value.as_i64().map(integer);
        }
        // MySQL reads a double first, and the shortest text of the largest float is then out of range.
        (Value::Float32(number), _) if number.abs() == f32::MAX => float_text(f64::from(*number)).into(),
        (Value::Float32(number), _) => return Some(float_text(*number)),
        (Value::Float64(number), _) => return Some(float_text(*number)),
        (Value::Decimal(number), _) => plain(number),
        (Value::Date(_) | Value::Time(_) | Value::Timestamp(_), _) => return value.as_time_ms().map(integer),
        (Value::Bytes(bytes), _) if meaning == "Bits" => {
            let length = schema?.parameter("length").and_then(|length| length.parse().ok());
            bits(bytes, length.filter(|_| !slot.is("varbit")).unwrap_or(1))
        }
        (Value::Bytes(bytes), _) => bytea(bytes),
        (Value::Array(values), Slot::Array(slot)) => {
            let values: Option<Vec<_>> = values.iter().map(|value| item(items, value, slot, url)).collect();
            format!("{{{}}}", values?.join(if slot.is("box") { ";" } else { "," }))
        }
        (Value::Map(map), _) if slot.is("hstore") => hstore(map, items, url)?,
        (Value::Struct(fields), _) if meaning == "VariableScaleDecimal" => {
            let [Value::Int32(scale), Value::Bytes(bytes)] = &fields[..] else { return None };
            plain(&Decimal::from_bytes(bytes, *scale)?)
        }
        (Value::Struct(fields), Slot::Other(name)) if !meaning.is_empty() && !name.starts_with("json") => {
            geometry::for_postgres(name, fields)?
        }
        (Value::Null | Value::Array(_) | Value::Map(_) | Value::Struct(_), _) => {
            let mut json = Vec::new();
            JsonFormat::default().write(schema, value, &mut json).ok()?;
            String::from_utf8(json).ok()?
        }
    }))
}

/// `None` for other values, and for a column that takes the number or the string of the record as it is.
fn temporal(schema: Option<&Schema>, meaning: &str, value: &Value, slot: &Slot, url: &Url) -> Option<String> {
    let count = || {
        let count = value.as_i64().or(value.as_time_ms())?;
        Some(match Micros::from(count) {
            wide if count.unsigned_abs() >= ENDLESS_COUNT => wide.signum() * ENDLESS,
            wide if meaning.starts_with("Nano") => wide.div_euclid(1000),
            wide if meaning.starts_with("Micro") => wide,
            wide => wide * if meaning == "Date" { DAY } else { 1000 },
        })
    };
    let of_instant = |instant: Micros| {
        if *slot == Slot::Instant || instant.abs() >= ENDLESS { instant } else { url.zone.local(instant) }
    };
    let of_local = |local: Micros| {
        if *slot == Slot::Instant && local.abs() < ENDLESS { url.zone.instant(local) } else { local }
    };
    let moment = match (value, meaning, slot) {
        (_, _, Slot::Number | Slot::Integer) | (Value::String(_), _, Slot::Text) => return None,
        (Value::String(text), "ZonedTime" | "IsoTime", _) => return Some(text.trim_end_matches('Z').into()),
        (Value::String(text), "ZonedTimestamp", _) => of_instant(read_moment(text)?),
        (Value::String(text), "IsoDate" | "IsoTimestamp", _) => of_local(read_moment(text)?),
        (Value::Time(_), ..)
        | (_, "Time" | "MicroTime" | "NanoTime" | "MicroDuration" | "NanoDuration", _) => {
            return count().map(time_text);
        }
        (Value::Timestamp(_), ..) => of_instant(count()?),
        (_, "MicroTimestamp" | "NanoTimestamp", _) if schema.is_some_and(Schema::is_avro_instant) => {
            of_instant(count()?)
        }
        (Value::Date(_), ..) | (_, "Date" | "Timestamp" | "MicroTimestamp" | "NanoTimestamp", _) => {
            of_local(count()?)
        }
        _ => return None,
    };
    Some(match slot {
        _ if moment.abs() >= ENDLESS => if moment < 0 { "-infinity" } else { "infinity" }.into(),
        Slot::Date => date_text(moment),
        Slot::Text if meaning == "Date" || matches!(value, Value::Date(_)) => date_text(moment),
        _ => moment_text(moment),
    })
}

fn integer(number: i64) -> Text {
    itoa::Buffer::new().format(number).into()
}

fn bytea(bytes: &[u8]) -> String {
    format!("\\x{}", hex::encode(bytes))
}

/// Without an exponent, which would make MySQL round the number to a double.
fn plain(number: &Decimal) -> String {
    let text = number.with_scale(number.scale().max(0)).as_ref().unwrap_or(number).to_string();
    match (text.split_once("E-"), u8::try_from(number.scale())) {
        (Some((digits, _)), Ok(scale)) => {
            let sign = if digits.starts_with('-') { "-" } else { "" };
            format!("{sign}0.{:0>1$}", digits.replace(['-', '.'], ""), usize::from(scale))
        }
        _ => text,
    }
}

/// At least `length` binary digits of a number whose lowest byte comes first.
fn bits(bytes: &[u8], length: u16) -> String {
    let digits = join(bytes.iter().rev().map(|byte| format!("{byte:08b}")), "");
    format!("{:0>1$}", digits.trim_start_matches('0'), usize::from(length))
}

fn hstore(map: &Map, values: Option<&Schema>, url: &Url) -> Option<String> {
    let entry = |(key, value): &(Value, Value)| {
        Some(item(None, key, &Slot::Text, url)? + "=>" + &item(values, value, &Slot::Text, url)?)
    };
    Some(map.iter().map(entry).collect::<Option<Vec<_>>>()?.join(","))
}

/// A part of an array or of an `hstore`.
fn item(schema: Option<&Schema>, value: &Value, slot: &Slot, url: &Url) -> Option<String> {
    if value.is_null() {
        return Some("NULL".into());
    }
    Some(format!("\"{}\"", text(schema, value, slot, url)?.replace('\\', r"\\").replace('"', "\\\"")))
}

#[cfg(test)]
mod tests {
    use connect_model::Type;
    use connect_model::settings::FromSetting;

    use super::*;
    use crate::times::Zone;

    #[test]
    fn the_column_decides_the_literal() {
        let url =
            Url::parse("jdbc:mysql://db", Default::default(), Zone::from_setting("+02:00").unwrap()).unwrap();
        for (meaning, value, column, expected) in [
            ("", Value::Timestamp(1), "datetime", Some("'1970-01-01 02:00:00.001'")),
            ("", Value::Timestamp(1), "timestamp", Some("'1970-01-01 00:00:00.001'")),
            ("MicroTimestamp", Value::Int64(-1), "datetime", Some("'1969-12-31 23:59:59.999999'")),
            ("MicroTimestamp", Value::Int64(-1), "bigint", Some("-1")),
            ("Date", Value::Int64(i64::MIN / 2), "date", Some("'-infinity'")),
            ("", Decimal::new(-15, 9).into(), "decimal", Some("-0.000000015")),
            ("", Decimal::new(15, -2).into(), "decimal", Some("1500")),
            ("", Value::Int32(0), "varchar", Some("'0'")),
            ("", "1 OR 1".into(), "int", None),
            ("", f64::NAN.into(), "double", None),
        ] {
            let schema = Schema::from(Type::Int64).named(format!("io.debezium.{meaning}"));
            let found = literal(&schema, &value, &Slot::of(column, url.dialect), &url);
            assert_eq!(found.as_ref().map(Literal::text), expected);
        }
    }

    #[test]
    fn a_timestamp_of_avro_is_an_instant() {
        let url =
            Url::parse("jdbc:mysql://db", Default::default(), Zone::from_setting("+02:00").unwrap()).unwrap();
        let schema = Schema::from(Type::Int64)
            .named("io.debezium.time.MicroTimestamp")
            .with_parameters([(Schema::TIME_TYPE, "timestamp-micros")]);
        let text = |slot| literal(&schema, &Value::Int64(1), &slot, &url).unwrap().to_string();
        assert_eq!(text(Slot::Instant), "'1970-01-01 00:00:00.000001'");
        assert_eq!(text(Slot::Timestamp), "'1970-01-01 02:00:00.000001'");
    }

    #[test]
    fn an_amount_of_money_does_not_depend_on_the_locale() {
        let url = Url::parse("jdbc:postgresql://db", Default::default(), Zone::UTC).unwrap();
        let amount = Value::from(Decimal::new(1234, 2));
        for (column, value, end) in [
            ("money", amount.clone(), "'12.34'::numeric::money"),
            ("money[]", Value::Array(vec![amount, Value::Null]), "'::numeric[]::money[]"),
            ("money", "$12.34".into(), "'$12.34'"),
        ] {
            let text = literal(&Type::Bytes.into(), &value, &Slot::of(column, url.dialect), &url).unwrap();
            assert!(text.to_string().ends_with(end), "{text}");
        }
    }
}
