//! The file of `storage.aws.credentials.file`.

use config::Properties;
use security::aws::AwsKeys;

/// Reads a file of properties. As in Aiven's plug-in, each name may begin with `rsm.config.storage.`.
///
/// # Errors
/// Why the file cannot be read, or that it has no keys. The text contains nothing of the file's content.
pub fn read_aws_keys(path: &str) -> Result<AwsKeys, String> {
    let content = std::fs::read(path).map_err(|error| format!("{path}: {error}"))?;
    let properties =
        Properties::parse(&content).map_err(|_| format!("{path} is not a file of properties"))?;
    let get = |name: &str| {
        let value = properties.get(&format!("rsm.config.storage.{name}")).or(properties.get(name));
        value.map(|value| value.trim().to_owned())
    };
    AwsKeys::named(&get, ["aws.access.key.id", "aws.secret.access.key", "aws.session.token"])
        .ok_or_else(|| format!("{path} needs aws.access.key.id and aws.secret.access.key"))
}
