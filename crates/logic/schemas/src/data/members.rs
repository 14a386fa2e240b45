//! A JSON object as a source. Most records are flat, and their names, strings and integers need no copy.

use std::borrow::Cow;

use json_reader::{Reader, Scalar};

use super::datum::Datum;
use super::error::Checked;
use super::writer::{Named, Source, Writer};
use crate::json::{Json, JsonError, Schemas, are_distinct, of_scalar, value};

pub(crate) struct Members<'a> {
    members: Vec<Member<'a>>,
    json_bytes: usize,
}

struct Member<'a> {
    name: Cow<'a, str>,
    content: Content<'a>,
}

pub(crate) enum Content<'a> {
    Null,
    Text(Cow<'a, str>),
    Integer(i64),
    Other(Json),
}

impl<'a> Members<'a> {
    /// `None` unless the text is a valid object whose names differ.
    pub fn parse(text: &'a str) -> Option<Self> {
        let mut members = Vec::with_capacity((text.len() / 8).min(32));
        let read = Reader::whole(text, |reader| {
            reader.object(|reader, name, _| {
                content(reader).map(|content| members.push(Member { name, content }))
            })
        });
        let is_valid = read.is_ok() && are_distinct(&members, |member| &member.name);
        is_valid.then_some(Self { members, json_bytes: text.len() })
    }

    /// Each name with its value.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Content<'_>)> {
        self.members.iter().map(|member| (&*member.name, &member.content))
    }
}

fn content<'a>(reader: &mut Reader<'a, Schemas<false>>) -> Result<Content<'a>, JsonError> {
    if let b'{' | b'[' = reader.peek() {
        return value(reader).map(Content::Other);
    }
    Ok(match reader.scalar()? {
        Scalar::Text(text) => Content::Text(text),
        Scalar::Number(digits)
            if digits != "-0"
                && let Ok(number) = digits.parse() =>
        {
            Content::Integer(number)
        }
        Scalar::Word("null") => Content::Null,
        other => Content::Other(of_scalar(reader, other)?),
    })
}

impl Source for Members<'_> {
    fn write<W: Writer>(&self, writer: &mut W, place: W::Place) -> Checked {
        writer.object(place, &self.members, |writer, place, member| match &member.content {
            Content::Null => writer.scalar(place, Datum::Null),
            Content::Text(text) => writer.scalar(place, Datum::Text(text)),
            Content::Integer(number) => writer.scalar(place, Datum::Integer(*number)),
            Content::Other(json) => writer.json(place, json),
        })
    }

    fn json_bytes(&self) -> usize {
        self.json_bytes
    }
}

impl Named for Member<'_> {
    fn name(&self) -> &str {
        &self.name
    }

    fn is_null(&self) -> bool {
        matches!(self.content, Content::Null)
    }
}
