//! Reads the operators in the list of a field, such as `{"prefix": "a"}`.

use core::net::IpAddr;
use std::ops::Bound;

use types::spelling::{nearest, or_nearest};

use super::Number;
use super::test::{Case, Test, address};
use super::wildcard::Wildcard;
use crate::json::{Read, Reader, Scalar};

const IGNORE_CASE: &str = "equals-ignore-case";
pub(super) const NAMES: [&str; 9] =
    ["anything-but", "cidr", IGNORE_CASE, "exactly", "exists", "numeric", "prefix", "suffix", "wildcard"];

/// `None` stands for `{"exists": false}`, which tests no value.
pub(super) fn parse(reader: &mut Reader<'_>) -> Read<Option<Test>> {
    single(reader, &NAMES, &mut |reader, name| {
        Ok(Some(match name {
            "anything-but" => Test::NoneOf(excluded(reader)?),
            "cidr" => network(reader)?,
            "exactly" => Test::Equals(reader.text()?.into(), Case::Exact),
            "exists" => match (reader.start(), reader.value()?) {
                (_, "true") => Test::NoneOf(Vec::new()),
                (_, "false") => return Ok(None),
                (at, _) => return Err(reader.error_at(at, "exists needs true or false")),
            },
            "numeric" => range(reader)?,
            "prefix" | "suffix" if reader.peek() == b'{' => {
                single(reader, &[IGNORE_CASE], &mut |reader, _| of_text(reader, name, Case::Ignored))?
            }
            _ => of_text(reader, name, Case::Exact)?,
        }))
    })
}

/// Reads an object that has exactly one of the `names`.
fn single<T>(
    reader: &mut Reader<'_>,
    names: &[&str],
    operand: &mut dyn FnMut(&mut Reader<'_>, &str) -> Read<T>,
) -> Read<T> {
    let (start, mut found, expected) = (reader.start(), None, || format!("expected {}", names.join(", ")));
    reader.object(|reader, name, at| {
        if found.is_some() {
            return Err(reader.error_at(at, "each operator needs an object of its own"));
        }
        if !names.contains(&&*name) {
            let hint = nearest(&name, names.iter().copied());
            let hint = hint.map_or_else(|| format!("; {}", expected()), |_| or_nearest(hint));
            return Err(reader.error_at(at, format!("there is no operator {name:.64} here{hint}")));
        }
        found = Some(operand(reader, &name)?);
        Ok(())
    })?;
    found.ok_or_else(|| reader.error_at(start, expected()))
}

fn of_text(reader: &mut Reader<'_>, operator: &str, case: Case) -> Read<Test> {
    let (at, text) = (reader.start(), reader.text()?);
    Ok(match operator {
        "prefix" => Test::Prefix(text.into(), case),
        "suffix" => Test::Suffix(text.into(), case),
        "wildcard" => Test::Wildcard(Wildcard::parse(&text).map_err(|reason| reader.error_at(at, reason))?),
        _ => Test::Equals(text.into(), Case::Ignored),
    })
}

/// The operand of `anything-but`.
fn excluded(reader: &mut Reader<'_>) -> Read<Vec<Test>> {
    if reader.peek() == b'{' {
        return single(reader, &[IGNORE_CASE, "prefix", "suffix", "wildcard"], &mut |reader, name| {
            one_or_more(reader, &mut |reader| match (reader.start(), of_text(reader, name, Case::Exact)?) {
                (at, Test::Prefix(text, _) | Test::Suffix(text, _)) if text.is_empty() => {
                    Err(reader.error_at(at, format!("an empty {name} would exclude every string")))
                }
                (_, test) => Ok(test),
            })
        });
    }
    let mut first_is_text = None;
    one_or_more(reader, &mut |reader| {
        let (at, is_text) = (reader.start(), reader.peek() == b'"');
        match (reader.scalar()?, *first_is_text.get_or_insert(is_text)) {
            (Scalar::Text(text), true) => Ok(Test::Equals(text.into(), Case::Exact)),
            (Scalar::Number(text), false) => Ok(Test::Number(Number::new(text))),
            _ => Err(reader.error_at(at, "anything-but needs either strings or numbers")),
        }
    })
}

fn one_or_more(
    reader: &mut Reader<'_>,
    one: &mut dyn FnMut(&mut Reader<'_>) -> Read<Test>,
) -> Read<Vec<Test>> {
    let (start, mut tests) = (reader.start(), Vec::new());
    let mut push = |reader: &mut Reader<'_>| one(reader).map(|test| tests.push(test));
    if reader.peek() == b'[' { reader.array(push) } else { push(reader) }?;
    if tests.is_empty() { Err(reader.error_at(start, "a list needs at least one value")) } else { Ok(tests) }
}

/// The operand of `numeric`.
fn range(reader: &mut Reader<'_>) -> Read<Test> {
    const FORMS: &str = r#"numeric needs one comparison, such as ["=", 5], or a lower and an upper one, such as [">", 0, "<=", 5]"#;
    let (start, mut items) = (reader.start(), Vec::new());
    reader.array(|reader| reader.scalar().map(|item| items.push(item)))?;
    let comparison = |pair: &[Scalar<'_>]| match pair {
        [Scalar::Text(sign), Scalar::Number(text)] => Some((sign.to_string(), Number::new(text))),
        _ => None,
    };
    let comparisons: Vec<_> = items.chunks(2).map(comparison).collect::<Option<_>>().unwrap_or_default();
    let bound = |sign: &str, number: &Number| match sign.ends_with('=') {
        true => Bound::Included(number.double),
        false => Bound::Excluded(number.double),
    };
    match Vec::from_iter(comparisons.iter().map(|(sign, number)| (sign.as_str(), number)))[..] {
        [("=", number)] => Ok(Test::Number(number.clone())),
        [(sign @ (">" | ">="), low)] => Ok(Test::Range(bound(sign, low), Bound::Unbounded)),
        [(sign @ ("<" | "<="), high)] => Ok(Test::Range(Bound::Unbounded, bound(sign, high))),
        [(">" | ">=", low), ("<" | "<=", high)] if low.double >= high.double => {
            Err(reader.error_at(start, "the lower limit must be less than the upper one"))
        }
        [(lower @ (">" | ">="), low), (upper @ ("<" | "<="), high)] => {
            Ok(Test::Range(bound(lower, low), bound(upper, high)))
        }
        _ => Err(reader.error_at(start, FORMS)),
    }
}

/// The operand of `cidr`.
fn network(reader: &mut Reader<'_>) -> Read<Test> {
    let (at, text) = (reader.start(), reader.text()?);
    let parts = text.split_once('/').and_then(|(first, bits)| Some((address(first)?, bits.parse().ok()?)));
    match parts {
        Some((first @ IpAddr::V4(_), bits @ ..=32) | (first @ IpAddr::V6(_), bits @ ..=128)) => {
            Ok(Test::Network(first, bits))
        }
        _ => Err(reader.error_at(at, "cidr needs an address and a number of bits, such as 10.0.0.0/24")),
    }
}
