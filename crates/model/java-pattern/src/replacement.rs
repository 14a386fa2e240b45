//! What replaces a match: a text in which `$1` and `${name}` are groups, and a backslash quotes.

use crate::reader::{Flags, Reader};

/// A replacement whose groups exist.
#[derive(Clone, Debug)]
pub struct Replacement(Vec<Part>);

#[derive(Clone, Debug)]
enum Part {
    Text(String),
    Group(usize),
}

/// What `$4` means if the pattern has fewer groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MissingGroup {
    /// A mistake, as in Java.
    Refused,
    /// Itself, unless the pattern has no group at all, as in Kafka's `ssl.principal.mapping.rules`.
    Text,
}

impl Replacement {
    /// Reads a replacement. `names` has an item for the whole match, and then one for each group of the pattern.
    ///
    /// `None` if no group follows a `$`, or nothing follows a backslash.
    pub fn parse(text: &str, names: &[Option<&str>], missing: MissingGroup) -> Option<Self> {
        let groups = names.len().saturating_sub(1) as u32;
        let mut reader = Reader { rest: text, flags: Flags::default() };
        let mut parts = Vec::new();
        while let Some(letter) = reader.next() {
            let part = match letter {
                '\\' => Part::Text(reader.next()?.into()),
                '$' if reader.takes("{") => {
                    let name = reader.until('}')?;
                    Part::Group(names.iter().position(|known| *known == Some(name))?)
                }
                '$' => match reader.number(10, usize::MAX, groups) {
                    Some(group) => Part::Group(group as usize),
                    None if missing == MissingGroup::Text && groups > 0 => {
                        Part::Text(format!("${}", reader.next().filter(char::is_ascii_digit)?))
                    }
                    None => return None,
                },
                _ => Part::Text(letter.into()),
            };
            match (parts.last_mut(), part) {
                (Some(Part::Text(last)), Part::Text(text)) => last.push_str(&text),
                (_, part) => parts.push(part),
            }
        }
        Some(Self(parts))
    }

    /// The pieces that replace a match. `group` returns the text of a group, or `None` if it took no part in the match.
    pub fn pieces<'a>(&'a self, group: impl Fn(usize) -> Option<&'a str>) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter_map(move |part| match part {
            Part::Text(text) => Some(text.as_str()),
            Part::Group(number) => group(*number),
        })
    }
}
