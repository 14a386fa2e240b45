//! The logical types that have their own text in the plain style. As the specification demands, an invalid one is ignored.

use std::fmt;

use super::decimal::DecimalType;
use super::time::TimeType;
use crate::avro::model::{Kind, Type};

#[derive(Clone, Copy, Debug)]
pub enum Logical {
    Decimal(DecimalType),
    Time(TimeType),
    /// Only as a fixed type. A string needs no conversion.
    Uuid,
}

impl Logical {
    pub fn of(it: &Type) -> Option<Self> {
        let property = |name| it.properties.iter().find(|(known, _)| known == name).map(|(_, value)| value);
        let decimal = |size| {
            let scale = property("scale").map_or(Some(0), |scale| scale.as_i64())?;
            DecimalType::new(property("precision")?.as_i64()?, scale, size).map(Self::Decimal)
        };
        Some(Self::Time(match (property("logicalType")?.as_str()?, &it.kind) {
            ("decimal", Kind::Bytes) => return decimal(None),
            ("decimal", Kind::Fixed(size)) => return decimal(Some(*size as usize)),
            ("uuid", Kind::Fixed(16)) => return Some(Self::Uuid),
            ("date", Kind::Int) => TimeType::Date,
            ("time-millis", Kind::Int) => TimeType::OfDay(3),
            ("time-micros", Kind::Long) => TimeType::OfDay(6),
            ("timestamp-millis", Kind::Long) => TimeType::Utc(3),
            ("timestamp-micros", Kind::Long) => TimeType::Utc(6),
            ("timestamp-nanos", Kind::Long) => TimeType::Utc(9),
            ("local-timestamp-millis", Kind::Long) => TimeType::Local(3),
            ("local-timestamp-micros", Kind::Long) => TimeType::Local(6),
            ("local-timestamp-nanos", Kind::Long) => TimeType::Local(9),
            _ => return None,
        }))
    }

    /// Whether a reader of this type gets the values that were written as `written`.
    pub fn reads(self, written: Self) -> bool {
        match (self, written) {
            (Self::Decimal(read), Self::Decimal(written)) => {
                read.scale == written.scale && read.precision >= written.precision
            }
            (Self::Time(read), Self::Time(written)) => read == written,
            (read, written) => matches!((read, written), (Self::Uuid, Self::Uuid)),
        }
    }
}

/// Prints the type for a message: `decimal(10, 2)`, `timestamp-millis`.
impl fmt::Display for Logical {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, digits) = match *self {
            Self::Decimal(it) => return write!(f, "decimal({}, {})", it.precision, it.scale),
            Self::Uuid => return f.write_str("uuid"),
            Self::Time(TimeType::Date) => return f.write_str("date"),
            Self::Time(TimeType::OfDay(digits)) => ("time", digits),
            Self::Time(TimeType::Utc(digits)) => ("timestamp", digits),
            Self::Time(TimeType::Local(digits)) => ("local-timestamp", digits),
        };
        let unit = match digits {
            3 => "millis",
            6 => "micros",
            _ => "nanos",
        };
        write!(f, "{name}-{unit}")
    }
}
