//! The JSON of events, patterns and templates.

mod text;

pub(crate) use json_reader::Scalar;
pub use json_reader::SyntaxError;
use json_reader::{Dialect, Expected, HalfSurrogates};
pub(crate) use text::{Quotes, compact};

pub(crate) type Reader<'a> = json_reader::Reader<'a, Events>;
pub(crate) type Read<T = ()> = Result<T, Box<SyntaxError>>;

/// A string that its producer has cut within a character does not keep an event from its targets.
pub(crate) struct Events;

impl Dialect for Events {
    const DEPTH_MAX: usize = 128;
    const HALF_SURROGATES: HalfSurrogates = HalfSurrogates::Replaced;

    type Error = Box<SyntaxError>;

    fn error(text: &str, position: usize, expected: Expected) -> Self::Error {
        SyntaxError::expected(text, position, expected)
    }
}

/// Whether a text is one JSON value that can also be read as a member of an object.
pub(crate) fn fits_into_object(text: &str) -> bool {
    let mut reader = Reader::at_depth(text, 1);
    reader.skip().is_ok() && reader.end().is_ok()
}
