//! The fields of Debezium's geometries as values of the databases. `None` stands for a geometry that does not fit.

use connect_model::Value;

use crate::dialect::join;

/// An expression.
pub(super) fn for_mysql(fields: &[Value]) -> Option<String> {
    let (wkb, srid) = binary(fields)?;
    // The stored form does not depend on the order of axes, which differs between the functions of MySQL and MariaDB.
    Some(format!("X'{}{}'", hex::encode(srid.to_le_bytes()), hex::encode(wkb)))
}

/// The text for a column of this type.
pub(super) fn for_postgres(type_name: &str, fields: &[Value]) -> Option<String> {
    use Value::{Float64, Map, Struct};
    match (type_name, fields) {
        ("point", [Float64(x), Float64(y), ..]) => Some(format!("({x:?},{y:?})")),
        ("circle", [Struct(center), Float64(radius)]) => {
            Some(format!("<{},{radius:?}>", for_postgres("point", center)?))
        }
        ("line", [Float64(a), Float64(b), Float64(c)]) => Some(format!("{{{a:?},{b:?},{c:?}}}")),
        ("geometry" | "geography", _) => {
            binary(fields).map(|(wkb, srid)| format!("SRID={srid};{}", hex::encode(wkb)))
        }
        ("box", _) => Some(join(points(fields)?.into_iter().step_by(2).take(2), ",")),
        ("path", [.., Map(more)]) if more.get("closed") == Some(&"true".into()) => {
            Some(format!("({})", points(fields)?.join(",")))
        }
        ("path" | "lseg", _) => Some(format!("[{}]", points(fields)?.join(","))),
        // The last point repeats the first.
        ("polygon", _) => Some(format!("({})", points(fields)?.split_last()?.1.join(","))),
        _ => None,
    }
}

/// The Well-Known Binary, and the reference system.
fn binary(fields: &[Value]) -> Option<(&[u8], i32)> {
    fields.windows(2).find_map(|pair| match pair {
        [Value::Bytes(wkb), Value::Int32(srid)] => Some((&wkb[..], *srid)),
        [Value::Bytes(wkb), _] => Some((&wkb[..], 0)),
        _ => None,
    })
}

/// Those of a line, or of a polygon with one ring, in little-endian.
fn points(fields: &[Value]) -> Option<Vec<String>> {
    let ([1, 2, 0, 0, 0, counted @ ..] | [1, 3, 0, 0, 0, 1, 0, 0, 0, counted @ ..]) = binary(fields)?.0
    else {
        return None;
    };
    let pairs = counted.get(4..)?.as_chunks::<8>().0.as_chunks::<2>().0;
    Some(
        pairs
            .iter()
            .map(|pair| pair.map(f64::from_le_bytes))
            .map(|[x, y]| format!("({x:?},{y:?})"))
            .collect(),
    )
}
