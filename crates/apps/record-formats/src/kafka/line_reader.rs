//! The parts of a record in a line: headers, key and value.

use config::Properties;
use java_pattern::LinearPattern;

use crate::kafka::java;

/// How lines are read.
pub struct LineReader {
    /// What follows the headers; `None` if lines have none.
    after_headers: Option<String>,
    /// What follows the key; `None` if lines have none.
    after_key: Option<String>,
    between_headers: LinearPattern,
    after_header_key: String,
    /// The text that stands for a part that is absent.
    null_marker: Option<String>,
    /// Whether a part is absent if its separator is missing; otherwise this is an error.
    ignores_errors: bool,
}

/// The parts of a line.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Parts<'a> {
    pub(super) headers: Vec<(&'a str, Option<&'a str>)>,
    pub(super) key: Option<&'a str>,
    pub(super) value: Option<&'a str>,
}

impl LineReader {
    /// Reads the properties of `--reader-property`. An error is Kafka's message.
    pub fn new(properties: &Properties) -> Result<Self, String> {
        let named = |name: &'static str, default| (name, properties.get(name).or(default));
        let (key, delimiter) = (named("key.separator", Some("\t")), named("headers.delimiter", Some("\t")));
        let (between, header_key) =
            (named("headers.separator", Some(",")), named("headers.key.separator", Some(":")));
        let null = named("null.marker", None);
        let pairs = [(delimiter, between), (delimiter, header_key), (between, header_key)];
        let mut pairs =
            pairs.into_iter().chain([key, between, delimiter, header_key].map(|other| (null, other)));
        if let Some(((one, _), (other, _))) = pairs.find(|(one, other)| one.1 == other.1) {
            return Err(format!("{one} and {other} may not be equal"));
        }
        let text = |(_, value): (&str, Option<&str>)| value.unwrap_or_default().to_owned();
        Ok(Self {
            after_headers: java::is_true(properties.get("parse.headers")).then(|| text(delimiter)),
            after_key: java::is_true(properties.get("parse.key")).then(|| text(key)),
            between_headers: LinearPattern::new(&text(between))
                .map_err(|reason| format!("headers.separator is an invalid regex: {reason}"))?,
            after_header_key: text(header_key),
            null_marker: null.1.map(str::to_owned),
            ignores_errors: java::is_true(properties.get("ignore.error")),
        })
    }

    /// The parts of the line with this number, from 1.
    pub(super) fn parse<'a>(&self, line: &'a str, number: u64) -> Result<Parts<'a>, String> {
        let cut = |text: &'a str, separator: &Option<String>, name: &str| match separator
            .as_ref()
            .map(|it| text.split_once(it.as_str()))
        {
            Some(Some((part, rest))) => Ok((self.unless_null(part), rest)),
            Some(None) if !self.ignores_errors => {
                Err(format!("No {name} found on line number {number}: '{line}'"))
            }
            _ => Ok((None, text)),
        };
        let (headers, rest) = cut(line, &self.after_headers, "headers delimiter")?;
        let (key, value) = cut(rest, &self.after_key, "key separator")?;
        let pairs =
            headers.map(|text| java::without_empty_end(self.between_headers.split(text))).unwrap_or_default();
        let headers = pairs.into_iter().map(|pair| match pair.split_once(self.after_header_key.as_str()) {
            Some((key, _)) if self.unless_null(key).is_none() => Err(format!(
                "Header keys should not be equal to the null marker '{key}' as they can't be null"
            )),
            Some((key, value)) => Ok((key, self.unless_null(value))),
            None if self.ignores_errors => Ok((pair, None)),
            None => Err(format!("No header key separator found in pair '{pair}' on line number {number}")),
        });
        Ok(Parts { headers: headers.collect::<Result<_, String>>()?, key, value: self.unless_null(value) })
    }

    fn unless_null<'a>(&self, text: &'a str) -> Option<&'a str> {
        Some(text).filter(|text| self.null_marker.as_deref() != Some(text))
    }
}

#[cfg(test)]
#[path = "../../../../model/java-pattern/tests/java_verdicts.rs"]
mod java_verdicts;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_and_key_end_at_the_first_of_their_separators() {
        let properties =
            Properties::parse(b"parse.key=true\nparse.headers=true\nkey.separator==\nnull.marker=-").unwrap();
        let parts = LineReader::new(&properties).unwrap().parse("a:1:2,b:-\t-=x=\ty", 1).unwrap();
        assert_eq!(
            parts,
            Parts { headers: vec![("a", Some("1:2")), ("b", None)], key: None, value: Some("x=\ty") }
        );
    }

    #[test]
    fn the_separator_of_headers_matches_as_in_java() {
        java_verdicts::check_part(java_pattern::Options::LINEAR, |pattern, text| {
            let mut properties = Properties::default();
            properties.set("headers.separator", pattern);
            Some(LineReader::new(&properties).ok()?.between_headers.occurs_in(text))
        });
    }
}
