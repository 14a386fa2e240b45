//! A JSON object as a source. Most records are flat, and their names, strings and integers need no copy.

use std::borrow::Cow;
use std::collections::BTreeSet;

use json_reader::{Reader, Scalar};

use super::datum::Datum;
use super::error::Checked;
use super::writer::{Named, Source, Writer};
use crate::json::{Json, JsonError, Schemas, UNINDEXED_MEMBERS, of_scalar, value};

pub(crate) struct Members<'a> {
    members: Vec<Member<'a>>,
    json_bytes: usize,
}

struct Member<'a> {
    name: Cow<'a, str>,
    content: Content<'a>,
}

enum Content<'a> {
    Null,
    Text(Cow<'a, str>),
    Integer(i64),
    Other(Json),
}

impl<'a> Members<'a> {
    /// `None` unless the text is a valid object whose names differ.
    pub fn parse(text: &'a str) -> Option<Self> {
        let mut members = Vec::new();
        let read = Reader::whole(text, |reader| {
            reader.object(|reader, name, _| {
                content(reader).map(|content| members.push(Member { name, content }))
            })
        });
        let is_new =
            |(at, member): (usize, &Member<'_>)| members[..at].iter().all(|it| it.name != member.name);
        let is_distinct = || match members.len() {
            ..=UNINDEXED_MEMBERS => members.iter().enumerate().all(is_new),
            count => BTreeSet::from_iter(members.iter().map(|it| &*it.name)).len() == count,
        };
        (read.is_ok() && is_distinct()).then_some(Self { members, json_bytes: text.len() })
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
