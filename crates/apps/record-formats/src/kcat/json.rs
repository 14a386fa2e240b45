//! JSON as kcat writes it: on one line, and with bytes that are not UTF-8 as they are.

use json_reader::{HexCase, escape};

/// Writes values one after the other, with the commas between them.
pub struct Json<'a> {
    output: &'a mut Vec<u8>,
    needs_comma: bool,
}

impl<'a> Json<'a> {
    /// Appends to `output`.
    pub fn new(output: &'a mut Vec<u8>) -> Self {
        Self { output, needs_comma: false }
    }

    /// Begins an object or an array with its bracket.
    pub fn open(&mut self, bracket: u8) -> &mut Self {
        self.value(&[bracket]).needs_comma = false;
        self
    }

    /// Ends an object or an array with its bracket.
    pub fn close(&mut self, bracket: u8) -> &mut Self {
        self.output.push(bracket);
        self.needs_comma = true;
        self
    }

    /// Writes the name of a field, and its colon.
    pub fn key(&mut self, name: &str) -> &mut Self {
        self.text(name).output.push(b':');
        self.needs_comma = false;
        self
    }

    /// Writes a whole number.
    pub fn number(&mut self, number: i64) -> &mut Self {
        self.value(number.to_string().as_bytes())
    }

    /// Writes a string.
    pub fn text(&mut self, text: &str) -> &mut Self {
        self.bytes(Some(text.as_bytes()))
    }

    /// A string, or null.
    pub fn bytes(&mut self, bytes: Option<&[u8]>) -> &mut Self {
        let Some(bytes) = bytes else { return self.value(b"null") };
        self.value(b"\"");
        for &byte in bytes {
            match byte {
                b'"' | b'\\' | ..0x20 => escape(byte.into(), HexCase::Upper, |byte| self.output.push(byte)),
                _ => self.output.push(byte),
            }
        }
        self.close(b'"')
    }

    /// Writes bytes that are JSON already.
    pub(super) fn value(&mut self, bytes: &[u8]) -> &mut Self {
        if std::mem::replace(&mut self.needs_comma, true) {
            self.output.push(b',');
        }
        self.output.extend_from_slice(bytes);
        self
    }
}

#[test]
fn only_quotes_and_control_characters_are_escaped() {
    let mut output = Vec::new();
    let mut json = Json::new(&mut output);
    json.open(b'{').key("a").open(b'[').bytes(Some(b"\"\n\x1b/\xff")).bytes(None).close(b']');
    json.key("b").number(-1).close(b'}');
    assert_eq!(output, b"{\"a\":[\"\\\"\\n\\u001B/\xff\",null],\"b\":-1}");
}
