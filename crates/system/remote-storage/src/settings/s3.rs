//! The settings of Aiven's `S3Storage`.

use std::net::IpAddr;

use web::client::HttpAddress;

use super::{Credentials, Environment, PlugIn, SettingError};

const BUCKET: &str = "storage.s3.bucket.name";
const REGION: &str = "storage.s3.region";
const ENDPOINT: &str = "storage.s3.endpoint.url";
const CERTIFICATE_CHECK: &str = "storage.aws.certificate.check.enabled";

/// A bucket of S3.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct S3Settings {
    pub name: String,
    pub region: String,
    /// Keys follow its path after a slash.
    pub address: HttpAddress,
    pub credentials: Credentials,
    pub storage_class: Option<String>,
    /// Whether the store verifies a checksum of each write.
    pub has_checksums: bool,
    /// Of one request.
    pub timeout_ms: Option<u64>,
}

impl S3Settings {
    pub(super) fn read(plug_in: &PlugIn<'_>, environment: Environment<'_>) -> Result<Self, SettingError> {
        let name = plug_in.required(BUCKET)?.to_owned();
        let region = plug_in.get(REGION).map(str::to_owned).or_else(|| environment("AWS_REGION"));
        let region = region.ok_or_else(|| plug_in.wrong(REGION, "neither it nor AWS_REGION is set"))?;
        let storage_class = plug_in.get("storage.s3.storage.class").filter(|it| *it != "STANDARD");
        for (key, text) in [
            (BUCKET, name.as_str()),
            (REGION, &region),
            ("storage.s3.storage.class", storage_class.unwrap_or_default()),
        ] {
            plug_in.check_name(key, text)?;
        }
        if plug_in.flag(CERTIFICATE_CHECK)? == Some(false) {
            return Err(plug_in.wrong(
                CERTIFICATE_CHECK,
                "certificates are always checked: name the authority of the store in SSL_CERT_FILE",
            ));
        }
        // The requests are those that old servers understand, too.
        plug_in.flag("storage.s3.legacy.md5.plugin.enabled")?;
        let milliseconds = |key| plug_in.number(key, 1..=i64::MAX.cast_unsigned());
        let timeouts = [
            milliseconds("storage.s3.api.call.attempt.timeout")?,
            milliseconds("storage.s3.api.call.timeout")?,
        ];
        Ok(Self {
            address: address(plug_in, &name, &region)?,
            credentials: Credentials::find(plug_in, environment)?,
            storage_class: storage_class.map(str::to_owned),
            has_checksums: plug_in.flag("storage.aws.checksum.check.enabled")?.unwrap_or(false),
            timeout_ms: timeouts.into_iter().flatten().min(),
            name,
            region,
        })
    }
}

/// As with the SDK for Java, the bucket is in the name of the host unless that cannot work.
fn address(plug_in: &PlugIn<'_>, bucket: &str, region: &str) -> Result<HttpAddress, SettingError> {
    let domain = if region.starts_with("cn-") { "amazonaws.com.cn" } else { "amazonaws.com" };
    let endpoint =
        plug_in.get(ENDPOINT).map_or_else(|| format!("https://s3.{region}.{domain}"), str::to_owned);
    let mut address = plug_in.endpoint(ENDPOINT, &endpoint)?;
    // A certificate for *.s3.example.com is not valid for a bucket with dots.
    let fits_host = |it: char| {
        it.is_ascii_lowercase() || it.is_ascii_digit() || it == '-' || it == '.' && !address.has_tls
    };
    let is_in_path = plug_in.flag("storage.s3.path.style.access.enabled")? == Some(true)
        || address.host.parse::<IpAddr>().is_ok()
        || !bucket.chars().all(fits_host);
    if is_in_path {
        address.path = format!("{}/{bucket}", address.path);
    } else {
        address.host = format!("{bucket}.{}", address.host);
    }
    Ok(address)
}
