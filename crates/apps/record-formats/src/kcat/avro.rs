//! `-s avro`: keys and values with a registered schema, in Avro's JSON encoding.

use client::consumer::RecordView;
use registry_client::{Decoded, Encoded, JsonStyle, Part, RegistryClient};
use tokio::runtime::Handle;

/// Which parts of a record are decoded, and with which registry.
#[derive(Default)]
pub struct Avro {
    /// `-s key=avro`.
    pub has_key: bool,
    /// `-s value=avro`.
    pub has_value: bool,
    /// `-r`.
    pub registry: Option<RegistryClient>,
}

impl Avro {
    /// `None` if the part is null, or is not to be decoded. Blocks while other threads of the current runtime ask the registry.
    #[inline]
    pub(super) fn decode(
        &self,
        topic: &str,
        part: Part,
        record: &RecordView<'_>,
    ) -> Option<Result<Decoded, String>> {
        let registry = self
            .registry
            .as_ref()
            .filter(|_| if part == Part::Key { self.has_key } else { self.has_value })?;
        let decoded =
            registry.decode_blocking(&Handle::current(), Encoded::of(topic, part, record)?, JsonStyle::Avro);
        Some(decoded.map(|it| Decoded { json: spaced(&it.json), ..it }).map_err(|error| error.to_string()))
    }
}

/// kcat prints a space after each comma and colon.
fn spaced(json: &str) -> String {
    let (mut spaced, mut is_text, mut is_escaped) = (String::with_capacity(json.len()), false, false);
    for sign in json.chars() {
        spaced.push(sign);
        match sign {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            '"' => is_text = !is_text,
            ',' | ':' if !is_text => spaced.push(' '),
            _ => {}
        }
    }
    spaced
}

#[test]
fn texts_get_no_spaces() {
    assert_eq!(spaced(r#"{"a:\",":[1,"\\"],"b":2}"#), r#"{"a:\",": [1, "\\"], "b": 2}"#);
}
