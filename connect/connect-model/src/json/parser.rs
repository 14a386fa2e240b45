//! Builds the tree of a JSON text, in linear time and with a bounded stack.

use json_reader::{Dialect, Expected, HalfSurrogates, Reader, Scalar};

use super::Json;
use crate::error::{DataError, Outcome, fail};

/// How deep arrays and objects may be nested.
pub(crate) const DEPTH_MAX: usize = 128;

pub(crate) type Parser<'a> = Reader<'a, Connect>;

/// What Kafka's `JsonConverter` accepts, except for unpaired surrogates, which UTF-8 cannot hold.
pub(crate) struct Connect;

impl Dialect for Connect {
    const DEPTH_MAX: usize = DEPTH_MAX;
    const HALF_SURROGATES: HalfSurrogates = HalfSurrogates::Refused;
    const ALLOWS_BYTE_ORDER_MARK: bool = true;
    const ALLOWS_LEADING_ZEROS: bool = true;

    type Error = DataError;

    fn error(_: &str, position: usize, expected: Expected) -> DataError {
        DataError::new(match expected {
            Expected::DepthAtMost(levels) => format!("JSON is nested more than {levels} levels deep"),
            _ => format!("not JSON: expected {expected} at byte {position}"),
        })
    }
}

/// A whole document.
pub(crate) fn parse(bytes: &[u8]) -> Outcome<Json<'_>> {
    Parser::whole(text_of(bytes)?, next_value)
}

/// Fails for bytes that cannot be the text of a document.
pub(crate) fn text_of(bytes: &[u8]) -> Outcome<&str> {
    if bytes.first() == Some(&0) {
        return fail("not JSON: the first byte is 0, as in records that need a schema registry");
    }
    str::from_utf8(bytes).or_else(|error| fail(format!("not JSON: {error}")))
}

pub(crate) fn next_value<'a>(parser: &mut Parser<'a>) -> Outcome<Json<'a>> {
    Ok(match parser.peek() {
        b'[' => Json::Array(parser.items(next_value)?),
        b'{' => {
            let mut members = Vec::new();
            parser.object(|parser, name, _| next_value(parser).map(|value| members.push((name, value))))?;
            Json::Object(members)
        }
        _ => match parser.scalar()? {
            Scalar::Text(text) => Json::String(text),
            Scalar::Number(digits) => Json::Number(digits),
            Scalar::Word("null") => Json::Null,
            Scalar::Word(word) => Json::Boolean(word == "true"),
        },
    })
}
