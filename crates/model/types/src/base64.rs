//! The variants of Base64 (RFC 4648) that Milena reads and writes. The library `base64` does the work.

use base64::Engine;
use base64::alphabet;
use base64::engine::general_purpose::{
    GeneralPurpose, NO_PAD, PAD, STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD,
};

/// These two engines ignore the bits of the last letter that belong to no byte.
const LENIENT: GeneralPurpose =
    GeneralPurpose::new(&alphabet::STANDARD, PAD.with_decode_allow_trailing_bits(true));
const LENIENT_NO_PAD: GeneralPurpose =
    GeneralPurpose::new(&alphabet::STANDARD, NO_PAD.with_decode_allow_trailing_bits(true));

/// A padded text, as Kafka's JSON and SCRAM have it.
pub fn encode(bytes: &[u8]) -> String {
    STANDARD.encode(bytes)
}

/// A text for URLs without padding, as tokens have it (RFC 7515).
pub fn encode_url(bytes: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

/// The bytes of a padded text, in which every value has only one text: otherwise several texts would be one login.
pub fn decode(text: &str) -> Option<Vec<u8>> {
    STANDARD.decode(text).ok()
}

/// The bytes of a padded text that is no login. Its last letter may have bits after the last byte.
pub fn decode_data(text: &str) -> Option<Vec<u8>> {
    LENIENT.decode(text).ok()
}

/// Like [`decode_data`], but the whole padding may be left out, as in CEL.
pub fn decode_optional_padding(text: &str) -> Option<Vec<u8>> {
    if text.ends_with('=') { decode_data(text) } else { LENIENT_NO_PAD.decode(text).ok() }
}

/// The bytes of a text for URLs without padding, as tokens have it (RFC 7515).
pub fn decode_url(text: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text).ok()
}

/// The bytes of a text in either alphabet, with or without padding, as Kafka's tokens without a signature have it.
pub fn decode_any(text: &str) -> Option<Vec<u8>> {
    STANDARD_NO_PAD.decode(&*text.trim_end_matches('=').replace('-', "+").replace('_', "/")).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_texts_of_the_rfc_go_there_and_back() {
        for (bytes, text) in [
            ("", ""),
            ("f", "Zg=="),
            ("fo", "Zm8="),
            ("foo", "Zm9v"),
            ("foob", "Zm9vYg=="),
            ("fooba", "Zm9vYmE="),
            ("foobar", "Zm9vYmFy"),
        ] {
            assert_eq!(encode(bytes.as_bytes()), text);
            assert_eq!(decode(text).as_deref(), Some(bytes.as_bytes()));
            assert_eq!(decode_data(text).as_deref(), Some(bytes.as_bytes()));
            assert_eq!(decode_url(text.trim_end_matches('=')).as_deref(), Some(bytes.as_bytes()));
        }
        assert_eq!(encode(&[0xff, 0xef, 0xbe]), "/+++");
        assert_eq!(decode_url("_---"), Some(vec![0xff, 0xef, 0xbe]));
        assert_eq!(decode_any("/--+"), Some(vec![0xff, 0xef, 0xbe]));
        for wrong in ["Zg", "Zg=", "Z===", "Zm9!", "===="] {
            assert_eq!(decode(wrong), None, "{wrong}");
            assert_eq!(decode_data(wrong), None, "{wrong}");
        }
        for (text, bytes) in [("Zh==", "f"), ("Zm9=", "fo")] {
            assert_eq!(decode(text), None, "{text}");
            assert_eq!(decode_data(text).as_deref(), Some(bytes.as_bytes()));
        }
        assert_eq!(decode_url("Zg=="), None);
        assert_eq!(decode_url("/+++"), None);
    }

    #[test]
    fn optional_padding_is_complete_or_absent() {
        for text in ["Zg", "Zg==", "Zh"] {
            assert_eq!(decode_optional_padding(text).as_deref(), Some(&b"f"[..]), "{text}");
        }
        for wrong in ["Z", "Zg=", "Zg===", "Z=g"] {
            assert_eq!(decode_optional_padding(wrong), None, "{wrong}");
        }
    }
}
