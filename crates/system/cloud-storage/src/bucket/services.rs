//! The client of `object_store` for each cloud.

use std::sync::Arc;

use io::Clock;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::azure::MicrosoftAzureBuilder;
use object_store::gcp::{GcpCredential, GoogleCloudStorageBuilder};
use object_store::list::PaginatedListStore;
use object_store::{Attribute, Attributes, RetryConfig, StaticCredentialProvider};
use remote_storage::SettingError;
use remote_storage::settings::{
    AzureSettings, BucketSettings, Cloud, Credentials, GcsCredentials, GcsSettings, S3Settings,
};

use super::transport::Transport;
use super::uploads::Uploads;

pub(super) struct Service {
    pub(super) objects: Arc<dyn object_store::ObjectStore>,
    pub(super) pages: Arc<dyn PaginatedListStore>,
    /// Of each new object.
    pub(super) attributes: Attributes,
    /// `None` if they cannot be listed.
    pub(super) uploads: Option<Arc<Uploads>>,
}

impl Service {
    pub(super) fn open(settings: &BucketSettings, clock: &Clock) -> Result<Self, SettingError> {
        let transport = Transport::new(settings, clock)?;
        let (name, opened) = match &settings.cloud {
            Cloud::S3(settings) => ("S3", s3(settings, transport)),
            Cloud::Gcs(settings) => ("GCS", gcs(settings, transport)),
            Cloud::Azure(settings) => ("Azure", azure(settings, transport)),
        };
        opened.map_err(|error| SettingError::new(name, error))
    }

    fn of(client: impl object_store::ObjectStore + PaginatedListStore) -> Self {
        let client = Arc::new(client);
        Self { objects: client.clone(), pages: client, attributes: Attributes::new(), uploads: None }
    }
}

fn once() -> RetryConfig {
    RetryConfig { max_retries: 0, ..RetryConfig::default() }
}

fn s3(settings: &S3Settings, transport: Transport) -> object_store::Result<Service> {
    let mut builder = AmazonS3Builder::new()
        .with_http_connector(transport.clone())
        .with_bucket_name(&settings.name)
        .with_region(&settings.region)
        // With this, the library adds nothing to the address.
        .with_virtual_hosted_style_request(true)
        .with_endpoint(settings.address.to_string())
        // TLS protects the content, which then need not be hashed.
        .with_unsigned_payload(settings.address.has_tls)
        .with_retry(once());
    if settings.has_checksums {
        builder = builder.with_checksum_algorithm(Checksum::SHA256);
    }
    for (key, value) in options_for(&settings.credentials) {
        builder = value.into_iter().fold(builder, |builder, value| builder.with_config(key, value));
    }
    let s3 = builder.build()?;
    let class = settings.storage_class.iter().map(|class| (Attribute::StorageClass, class.clone()));
    let uploads = Uploads { s3: s3.clone(), transport, settings: settings.clone() };
    Ok(Service { attributes: class.collect(), uploads: Some(Arc::new(uploads)), ..Service::of(s3) })
}

fn options_for(credentials: &Credentials) -> Vec<(AmazonS3ConfigKey, Option<&str>)> {
    use AmazonS3ConfigKey as Name;
    match credentials {
        Credentials::Keys { id, secret, token, .. } => vec![
            (Name::AccessKeyId, Some(id.reveal())),
            (Name::SecretAccessKey, Some(secret.reveal())),
            (Name::Token, token.as_ref().map(|it| it.reveal())),
        ],
        Credentials::WebIdentity { token_file, role, session } => vec![
            (Name::WebIdentityTokenFile, Some(token_file)),
            (Name::RoleArn, Some(role)),
            (Name::RoleSessionName, session.as_deref()),
        ],
        Credentials::Task { path } => vec![(Name::ContainerCredentialsRelativeUri, Some(path))],
        Credentials::Pod { url, token_file } => {
            vec![
                (Name::ContainerCredentialsFullUri, Some(url)),
                (Name::ContainerAuthorizationTokenFile, Some(token_file)),
            ]
        }
        Credentials::Instance { endpoint } => {
            vec![(Name::MetadataEndpoint, endpoint.as_deref().map(|it| it.trim_end_matches('/')))]
        }
    }
}

fn gcs(settings: &GcsSettings, transport: Transport) -> object_store::Result<Service> {
    let builder = GoogleCloudStorageBuilder::new()
        .with_http_connector(transport)
        .with_bucket_name(&settings.name)
        .with_base_url(&settings.service.to_string())
        .with_retry(once());
    let builder = match &settings.credentials {
        GcsCredentials::None => {
            let empty = StaticCredentialProvider::new(GcpCredential { bearer: String::new() });
            builder.with_credentials(Arc::new(empty)).with_skip_signature(true)
        }
        GcsCredentials::Json(key) => builder.with_service_account_key(key.reveal()),
        GcsCredentials::File(path) => builder.with_application_credentials(path),
        GcsCredentials::Default => builder,
    };
    builder.build().map(Service::of)
}

fn azure(settings: &AzureSettings, transport: Transport) -> object_store::Result<Service> {
    let mut builder = MicrosoftAzureBuilder::new()
        .with_http_connector(transport)
        .with_account(&settings.account)
        .with_container_name(&settings.container)
        .with_endpoint(settings.service.to_string())
        .with_retry(once());
    for (name, value) in &settings.credentials {
        builder = builder.with_config(name.to_lowercase().parse()?, value.reveal());
    }
    builder.build().map(Service::of)
}
