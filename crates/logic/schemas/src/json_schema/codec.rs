//! The data of a JSON Schema, which is JSON itself.

use super::constraints::Constraints;
use super::{read, text, validate};
use crate::data::{DataError, Fault, InputRules, Members, Steps, json_text};
use crate::json::{Comments, Json, push_compact};
use crate::{Referenced, SchemaError};

/// The keywords by which one property can decide what another one may be.
const CONDITIONS: [&str; 10] = [
    "if",
    "allOf",
    "anyOf",
    "oneOf",
    "not",
    "dependencies",
    "dependentSchemas",
    "$ref",
    "$dynamicRef",
    "$recursiveRef",
];

/// A schema that is prepared for data.
#[derive(Debug)]
pub(crate) struct JsonCodec {
    /// The outermost `title`.
    pub title: Option<String>,
    /// Whether the outermost schema has one of the [`CONDITIONS`].
    pub has_conditions: bool,
    constraints: Constraints,
}

impl JsonCodec {
    /// A `$ref` to a missing document fails only when a value needs it, so the records of such a schema can still be read.
    pub fn new(text: &str, references: &[Referenced<'_>]) -> Result<Self, SchemaError> {
        let document = text::parse(text)?;
        let title = document.get("title").and_then(Json::as_str).map(str::to_owned);
        let has_conditions = CONDITIONS.iter().any(|keyword| document.get(keyword).is_some());
        Ok(Self { title, has_conditions, constraints: read::constraints(document, references)? })
    }

    /// Validates `json`, and appends it without spaces. Of a repeated name, only the value that was validated is written.
    pub fn encode(&self, json: &str, rules: InputRules, data: &mut Vec<u8>) -> Result<(), DataError> {
        if !rules.applies_formats_and_defaults
            && let Some(members) = Members::parse(json)
            && validate::accepts_members(&self.constraints, &members)
        {
            data.extend_from_slice(json_text(&members)?.as_bytes());
            return Ok(());
        }
        let (mut value, mut compact) =
            (Json::parse(json, Comments::Refused)?, String::with_capacity(json.len()));
        value.append_to(&mut compact);
        value.sort_members(str::cmp);
        let missing = validate::validate(&self.constraints, &value, rules, Steps::for_text(json))?;
        if !missing.is_empty() {
            compact = validate::completed(&Json::parse(json, Comments::Refused)?, &value, &missing);
        }
        data.extend_from_slice(compact.as_bytes());
        Ok(())
    }

    /// Appends `data` as one line. It is not validated: a reader needs to see a record that breaks its schema.
    pub fn decode(data: &[u8], json: &mut String) -> Result<(), DataError> {
        let text = str::from_utf8(data).map_err(|_| Fault::invalid("the data is not UTF-8"))?;
        Ok(push_compact(text, json)?)
    }
}
