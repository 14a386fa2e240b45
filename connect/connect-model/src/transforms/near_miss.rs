//! Finds the field that a name was probably meant for, in data without a schema.

use crate::{Map, Value};

/// Shorter names, such as `id` and `ip`, often differ by one letter on purpose.
const SLIP_LETTERS_MIN: usize = 5;

/// The first key at any depth that is `name` except for case, separators, or one slip. Keys for which `is_exempt` holds are skipped.
pub(super) fn find<'a>(map: &'a Map, name: &str, is_exempt: &impl Fn(&str) -> bool) -> Option<&'a str> {
    map.iter().find_map(|(key, value)| {
        key.as_str()
            .filter(|key| is_near(key, name) && !is_exempt(key))
            .or_else(|| below(value, name, is_exempt))
    })
}

fn below<'a>(value: &'a Value, name: &str, is_exempt: &impl Fn(&str) -> bool) -> Option<&'a str> {
    match value {
        Value::Map(map) => find(map, name, is_exempt),
        Value::Array(items) => items.iter().find_map(|item| below(item, name, is_exempt)),
        _ => None,
    }
}

fn letters(name: &str) -> impl DoubleEndedIterator<Item = char> {
    name.chars().filter(|letter| letter.is_alphanumeric()).map(|letter| letter.to_ascii_lowercase())
}

/// A slip adds, omits or replaces a letter, or swaps two neighbours.
fn is_near(one: &str, other: &str) -> bool {
    let (count, other_count) = (letters(one).count(), letters(other).count());
    let (shorter, longer) = (count.min(other_count), count.max(other_count));
    let start = letters(one).zip(letters(other)).take_while(|(left, right)| left == right).count();
    let ends = letters(one).rev().zip(letters(other).rev()).take(shorter - start);
    match longer - start - ends.take_while(|(left, right)| left == right).count() {
        0 => true,
        _ if longer < SLIP_LETTERS_MIN => false,
        1 => true,
        2 if shorter == longer => {
            letters(one).nth(start) == letters(other).nth(start + 1)
                && letters(one).nth(start + 1) == letters(other).nth(start)
        }
        _ => false,
    }
}
