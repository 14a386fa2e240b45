//! The choice in the form "send a record" that encodes a key or a value with the topic's schema, as `milena produce --schema` does.

use record_formats::input::Encoders;
use record_formats::registry::failure;
use registry_client::{Deleted, JsonStyle, Part, SchemaChoice, Version};
use terminal::failure::Failure;

use super::Field;
use super::Kind::Choice;
use crate::query::Query;
use crate::visit::Visit;

/// The last choice of the fields `key-form` and `value-form`.
pub(super) const BY_SCHEMA: (&str, &str) = ("schema", "JSON, to encode with the topic's schema");

/// The field as a form shows it: without [`BY_SCHEMA`] if the cluster has no registry.
pub(crate) fn offered(visit: &Visit, field: &Field) -> Field {
    match field.kind {
        Choice([others @ .., BY_SCHEMA]) if visit.registry().is_err() => {
            Field { kind: Choice(others), ..*field }
        }
        _ => *field,
    }
}

/// Preselects [`BY_SCHEMA`] where the topic has a subject, because the topic's consumers would fail on plain text.
pub(crate) fn suggested(visit: &Visit, mut values: Query) -> Query {
    let (Ok(registry), Some(topic)) = (visit.registry(), visit.query.get("topic")) else { return values };
    for part in [Part::Key, Part::Value] {
        if !values.has(&field_name(part))
            && visit.wait(registry.version(&part.subject(topic), Version::Latest, Deleted::Hidden)).is_ok()
        {
            values = values.with(&field_name(part), BY_SCHEMA.0);
        }
    }
    values
}

/// Whether the form asks to encode this part. An empty key is null, which needs no schema.
fn is_chosen(values: &Query, part: Part) -> bool {
    values.text(&field_name(part)) == BY_SCHEMA.0 && (part == Part::Value || values.has("key"))
}

/// Fetches the latest schemas of the parts that the form asks to encode.
pub(super) fn encoders(visit: &Visit, values: &Query) -> Result<Encoders, Failure> {
    let encoder = |part| {
        if !is_chosen(values, part) {
            return Ok(None);
        }
        let latest = SchemaChoice::default();
        visit.wait(visit.registry()?.encoder(values.text("topic"), part, &latest)).map(Some).map_err(failure)
    };
    Ok(Encoders {
        key: encoder(Part::Key)?,
        value: encoder(Part::Value)?,
        style: JsonStyle::Plain,
        default_key: None,
        typed_columns: None,
        normalizes_keys: false,
    })
}

fn field_name(part: Part) -> String {
    format!("{}-form", part.name())
}
