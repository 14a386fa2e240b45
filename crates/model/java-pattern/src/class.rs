//! Translates what matches one character: a literal, an escape, or a class in brackets.

use crate::named_classes::{self, NOTHING};
use crate::reader::{Flags, Reader};

enum Member {
    CodePoint(u32),
    Class(String),
}

/// Translates what starts with `first`, which has been read. `None` if it is not Java's syntax.
pub(crate) fn one_character(first: char, reader: &mut Reader<'_>) -> Option<String> {
    let flags = reader.flags;
    let text = match first {
        '[' => brackets(reader)?,
        _ => match member(first, reader)? {
            Member::Class(class) => return Some(class),
            Member::CodePoint(point) if flags.case_insensitive => format!("[{}]", range(point, point, flags)),
            Member::CodePoint(point) => range(point, point, flags),
        },
    };
    Some(if flags.case_insensitive && flags.unicode_case { format!("(?i:{text})") } else { text })
}

fn brackets(reader: &mut Reader<'_>) -> Option<String> {
    let mut result = String::new();
    let mut depth = 0_usize;
    let mut is_at_start = true;
    let mut letter = '[';
    loop {
        match letter {
            '[' if depth > 0 && starts_with_posix_name(reader.rest) => return None,
            '[' => {
                depth += 1;
                result += if reader.rest.starts_with('^') && reader.takes("^") { "[^" } else { "[" };
            }
            ']' if !is_at_start => {
                depth -= 1;
                result.push(']');
                if depth == 0 {
                    return Some(result);
                }
            }
            '&' if reader.takes("&") => {
                // Java ignores an empty side of an intersection.
                if !is_at_start && !reader.rest.starts_with(']') {
                    result += "&&";
                }
            }
            _ => result += &member_or_range(letter, reader)?,
        }
        is_at_start = letter == '[';
        letter = reader.next()?;
    }
}

/// Java takes `[[:alpha:]]` for a colon and four letters, which no author means.
fn starts_with_posix_name(text: &str) -> bool {
    let is_of_name = |letter: char| letter.is_ascii_lowercase() || letter == '^';
    text.strip_prefix(':').is_some_and(|name| name.trim_start_matches(is_of_name).starts_with(":]"))
}

fn member_or_range(letter: char, reader: &mut Reader<'_>) -> Option<String> {
    // At either end of a range, `\v` is the vertical tab.
    let first = match letter {
        '\\' if reader.rest.starts_with("v-") && reader.takes("v") => 0x0B,
        _ => match member(letter, reader)? {
            Member::CodePoint(first) => first,
            Member::Class(class) => return Some(class),
        },
    };
    let mut ahead = *reader;
    if !ahead.takes("-") || ahead.rest.starts_with(['[', ']']) {
        return Some(range(first, first, reader.flags));
    }
    *reader = ahead;
    match if reader.takes(r"\v") { Member::CodePoint(0x0B) } else { member(reader.next()?, reader)? } {
        Member::CodePoint(last) if first <= last => Some(range(first, last, reader.flags)),
        _ => None,
    }
}

fn member(first: char, reader: &mut Reader<'_>) -> Option<Member> {
    if first != '\\' {
        return Some(Member::CodePoint(first.into()));
    }
    let letter = reader.next_verbatim()?;
    if matches!(letter, 'p' | 'P') {
        let name = if reader.takes("{") { reader.until('}')? } else { &reader.next()?.to_string() };
        return Some(Member::Class(named_classes::property(letter, name, reader.flags)));
    }
    match named_classes::predefined(letter, reader.flags) {
        Some(class) => Some(Member::Class(class)),
        None => reader.code_point(letter).map(Member::CodePoint),
    }
}

/// The members from `first` to `last`. The engines' `(?i)` would let `k` match the Kelvin sign, so the other case is written out.
fn range(first: u32, last: u32, flags: Flags) -> String {
    const CASE_BIT: u32 = 0x20;
    let mut members = exact_range(first, last);
    for (a, z) in [('a', 'z'), ('A', 'Z')] {
        let from = first.max(a.into());
        let to = last.min(z.into());
        if flags.case_insensitive && from <= to {
            members += &exact_range(from ^ CASE_BIT, to ^ CASE_BIT);
        }
    }
    members
}

/// Surrogates are left out: no text has them, and the engines refuse them.
fn exact_range(first: u32, last: u32) -> String {
    let escaped = |letter: char| regex::escape(letter.encode_utf8(&mut [0; 4]));
    let first = char::from_u32(first).unwrap_or('\u{E000}');
    let last = char::from_u32(last).unwrap_or('\u{D7FF}');
    match first.cmp(&last) {
        std::cmp::Ordering::Less => format!("{}-{}", escaped(first), escaped(last)),
        std::cmp::Ordering::Equal => escaped(first),
        std::cmp::Ordering::Greater => NOTHING.to_owned(),
    }
}
