//! CBOR (RFC 8949) and MessagePack as JSON.
//!
//! As in section 6.1 of the RFC, byte strings become Base64 text, and numeric map keys become text. Tags are left out. A
//! MessagePack extension becomes a list of its type and its bytes.

use ciborium::Value;
use serde::{Deserialize, Serialize, Serializer};
use types::base64;

/// The largest document that is decoded, in bytes. A decoded document takes up to 64 times its size in memory.
const BYTES_MAX: usize = 256 << 10;

/// The deepest nesting of lists and maps that is decoded.
const DEPTH_MAX: usize = 64;

/// A CBOR document as JSON; `None` unless the bytes are exactly one document.
pub(super) fn cbor(bytes: &[u8]) -> Option<String> {
    json(bytes, |rest| ciborium::de::from_reader_with_recursion_limit(rest, DEPTH_MAX).ok())
}

/// A MessagePack document as JSON; `None` unless the bytes are exactly one document.
pub(super) fn message_pack(bytes: &[u8]) -> Option<String> {
    json(bytes, |rest| {
        let mut reader = rmp_serde::Deserializer::new(rest);
        reader.set_max_depth(DEPTH_MAX);
        Value::deserialize(&mut reader).ok()
    })
}

fn json(mut bytes: &[u8], read: fn(&mut &[u8]) -> Option<Value>) -> Option<String> {
    let document = (bytes.len() <= BYTES_MAX).then(|| read(&mut bytes))??;
    bytes.is_empty().then(|| serde_json::to_string(&Json(&document)).ok())?
}

struct Json<'a>(&'a Value);

impl Serialize for Json<'_> {
    fn serialize<S: Serializer>(&self, json: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::Bytes(bytes) => json.serialize_str(&base64::encode(bytes)),
            Value::Tag(_, tagged) => Json(tagged).serialize(json),
            Value::Array(items) => json.collect_seq(items.iter().map(Json)),
            // Serialization fails if a map key is a list or a map, so the document is not decoded. That is intended: such a key would have
            // to become a JSON string, with its quotes escaped. Each level of keys within keys would double the escaping, so a small
            // document could produce a huge text.
            Value::Map(entries) => json.collect_map(entries.iter().map(|(key, it)| (Json(key), Json(it)))),
            plain => plain.serialize(json),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_examples_of_both_specifications_are_read() {
        assert_eq!(cbor(b"\xa2\x61a\x01\x61b\x82\x02\x03").as_deref(), Some(r#"{"a":1,"b":[2,3]}"#));
        assert_eq!(
            cbor(b"\xa2\x01\x02\x03\x44\x01\x02\x03\x04").as_deref(),
            Some(r#"{"1":2,"3":"AQIDBA=="}"#)
        );
        assert_eq!(
            cbor(b"\x9f\xc1\x1a\x51\x4b\x67\xb0\xf9\x3e\x00\xf6\xff").as_deref(),
            Some("[1363896240,1.5,null]")
        );
        assert_eq!(
            message_pack(b"\x82\xa7compact\xc3\xa6schema\x00").as_deref(),
            Some(r#"{"compact":true,"schema":0}"#)
        );
        assert_eq!(message_pack(b"\x92\xff\xd4\x05\x01").as_deref(), Some(r#"[-1,[5,"AQ=="]]"#));
    }

    #[test]
    fn what_is_not_one_document_stays_bytes() {
        assert_eq!((cbor(b"\x01\x02"), message_pack(b"text"), message_pack(b"")), (None, None, None));
        assert_eq!((cbor(&[0x81; 100_000]), message_pack(&[0x91; 100_000])), (None, None), "too deep");
        assert_eq!((cbor(&[0xc1; 100_000]), cbor(&[0x5f; 100_000])), (None, None), "tags and parts");
        assert_eq!(message_pack(b"\xdd\xff\xff\xff\xff"), None, "four billion items");
        assert_eq!(message_pack(b"\xc6\xff\xff\xff\xff"), None, "four gigabytes");
        assert_eq!(cbor(b"\x5b\x7f\xff\xff\xff\xff\xff\xff\xff"), None, "even more");
        assert_eq!(cbor(b"\xa1\x80\x00"), None, "a list as a key");
    }

    proptest! {
        #[test]
        fn any_bytes_give_json_or_nothing(bytes in prop::collection::vec(any::<u8>(), 0..12)) {
            for text in [cbor(&bytes), message_pack(&bytes)].into_iter().flatten() {
                prop_assert!(serde_json::from_str::<serde::de::IgnoredAny>(&text).is_ok(), "{text}");
            }
        }
    }
}
