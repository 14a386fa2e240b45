//! The identities of AWS: their keys, the files with profiles, Signature Version 4, and the login at Amazon MSK.

pub mod msk;
pub mod profile;

use sha2::{Digest, Sha256};
use types::calendar::{Date, DateTime};

use crate::Secret;
use crate::sasl::ScramMechanism;

/// The name of Signature Version 4.
pub const ALGORITHM: &str = "AWS4-HMAC-SHA256";
/// The variables of the environment with the id, the secret and the session token.
pub const KEY_VARIABLES: [&str; 3] = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"];

/// An access key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct AwsKeys {
    pub id: Secret,
    pub secret: Secret,
    /// The session token of a temporary key.
    pub token: Option<Secret>,
}

impl AwsKeys {
    /// `names` are those of the id, the secret and the session token. `None` if the id or the secret is missing.
    pub fn named(get: &dyn Fn(&str) -> Option<String>, names: [&str; 3]) -> Option<Self> {
        let [id, secret, token] = names.map(|name| get(name).filter(|it| !it.is_empty()).map(Secret::from));
        Some(Self { id: id?, secret: secret?, token })
    }
}

/// When, and for which service, a request is signed.
pub struct Signing {
    /// As in `X-Amz-Date`.
    pub time: String,
    /// What follows the id of the key in `Credential`.
    pub scope: String,
}

impl Signing {
    /// `seconds` are since 1970.
    pub fn new(seconds: i64, region: &str, service: &str) -> Self {
        let DateTime { date: Date { year, month, day }, hour, minute, second } =
            DateTime::of_seconds(seconds);
        let date = format!("{year:04}{month:02}{day:02}");
        Self {
            time: format!("{date}T{hour:02}{minute:02}{second:02}Z"),
            scope: format!("{date}/{region}/{service}/aws4_request"),
        }
    }

    /// The signature of a request in its canonical form, in hexadecimal digits.
    pub fn signature(&self, secret: &str, request: &str) -> String {
        let text = format!("{ALGORITHM}\n{}\n{}\n{}", self.time, self.scope, sha256(request));
        let parts = self.scope.split('/').chain([text.as_str()]);
        hex::encode(parts.fold(format!("AWS4{secret}").into_bytes(), |key, part| {
            ScramMechanism::Sha256.authenticate(&key, part.as_bytes())
        }))
    }
}

/// A hash as canonical requests have it.
pub fn sha256(text: &str) -> String {
    hex::encode(Sha256::digest(text))
}
