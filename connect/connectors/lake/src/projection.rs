//! A value in the form of a wider schema. No field is ever dropped.

use connect_model::{Field, Schema, Type, Value};

/// `None` if `to` lacks a field of the value, requires a further one, or has a type that cannot hold the value.
pub(crate) fn project(value: &Value, from: &Schema, to: &Schema) -> Option<Value> {
    // The name of a primitive type gives its unit.
    if from.name() != to.name() || from.parameters() != to.parameters() {
        return None;
    }
    let item = |value| project(value, from.items()?, to.items()?);
    Some(match (value, to.kind()) {
        (Value::Null, _) => to.is_optional().then_some(Value::Null)?,
        (Value::Struct(values), Type::Struct) => {
            from.fields().iter().try_for_each(|field| to.field(field.name()).map(drop))?;
            let field = |field: &Field| match from.field(field.name()) {
                Some((at, own)) => project(values.get(at)?, own, field.schema()),
                None => {
                    Some(field.schema().default_value().clone()).filter(|it| field.schema().check(it).is_ok())
                }
            };
            Value::Struct(to.fields().iter().map(field).collect::<Option<_>>()?)
        }
        (Value::Array(values), Type::Array) => Value::Array(values.iter().map(item).collect::<Option<_>>()?),
        (Value::Map(map), Type::Map) if from.keys() == to.keys() => Value::Map(
            map.iter().map(|(key, value)| Some((key.clone(), item(value)?))).collect::<Option<_>>()?,
        ),
        (Value::Int8(_) | Value::Int16(_), Type::Int32) => Value::Int32(value.as_i64()? as i32),
        (Value::Int8(_) | Value::Int16(_) | Value::Int32(_), Type::Int64) => Value::Int64(value.as_i64()?),
        (Value::Float32(number), Type::Float64) => Value::Float64((*number).into()),
        (_, kind) if kind == from.kind() && kind != Type::Map => value.clone(),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_widens_but_never_loses_a_field_or_its_unit() {
        let old = Schema::structure([Field::new("id", Type::Int32)]).unwrap();
        let with = |note: Schema| {
            Schema::structure([Field::new("note", note), Field::new("id", Type::Int64)]).unwrap()
        };
        let new = with(Schema::from(Type::String).with_default("none"));
        let (narrow, wide) =
            (Value::Struct(vec![Value::Int32(1)]), Value::Struct(vec!["none".into(), Value::Int64(1)]));
        assert_eq!(project(&wide, &new, &old), None);
        assert_eq!(project(&narrow, &old, &new), Some(wide));
        assert_eq!(project(&narrow, &old, &with(Type::String.into())), None);
        let named = |name| Schema::from(Type::Int64).named(name);
        assert_eq!(project(&Value::Int64(1), &named("Timestamp"), &named("MicroTimestamp")), None);
    }
}
