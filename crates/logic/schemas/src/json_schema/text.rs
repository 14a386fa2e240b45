//! A schema as text: the numbers of the canonical form.

use crate::SchemaError;
use crate::json::{Comments, Decimal, Json, NUMBER_LENGTH_MAX, excerpt};

/// Why other values are refused in the place of a schema.
pub const NO_SCHEMA: &str = "a schema must be an object, true or false";

/// Parses a document, and gives its numbers their canonical form.
pub fn parse(text: &str) -> Result<Json, SchemaError> {
    let mut document = Json::parse(text, Comments::Refused)?;
    let checked = match document {
        Json::Object(_) | Json::Bool(_) => rewrite_numbers(&mut document),
        _ => Err(NO_SCHEMA.to_owned()),
    };
    checked.map(|()| document).map_err(|reason| SchemaError::Invalid { path: "#/".to_owned(), reason })
}

fn rewrite_numbers(json: &mut Json) -> Result<(), String> {
    match json {
        Json::Number(number) => {
            *number = Decimal::parse(number)
                .map(|decimal| decimal.to_string())
                // The canonical text must be accepted when it is parsed again.
                .filter(|canonical| canonical.len() <= NUMBER_LENGTH_MAX)
                .ok_or_else(|| format!("the number {} is out of range", excerpt(number)))?;
            Ok(())
        }
        Json::Array(items) => items.iter_mut().try_for_each(rewrite_numbers),
        Json::Object(members) => members.iter_mut().try_for_each(|(_, value)| rewrite_numbers(value)),
        Json::Null | Json::Bool(_) | Json::String(_) => Ok(()),
    }
}
