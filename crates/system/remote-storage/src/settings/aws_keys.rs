//! The keys of an identity of AWS, and the file of `storage.aws.credentials.file`.

use config::Properties;
use security::Secret;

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
    pub(super) fn named(get: &dyn Fn(&str) -> Option<String>, names: [&str; 3]) -> Option<Self> {
        let [id, secret, token] = names.map(|name| get(name).filter(|it| !it.is_empty()).map(Secret::from));
        Some(Self { id: id?, secret: secret?, token })
    }

    /// Reads a file of properties. As in Aiven's plug-in, each name may begin with `rsm.config.storage.`.
    ///
    /// # Errors
    /// Why the file cannot be read, or that it has no keys. The text contains nothing of the file's content.
    pub fn read(path: &str) -> Result<Self, String> {
        let content = std::fs::read(path).map_err(|error| format!("{path}: {error}"))?;
        let properties =
            Properties::parse(&content).map_err(|_| format!("{path} is not a file of properties"))?;
        let get = |name: &str| {
            let value = properties.get(&format!("rsm.config.storage.{name}")).or(properties.get(name));
            value.map(|value| value.trim().to_owned())
        };
        Self::named(&get, ["aws.access.key.id", "aws.secret.access.key", "aws.session.token"])
            .ok_or_else(|| format!("{path} needs aws.access.key.id and aws.secret.access.key"))
    }
}
