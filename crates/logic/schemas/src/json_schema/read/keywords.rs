//! The keywords of each draft, and the values that they take. Other members of a schema are ignored.

use super::places::{At, Places};
use super::uri::Draft;
use crate::json::{Decimal, Json};
use crate::json_schema::pattern::is_malformed;
use crate::{SchemaError, Strictness};

pub const TYPES: [&str; 7] = ["array", "boolean", "integer", "null", "number", "object", "string"];

/// The valid keywords of one schema.
pub struct Keywords<'a> {
    pub draft: Draft,
    pub all: Vec<Keyword<'a>>,
}

pub struct Keyword<'a> {
    pub name: &'a str,
    pub at: At,
    pub value: &'a Json,
    /// The type whose values it constrains; empty if it is for all types.
    pub for_type: &'static str,
}

impl<'a> Keywords<'a> {
    /// Checks the members of the schema at `schema`, but not the schemas in them.
    pub fn read(
        places: &Places<'a>,
        schema: At,
        draft: Draft,
        strictness: Strictness,
    ) -> Result<Self, SchemaError> {
        // Up to draft 7, keywords beside a `$ref` have no meaning.
        let is_only_reference = draft <= Draft::V7 && places.text(schema, "$ref").is_some();
        let mut all = Vec::new();
        for at in places[schema].children.clone() {
            let (name, value) = (places[at].name, places[at].json);
            match definition(name, draft).filter(|_| name == "$ref" || !is_only_reference) {
                Some((for_type, Form(_, accepts))) if accepts(value) => {
                    all.push(Keyword { name, at, value, for_type })
                }
                Some((_, Form(expected, _))) if strictness == Strictness::New => {
                    return Err(places.error(at, format!("\"{name}\" must be {expected}")));
                }
                _ => {}
            }
        }
        Ok(Self { draft, all })
    }

    pub fn get(&self, name: &str) -> Option<&Keyword<'a>> {
        self.all.iter().find(|keyword| keyword.name == name)
    }

    pub fn value(&self, name: &str) -> Option<&'a Json> {
        self.get(name).map(|keyword| keyword.value)
    }
}

/// The type that a keyword is for, and the form of its value.
fn definition(name: &str, draft: Draft) -> Option<(&'static str, Form)> {
    let is_recent = draft >= Draft::V2019;
    Some(match name {
        "type" => ("", TYPE),
        "$ref" | "title" | "description" => ("", TEXT),
        "$anchor" | "$dynamicAnchor" | "$dynamicRef" | "format" if is_recent => ("", TEXT),
        "$recursiveRef" if draft == Draft::V2019 => ("", TEXT),
        "$defs" if is_recent => ("", MAP),
        "default" | "connect.type" | "contentEncoding" | "contentMediaType" => ("", ANY),
        "const" if draft >= Draft::V6 => ("", ANY),
        "enum" | "allOf" | "anyOf" | "oneOf" => ("", LIST),
        "not" => ("", SCHEMA),
        "if" | "then" | "else" if draft >= Draft::V7 => ("", SCHEMA),
        "readOnly" | "writeOnly" if draft >= Draft::V7 => ("", FLAG),

        "maxLength" | "minLength" => ("string", COUNT),
        "pattern" => ("string", PATTERN),
        "format" => ("string", TEXT),

        "exclusiveMaximum" | "exclusiveMinimum" if draft == Draft::V4 => ("number", FLAG),
        "exclusiveMaximum" | "exclusiveMinimum" | "maximum" | "minimum" => ("number", NUMBER),
        "multipleOf" => ("number", DIVISOR),

        "properties" => ("object", MAP),
        "patternProperties" => ("object", MAP_BY_PATTERN),
        "required" => ("object", NAMES),
        "additionalProperties" => ("object", SCHEMA),
        "maxProperties" | "minProperties" => ("object", COUNT),
        "propertyNames" if draft >= Draft::V6 => ("object", SCHEMA),
        "dependencies" if !is_recent => ("object", DEPENDENCIES),
        "dependentRequired" if is_recent => ("object", MAP_OF_NAMES),
        "dependentSchemas" if is_recent => ("object", MAP),
        "unevaluatedProperties" if is_recent => ("object", SCHEMA),

        "items" if draft == Draft::V2020 => ("array", SCHEMA),
        "items" => ("array", SCHEMA_OR_LIST),
        "prefixItems" if is_recent => ("array", LIST),
        "additionalItems" if draft < Draft::V2020 => ("array", SCHEMA),
        "unevaluatedItems" if is_recent => ("array", SCHEMA),
        "maxItems" | "minItems" => ("array", COUNT),
        "uniqueItems" => ("array", FLAG),
        "contains" if draft >= Draft::V6 => ("array", SCHEMA),
        "maxContains" | "minContains" if is_recent => ("", COUNT),

        _ if name == draft.id_keyword() => ("", TEXT),
        _ => return None,
    })
}

/// The words for a kind of value, and its test.
struct Form(&'static str, fn(&Json) -> bool);

const ANY: Form = Form("a value", |_| true);
const FLAG: Form = Form("true or false", |value| value.as_bool().is_some());
const TEXT: Form = Form("a string", |value| value.as_str().is_some());
const LIST: Form = Form("an array", |value| value.as_array().is_some());
const MAP: Form = Form("an object", |value| value.as_object().is_some());
const NAMES: Form = Form("an array of names", is_names);
const NUMBER: Form = Form("a number", |value| digits(value).is_some());
const COUNT: Form =
    Form("an integer", |value| digits(value).is_some_and(|it| it.parse().map(f64::fract) == Ok(0.0)));
const DIVISOR: Form = Form("a number other than 0", |value| {
    digits(value).and_then(Decimal::parse).is_some_and(|it| !it.is_zero())
});
const PATTERN: Form =
    Form("a regular expression", |value| value.as_str().is_some_and(|it| !is_malformed(it)));
const SCHEMA: Form = Form("a schema: an object, true or false", is_schema);
const SCHEMA_OR_LIST: Form =
    Form("a schema or an array of schemas", |value| is_schema(value) || value.as_array().is_some());
const MAP_BY_PATTERN: Form = Form("an object whose names are regular expressions", |value| {
    is_map(value, |name, _| !is_malformed(name))
});
const MAP_OF_NAMES: Form =
    Form("an object with arrays of names", |value| is_map(value, |_, it| is_names(it)));
const DEPENDENCIES: Form = Form("an object with schemas or arrays of names", |value| {
    is_map(value, |_, it| is_schema(it) || is_names(it))
});
const TYPE: Form =
    Form("one or several of array, boolean, integer, null, number, object and string", |value| {
        one_or_several(value).iter().all(|name| name.as_str().is_some_and(|name| TYPES.contains(&name)))
    });

/// The items of an array, or any other value as the only item.
pub fn one_or_several(value: &Json) -> &[Json] {
    value.as_array().unwrap_or(std::slice::from_ref(value))
}

/// The text of a number.
pub fn digits(value: &Json) -> Option<&str> {
    if let Json::Number(digits) = value { Some(digits) } else { None }
}

fn is_schema(value: &Json) -> bool {
    matches!(value, Json::Object(_) | Json::Bool(_))
}

fn is_names(value: &Json) -> bool {
    value.as_array().is_some_and(|names| names.iter().all(|name| name.as_str().is_some()))
}

fn is_map(value: &Json, accepts: fn(&str, &Json) -> bool) -> bool {
    value.as_object().is_some_and(|members| members.iter().all(|(name, value)| accepts(name, value)))
}
