//! The parameters of a URL or a form.

use std::fmt::{self, Display};
use std::str::FromStr;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use terminal::failure::Failure;

/// The limit on the number of parameters; further parameters are ignored.
const PAIRS_MAX: usize = 64;

const OF_SEGMENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b':');

/// The name-value pairs of a URL's query or of a form. An empty value counts as absent, because forms also send their empty fields.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Query(Vec<(String, String)>);

impl Query {
    pub(crate) fn parse(encoded: &[u8]) -> Self {
        let pairs = form_urlencoded::parse(encoded).take(PAIRS_MAX);
        pairs.fold(Self::default(), |query, (name, value)| query.with(&name, value))
    }

    pub(crate) fn of(name: &str, value: impl Display) -> Self {
        Self::default().with(name, value)
    }

    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.pairs().find(|(key, _)| *key == name).map(|(_, value)| value)
    }

    /// The value of a parameter, or an empty text if the parameter is absent.
    pub(crate) fn text(&self, name: &str) -> &str {
        self.get(name).unwrap_or_default()
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    pub(crate) fn number<T: FromStr>(&self, name: &str) -> Result<Option<T>, Failure> {
        self.get(name).map(|text| number(name, text)).transpose()
    }

    /// The value of a parameter as a time, in milliseconds since 1970.
    pub(crate) fn time(&self, name: &str) -> Result<Option<i64>, Failure> {
        let parsed = self.get(name).map(record_formats::datetime::parse_ms).transpose();
        parsed.map_err(|reason| Failure::unparsed(reason).about(name))
    }

    /// Sets the parameter `name` to `value`. An empty value removes the parameter.
    pub(crate) fn with(mut self, name: &str, value: impl Display) -> Self {
        self.0.retain(|(key, _)| key != name);
        self.0.extend(Some((name.to_owned(), value.to_string())).filter(|(_, value)| !value.is_empty()));
        self
    }

    pub(crate) fn without(self, name: &str) -> Self {
        self.with(name, "")
    }

    pub(crate) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// The parameters as the body of a form.
    pub(crate) fn encoded(&self) -> String {
        form_urlencoded::Serializer::new(String::new()).extend_pairs(self.pairs()).finish()
    }
}

/// Displays the parameters as the query string of a URL, with the question mark.
impl Display for Query {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() { Ok(()) } else { write!(f, "?{}", self.encoded()) }
    }
}

pub(crate) fn number<T: FromStr>(name: &str, text: &str) -> Result<T, Failure> {
    text.trim().parse().map_err(|_| Failure::unparsed(format!("{name}: expected a number, not {text:?}")))
}

/// Encodes a name as a segment of a path.
pub(crate) fn segment(name: &str) -> impl Display {
    utf8_percent_encode(name, OF_SEGMENT)
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn any_text_survives_an_address(text in "(?s).+") {
            let query = Query::of("name", &text).with("empty", "");
            assert!(query.encoded().bytes().all(|byte| byte.is_ascii_graphic() && !b"\"'<>#".contains(&byte)));
            assert_eq!(Query::parse(query.encoded().as_bytes()).pairs().collect::<Vec<_>>(), [("name", &*text)]);
        }
    }
}
