//! Builds the tree of a JSON text.

use std::collections::BTreeMap;

use json_reader::{Dialect, Expected, HalfSurrogates, Reader, Scalar, SyntaxError};

use super::Json;
use super::names::{SeenNames, UNINDEXED_MEMBERS};

/// The most arrays and objects inside each other. It bounds the stack of every function that walks a parsed value.
pub const DEPTH_MAX: usize = 256;

/// Jackson's limit for the characters of a number.
pub(crate) const NUMBER_LENGTH_MAX: usize = 1000;

/// Whether `// …` and `/* … */` count as white space, as they do for Avro's Java library.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comments {
    /// They do.
    Allowed,
    /// They are errors.
    Refused,
}

/// Where and why a text is not JSON.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not JSON: {} in line {}, column {}", .0.reason, .0.line, .0.column)]
pub struct JsonError(Box<SyntaxError>);

impl Json {
    /// Parses one value, after an optional byte order mark.
    ///
    /// # Errors
    /// If the text is anything else, or is nested deeper than [`DEPTH_MAX`].
    pub fn parse(text: &str, comments: Comments) -> Result<Self, JsonError> {
        match comments {
            Comments::Allowed => Reader::whole(text, value::<true>),
            Comments::Refused => Reader::whole(text, value::<false>),
        }
    }
}

/// With U+FFFD for half a surrogate pair, different schemas would have one canonical text, and data would change unnoticed.
pub(crate) struct Schemas<const COMMENTS: bool>;

impl<const COMMENTS: bool> Dialect for Schemas<COMMENTS> {
    const DEPTH_MAX: usize = DEPTH_MAX;
    const HALF_SURROGATES: HalfSurrogates = HalfSurrogates::Refused;
    const ALLOWS_BYTE_ORDER_MARK: bool = true;
    const ALLOWS_COMMENTS: bool = COMMENTS;

    type Error = JsonError;

    fn error(text: &str, position: usize, expected: Expected) -> JsonError {
        JsonError(SyntaxError::expected(text, position, expected))
    }
}

pub(crate) fn value<const COMMENTS: bool>(
    reader: &mut Reader<'_, Schemas<COMMENTS>>,
) -> Result<Json, JsonError> {
    match reader.peek() {
        b'{' => object(reader),
        b'[' => reader.items(value).map(Json::Array),
        _ => reader.scalar().and_then(|scalar| of_scalar(reader, scalar)),
    }
}

/// The tree for the scalar that `reader` has just read.
pub(crate) fn of_scalar<const COMMENTS: bool>(
    reader: &Reader<'_, Schemas<COMMENTS>>,
    scalar: Scalar<'_>,
) -> Result<Json, JsonError> {
    match scalar {
        Scalar::Text(text) => Ok(Json::String(text.into_owned())),
        Scalar::Number(digits) if digits.len() <= NUMBER_LENGTH_MAX => Ok(Json::Number(digits.to_owned())),
        Scalar::Number(_) => Err(JsonError(reader.error("expected a number of at most 1,000 characters"))),
        Scalar::Word("null") => Ok(Json::Null),
        Scalar::Word(word) => Ok(Json::Bool(word == "true")),
    }
}

fn object<const COMMENTS: bool>(reader: &mut Reader<'_, Schemas<COMMENTS>>) -> Result<Json, JsonError> {
    let mut members = Vec::new();
    let (mut seen, mut positions) = (SeenNames::default(), BTreeMap::new());
    reader.object(|reader, name, _| {
        let name = name.into_owned();
        let searched = if seen.may_have_had(&name) { UNINDEXED_MEMBERS } else { 0 };
        let position = match members.iter().take(searched).position(|(known, _)| *known == name) {
            Some(position) => position,
            None if members.len() < UNINDEXED_MEMBERS => members.len(),
            None => *positions.entry(name.clone()).or_insert(members.len()),
        };
        let member = (name, value(reader)?);
        match members.get_mut(position) {
            Some(earlier) => *earlier = member,
            None => members.push(member),
        }
        Ok(())
    })?;
    Ok(Json::Object(members))
}
