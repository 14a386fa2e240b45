//! The first message of a client: `n,a=AUTHORIZATION,^Aauth=Bearer TOKEN^ANAME=VALUE^A^A`, where ^A is the byte 1.

use std::collections::BTreeMap;

use crate::Secret;
use crate::sasl::error::SaslError;

const SEPARATOR: char = '\u{1}';

/// What a client adds to its token, such as the name of a cluster behind a common address (KIP-342).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Extensions(BTreeMap<String, String>);

/// An extension that no message can contain.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not an extension: its name consists of letters and is not auth, its value is printable ASCII"
)]
pub struct InvalidExtension(pub String);

impl Extensions {
    /// Adds one.
    ///
    /// # Errors
    /// If the name or the value contains other characters.
    pub fn insert(&mut self, name: &str, value: &str) -> Result<(), InvalidExtension> {
        if name == "auth" || value.is_empty() || !is_pair(name, value) {
            return Err(InvalidExtension(name.to_owned()));
        }
        self.0.insert(name.to_owned(), value.to_owned());
        Ok(())
    }
}

/// The contents of the message. Extensions have no meaning for this server, and are not kept.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::sasl) struct InitialResponse<'a> {
    pub authorization_id: Option<String>,
    pub token: &'a str,
}

/// The message with this token.
pub(in crate::sasl) fn initial_response(token: &Secret, extensions: &Extensions) -> Vec<u8> {
    let extensions = extensions.0.iter().map(|(name, value)| format!("{name}={value}{SEPARATOR}"));
    let extensions = extensions.collect::<String>();
    format!("n,,{SEPARATOR}auth=Bearer {}{SEPARATOR}{extensions}{SEPARATOR}", token.reveal()).into_bytes()
}

impl<'a> InitialResponse<'a> {
    pub(in crate::sasl) fn parse(message: &'a [u8]) -> Result<Self, SaslError> {
        Self::parts(message).ok_or(SaslError::Malformed("expected a token as in RFC 7628"))
    }

    fn parts(message: &'a [u8]) -> Option<Self> {
        let message = std::str::from_utf8(message).ok().filter(|message| message.is_ascii())?;
        let (header, pairs) = message.split_once(SEPARATOR)?;
        let authorization_id = match header.strip_prefix("n,")?.strip_suffix(',')? {
            "" => None,
            id => Some(unescaped(id.strip_prefix("a=")?)?),
        };
        let pairs = pairs.strip_suffix(SEPARATOR)?.strip_suffix(SEPARATOR)?;
        let mut token = None;
        for pair in pairs.split(SEPARATOR) {
            let (key, value) = pair.split_once('=')?;
            if !is_pair(key, value) {
                return None;
            }
            if key == "auth" && token.replace(bearer(value)?).is_some() {
                return None;
            }
        }
        Some(Self { authorization_id, token: token? })
    }
}

fn is_pair(key: &str, value: &str) -> bool {
    let printable = |byte: u8| matches!(byte, b' '..=b'~' | b'\t' | b'\r' | b'\n');
    !key.is_empty() && key.bytes().all(|byte| byte.is_ascii_alphabetic()) && value.bytes().all(printable)
}

fn bearer(value: &str) -> Option<&str> {
    let (scheme, token) = value.split_once(' ')?;
    let token = token.trim_start_matches(' ');
    let allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
    let good = scheme.eq_ignore_ascii_case("bearer") && !token.is_empty() && token.bytes().all(allowed);
    good.then_some(token)
}

/// An id without the escapes of RFC 5801.
fn unescaped(id: &str) -> Option<String> {
    let plain = id.replace("=2C", ",").replace("=3D", "\0");
    let allowed = !id.is_empty() && !id.contains([',', '\0']) && !plain.contains('=');
    allowed.then(|| plain.replace('\0', "="))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_found_among_extensions() {
        let parsed = |message: &'static str| InitialResponse::parse(message.as_bytes()).ok();
        let found = |id: Option<&str>, token| {
            Some(InitialResponse { authorization_id: id.map(str::to_owned), token })
        };
        assert_eq!(parsed("n,,\u{1}auth=Bearer a.b-_.c\u{1}\u{1}"), found(None, "a.b-_.c"));
        assert_eq!(
            parsed("n,a=x=2Cy=3D,\u{1}host=h, i\u{1}auth=bearer  a.b.c\u{1}\u{1}"),
            found(Some("x,y="), "a.b.c")
        );
        let mut extensions = Extensions::default();
        let first = initial_response(&Secret::from("a.b.c"), &extensions);
        assert_eq!(first, b"n,,\x01auth=Bearer a.b.c\x01\x01");
        assert_eq!(extensions.insert("logicalCluster", "lkc-1"), Ok(()));
        let first = initial_response(&Secret::from("a.b.c"), &extensions);
        assert_eq!(first, b"n,,\x01auth=Bearer a.b.c\x01logicalCluster=lkc-1\x01\x01");
        assert!(InitialResponse::parse(&first).is_ok());
        for (name, value) in [("auth", "x"), ("a1", "x"), ("", "x"), ("a", ""), ("a", "x\u{1}auth=y")] {
            assert_eq!(extensions.insert(name, value), Err(InvalidExtension(name.to_owned())));
        }
        for wrong in [
            "",
            "n,,",
            "n,,\u{1}\u{1}",
            "n,,\u{1}host=h\u{1}\u{1}",
            "n,,\u{1}auth=Bearer a\u{1}",
            "y,,\u{1}auth=Bearer a\u{1}\u{1}",
            "n,,\u{1}auth=Basic a\u{1}\u{1}",
            "n,,\u{1}auth=Bearer \u{1}\u{1}",
            "n,,\u{1}auth=Bearer a b\u{1}\u{1}",
            "n,,\u{1}auth=Bearer a\u{1}auth=Bearer b\u{1}\u{1}",
            "n,a=,\u{1}auth=Bearer a\u{1}\u{1}",
            "n,a=x=y,\u{1}auth=Bearer a\u{1}\u{1}",
        ] {
            assert_eq!(parsed(wrong), None, "{wrong:?}");
        }
    }
}
