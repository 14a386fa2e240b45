//! The second part of a mapping rule: text with `$1` and `${name}` for groups of the pattern.

use regex::Captures;

use super::java_regex::JavaRegex;

/// A replacement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Replacement(Vec<Part>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    Group(usize),
}

impl Replacement {
    /// Reads it as Java does; `None` if Java refuses it when the rule is applied.
    pub(super) fn parse(text: &str, pattern: &JavaRegex) -> Option<Self> {
        Self::read(text, pattern, false)
    }

    /// The same, but a group that the pattern lacks is never taken as text.
    pub(super) fn parse_strictly(text: &str, pattern: &JavaRegex) -> Option<Self> {
        Self::read(text, pattern, true)
    }

    fn read(text: &str, pattern: &JavaRegex, is_strict: bool) -> Option<Self> {
        let mut parts = vec![Part::Text(String::new())];
        let mut push = |part: Part| match (parts.last_mut(), part) {
            (Some(Part::Text(last)), Part::Text(text)) => last.push_str(&text),
            (_, part) => parts.push(part),
        };
        let mut rest = text;
        while let Some(at) = rest.find(['\\', '$']) {
            push(Part::Text(rest[..at].to_owned()));
            let special = &rest[at + 1..];
            if rest.as_bytes()[at] == b'\\' {
                let letter = special.chars().next()?;
                push(Part::Text(letter.to_string()));
                rest = &special[letter.len_utf8()..];
            } else if let Some(named) = special.strip_prefix('{') {
                let (name, after) = named.split_once('}')?;
                push(Part::Group(pattern.group(name)?));
                rest = after;
            } else {
                let (part, after) = numbered(special, pattern.groups())?;
                if is_strict && matches!(part, Part::Text(_)) {
                    return None;
                }
                push(part);
                rest = after;
            }
        }
        push(Part::Text(rest.to_owned()));
        Some(Self(parts))
    }

    /// Adds the replacement of a match.
    pub(super) fn expand(&self, captures: &Captures<'_>, result: &mut String) {
        for part in &self.0 {
            match part {
                Part::Text(text) => result.push_str(text),
                Part::Group(group) => result.push_str(captures.get(*group).map_or("", |it| it.as_str())),
            }
        }
    }
}

/// The longest number after `$` that is a group. Kafka takes `$4` as text if there are fewer groups, but not if there are none.
fn numbered(text: &str, groups: usize) -> Option<(Part, &str)> {
    let digit = |letter: char| letter.to_digit(10).map(|digit| digit as usize);
    let mut letters = text.chars();
    let mut group = digit(letters.next()?)?;
    if group > groups {
        return (groups > 0).then(|| (Part::Text(format!("${group}")), letters.as_str()));
    }
    loop {
        let rest = letters.as_str();
        let longer = letters.next().and_then(digit).map(|digit| group * 10 + digit);
        match longer.filter(|group| *group <= groups) {
            Some(longer) => group = longer,
            None => return Some((Part::Group(group), rest)),
        }
    }
}
