//! The longer functions of CEL's extension for strings. Positions count code points.
//!
//! The caller has charged one pass over each text.

use crate::budget::{Budget, ITEM_STEPS};
use crate::errors::{Outcome, failed};
use crate::values::{Value, wrong_types};

/// Empty at the end of the text.
pub(crate) fn char_at(text: &str, position: i64) -> Outcome<&str> {
    let rest = &text[byte_offset(text, position)?..];
    Ok(&rest[..rest.ceil_char_boundary(1)])
}

/// The first occurrence that starts at `from` or later, or -1.
pub(crate) fn index_of(text: &str, part: &str, from: Option<i64>) -> Outcome<i64> {
    let start = byte_offset(text, from.unwrap_or(0))?;
    Ok(position(text, text[start..].find(part).map(|at| start + at)))
}

/// The last occurrence that starts at `from` or earlier, or -1.
pub(crate) fn last_index_of(text: &str, part: &str, from: Option<i64>) -> Outcome<i64> {
    let start = from.map_or(Ok(text.len()), |from| byte_offset(text, from))?;
    Ok(position(text, text[..text.floor_char_boundary(start + part.len())].rfind(part)))
}

pub(crate) fn substring(text: &str, start: i64, end: Option<i64>) -> Outcome<&str> {
    let end = end.map_or(Ok(text.len()), |end| byte_offset(text, end))?;
    text.get(byte_offset(text, start)?..end).ok_or_else(|| failed("the substring ends before it starts"))
}

/// A negative `limit` is none.
pub(crate) fn replace(
    text: &str,
    old: &str,
    new: &str,
    limit: Option<i64>,
    budget: &mut Budget,
) -> Outcome<String> {
    let (mut result, mut done) = (String::new(), 0);
    for (at, _) in text.match_indices(old).take(count_max(limit)) {
        budget.spend(ITEM_STEPS)?;
        budget.check(result.len() + new.len() + text.len() - done)?;
        result.extend([&text[done..at], new]);
        done = at + old.len();
    }
    Ok(result + &text[done..])
}

/// At most `limit` parts, the last with the rest of the text. An empty separator splits between code points.
pub(crate) fn split<'a>(
    text: &str,
    separator: &str,
    limit: Option<i64>,
    budget: &mut Budget,
) -> Outcome<Value<'a>> {
    let mut parts = Vec::new();
    if limit != Some(0) && !(text.is_empty() && separator.is_empty()) {
        let cuts = text.match_indices(separator).map(|(at, _)| at);
        let cuts = cuts.filter(|at| !separator.is_empty() || (1..text.len()).contains(at));
        let mut done = 0;
        for end in cuts.take(count_max(limit) - 1).chain([text.len()]) {
            let part = Value::text(&text[done..end], budget)?;
            budget.push(&mut parts, part)?;
            done = end + separator.len();
        }
    }
    Value::list(parts, budget)
}

pub(crate) fn join(parts: &[Value<'_>], separator: &str, budget: &mut Budget) -> Outcome<String> {
    let mut result = String::new();
    for (place, part) in parts.iter().enumerate() {
        let Value::Text(text) = part else { return Err(wrong_types("an item of `join`", &[part])) };
        budget.spend(ITEM_STEPS + separator.len() + text.len())?;
        budget.check(result.len() + separator.len() + text.len())?;
        result.extend([if place == 0 { "" } else { separator }, &**text]);
    }
    Ok(result)
}

fn count_max(limit: Option<i64>) -> usize {
    limit.and_then(|limit| limit.try_into().ok()).unwrap_or(usize::MAX)
}

fn byte_offset(text: &str, position: i64) -> Outcome<usize> {
    let mut offsets = text.char_indices().map(|(at, _)| at).chain([text.len()]);
    let offset = usize::try_from(position).ok().and_then(|position| offsets.nth(position));
    offset.ok_or_else(|| failed("the index is outside the string"))
}

fn position(text: &str, byte_offset: Option<usize>) -> i64 {
    byte_offset.map_or(-1, |at| text[..at].chars().count() as i64)
}
