//! The part of JSONPath that EventBridge has: `$`, `.name`, `[0]` and `*`. For names with dots, there is also `['name']`.

use std::borrow::Cow;

use crate::json::{Read, Reader, SyntaxError};

const CHARACTERS_MAX: usize = 256;

#[derive(Debug)]
pub(super) struct Path(Vec<Step>);

#[derive(Debug, PartialEq, Eq)]
enum Step {
    Member(String),
    Element(usize),
    /// All members or elements.
    All,
}

impl Path {
    pub fn parse(text: &str) -> Read<Self> {
        if text.chars().count() > CHARACTERS_MAX {
            return Err(SyntaxError::at(text, 0, "a path has at most 256 characters"));
        }
        let mut rest = text
            .strip_prefix('$')
            .ok_or_else(|| SyntaxError::at(text, 0, "a path begins with $, as $.data does"))?;
        let mut steps = Vec::new();
        while !rest.is_empty() {
            let invalid = || {
                SyntaxError::at(
                    text,
                    text.len() - rest.len(),
                    "expected .NAME, ['NAME'], [NUMBER], .* or [*]",
                )
            };
            let (step, after) = Step::parse(rest).ok_or_else(invalid)?;
            steps.push(step);
            rest = after;
        }
        Ok(Self(steps))
    }

    /// The JSON at this path. With `*`, it is the array of all that is found. Of two members with one name, the last counts.
    pub fn select<'a>(&self, event: &'a str) -> Read<Option<Cow<'a, str>>> {
        let (mut reader, mut found) = (Reader::new(event), Vec::new());
        collect(&self.0, &mut reader, &mut found)?;
        reader.end()?;
        Ok(match self.0.contains(&Step::All) {
            true => Some(format!("[{}]", found.join(",")).into()),
            false => found.pop().map(Cow::Borrowed),
        })
    }
}

impl Step {
    /// The first step, and the text after it.
    fn parse(text: &str) -> Option<(Self, &str)> {
        if let Some(rest) = text.strip_prefix(".*").or(text.strip_prefix("[*]")) {
            return Some((Self::All, rest));
        }
        if let Some(rest) = text.strip_prefix("['") {
            return rest.split_once("']").map(|(name, rest)| (Self::Member(name.into()), rest));
        }
        if let Some(rest) = text.strip_prefix('[') {
            return rest
                .split_once(']')
                .and_then(|(index, rest)| Some((Self::Element(index.parse().ok()?), rest)));
        }
        let rest = text.strip_prefix('.')?;
        let is_part = |sign: char| sign.is_alphanumeric() || "_-/:@".contains(sign);
        let (name, rest) = rest.split_at(rest.find(|sign| !is_part(sign)).unwrap_or(rest.len()));
        (!name.is_empty()).then(|| (Self::Member(name.into()), rest))
    }
}

fn collect<'a>(steps: &[Step], reader: &mut Reader<'a>, found: &mut Vec<&'a str>) -> Read {
    let Some((step, later)) = steps.split_first() else {
        return reader.value().map(|value| found.push(value));
    };
    let mut visit = |reader: &mut Reader<'a>, is_selected: bool| match is_selected || *step == Step::All {
        true => collect(later, reader, found),
        false => reader.skip(),
    };
    let mut indexes = 0..;
    match reader.peek() {
        b'{' => {
            reader.object(|reader, name, _| visit(reader, matches!(step, Step::Member(it) if *it == name)))
        }
        b'[' => {
            reader.array(|reader| visit(reader, indexes.next().map(Step::Element).as_ref() == Some(step)))
        }
        _ => reader.skip(),
    }
}
