//! A parsed text, whose values have their hints.

use std::borrow::Cow;

use json_reader::{Dialect, Expected, HalfSurrogates, Reader, Scalar};
use serde::de::Error as _;
use serde_json::Error;

/// What a schema knows about a value, and its JSON does not show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hint<'a> {
    /// The text stands for this number, as a time or the name of a constant does.
    Integer(i64),
    /// The text is a number in quotes.
    Quoted,
    /// The text or the decimal stands for these bytes.
    Bytes(&'a [u8]),
    /// The object only names the branch of a union, and its one member is the value.
    Wrapper,
    /// The value is this branch of a union.
    Branch(&'a str),
    /// The data lacks this member, and the value is the default of its type.
    Unset,
}

pub(crate) type Hints<'a> = &'a [(usize, Hint<'a>)];

pub(crate) struct Node<'a> {
    pub form: Form<'a>,
    pub hints: Hints<'a>,
}

pub(crate) enum Form<'a> {
    Null,
    Bool(bool),
    Number(&'a str),
    Text(Cow<'a, str>),
    Array(Vec<Node<'a>>),
    Object(Vec<(Node<'a>, Node<'a>)>),
}

impl<'a> Node<'a> {
    pub fn parse(json: &'a str, mut hints: Hints<'a>) -> Result<Self, Error> {
        Reader::whole(json, |reader| Self::read(reader, &mut hints))
    }

    pub fn text(text: impl Into<Cow<'a, str>>) -> Self {
        Self { form: Form::Text(text.into()), hints: &[] }
    }

    pub fn is_unset(&self) -> bool {
        matches!(self.hints, [(_, Hint::Unset), ..])
    }

    fn read(reader: &mut Reader<'a, Standard>, rest: &mut Hints<'a>) -> Result<Self, Error> {
        let start = reader.start();
        let count = rest.iter().take_while(|(at, _)| *at == start).count();
        let hints = rest.split_off(..count).unwrap_or_default();
        let form = match reader.peek() {
            b'[' => Form::Array(reader.items(|reader| Self::read(reader, rest))?),
            b'{' => {
                let mut members = Vec::new();
                reader.object(|reader, name, _| {
                    Self::read(reader, rest).map(|value| members.push((Self::text(name), value)))
                })?;
                Form::Object(members)
            }
            _ => match reader.scalar()? {
                Scalar::Text(text) => Form::Text(text),
                Scalar::Number(digits) => Form::Number(digits),
                Scalar::Word("null") => Form::Null,
                Scalar::Word(word) => Form::Bool(word == "true"),
            },
        };
        Ok(Self { form, hints })
    }
}

struct Standard;

impl Dialect for Standard {
    /// As deep as the codecs of schemas write.
    const DEPTH_MAX: usize = 256;
    const HALF_SURROGATES: HalfSurrogates = HalfSurrogates::Refused;

    type Error = Error;

    fn error(_: &str, position: usize, expected: Expected) -> Error {
        Error::custom(format_args!("not JSON: expected {expected} at byte {position}"))
    }
}
