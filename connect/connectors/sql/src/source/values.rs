//! The schemas of columns, and the values of their cells.

use connect_model::settings::FromSetting;
use connect_model::{Decimal, Logical, Schema, Type, Value};

use crate::database::CellType;
use crate::times::{DAY, Micros, SECOND, Zone, moment_text, read_moment, read_time};

/// Java's scale for a `NUMERIC` that has none.
const OPEN_SCALE: i32 = 127;

/// `numeric.mapping`. Each variant converts more than the one before.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub(super) enum Numerics {
    Exact,
    Integers,
    ShortDoubles,
    AllDoubles,
}

/// `timestamp.granularity`, with the digits after the second.
#[derive(Clone, Copy)]
pub(super) enum Stamps {
    /// As `Logical`, for the times that have whole milliseconds.
    Exact,
    Logical,
    Number(u32),
    Digits(u32),
    Iso(u32),
}

impl FromSetting for Numerics {
    fn from_setting(text: &str) -> Result<Self, String> {
        Ok(match text {
            "precision_only" => Self::Integers,
            "best_fit" => Self::ShortDoubles,
            "best_fit_eager_double" => Self::AllDoubles,
            _ => Self::Exact,
        })
    }
}

impl FromSetting for Stamps {
    fn from_setting(text: &str) -> Result<Self, String> {
        let digits = if text.starts_with("nanos") { 9 } else { 6 };
        Ok(match text.split('_').nth(1) {
            Some("long") => Self::Number(digits),
            Some("string") => Self::Digits(digits),
            Some("iso") => Self::Iso(digits),
            _ => Self::Logical,
        })
    }
}

impl Stamps {
    fn rejects(self, time: Micros) -> bool {
        matches!(self, Self::Exact) && time % 1000 != 0
    }
}

impl Numerics {
    /// The type as which a column is read.
    pub(super) fn apply(self, kind: CellType) -> CellType {
        let CellType::Numeric(size) = kind else { return kind };
        let size = size.map(|(precision, scale)| (precision - scale.min(0), scale));
        CellType::Plain(match size {
            _ if self == Self::Exact => return kind,
            Some((..=2, ..=0)) => Type::Int8,
            Some((3..=4, ..=0)) => Type::Int16,
            Some((5..=9, ..=0)) => Type::Int32,
            Some((10..=18, ..=0)) => Type::Int64,
            Some((..=18, _)) if self >= Self::ShortDoubles => Type::Float64,
            None | Some((_, 1..)) if self == Self::AllDoubles => Type::Float64,
            _ => return kind,
        })
    }
}

pub(super) fn schema(kind: CellType, stamps: Stamps) -> Schema {
    match kind {
        CellType::Plain(kind) => kind.into(),
        CellType::Hex => Type::Bytes.into(),
        CellType::Bit => Type::Int8.into(),
        CellType::Numeric(None) => Logical::Decimal { scale: OPEN_SCALE }.into(),
        CellType::Numeric(Some((_, scale))) | CellType::Decimal { scale, .. } => {
            Logical::Decimal { scale }.into()
        }
        CellType::Year | CellType::Date => Logical::Date.into(),
        CellType::Time | CellType::ZonedTime => Logical::Time.into(),
        CellType::Timestamp | CellType::Instant => match stamps {
            Stamps::Exact | Stamps::Logical => Logical::Timestamp.into(),
            Stamps::Number(_) => Type::Int64.into(),
            Stamps::Digits(_) | Stamps::Iso(_) => Type::String.into(),
        },
        CellType::Other => Type::String.into(),
    }
}

/// `None` if the schema cannot hold the value.
pub(super) fn value(cell: &[u8], kind: CellType, stamps: Stamps, zone: &Zone) -> Option<Value> {
    if kind == CellType::Plain(Type::Bytes) {
        return Some(Value::Bytes(cell.to_vec().into()));
    }
    let text = str::from_utf8(cell).ok()?;
    // The JDBC driver for SQLite stores milliseconds.
    let counted = || text.parse::<i64>().ok().map(|ms| Micros::from(ms) * 1000);
    let date = |moment: Micros| moment.div_euclid(DAY).try_into().ok().map(Value::Date);
    let time = |time: Micros| {
        ((0..=DAY).contains(&time) && !stamps.rejects(time)).then_some(Value::Time((time / 1000) as i32))
    };
    Some(match kind {
        CellType::Plain(Type::Boolean) => match text {
            "t" | "1" | "true" => true.into(),
            "f" | "0" | "false" => false.into(),
            _ => return None,
        },
        CellType::Plain(Type::Int8) => Value::Int8(text.parse().ok()?),
        CellType::Plain(Type::Int16) => Value::Int16(text.parse().ok()?),
        CellType::Plain(Type::Int32) => Value::Int32(text.parse().ok()?),
        CellType::Plain(Type::Int64) => Value::Int64(text.parse().ok()?),
        CellType::Plain(Type::Float32) => Value::Float32(text.parse().ok()?),
        CellType::Plain(Type::Float64) => Value::Float64(text.parse().ok()?),
        CellType::Plain(_) | CellType::Other => text.into(),
        CellType::Hex => Value::Bytes(hex::decode(text.get(2..).unwrap_or_default()).ok()?.into()),
        CellType::Bit => Value::Int8((cell.first()? & 1).cast_signed()),
        CellType::Numeric(None) => Decimal::parse(text)?.with_scale(OPEN_SCALE)?.into(),
        CellType::Numeric(Some((_, scale))) | CellType::Decimal { scale, .. } => Decimal::parse(text)?
            .with_scale(scale)
            .or_else(|| without_noise(text.parse().ok()?, scale))?
            .into(),
        CellType::Year => date(read_moment(&format!("{text}-01-01"))?)?,
        CellType::Date => date(counted().or_else(|| read_moment(text))?)?,
        CellType::Time => time(counted().or_else(|| read_time(text))?)?,
        CellType::ZonedTime => time(read_time(text)?.rem_euclid(DAY))?,
        CellType::Timestamp => {
            stamp(counted().or_else(|| Some(zone.instant(read_moment(text)?)))?, stamps, zone)?
        }
        CellType::Instant => stamp(read_moment(text)?, stamps, zone)?,
    })
}

/// SQLite keeps a decimal as a double, in which 0.1 + 0.2 is not 0.3. It also ignores the scale, so 1.005 can be a real value.
fn without_noise(number: f64, scale: i32) -> Option<Decimal> {
    let rounded = format!("{number:.*}", usize::try_from(scale).ok()?);
    let noise_max = (number.abs() * 4.0 * f64::EPSILON).max(10_f64.powi(-scale - 4));
    let noise = (number - rounded.parse::<f64>().ok()?).abs();
    Decimal::parse(&rounded).filter(|_| noise <= noise_max)
}

fn stamp(instant: Micros, stamps: Stamps, zone: &Zone) -> Option<Value> {
    let scaled = |time: Micros, digits: u32| time * Micros::pow(10, digits - 6);
    Some(match stamps {
        _ if stamps.rejects(instant) => return None,
        Stamps::Exact | Stamps::Logical => Value::Timestamp(instant.div_euclid(1000).try_into().ok()?),
        Stamps::Number(digits) => Value::Int64(scaled(instant, digits).try_into().ok()?),
        Stamps::Digits(digits) => scaled(instant, digits).to_string().into(),
        Stamps::Iso(digits) => {
            let fraction = instant.rem_euclid(SECOND);
            let whole = moment_text(zone.local(instant - fraction)).replacen(' ', "T", 1);
            format!("{whole}.{:01$}", scaled(fraction, digits), digits as usize).into()
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_noise_of_a_double_is_rounded_away() {
        assert_eq!(without_noise(100.1 - 100.0, 2), Some(Decimal::new(10, 2)));
        assert_eq!(without_noise(1.005, 2), None);
    }

    #[test]
    fn microseconds_are_cut_only_on_request() {
        for (kind, start) in [(CellType::Timestamp, "2020-01-01 01:02:03"), (CellType::Time, "01:02:03")] {
            let read = |fraction: &str, stamps| {
                value(format!("{start}{fraction}").as_bytes(), kind, stamps, &Zone::UTC)
            };
            assert_eq!(read(".123456", Stamps::Exact), None);
            assert_eq!(read(".123456", Stamps::Logical).unwrap(), read(".123", Stamps::Exact).unwrap());
        }
    }

    #[test]
    fn timestamps_have_the_chosen_form() {
        for (form, expected) in [
            ("connect_logical", Value::Timestamp(1002)),
            ("micros_long", Value::Int64(1_002_003)),
            ("nanos_string", "1002003000".into()),
            ("nanos_iso_datetime_string", "1970-01-01T00:00:01.002003000".into()),
        ] {
            assert_eq!(stamp(1_002_003, Stamps::from_setting(form).unwrap(), &Zone::UTC), Some(expected));
        }
    }

    #[test]
    fn a_numeric_gets_the_smallest_type_that_the_mapping_allows() {
        for (mapping, size, expected) in [
            ("none", Some((2, 0)), None),
            ("precision_only", Some((9, 0)), Some(Type::Int32)),
            ("precision_only", Some((9, 2)), None),
            ("best_fit", Some((2, -2)), Some(Type::Int16)),
            ("best_fit", Some((9, 2)), Some(Type::Float64)),
            ("best_fit", None, None),
            ("best_fit_eager_double", None, Some(Type::Float64)),
        ] {
            let kind = CellType::Numeric(size);
            assert_eq!(
                Numerics::from_setting(mapping).unwrap().apply(kind),
                expected.map_or(kind, CellType::Plain)
            );
        }
    }
}
