//! Connect's schemas as Avro.

use std::collections::BTreeMap;

use connect_model::{Field, Logical, Schema, Type};
use schemas::json::Json;

use super::{ENTRY, FINE_TIMES, LABELS, PRECISION, TIMES, UNNAMED, WORDS};
use crate::labels;
use crate::scalars::default_of;
use crate::shape::{Language, Outcome, Rules, failed, has_text_keys, object, part};

pub(crate) fn text(rules: Rules, schema: &Schema) -> Outcome<String> {
    Ok(Printer { rules, records: BTreeMap::new(), counts: BTreeMap::new() }.nullable(schema)?.to_string())
}

struct Printer {
    rules: Rules,
    records: BTreeMap<String, Schema>,
    counts: BTreeMap<&'static str, usize>,
}

impl Printer {
    fn nullable(&mut self, schema: &Schema) -> Outcome<Json> {
        let required = self.required(schema)?;
        // A default belongs to the first branch.
        Ok(match (schema.is_optional(), default_of(Language::Avro, schema)) {
            (false, _) => required,
            (true, None) => Json::Array(vec!["null".into(), required]),
            (true, Some(_)) => Json::Array(vec![required, "null".into()]),
        })
    }

    fn required(&mut self, schema: &Schema) -> Outcome<Json> {
        let mut members = vec![("type", Json::from(WORDS[schema.kind() as usize]))];
        match (schema.kind(), schema.logical()) {
            (_, Some(Logical::Decimal { scale })) => {
                let precision: i64 =
                    schema.parameter(PRECISION).and_then(|text| text.parse().ok()).unwrap_or(64);
                members.extend([
                    ("scale", i64::from(scale).into()),
                    ("precision", precision.into()),
                    ("logicalType", "decimal".into()),
                ]);
            }
            (_, Some(logical)) => {
                members.extend(TIMES.iter().find(|it| it.0 == logical).map(|it| ("logicalType", it.1.into())))
            }
            (kind @ (Type::Int8 | Type::Int16), _) if self.rules.has_labels => {
                members.push(("connect.type", kind.name().into()))
            }
            (Type::Int64, _) => {
                let time = FINE_TIMES.iter().find(|it| Some(it.0) == schema.time_type());
                members.extend(time.map(|it| ("logicalType", it.0.into())));
            }
            (Type::Array, _) => members.push(("items", self.nullable(part(schema.items())?)?)),
            (Type::Map, _) if has_text_keys(schema) => {
                members.push(("values", self.nullable(part(schema.items())?)?))
            }
            (Type::Map, _) => {
                let fields = [
                    Field::new("key", part(schema.keys())?.clone()),
                    Field::new("value", part(schema.items())?.clone()),
                ];
                let entry = [
                    ("type", "record".into()),
                    ("name", Json::String(self.numbered(ENTRY))),
                    ("fields", self.fields(&fields)?),
                ];
                members = vec![("type", "array".into()), ("items", object(entry))];
            }
            (Type::Struct, _) => {
                let name = schema.name().map_or_else(|| self.numbered(UNNAMED), str::to_owned);
                match self.records.insert(name.clone(), schema.clone()) {
                    Some(earlier) if earlier.fields() == schema.fields() => return Ok(Json::String(name)),
                    Some(_) => return Err(failed(format!("two different structs have the name {name}"))),
                    None => members
                        .extend([("name", Json::String(name)), ("fields", self.fields(schema.fields())?)]),
                }
            }
            _ => {}
        }
        if self.rules.has_labels {
            members.extend(labels::properties(schema, LABELS));
            members.extend(default_of(Language::Avro, schema).map(|default| ("connect.default", default)));
        }
        Ok(if members.len() == 1 { members.remove(0).1 } else { object(members) })
    }

    fn fields(&mut self, fields: &[Field]) -> Outcome<Json> {
        let print = |field: &Field| {
            let default = default_of(Language::Avro, field.schema())
                .or(field.schema().is_optional().then_some(Json::Null));
            let members = [("name", field.name().into()), ("type", self.nullable(field.schema())?)];
            Ok(object(members.into_iter().chain(default.map(|default| ("default", default)))))
        };
        fields.iter().map(print).collect::<Outcome<_>>().map(Json::Array)
    }

    fn numbered(&mut self, name: &'static str) -> String {
        let count = self.counts.entry(name).or_default();
        *count += 1;
        if *count == 1 { name.to_owned() } else { format!("{name}{count}") }
    }
}
