//! One schema file as people save it: with a byte-order mark, in UTF-16, with CRLF or with comments.

use std::fmt::Display;
use std::path::Path;

use record_formats::input;
use registry_client::{ReferencedTexts, SchemaText};
use schemas::avro::Outline;
use schemas::json::{Comments, Json};
use schemas::json_schema::JsonSchema;
use schemas::{SchemaError, SchemaType, protobuf};
use terminal::failure::Failure;

/// The values of `type` that Avro has and JSON Schema has not.
const AVRO_TYPES: [&str; 10] =
    ["record", "error", "enum", "fixed", "map", "int", "long", "float", "double", "bytes"];
/// Keywords that JSON Schema has and Avro has not.
const JSON_KEYWORDS: [&str; 10] =
    ["$schema", "$id", "$ref", "$defs", "definitions", "properties", "title", "oneOf", "anyOf", "allOf"];

/// Reads a schema, without references. Unless a type is given, the extension or the content tells it.
pub(crate) fn read(path: &Path, schema_type: Option<SchemaType>) -> Result<SchemaText, Failure> {
    of_text(&input::whole_text(path, ReferencedTexts::BYTES_MAX)?, path, schema_type)
}

/// [`read`] for the content of a file. `path` is only its name.
pub(super) fn of_text(
    text: &str,
    path: &Path,
    schema_type: Option<SchemaType>,
) -> Result<SchemaText, Failure> {
    let text = types::text::decode_lossy(text.as_bytes()).replace("\r\n", "\n");
    if text.trim().is_empty() {
        return Err(invalid(path, &"it is empty"));
    }
    let json = Json::parse(&text, Comments::Allowed);
    // As a JSON Schema, such a file would be valid, and would allow every value.
    if json.as_ref().is_ok_and(is_envelope) {
        return Err(invalid(
            path,
            &"this is a registry request or response: use only the string in its field \"schema\", as jq -r .schema prints it",
        ));
    }
    let extension = path.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    let schema_type = match (schema_type, extension.as_str(), &json) {
        (Some(given), ..) => given,
        (_, "avsc", _) => SchemaType::Avro,
        (_, "proto", _) => SchemaType::Protobuf,
        (_, "avdl" | "avpr", _) => {
            return Err(invalid(path, &"a registry accepts neither Avro IDL nor Avro protocols, only .avsc"));
        }
        (.., Ok(json)) => type_of(json)
            .ok_or_else(|| invalid(path, &"its type is not clear: add --type avro or --type json"))?,
        (.., Err(error)) if extension == "json" || text.trim_start().starts_with(['{', '[']) => {
            return Err(invalid(path, error));
        }
        _ => SchemaType::Protobuf,
    };
    let text = match schema_type {
        SchemaType::Protobuf => text,
        // Registries refuse comments in JSON.
        _ => json.map_err(|error| invalid(path, &error))?.to_string(),
    };
    Ok(SchemaText { schema_type, text, references: Vec::new() })
}

/// The names of the references that a schema needs.
pub(super) fn needed_names(schema: &SchemaText) -> Result<Vec<String>, SchemaError> {
    match schema.schema_type {
        SchemaType::Avro => Ok(Vec::from_iter(Outline::of(&schema.text)?.outside)),
        SchemaType::Json => Ok(Vec::from_iter(JsonSchema::outside_names(&schema.text)?)),
        _ => protobuf::imports(&schema.text),
    }
}

pub(super) fn invalid(path: &Path, reason: &dyn Display) -> Failure {
    Failure::usage("schema", reason).about(path.display())
}

/// The error for a name that neither a file nor a reference defines.
pub(super) fn undefined(path: &Path, schema_type: &SchemaType, name: &str) -> Failure {
    let hint = match name.rsplit('.').next().filter(|_| *schema_type == SchemaType::Avro) {
        Some(word @ ("array" | "map" | "enum" | "fixed" | "record")) => {
            format!(r#"; this type needs an object of its own, as in "type": {{"type": "{word}", …}}"#)
        }
        Some(word) if word.starts_with(char::is_lowercase) => {
            "; Avro's simple types are null, boolean, int, long, float, double, bytes and string".to_owned()
        }
        _ => String::new(),
    };
    let elsewhere = "if it is defined elsewhere, add --include FOLDER or --reference NAME=SUBJECT";
    invalid(path, &format_args!("{name:?} is not found{hint}; {elsewhere}"))
}

fn is_envelope(json: &Json) -> bool {
    json.get("schema").and_then(Json::as_str).is_some() && type_of(json).is_none()
}

/// `None` if both languages, or neither, have such a schema. Any object is a valid JSON Schema, so a wrong guess would go unnoticed.
fn type_of(json: &Json) -> Option<SchemaType> {
    match (json, json.get("type").and_then(Json::as_str)) {
        (Json::String(_) | Json::Array(_), _) => Some(SchemaType::Avro),
        (_, Some(name)) if AVRO_TYPES.contains(&name) => Some(SchemaType::Avro),
        (Json::Bool(_), _) | (_, Some("object" | "integer" | "number")) => Some(SchemaType::Json),
        _ if JSON_KEYWORDS.iter().any(|keyword| json.get(keyword).is_some()) => Some(SchemaType::Json),
        _ => type_of(json.get("items")?),
    }
}
