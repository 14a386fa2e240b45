//! The parameters in a path or a query.

use std::borrow::Cow;
use std::str::FromStr;

use percent_encoding::percent_decode_str;

use crate::refusal::Refusal;

/// Names with their decoded values, in the order of the request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parameters(pub(crate) Vec<(String, String)>);

impl Parameters {
    pub(crate) fn of_query(query: &str) -> Result<Self, Refusal> {
        let decode = |text: &str| decode_segment(&text.replace('+', " "));
        let pairs = query.split('&').filter(|pair| !pair.is_empty()).map(|pair| {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            Ok((decode(name)?, decode(value)?))
        });
        pairs.collect::<Result<_, _>>().map(Self)
    }

    /// All names and values.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// All values of a name.
    pub fn all<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a str> {
        self.iter().filter(move |(key, _)| *key == name).map(|(_, value)| value)
    }

    /// The first value of a name.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.all(name).next()
    }

    /// The first value of a name; empty if there is none.
    pub fn text(&self, name: &str) -> &str {
        self.get(name).unwrap_or_default()
    }

    /// The first value of a name, as a number or another type.
    ///
    /// # Errors
    /// If the type has no such value.
    pub fn parsed<T: FromStr>(&self, name: &str) -> Result<Option<T>, Refusal> {
        self.get(name).map(|value| value.parse().map_err(|_| invalid(name, value))).transpose()
    }

    /// Whether the value is `true`, in any case. A missing or empty value is false.
    ///
    /// # Errors
    /// If the value is neither `true` nor `false`.
    pub fn flag(&self, name: &str) -> Result<bool, Refusal> {
        match self.text(name) {
            "" => Ok(false),
            value => value.to_ascii_lowercase().parse().map_err(|_| invalid(name, value)),
        }
    }
}

fn invalid(name: &str, value: &str) -> Refusal {
    Refusal::Malformed(format!("the parameter {name} cannot be {value:?}"))
}

/// Decodes the percent signs in a segment of a path.
///
/// # Errors
/// If the result is not UTF-8. Replacing such bytes would silently change a key or a name.
pub fn decode_segment(text: &str) -> Result<String, Refusal> {
    let decoded = percent_decode_str(text).decode_utf8().map(Cow::into_owned);
    decoded.map_err(|_| Refusal::Malformed(format!("{text:?} in the URL is not UTF-8")))
}
