//! S3, and the servers that speak its protocol. The crate `object_store` writes and signs the requests.

mod refusal;
#[cfg(test)]
mod s3_test;
mod transport;

use std::error::Error;
use std::ops::Range;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use io::Clock;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::list::{PaginatedListOptions, PaginatedListStore};
use object_store::path::Path;
use object_store::{Attribute, Attributes, GetOptions, MultipartUpload, ObjectStore as _, RetryConfig};

use self::transport::Transport;
use crate::settings::{BucketSettings, Credentials, SettingError};
use crate::{Cause, Key, Object, ObjectStore, Page, StoreError, Upload};

pub(crate) struct Bucket {
    s3: AmazonS3,
    /// Of each new object.
    attributes: Attributes,
}

struct Parts(Box<dyn MultipartUpload>);

impl Bucket {
    pub(crate) fn open(settings: &BucketSettings, clock: &Clock) -> Result<Self, SettingError> {
        let mut builder = AmazonS3Builder::new()
            .with_http_connector(Transport::new(settings, clock)?)
            .with_bucket_name(&settings.name)
            .with_region(&settings.region)
            // With this, the library adds nothing to the address.
            .with_virtual_hosted_style_request(true)
            .with_endpoint(settings.address.to_string())
            // TLS protects the content, which then need not be hashed.
            .with_unsigned_payload(settings.address.has_tls)
            .with_retry(RetryConfig { max_retries: 0, ..RetryConfig::default() });
        if settings.has_checksums {
            builder = builder.with_checksum_algorithm(Checksum::SHA256);
        }
        for (key, value) in options_for(&settings.credentials) {
            builder = value.into_iter().fold(builder, |builder, value| builder.with_config(key, value));
        }
        let s3 = builder.build().map_err(|error| SettingError::new("S3", error))?;
        let class = settings.storage_class.iter().map(|class| (Attribute::StorageClass, class.clone()));
        Ok(Self { s3, attributes: class.collect() })
    }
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

fn path(key: &Key) -> Path {
    Path::parse(key.as_str()).expect("the rules for keys include those for paths")
}

/// What the transport has found, if the error is one of its own.
fn failed(error: object_store::Error) -> StoreError {
    let mut chain = std::iter::successors(Some(&error as &dyn Error), |it| (*it).source());
    let of_transport = chain.find_map(|it| it.downcast_ref::<StoreError>().cloned());
    of_transport.unwrap_or_else(|| refusal::of_text(&error.to_string()))
}

#[async_trait]
impl ObjectStore for Bucket {
    async fn put(&self, key: &Key, content: Bytes) -> Result<(), StoreError> {
        self.s3
            .put_opts(&path(key), content.into(), self.attributes.clone().into())
            .await
            .map(drop)
            .map_err(failed)
    }

    async fn upload(&self, key: &Key) -> Result<Box<dyn Upload>, StoreError> {
        let parts =
            self.s3.put_multipart_opts(&path(key), self.attributes.clone().into()).await.map_err(failed)?;
        Ok(Box::new(Parts(parts)))
    }

    async fn get(&self, key: &Key, range: Option<Range<u64>>) -> Result<Bytes, StoreError> {
        let options = GetOptions { range: range.clone().map(Into::into), ..GetOptions::default() };
        let content =
            self.s3.get_opts(&path(key), options).await.map_err(failed)?.bytes().await.map_err(failed)?;
        match range.map(|it| it.end - it.start).filter(|wanted| *wanted != content.len() as u64) {
            Some(wanted) => {
                Err(Cause::Other.because(format!("{key}: {} of {wanted} bytes were read", content.len())))
            }
            None => Ok(content),
        }
    }

    async fn delete(&self, keys: &[Key]) -> Result<(), StoreError> {
        let paths: Vec<_> = keys.iter().map(|key| Ok(path(key))).collect();
        let mut outcomes = self.s3.delete_stream(stream::iter(paths).boxed());
        while let Some(outcome) = outcomes.next().await {
            outcome
                .map(drop)
                .map_err(failed)
                .or_else(|error| if error.cause == Cause::NotFound { Ok(()) } else { Err(error) })?;
        }
        Ok(())
    }

    async fn list(&self, prefix: &str, after: Option<String>) -> Result<Page, StoreError> {
        let options = PaginatedListOptions { page_token: after, ..PaginatedListOptions::default() };
        let page = self
            .s3
            .list_paginated(Some(prefix).filter(|it| !it.is_empty()), options)
            .await
            .map_err(failed)?;
        let objects = page.result.objects.into_iter().filter_map(|it| {
            Some(Object {
                key: Key::new(it.location.as_ref())?,
                bytes: it.size,
                modified_ms: it.last_modified.timestamp_millis(),
            })
        });
        Ok(Page { objects: objects.collect(), next: page.page_token })
    }
}

#[async_trait]
impl Upload for Parts {
    async fn add(&mut self, part: Bytes) -> Result<(), StoreError> {
        self.0.put_part(part.into()).await.map_err(failed)
    }

    async fn finish(&mut self) -> Result<(), StoreError> {
        self.0.complete().await.map(drop).map_err(failed)
    }

    async fn abort(&mut self) -> Result<(), StoreError> {
        self.0.abort().await.map_err(failed)
    }
}
