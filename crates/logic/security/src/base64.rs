//! Base64 (RFC 4648): with padding in SCRAM messages and records, without it and with another alphabet in tokens.

pub use types::base64::encode;

/// A text for URLs without padding, as tokens have it (RFC 7515).
pub fn encode_url(bytes: &[u8]) -> String {
    encode(bytes).trim_end_matches('=').replace('+', "-").replace('/', "_")
}

/// The bytes of a padded text, in which every value has only one text: otherwise several texts would be one login.
pub(crate) fn decode(text: &str) -> Option<Vec<u8>> {
    decode_letters(padded(text)?, Rest::Zero, |letter| value(letter, b'+', b'/'))
}

/// The bytes of a padded text that is no login. Its last letter may have bits after the last byte.
pub fn decode_data(text: &str) -> Option<Vec<u8>> {
    decode_letters(padded(text)?, Rest::Ignored, |letter| value(letter, b'+', b'/'))
}

/// The bytes of a text for URLs without padding, as tokens have it (RFC 7515).
pub(crate) fn decode_url(text: &str) -> Option<Vec<u8>> {
    decode_letters(text, Rest::Zero, |letter| value(letter, b'-', b'_'))
}

/// The bytes of a text in either alphabet, with or without padding, as Kafka's tokens without a signature have it.
pub(crate) fn decode_any(text: &str) -> Option<Vec<u8>> {
    let either = |letter| value(letter, b'+', b'/').or_else(|| value(letter, b'-', b'_'));
    decode_letters(text.trim_end_matches('='), Rest::Zero, either)
}

/// The letters of a text whose length is padded.
fn padded(text: &str) -> Option<&str> {
    let letters = text.trim_end_matches('=');
    (text.len().is_multiple_of(4) && text.len() - letters.len() <= 2).then_some(letters)
}

/// The bits of the last letter that belong to no byte.
#[derive(Clone, Copy, PartialEq)]
enum Rest {
    Zero,
    Ignored,
}

fn decode_letters(letters: &str, rest: Rest, value: impl Fn(u8) -> Option<u32>) -> Option<Vec<u8>> {
    let mut bytes = Vec::with_capacity(letters.len() * 3 / 4);
    for chunk in letters.as_bytes().chunks(4) {
        let mut group = 0;
        for place in 0..4 {
            group = group << 6 | chunk.get(place).map_or(Some(0), |letter| value(*letter))?;
        }
        let has_rest = group.trailing_zeros() < 32 - 8 * chunk.len() as u32;
        if chunk.len() == 1 || has_rest && rest == Rest::Zero {
            return None;
        }
        bytes.extend(&group.to_be_bytes()[1..chunk.len()]);
    }
    Some(bytes)
}

fn value(letter: u8, sixty_two: u8, sixty_three: u8) -> Option<u32> {
    let value = match letter {
        b'A'..=b'Z' => letter - b'A',
        b'a'..=b'z' => letter - b'a' + 26,
        b'0'..=b'9' => letter - b'0' + 52,
        _ if letter == sixty_two => 62,
        _ if letter == sixty_three => 63,
        _ => return None,
    };
    Some(u32::from(value))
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
}
