//! Where tokens and keys come from: a file, or an address of HTTP.

use std::path::PathBuf;

use web::client::{AddressError, HttpAddress};

/// The value of `sasl.oauthbearer.token.endpoint.url` or `sasl.oauthbearer.jwks.endpoint.url`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Location {
    /// `file:///PATH`.
    File(PathBuf),
    /// `https://…` or `http://…`.
    Http(HttpAddress),
}

impl Location {
    /// Reads a URL; the error says what is wrong with it.
    pub(crate) fn parse(url: &str) -> Result<Self, String> {
        if let Some(path) = url.strip_prefix("file://").or_else(|| url.strip_prefix("file:")) {
            return match path.starts_with('/') {
                true => Ok(Self::File(path.into())),
                false => Err("a file has the form file:///PATH".to_owned()),
            };
        }
        HttpAddress::parse(url).map(Self::Http).map_err(|error| match error {
            AddressError::Scheme => "it has to start with https://, http:// or file:///".to_owned(),
            AddressError::User => format!("{error}: set the client id and its secret"),
            _ => error.to_string(),
        })
    }
}

#[test]
fn a_location_is_a_file_or_an_address() {
    assert_eq!(Location::parse("file:///run/token"), Ok(Location::File("/run/token".into())));
    assert_eq!(Location::parse("file:/run/token"), Ok(Location::File("/run/token".into())));
    assert!(matches!(Location::parse("https://id.example.com/token"), Ok(Location::Http(_))));
    for (wrong, hint) in [
        ("file://run/token", "file:///PATH"),
        ("id.example.com", "file:///"),
        ("http://ann:tiger@a/b", "set the client id"),
    ] {
        let told = Location::parse(wrong).expect_err(wrong);
        assert!(told.contains(hint) && !told.contains("tiger"), "{told}");
    }
}
