//! Merges the changes of the steps into the original JSON.

use connect_model::converters::JsonFormat;
use connect_model::{Data, DataError, Map, Schema, Value};

type Part<'a> = (Option<&'a Schema>, &'a Value);

const ABSENT: Part<'static> = (None, &Value::Null);

/// `output` without its schema. `input` is what `json` was decoded to.
pub(in super::super) fn as_written(output: &Data, input: &Data, json: &[u8]) -> Result<Data, DataError> {
    let written = JsonFormat::default().read(None, json)?;
    let [output, input] = [output, input].map(|data| (data.schema.as_ref(), &data.value));
    Ok(Data::schemaless(merged(output, input, &written)))
}

fn merged(output @ (schema, value): Part<'_>, input: Part<'_>, written: &Value) -> Value {
    match (schema, value, input.1, written) {
        (_, Value::String(_) | Value::Struct(_) | Value::Map(_) | Value::Array(_), ..)
            if value == input.1 && schema == input.0 =>
        {
            written.clone()
        }
        (Some(schema), Value::Struct(_), ..) => {
            let mut fields = schema.fields().iter().map(|it| (it.name(), field(output, it.name())));
            if schema.is_json_union() {
                let branch = fields.find(|(_, (_, value))| !value.is_null());
                return branch.map_or(Value::Null, |(name, new)| merged(new, field(input, name), written));
            }
            let members = fields.filter_map(|(name, new)| {
                let (old, member) =
                    (field(input, name), if let Value::Map(map) = written { map.get(name) } else { None });
                let member = member.or((old.0.is_none() || new.1 != old.1).then_some(&Value::Null))?;
                Some((Value::from(name), merged(new, old, member)))
            });
            Map::from_iter(members).into()
        }
        (_, Value::Array(outputs), Value::Array(inputs), Value::Array(items)) => {
            let [new, old] = [schema, input.0].map(|schema| schema.and_then(Schema::items));
            let items = outputs.iter().zip(inputs).zip(items);
            Value::Array(
                items.map(|((output, input), item)| merged((new, output), (old, input), item)).collect(),
            )
        }
        _ => value.clone(),
    }
}

fn field<'a>((schema, value): Part<'a>, name: &str) -> Part<'a> {
    match (schema.and_then(|schema| schema.field(name)), value) {
        (Some((at, schema)), Value::Struct(values)) => (Some(schema), &values[at]),
        _ => ABSENT,
    }
}
