//! Plain JSON, of which only the members that a pipe reads or changes are parsed. All others keep their exact text.
//!
//! An object becomes a map with three kinds of entries, in this order:
//!
//! 1. copies of the members that expressions only read;
//! 2. a separator, whose key is null;
//! 3. the members that can change, and between them the runs of all other members: the key of such an entry is the position at which
//!    the run starts in the text, and its value the position at which it ends.

use super::parts::ROWS;
use crate::converters::JsonFormat;
use crate::error::Outcome;
use crate::json::{self, Parser};
use crate::{Map, Text, Value};

/// What the steps need of a value.
#[derive(Default)]
pub(super) struct Wanted {
    /// Whether it can change, or a part of it.
    can_change: bool,
    /// Whether it changes as a whole.
    is_target: bool,
    /// Whether all of it is read.
    is_read: bool,
    members: Vec<(Text, Wanted)>,
    /// The [`bit`] of each of their names, so that most other names need no search.
    name_bits: u64,
}

impl Wanted {
    /// The paths are those of a row, so they also count below `before` and `after`.
    pub(super) fn new<'a>(read: &[Vec<&str>], changed: impl Iterator<Item = &'a str> + Clone) -> Self {
        let add = |row: &mut Self| {
            row.can_change = true;
            changed.clone().for_each(|path| row.change(path));
            for path in read {
                path.iter().fold(&mut *row, |wanted, name| wanted.member(name)).is_read = true;
            }
        };
        let mut root = Self::default();
        add(&mut root);
        ROWS.iter().for_each(|row| add(root.member(row)));
        root.change("op");
        // These two identify an embedded schema.
        root.member("schema");
        root.member("payload");
        root
    }

    /// A dot in a path can also be a part of a name.
    fn change(&mut self, path: &str) {
        let whole = self.member(path);
        (whole.can_change, whole.is_target) = (true, true);
        if let Some((first, rest)) = path.split_once('.') {
            let inner = self.member(first);
            inner.can_change = true;
            inner.change(rest);
        }
    }

    fn member(&mut self, name: &str) -> &mut Self {
        let at = self.members.iter().position(|(known, _)| known == name).unwrap_or_else(|| {
            self.name_bits |= bit(name);
            self.members.push((name.into(), Self::default()));
            self.members.len() - 1
        });
        &mut self.members[at].1
    }

    /// Fails unless the bytes are one JSON value.
    pub(super) fn read(&self, bytes: &[u8]) -> Outcome<Value> {
        Parser::whole(json::text_of(bytes)?, |parser| self.value(parser, false))
    }

    /// `is_read` says that an expression reads all of a value around this one.
    fn value(&self, parser: &mut Parser<'_>, is_read: bool) -> Outcome<Value> {
        let is_read = is_read || self.is_read;
        match parser.peek() {
            _ if self.is_target || is_read && !self.can_change => whole(parser),
            b'{' => self.object(parser, is_read),
            b'[' => parser.items(|parser| self.value(parser, is_read)).map(Value::Array),
            _ => whole(parser),
        }
    }

    fn object(&self, parser: &mut Parser<'_>, is_read: bool) -> Outcome<Value> {
        let (mut entries, mut copies) = (Vec::with_capacity(8), 0);
        let (mut seen, mut may_repeat) = (0, is_read);
        entries.push((Value::Null, Value::Null));
        parser.object(|parser, name, start| {
            let candidates = if self.name_bits & bit(&name) == 0 { &[][..] } else { &self.members };
            let at = candidates.iter().position(|(known, _)| known.len() == name.len() && *known == *name);
            let own = at.map_or(0, |at| 1_u64 << (at % 64));
            (may_repeat, seen) = (may_repeat || seen & own != 0, seen | own);
            let copy = match at.map(|at| &self.members[at]) {
                Some((name, wanted)) if wanted.can_change => {
                    entries.push((name.clone().into(), wanted.value(parser, is_read)?));
                    return Ok(());
                }
                Some((_, wanted)) => Some(wanted.value(parser, is_read)?),
                None if is_read => Some(whole(parser)?),
                None => parser.skip().map(|()| None)?,
            };
            if let Some(copy) = copy {
                entries.push(((&*name).into(), copy));
                // Only the separator and the later entries move, which are few.
                (copies + 1..entries.len()).rev().for_each(|at| entries.swap(at - 1, at));
                copies += 1;
            }
            let end = Value::Int64(parser.position() as i64);
            match entries.last_mut() {
                Some((Value::Int64(_), earlier)) => *earlier = end,
                _ => entries.push((Value::Int64(start as i64), end)),
            }
            Ok(())
        })?;
        Ok(if may_repeat { Map::from_iter(entries) } else { Map::of_distinct(entries) }.into())
    }
}

/// Equal names have the same bit.
fn bit(name: &str) -> u64 {
    let ends = [name.bytes().next(), name.bytes().next_back()].map(|byte| usize::from(byte.unwrap_or(0)));
    1 << ((name.len() * 7 + ends[0] * 3 + ends[1]) % 64)
}

fn whole(parser: &mut Parser<'_>) -> Outcome<Value> {
    if parser.peek() == b'"' {
        return Ok((&*parser.text()?).into());
    }
    JsonFormat::default().read(None, parser.value()?.as_bytes())
}

/// Appends a value that [`Wanted::read`] has made of `original`, and that may have changed since.
pub(super) fn write(value: &Value, original: &[u8], out: &mut Vec<u8>) -> Outcome<()> {
    match value {
        Value::Map(map) => {
            let start = map.iter().position(|(key, _)| key.is_null()).map_or(0, |at| at + 1);
            out.push(b'{');
            for entry in &map[start..] {
                match entry {
                    (Value::Int64(start), Value::Int64(end)) => {
                        out.extend_from_slice(&original[*start as usize..*end as usize]);
                    }
                    (name, value) => {
                        JsonFormat::default().write(None, name, out)?;
                        out.push(b':');
                        write(value, original, out)?;
                    }
                }
                out.push(b',');
            }
            json::close(b'}', out);
        }
        Value::Array(items) => {
            out.push(b'[');
            for item in items {
                write(item, original, out)?;
                out.push(b',');
            }
            json::close(b']', out);
        }
        scalar => JsonFormat::default().write(None, scalar, out)?,
    }
    Ok(())
}
