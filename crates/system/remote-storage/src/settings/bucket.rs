//! The settings that the three clouds have in common.

use std::time::Duration;

use net::tls::TlsSettings;
use security::java_options::{self, system_property};
use web::client::{HttpAddress, ProxySettings};

use super::{
    AzureSettings, Credentials, Environment, GcsCredentials, GcsSettings, PREFIX, PlugIn, S3Settings,
    SettingError,
};

const SOCKS_PROXY: &str = "storage.proxy.host";
/// A part of 25 MiB needs 210 kB a second.
const TIMEOUT_MS: u64 = 120_000;
const RETRY_BACKOFF: Duration = Duration::from_millis(100);

/// A bucket, and how it is reached.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct BucketSettings {
    pub cloud: Cloud,
    pub tls: TlsSettings,
    pub proxy: ProxySettings,
    /// It replaces `proxy` for the bucket. The issuers of the machine's credentials are never asked through it.
    pub bucket_proxy: Option<ProxySettings>,
    /// What the name of each object has in front of its [`crate::Key`]: a slash if `key.prefix` begins with one, or nothing.
    pub root: &'static str,
    /// The pause before the first retry of a request; more than zero.
    pub retry_backoff: Duration,
}

/// The service that has a bucket.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Cloud {
    S3(S3Settings),
    Gcs(GcsSettings),
    Azure(AzureSettings),
}

/// Who issues the credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Issuer {
    Nobody,
    /// A service of the machine, without TLS.
    Local,
    /// One that may need TLS.
    Remote,
}

impl BucketSettings {
    pub(super) fn read(
        cloud: Cloud,
        plug_in: &PlugIn<'_>,
        environment: Environment<'_>,
    ) -> Result<Self, SettingError> {
        if plug_in.get(SOCKS_PROXY).is_some() {
            return Err(
                plug_in.wrong(SOCKS_PROXY, "SOCKS is not supported: name a proxy for HTTP in https_proxy")
            );
        }
        let tls = tls(&environment(java_options::VARIABLE).unwrap_or_default())?;
        let has_slash = plug_in.get(PREFIX).is_some_and(|prefix| prefix.starts_with('/'));
        // The library drops the slash. It cannot be put back into a request to Azure, whose signature covers the path.
        let root = if has_slash && !matches!(cloud, Cloud::Azure(_)) { "/" } else { "" };
        Ok(Self {
            cloud,
            tls,
            proxy: ProxySettings::read(environment),
            bucket_proxy: None,
            root,
            retry_backoff: RETRY_BACKOFF,
        })
    }
}

impl Cloud {
    /// That of the bucket: keys follow its path after a slash.
    pub fn address(&self) -> HttpAddress {
        let (service, name) = match self {
            Self::S3(s3) => return s3.address.clone(),
            Self::Gcs(gcs) => (&gcs.service, &gcs.name),
            Self::Azure(azure) => (&azure.service, &azure.container),
        };
        HttpAddress { path: format!("{}/{name}", service.path), ..service.clone() }
    }

    /// The time limit of one attempt of a request.
    pub fn timeout(&self) -> Duration {
        let set = if let Self::S3(s3) = self { s3.timeout_ms } else { None };
        Duration::from_millis(set.unwrap_or(TIMEOUT_MS))
    }

    /// The time from the first attempt of a request after which a failure is final.
    pub fn retry_timeout(&self) -> Duration {
        let set = if let Self::S3(s3) = self { s3.call_timeout_ms } else { None };
        Duration::from_millis(set.unwrap_or(TIMEOUT_MS))
    }

    /// Who issues the credentials for this bucket.
    pub fn issuer(&self) -> Issuer {
        match self {
            Self::S3(s3) => match &s3.credentials {
                Credentials::Keys { .. } | Credentials::File(_) => Issuer::Nobody,
                Credentials::WebIdentity { sts: url, .. } | Credentials::Pod { url, .. }
                    if url.starts_with("https:") =>
                {
                    Issuer::Remote
                }
                _ => Issuer::Local,
            },
            Self::Gcs(GcsSettings {
                credentials: GcsCredentials::None | GcsCredentials::Token(_) | GcsCredentials::TokenFile(_),
                ..
            }) => Issuer::Nobody,
            Self::Azure(azure) if azure.has_key() => Issuer::Nobody,
            Self::Gcs(_) | Self::Azure(_) => Issuer::Remote,
        }
    }

    /// Where the credentials come from, in words.
    pub(crate) fn origin_of_credentials(&self) -> String {
        match self {
            Self::S3(s3) => s3.credentials.to_string(),
            Self::Gcs(gcs) => gcs.credentials.to_string(),
            Self::Azure(azure) => azure.origin.to_owned(),
        }
    }
}

/// The authorities of the operating system, or the trust store in Java's options.
fn tls(options: &str) -> Result<TlsSettings, SettingError> {
    let property = |key: &str| match key {
        "ssl.truststore.location" => system_property(options, "javax.net.ssl.trustStore"),
        "ssl.truststore.password" => system_property(options, "javax.net.ssl.trustStorePassword"),
        "ssl.truststore.type" => system_property(options, "javax.net.ssl.trustStoreType"),
        _ => None,
    };
    TlsSettings::read(|key| property(key).map(str::to_owned))
        .map_err(|error| SettingError::new(java_options::VARIABLE, error))
}
