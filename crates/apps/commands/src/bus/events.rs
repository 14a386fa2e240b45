//! From the text of a file to CloudEvents. What the file has keeps its exact text.

use record_formats::json_parts::{each_field, take_items, take_raw};
use schemas::json::Quoted;

/// The events so far, and the attributes for those that lack them.
pub(super) struct Events<'a> {
    pub(super) all: Vec<String>,
    /// With a type, each JSON value is the data of an event.
    pub(super) kind: Option<&'a str>,
    pub(super) source: &'a str,
    pub(super) key: Option<&'a str>,
    /// An id is this number, and that of the event.
    pub(super) run: u64,
}

impl Events<'_> {
    /// Adds JSON values that follow each other; of an array, its items. An error names the line on which its value begins.
    pub(super) fn read(&mut self, text: &str) -> Result<(), String> {
        let (mut rest, mut left) = (text.as_bytes().trim_ascii_start(), 0);
        while !rest.is_empty() {
            let mut add = |rest: &mut &[u8]| {
                left = rest.trim_ascii_start().len();
                self.add(take_raw(rest)?)
            };
            let added =
                if rest[0] == b'[' { take_items(&mut rest, &mut |rest| add(rest)) } else { add(&mut rest) };
            added.map_err(|reason| {
                format!("line {}: {reason}", text[..text.len() - left].split('\n').count())
            })?;
            rest = rest.trim_ascii_start();
        }
        Ok(())
    }

    fn add(&mut self, json: &str) -> Result<(), String> {
        let (id, wrapped) = (
            format!("{:016x}-{}", self.run, self.all.len() + 1),
            self.kind.map(|_| format!("{{\"data\":{json}}}")),
        );
        let mut absent = vec![
            ("specversion", Some("1.0")),
            ("id", Some(id.as_str())),
            ("source", Some(self.source)),
            ("type", self.kind),
            ("partitionkey", self.key),
        ];
        let json = wrapped.as_deref().unwrap_or(json);
        let members = each_field(json.as_bytes(), |name, rest| {
            absent.retain(|(attribute, _)| *attribute != name);
            take_raw(rest).map(drop)
        });
        if members.is_err() || absent.contains(&("type", None)) {
            return Err(
                r#"expected an event such as {"type":"order","data":{}}; for bare data, add --type"#.into()
            );
        }
        let mut event = String::from("{");
        for (name, value) in absent {
            event += &value.map(|value| format!("\"{name}\":{},", Quoted(value))).unwrap_or_default();
        }
        self.all.push(event + &json[1..]);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(kind: Option<&str>, text: &str) -> Result<Vec<String>, String> {
        let mut events = Events { all: Vec::new(), kind, source: "a\"b", key: None, run: 10 };
        events.read(text).map(|()| events.all)
    }

    #[test]
    fn only_missing_attributes_are_added() {
        let whole = r#"{"specversion":"1.0", "id":"7","source":"s","type":"t","data":1.50}"#;
        let filled =
            r#"{"specversion":"1.0","id":"000000000000000a-2","source":"a\"b","type":"t","data":[1e400]}"#;
        let text = format!("{whole}\r\n[]\n[ {{\"type\":\"t\",\"data\":[1e400]}} ]\n");
        assert_eq!(read(None, &text).expect("valid"), [whole, filled]);
        assert_eq!(read(Some("t"), "5 [[1e400]]").expect("valid")[1], filled);
    }

    #[test]
    fn a_mistake_is_named_with_its_line() {
        for text in ["{\"type\":\"ä\"}\n{}", "[{\"type\":\"t\"},\n 5]", "\n{\"type\":", "\n[", "\nä"] {
            assert!(read(None, text).is_err_and(|reason| reason.starts_with("line 2: ")), "{text}");
        }
    }
}
