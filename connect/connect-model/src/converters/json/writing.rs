//! Writes values as JSON, straight into a buffer.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::{Decimals, JsonFormat};
use crate::error::{DataError, Outcome, fail};
use crate::java::float_text;
use crate::json::{close, write_integer, write_string};
use crate::{Decimal, Logical, Map, Schema, Type, Value};

impl JsonFormat {
    /// Appends a value to `out`.
    ///
    /// # Errors
    /// The value does not fit the schema, or is a struct without one. `out` then ends with a part of the value.
    pub fn write(self, schema: Option<&Schema>, value: &Value, out: &mut Vec<u8>) -> Result<(), DataError> {
        let value = schema.map_or(value, |schema| self.nulls.resolve(schema, value));
        if let Some(schema) = schema {
            schema.check(value)?;
        }
        match value {
            Value::Null => out.extend_from_slice(b"null"),
            Value::Boolean(value) => out.extend_from_slice(if *value { b"true" } else { b"false" }),
            Value::Int8(number) => write_integer(*number, out),
            Value::Int16(number) => write_integer(*number, out),
            Value::Int32(number) | Value::Date(number) | Value::Time(number) => write_integer(*number, out),
            Value::Int64(number) | Value::Timestamp(number) => write_integer(*number, out),
            Value::Float32(number) => write_float(&float_text(*number), out),
            Value::Float64(number) => write_float(&float_text(*number), out),
            Value::String(text) => write_string(text, out),
            Value::Bytes(bytes) => write_bytes(bytes, out),
            Value::Decimal(number) => self.write_decimal(schema, number, out)?,
            Value::Map(map) => self.write_map(schema, map, out)?,
            Value::Array(values) => {
                out.push(b'[');
                for value in values {
                    self.write(schema.and_then(Schema::items), value, out)?;
                    out.push(b',');
                }
                close(b']', out);
            }
            Value::Struct(values) => {
                let Some(schema) = schema else { return fail("a struct needs a schema") };
                out.push(b'{');
                for (field, value) in schema.fields().iter().zip(values) {
                    out.extend_from_slice(&field.json_name);
                    self.write(Some(field.schema()), value, out)
                        .map_err(|error| error.in_field(field.name()))?;
                    out.push(b',');
                }
                close(b'}', out);
            }
        }
        Ok(())
    }

    /// An object if the keys are strings, and otherwise an array of pairs.
    fn write_map(self, schema: Option<&Schema>, map: &Map, out: &mut Vec<u8>) -> Outcome<()> {
        let (keys, items) = (schema.and_then(Schema::keys), schema.and_then(Schema::items));
        let is_object = keys.map_or_else(
            || map.iter().all(|(key, _)| key.as_str().is_some()),
            |keys| keys.kind() == Type::String,
        );
        out.push(if is_object { b'{' } else { b'[' });
        for (key, value) in map.iter() {
            out.extend((!is_object).then_some(b'['));
            if is_object && key.is_null() {
                return fail("a JSON object cannot have null as a key");
            }
            self.write(keys, key, out)?;
            out.push(if is_object { b':' } else { b',' });
            self.write(items, value, out)?;
            out.extend_from_slice(if is_object { b"," } else { b"]," });
        }
        close(if is_object { b'}' } else { b']' }, out);
        Ok(())
    }

    fn write_decimal(self, schema: Option<&Schema>, number: &Decimal, out: &mut Vec<u8>) -> Outcome<()> {
        match (self.decimals, schema.and_then(Schema::logical)) {
            (Decimals::Base64, Some(Logical::Decimal { scale })) if scale == number.scale() => {
                write_bytes(&number.to_bytes(), out)
            }
            (Decimals::Base64, Some(Logical::Decimal { scale })) => match number.with_scale(scale) {
                Some(number) => write_bytes(&number.to_bytes(), out),
                None => {
                    return fail(format!(
                        "the decimal has the scale {}, and its schema {scale}",
                        number.scale()
                    ));
                }
            },
            _ => out.extend_from_slice(number.to_string().as_bytes()),
        }
        Ok(())
    }
}

/// JSON has no numbers for NaN and the infinities, so they are strings.
fn write_float(text: &str, out: &mut Vec<u8>) {
    if text.ends_with(['N', 'y']) { write_string(text, out) } else { out.extend_from_slice(text.as_bytes()) }
}

fn write_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    let start = out.len() + 1;
    let end = start + bytes.len().div_ceil(3) * 4;
    out.resize(end + 1, b'"');
    STANDARD.encode_slice(bytes, &mut out[start..end]).expect("three bytes need four letters");
}
