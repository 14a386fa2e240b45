//! Prints JSON without spaces, and without a tree on the way.

use std::borrow::Cow;

use json_reader::{Reader, Scalar};

use super::names::are_distinct;
use super::{Comments, Json, JsonError, NUMBER_LENGTH_MAX, Quoted, Schemas};

/// Appends what [`Json::parse`] makes of `text`. An error can leave a part of it there.
pub(crate) fn push_compact(text: &str, json: &mut String) -> Result<(), JsonError> {
    let start = json.len();
    json.reserve(text.len());
    let mut printer = Printer { json, names: Vec::with_capacity(32), needs_tree: false };
    if Reader::whole(text, |reader| printer.value(reader)).is_err() || printer.needs_tree {
        json.truncate(start);
        Json::parse(text, Comments::Refused)?.append_to(json);
    }
    Ok(())
}

struct Printer<'a, 'j> {
    json: &'j mut String,
    /// The names so far of all open objects.
    names: Vec<Cow<'a, str>>,
    /// Only the tree resolves a repeated name, and rejects a long number.
    needs_tree: bool,
}

impl<'a> Printer<'a, '_> {
    fn value(&mut self, reader: &mut Reader<'a, Schemas<false>>) -> Result<(), JsonError> {
        match reader.peek() {
            b'{' => {
                let outer = self.names.len();
                self.json.push('{');
                reader.object(|reader, name, _| {
                    self.json.extend((self.names.len() > outer).then_some(','));
                    self.text(&name, matches!(name, Cow::Borrowed(_)));
                    self.json.push(':');
                    self.names.push(name);
                    self.value(reader)
                })?;
                self.json.push('}');
                self.needs_tree |= !are_distinct(&self.names[outer..], |name| name);
                self.names.truncate(outer);
            }
            b'[' => {
                self.json.push('[');
                let start = self.json.len();
                reader.array(|reader| {
                    self.json.extend((self.json.len() > start).then_some(','));
                    self.value(reader)
                })?;
                self.json.push(']');
            }
            _ => match reader.scalar()? {
                Scalar::Text(text) => self.text(&text, matches!(text, Cow::Borrowed(_))),
                Scalar::Number(word) | Scalar::Word(word) => {
                    self.needs_tree |= word.len() > NUMBER_LENGTH_MAX;
                    self.json.push_str(word);
                }
            },
        }
        Ok(())
    }

    /// A string that had no escapes needs none.
    #[inline]
    fn text(&mut self, text: &str, is_plain: bool) {
        if !is_plain {
            return Quoted(text).append_to(self.json);
        }
        self.json.push('"');
        self.json.push_str(text);
        self.json.push('"');
    }
}
