//! The header `Authorization`, and why a login fails.

use std::hash::{Hash, Hasher};

use hyper::header::HeaderValue;
use security::Secret;
use types::base64;

/// What a client presents to prove who it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Credentials {
    /// The scheme `Basic` (RFC 7617).
    Password {
        /// The name of the user.
        user: String,
        /// The user's password.
        password: Secret,
    },
    /// The scheme `Bearer` (RFC 6750).
    Token(Secret),
}

/// Why credentials give no login.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoginError {
    /// The credentials are wrong. The error does not tell whether the user exists.
    #[error("the cluster does not accept these credentials")]
    Refused,
    /// A limit of the [`Throttle`](super::Throttle) is reached.
    #[error("too many logins have failed; wait a minute")]
    Throttled,
    /// The server has its maximum of logins, and all are in use.
    #[error("too many users are logged in; try again later")]
    Full,
    /// The cluster does not answer. The reason is only in the log, because the client is still unknown.
    #[error("the credentials cannot be verified, because the cluster does not respond")]
    Unavailable,
}

impl Credentials {
    /// Reads the value of the header; `None` if it has another scheme, or is malformed.
    pub fn parse(header: &str) -> Option<Self> {
        let (scheme, value) = header.split_once(' ')?;
        let value = value.trim();
        if scheme.eq_ignore_ascii_case("bearer") {
            let is_token = !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_graphic());
            return is_token.then(|| Self::Token(value.into()));
        }
        let bytes =
            base64::decode_optional_padding(value).filter(|_| scheme.eq_ignore_ascii_case("basic"))?;
        // Some clients, such as Python's requests, send Latin-1.
        let text = String::from_utf8(bytes)
            .unwrap_or_else(|error| error.into_bytes().into_iter().map(char::from).collect());
        let (user, password) = text.split_once(':')?;
        Some(Self::Password { user: user.to_owned(), password: password.into() })
    }

    /// The value of the header; `None` for a user with a colon, or a token with control characters.
    pub fn header(&self) -> Option<HeaderValue> {
        let text = match self {
            Self::Password { user, .. } if user.contains(':') => return None,
            Self::Password { user, password } => {
                format!("Basic {}", base64::encode(format!("{user}:{}", password.reveal()).as_bytes()))
            }
            Self::Token(token) => format!("Bearer {}", token.reveal()),
        };
        let mut value = HeaderValue::try_from(text).ok()?;
        value.set_sensitive(true);
        Some(value)
    }

    /// The name of the user; `None` for a token.
    pub fn user(&self) -> Option<&str> {
        match self {
            Self::Password { user, .. } => Some(user),
            Self::Token(_) => None,
        }
    }
}

impl Hash for Credentials {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let (Self::Password { password: secret, .. } | Self::Token(secret)) = self;
        (self.user(), secret.reveal()).hash(hasher);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_schemes_are_read_as_they_are_written() {
        let password = Credentials::Password { user: "jürgen".to_owned(), password: "a:b".into() };
        for credentials in [password.clone(), Credentials::Token("a.b.".into())] {
            assert_eq!(
                Credentials::parse(credentials.header().unwrap().to_str().unwrap()),
                Some(credentials)
            );
        }
        assert_eq!(
            Credentials::parse(&format!("BASIC  {}", base64::encode(b"j\xfcrgen:a:b"))),
            Some(password)
        );
        for wrong in ["", "Basic", "Basic !", "Basic YQ==", "Digest YTpi", "Bearer ", "Bearer a\u{1}b=c"] {
            assert_eq!(Credentials::parse(wrong), None, "{wrong}");
        }
    }
}
