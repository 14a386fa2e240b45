//! A value of Connect as a tree of JSON, without any shortcut: the definition of what the writer produces.

use std::collections::BTreeMap;

use connect_model::converters::JsonFormat;
use connect_model::{Data, Schema, Value};
use schemas::json::{Comments, Json};

use crate::scalars::{is_changed, to_json};
use crate::shape::{Form, Language, Member, Outcome, Rules, Shape, failed, object};

/// `schema` is that of the value.
pub(super) fn write(rules: Rules, shape: &Shape, schema: Option<&Schema>, value: &Value) -> Outcome<Json> {
    let value = schema.map_or(value, |schema| rules.nulls.resolve(schema, value));
    schema.map_or(Ok(()), |schema| schema.check(value))?;
    let misfit = || failed(format!("the {} does not fit the registered schema", value.type_name()));
    let item = |shape, value| write(rules, shape, schema.and_then(Schema::items), value);
    Ok(match (&shape.form, value) {
        (_, Value::Null) => Json::Null,
        (Form::Scalar, _) if is_changed(value, schema, &shape.schema, rules.rounding) => {
            let name = value.type_name();
            return Err(failed(format!(
                "the registered schema would change the {name}; see milena.rounding"
            )));
        }
        (Form::Fixed(size), _) if shape.schema.logical().is_some() => {
            let Some(Json::String(digits)) = to_json(rules.language, &shape.schema, value) else {
                return Err(misfit());
            };
            let sign = if digits.starts_with(|first: char| first.is_ascii()) { "\0" } else { "\u{FF}" };
            Json::String(sign.repeat(size.saturating_sub(digits.chars().count()).min(1 << 16)) + &digits)
        }
        (Form::Scalar | Form::Fixed(_), _) => {
            to_json(rules.language, &shape.schema, value).ok_or_else(misfit)?
        }
        (Form::Untyped, _) => plain(schema, value)?,
        (Form::Union(_), _) if rules.language == Language::Json => plain(schema, value)?,
        (Form::Labelled(label, inner), _) => object([(label.as_str(), write(rules, inner, schema, value)?)]),
        (Form::Array(items), Value::Array(all)) => {
            Json::Array(all.iter().map(|value| item(items, value)).collect::<Outcome<_>>()?)
        }
        (Form::Object(parts), Value::Map(map)) => {
            let entries = map.iter().map(|(key, value)| {
                Ok((Data::schemaless(key.clone()).to_string(), item(&parts[1].shape, value)?))
            });
            Json::Object(entries.collect::<Outcome<_>>()?)
        }
        (Form::Entries(parts), Value::Map(map)) => {
            let key = |key| write(rules, &parts[0].shape, schema.and_then(Schema::keys), key);
            let entries = map.iter().map(|entry| {
                Ok(object([("key", key(&entry.0)?), ("value", item(&parts[1].shape, &entry.1)?)]))
            });
            Json::Array(entries.collect::<Outcome<_>>()?)
        }
        (Form::Struct(members) | Form::Union(members), _) => {
            let mut written = structure(rules, members, fields(schema, value).ok_or_else(misfit)?)?;
            written.retain(|(_, json)| *json != Json::Null || matches!(shape.form, Form::Struct(_)));
            Json::Object(written)
        }
        _ => return Err(misfit()),
    })
}

type Fields<'a> = BTreeMap<&'a str, (Option<&'a Schema>, &'a Value)>;

fn fields<'a>(schema: Option<&'a Schema>, value: &'a Value) -> Option<Fields<'a>> {
    match value {
        Value::Struct(values) => Some(
            schema?
                .fields()
                .iter()
                .zip(values)
                .map(|(field, value)| (field.name(), (Some(field.schema()), value)))
                .collect(),
        ),
        Value::Map(map) => map
            .iter()
            .map(|(key, value)| Some((key.as_str()?, (schema.and_then(Schema::items), value))))
            .collect(),
        _ => None,
    }
}

fn structure(rules: Rules, members: &[Member], mut unwritten: Fields<'_>) -> Outcome<Vec<(String, Json)>> {
    let mut written = Vec::with_capacity(members.len());
    for Member { name, json_name, shape, default, .. } in members {
        let json = match unwritten.remove(name.as_str()) {
            Some((schema, value)) => {
                let json = write(rules, shape, schema, value).map_err(|error| error.in_field(name))?;
                let reads_as_zero = rules.language == Language::Protobuf && *default != Json::Null;
                if reads_as_zero && json == Json::Null && !rules.empties_null {
                    let reason = format!(
                        "Protobuf has no null for it; {}.converter.optional.for.nullables=true writes it as empty, and keeps null in optional fields",
                        rules.part.name()
                    );
                    return Err(failed(reason).in_field(name));
                }
                json
            }
            None if rules.language == Language::Avro => default.clone(),
            None => continue,
        };
        match (rules.language, &shape.form, json) {
            (Language::Protobuf, _, Json::Null) => {}
            (Language::Protobuf, Form::Union(_), Json::Object(branch)) => written.extend(branch),
            (.., json) => written.push((json_name.clone(), json)),
        }
    }
    match unwritten.keys().next().filter(|_| !rules.drops_unknown) {
        Some(name) => {
            Err(failed("it is not in the registered schema; ignore.unknown.fields=true drops it")
                .in_field(name))
        }
        None => Ok(written),
    }
}

fn plain(schema: Option<&Schema>, value: &Value) -> Outcome<Json> {
    let mut text = Vec::new();
    JsonFormat::default().write(schema, value, &mut text)?;
    Json::parse(&String::from_utf8_lossy(&text), Comments::Allowed).map_err(failed)
}
