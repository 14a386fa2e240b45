//! The schema and the conversion of each type, under the handling modes.

use change_events::values::{Binary, Decimals, Temporal, Times, enumeration, named, optional, structure};
use connect_model::settings::{Problems, Settings};
use connect_model::{Schema, Type};

use super::Kind;
use crate::catalog::Column;

const GEOMETRIES: [&str; 7] = [
    "geometry",
    "linestring",
    "polygon",
    "multipoint",
    "multilinestring",
    "multipolygon",
    "geometrycollection",
];

pub(crate) struct Modes {
    binary: Binary,
    decimals: Decimals,
    times: Times,
    adjusts_years: bool,
    has_precise_bigints: bool,
    wraps_bigints: bool,
}

impl Modes {
    pub(crate) fn read(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            binary: settings.get("binary.handling.mode")?,
            decimals: settings.get("decimal.handling.mode")?,
            times: settings.get("time.precision.mode")?,
            adjusts_years: settings.get("enable.time.adjuster")?,
            has_precise_bigints: settings.text("bigint.unsigned.handling.mode") == Some("precise"),
            wraps_bigints: settings.text("bigint.unsigned.handling.mode") == Some("long"),
        })
    }

    /// `None` for an unknown type.
    pub(crate) fn mapping(&self, column: &Column) -> Option<(Kind, Schema)> {
        let digits = column.length.unwrap_or(0).min(6) as usize;
        let temporal = |temporal: Temporal| (Kind::Temporal(temporal, self.adjusts_years), temporal.schema());
        let labels = || Vec::from_iter(column.labels.iter().map(|label| label.replace(',', "\\,"))).join(",");
        Some(match (column.kind.as_str(), column.is_unsigned) {
            // The server stores a `BOOLEAN` as a `TINYINT`, and a snapshot cannot tell them apart.
            ("tinyint" | "boolean", false) => (Kind::Int8, Type::Int8.into()),
            ("tinyint", true) | ("smallint", false) => (Kind::Int16, Type::Int16.into()),
            ("smallint" | "mediumint", _) | ("int", false) => (Kind::Int32, Type::Int32.into()),
            ("bigint", true) if self.has_precise_bigints => {
                let (number, schema) = Decimals::Precise.mapping(Some(0));
                (Kind::Number(number), schema.with_parameters([("connect.decimal.precision", "20")]))
            }
            ("bigint", true) if self.wraps_bigints => (Kind::Wrapping, Type::Int64.into()),
            ("int" | "bigint", _) => (Kind::Int64, Type::Int64.into()),
            ("float", _) if column.scale.is_none() => (Kind::Float32, Type::Float32.into()),
            ("float" | "double", _) => (Kind::Float64, Type::Float64.into()),
            ("decimal", _) => {
                let (number, schema) =
                    self.decimals.mapping(Some(column.scale.unwrap_or(0).min(65).cast_signed()));
                let precision = ("connect.decimal.precision", column.length.unwrap_or(10).to_string());
                (
                    Kind::Number(number),
                    if self.decimals == Decimals::Precise {
                        schema.with_parameters([precision])
                    } else {
                        schema
                    },
                )
            }
            ("bit", _) => match column.length.unwrap_or(1) {
                1 => (Kind::Boolean, Type::Boolean.into()),
                length => (
                    Kind::Bits,
                    named(Type::Bytes, "data.Bits").with_parameters([("length", length.to_string())]),
                ),
            },
            ("year", _) => (Kind::Year, named(Type::Int32, "time.Year")),
            ("date", _) => temporal(Temporal::Date(self.times.unit(0, false))),
            ("datetime", _) => temporal(Temporal::Timestamp(self.times.unit(digits, true))),
            ("timestamp", _) => temporal(Temporal::ZonedTimestamp { digits }),
            ("time", _) => (
                Kind::Time(self.times.unit(digits, false)),
                Temporal::Time(self.times.unit(digits, false)).schema(),
            ),
            ("enum", _) => (Kind::Text, enumeration(&labels())),
            ("set", _) => {
                (Kind::Text, named(Type::String, "data.EnumSet").with_parameters([("allowed", labels())]))
            }
            ("json", _) => (Kind::Text, named(Type::String, "data.Json")),
            ("uuid", _) => (Kind::Text, named(Type::String, "data.Uuid")),
            ("inet4" | "inet6", _) => (Kind::Text, Type::String.into()),
            ("vector", _) => (Kind::Vector, named(Schema::array(Type::Float32), "data.FloatVector")),
            ("point", _) => {
                let fields = [
                    ("x", Type::Float64.into()),
                    ("y", Type::Float64.into()),
                    ("wkb", optional(Type::Bytes)),
                    ("srid", optional(Type::Int32)),
                ];
                (
                    Kind::Point,
                    structure("io.debezium.data.geometry.Point", fields).with_doc("Geometry (POINT)"),
                )
            }
            (kind, _) if GEOMETRIES.contains(&kind) => {
                let extensions = Schema::map(Type::String, Type::String).optional();
                let fields = [
                    ("wkb", Type::Bytes.into()),
                    ("srid", optional(Type::Int32)),
                    ("extensions", extensions),
                ];
                (
                    Kind::Geometry,
                    structure("io.debezium.data.geometry.Geometry", fields)
                        .with_doc("Geometry")
                        .with_version(2),
                )
            }
            _ if column.has_bytes() => (Kind::Bytes(self.binary), self.binary.stored_as().into()),
            _ if column.has_letters() => (Kind::Text, Type::String.into()),
            _ => return None,
        })
    }
}

impl Column {
    /// Whether its cells are [`super::Cell::Bytes`].
    pub(crate) fn has_bytes(&self) -> bool {
        let kind = self.kind.as_str();
        kind.ends_with("binary")
            || kind.ends_with("blob")
            || ["bit", "point", "vector"].contains(&kind)
            || GEOMETRIES.contains(&kind)
            || self.charset == "binary" && self.labels.is_empty()
    }
}
