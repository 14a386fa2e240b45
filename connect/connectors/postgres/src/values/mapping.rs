//! The schema and the conversion of each type, under the handling modes.

use change_events::values::{Binary, Decimals, Number, Temporal, Times, enumeration, named, structure};
use connect_model::settings::{Problems, Settings};
use connect_model::{Schema, Type};

use super::{Kind, Shape, numbers};
use crate::relation::DataType;

/// Debezium knows no arrays of these types, and a connector that moves must keep its schemas.
const UNKNOWN_IN_ARRAYS: [&str; 6] = ["interval", "money", "name", "point", "varbit", "xml"];

type Mapping = (Kind, Schema);

pub(crate) struct Modes {
    pub(crate) binary: Binary,
    decimals: Decimals,
    money_scale: Option<i32>,
    times: Times,
    intervals: Temporal,
    has_maps: bool,
    has_unknown_types: bool,
}

impl Modes {
    pub(crate) fn read(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            binary: settings.get("binary.handling.mode")?,
            decimals: settings.get("decimal.handling.mode")?,
            money_scale: settings.optional("money.fraction.digits")?,
            times: settings.get("time.precision.mode")?,
            intervals: match settings.text("interval.handling.mode") {
                Some("string") => Temporal::Interval,
                Some(_) => Temporal::AverageDuration,
                None => Temporal::Duration,
            },
            has_maps: settings.text("hstore.handling.mode") == Some("map"),
            has_unknown_types: settings.get("include.unknown.datatypes")?,
        })
    }

    /// `None` if the column is left out.
    pub(crate) fn mapping(&self, data_type: &DataType) -> Option<Mapping> {
        let unknown =
            || self.has_unknown_types.then(|| (Kind::Unknown(self.binary), self.binary.stored_as().into()));
        if let Some(labels) = &data_type.labels {
            return Some((Kind::Text, enumeration(&labels.join(","))));
        }
        if let Some(element) = &data_type.element {
            let is_unknown = element.is_domain || UNKNOWN_IN_ARRAYS.contains(&element.name.as_str());
            let (kind, schema) = if is_unknown { unknown() } else { self.mapping(element) }?;
            let delimiter = match element.name.as_str() {
                "box" => ';',
                "geometry" | "geography" => ':',
                _ => ',',
            };
            return Some((Kind::Array(Box::new(kind), delimiter), Schema::array(schema.optional())));
        }

        self.scalar(&data_type.name, data_type.modifier).or_else(unknown)
    }

    fn scalar(&self, name: &str, modifier: i32) -> Option<Mapping> {
        let text = |name| (Kind::Text, named(Type::String, name));
        let vector =
            |kind, item: Type, name| (Kind::Vector(Box::new(kind)), named(Schema::array(item), name));
        Some(match name {
            "bool" => (Kind::Boolean, Type::Boolean.into()),
            "int2" => (Kind::Int16, Type::Int16.into()),
            "int4" => (Kind::Int32, Type::Int32.into()),
            "int8" | "oid" => (Kind::Int64, Type::Int64.into()),
            "float4" => (Kind::Float32, Type::Float32.into()),
            "float8" => (Kind::Float64, Type::Float64.into()),
            "numeric" => self.numeric(modifier),
            "money" => {
                let (number, schema) = self.decimals.mapping(self.money_scale.or(Some(modifier.max(2))));
                (Kind::Money(number, modifier), schema)
            }
            "text" | "varchar" | "bpchar" | "char" | "name" | "citext" | "isbn" | "inet" | "cidr"
            | "macaddr" | "macaddr8" | "int4range" | "int8range" | "numrange" | "daterange" | "tsrange"
            | "tstzrange" => (Kind::Text, Type::String.into()),
            "json" | "jsonb" => text("data.Json"),
            "xml" => text("data.Xml"),
            "uuid" => text("data.Uuid"),
            "ltree" => text("data.Ltree"),
            "tsvector" => text("data.Tsvector"),
            "bytea" => (Kind::Bytes(self.binary), self.binary.stored_as().into()),
            // Debezium's bytes would not tell 01 from 1.
            "varbit" => (Kind::Text, Type::String.into()),
            "bit" if modifier == 1 => (Kind::Boolean, Type::Boolean.into()),
            "bit" => {
                let length = if modifier < 0 { i32::MAX } else { modifier };
                (
                    Kind::Bits,
                    named(Type::Bytes, "data.Bits").with_parameters([("length", length.to_string())]),
                )
            }
            "hstore" if self.has_maps => {
                (Kind::HstoreMap, Schema::map(Type::String, Schema::from(Type::String).optional()))
            }
            "hstore" => (Kind::HstoreJson, named(Type::String, "data.Json")),
            "vector" => vector(Kind::Float64, Type::Float64, "data.DoubleVector"),
            "halfvec" => vector(Kind::Float32, Type::Float32, "data.FloatVector"),
            "sparsevec" => {
                let fields =
                    [("dimensions", Type::Int16.into()), ("vector", Schema::map(Type::Int16, Type::Float64))];
                (
                    Kind::SparseVector,
                    structure("io.debezium.data.SparseDoubleVector", fields).with_doc("Sparse double vector"),
                )
            }
            _ => match self.temporal(name, modifier) {
                Some(temporal) => (Kind::Temporal(temporal), temporal.schema()),
                None => Shape::named(name).map(|shape| (Kind::Shape(shape), shape.schema()))?,
            },
        })
    }

    fn numeric(&self, modifier: i32) -> Mapping {
        let (number, mut schema) = self.decimals.mapping(numbers::scale(modifier));
        if let Number::Fixed(_) = number {
            schema =
                schema.with_parameters([("connect.decimal.precision", ((modifier - 4) >> 16).to_string())]);
        }
        (Kind::Number(number), schema)
    }

    fn temporal(&self, name: &str, modifier: i32) -> Option<Temporal> {
        let digits = usize::try_from(modifier).unwrap_or(6).min(6);
        let unit = self.times.unit(digits, name == "timestamp");
        Some(match name {
            "date" => Temporal::Date(unit),
            "time" => Temporal::Time(unit),
            "timestamp" => Temporal::Timestamp(unit),
            "timetz" => Temporal::ZonedTime,
            "timestamptz" => Temporal::ZonedTimestamp { digits },
            "interval" => self.intervals,
            _ => return None,
        })
    }
}
