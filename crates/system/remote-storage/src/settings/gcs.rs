//! The settings of Aiven's `GcsStorage`.

use std::fmt;

use security::Secret;
use web::client::HttpAddress;

use super::{Environment, PlugIn, SettingError};

const BUCKET: &str = "storage.gcs.bucket.name";
const ENDPOINT: &str = "storage.gcs.endpoint.url";
const JSON: &str = "storage.gcs.credentials.json";
const PATH: &str = "storage.gcs.credentials.path";
const DEFAULT: &str = "storage.gcs.credentials.default";

/// A bucket of Google Cloud Storage.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct GcsSettings {
    pub name: String,
    pub service: HttpAddress,
    pub credentials: GcsCredentials,
    /// The whole name of the setting that has selected the credentials.
    pub credentials_setting: String,
}

/// The credentials for Google Cloud Storage, or where they are fetched.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub enum GcsCredentials {
    None,
    /// The key of a service account.
    Json(Secret),
    /// A file with that, or with the login of a user.
    File(String),
    /// An access token.
    Token(Secret),
    /// The path of a file with an access token, which may change while the node runs.
    TokenFile(String),
    /// The login of `gcloud`, or else the service account of the machine.
    Default,
}

impl GcsSettings {
    pub(super) fn read(plug_in: &PlugIn<'_>, environment: Environment<'_>) -> Result<Self, SettingError> {
        let name = plug_in.required(BUCKET)?;
        plug_in.check_name(BUCKET, name)?;
        let credentials = match (plug_in.get(JSON), plug_in.get(PATH), plug_in.flag(DEFAULT)?) {
            (Some(json), None, None) => access_token(json.as_bytes())
                .map_or_else(|| GcsCredentials::Json(json.into()), GcsCredentials::Token),
            (None, Some(path), None) if GcsCredentials::read_token(path).is_ok() => {
                GcsCredentials::TokenFile(path.to_owned())
            }
            (None, Some(path), None) => GcsCredentials::File(path.to_owned()),
            (None, None, Some(true)) => environment("GOOGLE_APPLICATION_CREDENTIALS")
                .map_or(GcsCredentials::Default, GcsCredentials::File),
            (None, None, Some(false)) => GcsCredentials::None,
            _ => {
                return Err(
                    plug_in.wrong(DEFAULT, format!("exactly one of it, {JSON} and {PATH} has to be set"))
                );
            }
        };
        let service =
            plug_in.endpoint(ENDPOINT, plug_in.get(ENDPOINT).unwrap_or("https://storage.googleapis.com"))?;
        let setting = [JSON, PATH].into_iter().find(|key| plug_in.get(key).is_some()).unwrap_or(DEFAULT);
        Ok(Self {
            name: name.to_owned(),
            service,
            credentials,
            credentials_setting: plug_in.whole_name(setting),
        })
    }
}

impl GcsCredentials {
    /// Reads a file with `{"access_token": "…"}`.
    ///
    /// # Errors
    /// Why the file cannot be read, or that it has no token. The text contains nothing of the file's content.
    pub fn read_token(path: &str) -> Result<Secret, String> {
        let json = std::fs::read(path).map_err(|error| format!("{path}: {error}"))?;
        access_token(&json).ok_or_else(|| format!("{path} has no access_token"))
    }
}

/// `None` for Google's own formats, all of which have a `type`.
fn access_token(json: &[u8]) -> Option<Secret> {
    let fields: serde_json::Value = serde_json::from_slice(json).ok()?;
    fields["access_token"].as_str().filter(|_| fields["type"].is_null()).map(Secret::from)
}

impl fmt::Display for GcsCredentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => f.write_str("none"),
            Self::Json(_) => f.write_str("a key in the settings"),
            Self::Token(_) => f.write_str("a token in the settings"),
            Self::File(path) | Self::TokenFile(path) => write!(f, "the file {path}"),
            Self::Default => f.write_str("the gcloud credentials, or the service account of this machine"),
        }
    }
}
