//! Schemas in the notation of `JsonConverter`.

use super::JsonFormat;
use super::reading::Reader;
use crate::error::{DataError, Outcome, fail};
use crate::json::{self, Json, close, write_integer, write_string};
use crate::{Field, Nulls, Schema, Type};

impl JsonFormat {
    /// Reads a schema such as `{"type":"int32","optional":true}`.
    ///
    /// # Errors
    /// The bytes are not such a schema.
    pub fn read_schema(self, bytes: &[u8]) -> Result<Schema, DataError> {
        read(&json::parse(bytes)?, bytes.len())
    }

    /// The JSON of a schema.
    ///
    /// # Errors
    /// A default does not fit its schema.
    pub fn schema_text(self, schema: &Schema) -> Result<Vec<u8>, DataError> {
        let mut out = Vec::new();
        self.write_schema(Some(schema), None, &mut out)?;
        Ok(out)
    }

    fn write_schema(self, schema: Option<&Schema>, field: Option<&str>, out: &mut Vec<u8>) -> Outcome<()> {
        let Some(schema) = schema else {
            out.extend_from_slice(b"null");
            return Ok(());
        };
        out.extend_from_slice(br#"{"type":"#);
        write_string(type_name(schema.kind()), out);
        match schema.kind() {
            Type::Array => self.write_schema(schema.items(), None, member("items", out))?,
            Type::Map => {
                self.write_schema(schema.keys(), None, member("keys", out))?;
                self.write_schema(schema.items(), None, member("values", out))?;
            }
            Type::Struct => {
                member("fields", out).push(b'[');
                for field in schema.fields() {
                    self.write_schema(Some(field.schema()), Some(field.name()), out)?;
                    out.push(b',');
                }
                close(b']', out);
            }
            _ => {}
        }
        self.write(None, &schema.is_optional().into(), member("optional", out))?;
        if let Some(name) = schema.name() {
            write_string(name, member("name", out));
        }
        if let Some(version) = schema.version() {
            write_integer(version, member("version", out));
        }
        if let Some(doc) = schema.doc() {
            write_string(doc, member("doc", out));
        }
        if !schema.parameters().is_empty() {
            let parameters = crate::Map::from_iter(schema.parameters().iter().cloned());
            self.write(None, &parameters.into(), member("parameters", out))?;
        }
        if !schema.default_value().is_null() {
            self.write(Some(schema), schema.default_value(), member("default", out))?;
        }
        if let Some(field) = field {
            write_string(field, member("field", out));
        }
        out.push(b'}');
        Ok(())
    }
}

/// Begins a member other than the first.
fn member<'a>(name: &str, out: &'a mut Vec<u8>) -> &'a mut Vec<u8> {
    out.push(b',');
    write_string(name, out);
    out.push(b':');
    out
}

fn type_name(kind: Type) -> &'static str {
    match kind {
        Type::Float32 => "float",
        Type::Float64 => "double",
        _ => kind.name(),
    }
}

pub(super) fn read(json: &Json<'_>, size_bytes: usize) -> Outcome<Schema> {
    // Defaults within defaults are filled in here, where the budget counts them.
    part(json, &mut Reader::new(Nulls::Replace, size_bytes))
}

fn part(json: &Json<'_>, defaults: &mut Reader) -> Outcome<Schema> {
    let mut schema = shape(json, defaults)?.optional_if(json.get("optional").is_true());
    if let Some(name) = json.get("name").as_str() {
        schema = schema.named(name);
    }
    if let Some(version) = json.get("version").number() {
        schema = schema.with_version(version);
    }
    if let Some(doc) = json.get("doc").as_str() {
        schema = schema.with_doc(doc);
    }
    if let Json::Object(members) = json.get("parameters") {
        let parameters: Option<Vec<_>> =
            members.iter().map(|(name, value)| Some((&**name, value.as_str()?))).collect();
        let Some(parameters) = parameters else { return fail("the parameters of a schema must be strings") };
        schema = schema.with_parameters(parameters);
    }
    match json.get("default") {
        Json::Null => Ok(schema),
        default => defaults.value(Some(&schema), default).map(|default| schema.with_default(default)),
    }
}

fn shape(json: &Json<'_>, defaults: &mut Reader) -> Outcome<Schema> {
    match json.get("type").as_str() {
        None => fail("a schema, or that of its items, keys or values, has no type"),
        Some("array") => part(json.get("items"), defaults).map(Schema::array),
        Some("map") => {
            Ok(Schema::map(part(json.get("keys"), defaults)?, part(json.get("values"), defaults)?))
        }
        Some("struct") => {
            let Json::Array(fields) = json.get("fields") else {
                return fail("the schema of a struct needs the array fields");
            };
            let fields = fields.iter().map(|field| match field.get("field").as_str() {
                Some(name) => {
                    Ok(Field::new(name, part(field, defaults).map_err(|error| error.in_field(name))?))
                }
                None => fail("the schema of a field needs its name in the member field"),
            });
            Schema::structure(fields.collect::<Outcome<Vec<_>>>()?)
        }
        Some(name) => match Type::PRIMITIVES.into_iter().find(|kind| type_name(*kind) == name) {
            Some(kind) => Ok(kind.into()),
            None => fail(format!("a schema has the unknown type {name:.40}")),
        },
    }
}
