//! The types and limits of the members of a request. After the check, an operation can rely on them.

use serde_json::Value;

/// The end of the year 9999.
const SECONDS_MAX: f64 = 253_402_300_799.0;
const MAP_ENTRIES_MAX: usize = 100;

/// A name that ends with `!` is required.
pub(crate) type Member = (&'static str, Shape);

/// Two numbers are the least and the most.
#[derive(Clone, Copy)]
pub(crate) enum Shape {
    Text(usize, usize),
    /// Letters, digits, dots, hyphens and underscores.
    Name(usize),
    /// One of these words.
    Choice(&'static str),
    Integer(i64, i64),
    Time,
    Flag,
    List(&'static Shape, usize, usize),
    Map(&'static Shape),
    Object(&'static [Member]),
}

/// Only the size of the request limits it.
pub(crate) const ANY_TEXT: Shape = Shape::Text(0, u32::MAX as usize);
pub(crate) const ARN: Shape = Shape::Text(1, 1600);
pub(crate) const URL: Shape = Shape::Text(1, 2048);
pub(crate) const PATTERN: Shape = Shape::Text(0, 4096);
pub(crate) const NAME: Member = ("Name!", Shape::Name(64));
pub(crate) const BUS: Member = ("EventBusName", ARN);
pub(crate) const DESCRIPTION: Member = ("Description", Shape::Text(0, 512));
pub(crate) const FORCE: Member = ("Force", Shape::Flag);
pub(crate) const PREFIX: Member = ("NamePrefix", Shape::Text(1, 256));
pub(crate) const TOKEN: Member = ("NextToken", Shape::Text(1, 2048));
pub(crate) const LIMIT: Member = ("Limit", Shape::Integer(1, 100));

impl Shape {
    /// Removes members that say nothing. An error has the `place`, but never the value, which can be a secret.
    pub fn check(self, value: &mut Value, place: &str) -> Result<(), String> {
        let is_valid = match (self, value) {
            (Self::Text(min, max), Value::String(text)) => (min..=max).contains(&text.chars().count()),
            (Self::Name(max), Value::String(text)) => {
                (1..=max).contains(&text.len())
                    && text.bytes().all(|sign| sign.is_ascii_alphanumeric() || b"._-".contains(&sign))
            }
            (Self::Choice(words), Value::String(text)) => words.split(' ').any(|word| word == text),
            (Self::Integer(min, max), value) => value.as_i64().is_some_and(|it| (min..=max).contains(&it)),
            (Self::Time, value) => value.as_f64().is_some_and(|it| (0.0..=SECONDS_MAX).contains(&it)),
            (Self::Flag, value) => value.is_boolean(),
            (Self::List(shape, min, max), Value::Array(items)) if (min..=max).contains(&items.len()) => {
                let mut items = items.iter_mut().enumerate();
                return items.try_for_each(|(at, item)| shape.check(item, &format!("{place}[{at}]")));
            }
            (Self::Map(shape), Value::Object(all)) if all.len() <= MAP_ENTRIES_MAX => {
                return all
                    .iter_mut()
                    .try_for_each(|(name, it)| shape.check(it, &format!("{place}.{name:.64}")));
            }
            (Self::Object(members), Value::Object(given)) => {
                let shape = |name: &str| members.iter().find(|it| it.0.trim_end_matches('!') == name);
                given.retain(|name, value| !value.is_null() && (shape(name).is_some() || !is_empty(value)));
                for (name, value) in given.iter_mut() {
                    let place = format!("{place}.{name:.64}");
                    shape(name).ok_or_else(|| format!("{place} is not supported"))?.1.check(value, &place)?;
                }
                let mut required = members.iter().filter_map(|(name, _)| name.strip_suffix('!'));
                let missing = required.find(|name| !given.contains_key(*name));
                return missing.map_or(Ok(()), |name| Err(format!("{place}.{name} is required")));
            }
            _ => false,
        };
        if is_valid { Ok(()) } else { Err(format!("{place} must be {}", self.meaning())) }
    }

    fn meaning(self) -> String {
        match self {
            Self::Text(min, max) => format!("a string of {min} to {max} characters"),
            Self::Name(max) => format!("1 to {max} letters, digits, dots, hyphens and underscores"),
            Self::Choice(words) => words.replace(' ', " or "),
            Self::Integer(min, max) => format!("an integer from {min} to {max}"),
            Self::Time => "the seconds of a time from 1970 to 9999".into(),
            Self::Flag => "true or false".into(),
            Self::List(_, min, max) => format!("a list of {min} to {max} items"),
            Self::Map(_) => format!("an object of at most {MAP_ENTRIES_MAX} members"),
            Self::Object(_) => "an object".into(),
        }
    }
}

/// Tools send such values for features that their user has not asked for.
fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => true,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(members) => members.values().all(is_empty),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const SHAPE: Shape = Shape::Object(&[NAME, ("Pages", Shape::List(&Shape::Object(&[LIMIT]), 0, 2))]);

    #[test]
    fn an_error_names_its_place() {
        for (mut value, error) in [
            (json!([]), "A must be an object"),
            (json!({ "Name": null }), "A.Name is required"),
            (json!({ "Pages": [{}, { "Limit": 0 }] }), "A.Pages[1].Limit must be an integer from 1 to 100"),
            (json!({ "Pages": [{ "Key": { "Arn": "a" } }] }), "A.Pages[0].Key is not supported"),
        ] {
            assert_eq!(SHAPE.check(&mut value, "A"), Err(error.into()));
        }
    }

    #[test]
    fn an_unsupported_member_that_asks_for_nothing_is_removed() {
        let mut value = json!({ "Name": "a", "Key": { "Arn": "" }, "Pages": null });
        assert_eq!((SHAPE.check(&mut value, "A"), value), (Ok(()), json!({ "Name": "a" })));
    }
}
