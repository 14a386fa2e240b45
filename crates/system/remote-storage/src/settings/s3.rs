//! The settings of Aiven's `S3Storage`.

use std::net::IpAddr;

use security::java_options::{self, system_property};
use web::client::HttpAddress;

use super::{Credentials, Environment, PlugIn, SettingError};

const BUCKET: &str = "storage.s3.bucket.name";
pub(super) const REGION: &str = "storage.s3.region";
const ENDPOINT: &str = "storage.s3.endpoint.url";
const CERTIFICATE_CHECK: &str = "storage.aws.certificate.check.enabled";
/// The partitions of AWS outside `amazonaws.com`: what the names of their regions begin with, and their domains.
const DOMAINS: [(&str, &str); 6] = [
    ("cn-", "amazonaws.com.cn"),
    ("eusc-", "amazonaws.eu"),
    ("us-iso-", "c2s.ic.gov"),
    ("us-isob-", "sc2s.sgov.gov"),
    ("eu-isoe-", "cloud.adc-e.uk"),
    ("us-isof-", "csp.hci.ic.gov"),
];

/// A bucket of S3.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct S3Settings {
    pub name: String,
    pub region: String,
    /// Whether a refusal may correct the region. Only the sources of restores allow it.
    pub(super) follows_region: bool,
    /// Keys follow its path after a slash.
    pub address: HttpAddress,
    pub credentials: Credentials,
    /// That of segments.
    pub storage_class: Option<String>,
    /// Whether the store verifies a checksum of each write.
    pub has_checksums: bool,
    /// Whether the store may be too old for the headers `x-amz-checksum-*`.
    pub is_legacy: bool,
    /// The time limit of one attempt of a request.
    pub timeout_ms: Option<u64>,
    /// The time from the first attempt of a request after which a failure is final.
    pub call_timeout_ms: Option<u64>,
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
                "certificates are always checked: name the CA of the object storage in SSL_CERT_FILE",
            ));
        }
        let milliseconds = |key| plug_in.number(key, 1..=i64::MAX.cast_unsigned());
        let call_timeout_ms = milliseconds("storage.s3.api.call.timeout")?;
        let timeouts = [milliseconds("storage.s3.api.call.attempt.timeout")?, call_timeout_ms];
        let mut credentials = Credentials::find(plug_in, environment)?;
        if let Credentials::WebIdentity { sts, .. } = &mut credentials {
            *sts = sts_endpoint(environment, &region)?;
        }
        Ok(Self {
            address: address(plug_in, &name, &region)?,
            credentials,
            storage_class: storage_class.map(str::to_owned),
            has_checksums: plug_in.flag("storage.aws.checksum.check.enabled")?.unwrap_or(false),
            timeout_ms: timeouts.into_iter().flatten().min(),
            call_timeout_ms,
            is_legacy: plug_in.flag("storage.s3.legacy.md5.plugin.enabled")?.unwrap_or(false),
            name,
            region,
            follows_region: false,
        })
    }

    /// The address of the bucket after the store has named its `region`; `None` if that must not be followed. Only an endpoint of AWS
    /// changes, to that of the region in the same domain.
    pub fn address_in(&self, region: &str) -> Option<HttpAddress> {
        let is_name = (1..64).contains(&region.len())
            && region.chars().all(|it| it.is_ascii_alphanumeric() || it == '-');
        let (mut address, domain) = (self.address.clone(), domain(&self.region));
        if let Some(service) = address.host.strip_suffix(&format!(".{}.{domain}", self.region)) {
            address.host = format!("{service}.{region}.{domain}");
        }
        (self.follows_region && is_name).then_some(address)
    }
}

fn domain(region: &str) -> &'static str {
    let partition = DOMAINS.iter().find(|(beginning, _)| region.starts_with(beginning));
    partition.map_or("amazonaws.com", |(_, domain)| domain)
}

fn default_endpoint(service: &str, region: &str) -> String {
    format!("https://{service}.{region}.{}", domain(region))
}

/// The URL of STS, from the option or the variable that the SDK for Java reads.
fn sts_endpoint(environment: Environment<'_>, region: &str) -> Result<String, SettingError> {
    const OPTION: &str = "aws.endpointUrlSts";
    const VARIABLE: &str = "AWS_ENDPOINT_URL_STS";
    let options = environment(java_options::VARIABLE).unwrap_or_default();
    let variable = environment(VARIABLE).unwrap_or_default();
    let (name, url) =
        system_property(&options, OPTION).map_or((VARIABLE, variable.trim()), |url| (OPTION, url));
    if url.is_empty() {
        return Ok(default_endpoint("sts", region));
    }
    HttpAddress::parse(url).map(|address| address.to_string()).map_err(|error| SettingError::new(name, error))
}

/// As with the SDK for Java, the bucket is in the name of the host unless that cannot work.
fn address(plug_in: &PlugIn<'_>, bucket: &str, region: &str) -> Result<HttpAddress, SettingError> {
    let endpoint = plug_in.get(ENDPOINT).map_or_else(|| default_endpoint("s3", region), str::to_owned);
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
