//! PostgreSQL's geometric types, and those of PostGIS. Most become Well-Known Binary (WKB).

use connect_model::{Map, Schema, Type, Value};

use super::structure;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Shape {
    Point,
    Circle,
    Line,
    Box,
    Segment,
    Path,
    Polygon,
    Geometry,
    Geography,
}

impl Shape {
    pub(super) fn named(name: &str) -> Option<Self> {
        Some(match name {
            "point" => Self::Point,
            "circle" => Self::Circle,
            "line" => Self::Line,
            "box" => Self::Box,
            "lseg" => Self::Segment,
            "path" => Self::Path,
            "polygon" => Self::Polygon,
            "geometry" => Self::Geometry,
            "geography" => Self::Geography,
            _ => return None,
        })
    }

    pub(super) fn schema(self) -> Schema {
        let name = |last| format!("io.debezium.data.geometry.{last}");
        let number = |name| (name, Schema::from(Type::Float64));
        let (bytes, srid) = (Schema::from(Type::Bytes), ("srid", Schema::from(Type::Int32).optional()));
        match self {
            Self::Point => {
                structure(&name("Point"), [number("x"), number("y"), ("wkb", bytes.optional()), srid])
                    .with_doc("Geometry (POINT)")
            }
            Self::Circle => structure(&name("Circle"), [("center", Self::Point.schema()), number("radius")])
                .with_doc("Geometry (CIRCLE)")
                .optional(),
            Self::Line => {
                structure(&name("Line"), ["a", "b", "c"].map(number)).with_doc("Geometry (LINE)").optional()
            }
            Self::Geography => structure(&name("Geography"), [("wkb", bytes), srid]).with_doc("Geography"),
            Self::Box | Self::Segment | Self::Path | Self::Polygon | Self::Geometry => {
                let fields = [
                    ("wkb", bytes),
                    srid,
                    ("extensions", Schema::map(Type::String, Type::String).optional()),
                ];
                structure(&name("Geometry"), fields).with_doc("Geometry").with_version(2).optional()
            }
        }
    }

    /// The text of the shape that Debezium puts into a required field without a value.
    pub(super) fn zero(self) -> &'static str {
        match self {
            Self::Point => "0,0",
            Self::Circle => "0,0,0",
            Self::Line => "0,1,0",
            Self::Box => "0,0,1,1",
            Self::Segment | Self::Path => "0,0,1,0",
            Self::Polygon => "0,0,1,0,0,1",
            Self::Geometry | Self::Geography => "010700000000000000",
        }
    }

    pub(super) fn value(self, text: &str) -> Option<Value> {
        let fields = match self {
            Self::Geography => extended_wkb(text)?,
            Self::Geometry => [extended_wkb(text)?, vec![Value::Null]].concat(),
            _ => self.fields(text)?,
        };
        Some(Value::Struct(fields))
    }

    fn fields(self, text: &str) -> Option<Vec<Value>> {
        let words = text.split(|letter| "()[]{}<>,".contains(letter)).filter(|word| !word.is_empty());
        let numbers: Vec<f64> = words.map(|word| word.parse().ok()).collect::<Option<_>>()?;
        let point = |x: f64, y: f64| vec![x.into(), y.into(), wkb(&[1], &[x, y]), Value::Null];
        let line = |numbers: &[f64]| wkb(&[2, numbers.len() as u32 / 2], numbers);
        let ring = |numbers: &[f64]| wkb(&[3, 1, numbers.len() as u32 / 2], numbers);
        let (name, wkb) = match (self, &numbers[..]) {
            (Self::Point, &[x, y]) => return Some(point(x, y)),
            (Self::Circle, &[x, y, radius]) => return Some(vec![Value::Struct(point(x, y)), radius.into()]),
            (Self::Line, &[a, b, c]) => return Some(vec![a.into(), b.into(), c.into()]),
            (Self::Box, &[x, y, u, v]) => ("box", ring(&[x, y, x, v, u, v, u, y, x, y])),
            (Self::Segment, all) => ("lseg", line(all)),
            (Self::Path, all) => ("path", line(all)),
            (Self::Polygon, all @ &[x, y, .., u, v]) if (x, y) != (u, v) => {
                ("polygon", ring(&[all, &[x, y]].concat()))
            }
            (Self::Polygon, all) => ("polygon", ring(all)),
            _ => return None,
        };
        let mut extensions = Map::from_iter([("type", name)]);
        if name == "path" && text.starts_with(['(', '[']) {
            *extensions.entry("closed") = text.starts_with('(').to_string().into();
        }
        Some(vec![wkb, Value::Null, extensions.into()])
    }
}

/// `head` has the type, and the numbers of rings and points.
fn wkb(head: &[u32], numbers: &[f64]) -> Value {
    const LITTLE_ENDIAN: u8 = 1;
    let mut bytes = vec![LITTLE_ENDIAN];
    bytes.extend(head.iter().flat_map(|word| word.to_le_bytes()));
    bytes.extend(numbers.iter().flat_map(|number| number.to_le_bytes()));
    Value::Bytes(bytes.into())
}

/// The bytes, and the reference system that follows the type if a flag says so.
fn extended_wkb(text: &str) -> Option<Vec<Value>> {
    const HAS_SRID: i32 = 0x2000_0000;
    let bytes = hex::decode(text).ok()?;
    let read = if *bytes.first()? == 0 { i32::from_be_bytes } else { i32::from_le_bytes };
    let word = |at: usize| bytes.get(at..)?.first_chunk().copied().map(read);
    let srid = if word(1)? & HAS_SRID == 0 { None } else { word(5) };
    Some(vec![Value::Bytes(bytes.into()), srid.into()])
}
