//! The logical types that have their own text in the plain style. As the specification demands, an invalid one is ignored.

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
}
