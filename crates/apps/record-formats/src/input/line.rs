//! Parses a line into a record.

use std::borrow::Cow;

use client::producer::HeaderRef;

use crate::record_json::RecordToProduce;

/// The format of lines.
#[derive(Clone, Debug, Default)]
pub struct LineFormat {
    /// The text between key and value.
    pub key_separator: Option<Vec<u8>>,
    /// An empty value is null.
    pub empty_is_null: bool,
    /// A carriage return before the line feed is part of the value.
    pub is_raw: bool,
}

/// A parsed line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Line<'a> {
    pub(crate) key: Option<Cow<'a, [u8]>>,
    pub(crate) value: Option<Cow<'a, [u8]>>,
    /// Names and values of the headers.
    pub(crate) headers: Cow<'a, [(String, Option<Vec<u8>>)]>,
    /// Milliseconds since 1970.
    pub(crate) timestamp: Option<i64>,
}

impl LineFormat {
    /// Parses a line without its line feed.
    pub(crate) fn read<'a>(&self, line: &'a [u8]) -> Line<'a> {
        let line = match line.strip_suffix(b"\r") {
            Some(line) if !self.is_raw => line,
            _ => line,
        };
        let (key, value) = key_and_value(line, self.key_separator.as_deref());
        let is_null = self.empty_is_null && value.is_empty();
        Line {
            key: key.map(Cow::Borrowed),
            value: (!is_null).then_some(Cow::Borrowed(value)),
            headers: Cow::default(),
            timestamp: None,
        }
    }
}

impl Line<'_> {
    /// Converts a record that was read as JSON.
    pub(crate) fn of_json(read: RecordToProduce) -> Self {
        Self {
            key: read.key.map(Cow::Owned),
            value: read.value.map(Cow::Owned),
            headers: Cow::Owned(read.headers),
            timestamp: read.timestamp,
        }
    }

    /// The same record, without a copy.
    pub(crate) fn borrowed(&self) -> Line<'_> {
        Line {
            key: self.key.as_deref().map(Cow::Borrowed),
            value: self.value.as_deref().map(Cow::Borrowed),
            headers: Cow::Borrowed(&self.headers),
            timestamp: self.timestamp,
        }
    }

    /// The size of key and value in bytes.
    pub(crate) fn size(&self) -> usize {
        [&self.key, &self.value].into_iter().flatten().map(|bytes| bytes.len()).sum()
    }

    /// The headers of every record, and then its own.
    pub(crate) fn headers<'a>(&'a self, of_every: &'a [(String, String)]) -> Vec<HeaderRef<'a>> {
        let of_every = of_every.iter().map(|(name, value)| (name, Some(value.as_bytes())));
        let own = self.headers.iter().map(|(name, value)| (name, value.as_deref()));
        of_every.chain(own).map(|(name, value)| HeaderRef { key: name.as_bytes(), value }).collect()
    }
}

/// `key SEPARATOR value`; a line has no key if the separator is missing or at its start.
fn key_and_value<'a>(line: &'a [u8], separator: Option<&[u8]>) -> (Option<&'a [u8]>, &'a [u8]) {
    let Some(separator) = separator else { return (None, line) };
    match line.windows(separator.len()).position(|window| window == separator) {
        Some(0) => (None, &line[separator.len()..]),
        Some(at) => (Some(&line[..at]), &line[at + separator.len()..]),
        None => (None, line),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_split_at_the_first_separator() {
        let check = |line: &'static str, separator: Option<&'static str>, key: Option<&str>, value: &str| {
            let found = key_and_value(line.as_bytes(), separator.map(str::as_bytes));
            assert_eq!(found, (key.map(str::as_bytes), value.as_bytes()), "{line:?} at {separator:?}");
        };
        check("a:b:c", Some(":"), Some("a"), "b:c");
        check("a::b", Some("::"), Some("a"), "b");
        check("a:b", None, None, "a:b");
        check("ab", Some(":"), None, "ab");
        check(":b", Some(":"), None, "b");
        check("a:", Some(":"), Some("a"), "");
        check("", Some(":"), None, "");
    }

    #[test]
    fn an_empty_value_is_null_where_that_is_asked_for() {
        let format = |empty_is_null| LineFormat {
            key_separator: Some(b":".to_vec()),
            empty_is_null,
            ..LineFormat::default()
        };
        let value = |format: LineFormat, line: &'static [u8]| format.read(line).value.map(Cow::into_owned);
        assert_eq!(value(format(true), b"gone:"), None);
        assert_eq!(value(format(true), b"gone:\r"), None);
        assert_eq!(value(format(false), b"gone:"), Some(Vec::new()));
        assert_eq!(value(LineFormat { is_raw: true, ..format(true) }, b"gone:\r"), Some(b"\r".to_vec()));
    }

    #[test]
    fn headers_of_a_line_follow_those_of_every_record() {
        let headers = vec![("a".to_owned(), Some(b"1".to_vec()))];
        let line = Line::of_json(RecordToProduce { headers, ..RecordToProduce::default() });
        let of_every = [("b".to_owned(), "2".to_owned())];
        let headers: Vec<_> =
            line.headers(&of_every).iter().map(|header| (header.key, header.value)).collect();
        assert_eq!(headers, [(&b"b"[..], Some(&b"2"[..])), (b"a", Some(b"1"))]);
    }
}
