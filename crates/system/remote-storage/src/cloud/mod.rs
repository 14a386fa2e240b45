//! The buckets of S3, GCS and Azure. The crate `object_store` writes and signs the requests.
//!
//! | file | content |
//! |---|---|
//! | `services` | the library's client for each cloud |
//! | `transport`, `refusal` | its requests over the program's HTTP, and what their answers mean |
//! | `apart` | the thread on which they are made |
//! | `uploads` | what the library lacks: the unfinished uploads of S3 |

mod apart;
#[cfg(test)]
mod cloud_test;
mod refusal;
mod services;
mod transport;
mod uploads;

use std::ops::Range;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use io::{Blocking, Clock};
use object_store::list::PaginatedListOptions;
use object_store::path::Path;
use object_store::{GetOptions, MultipartUpload};
use tokio::sync::Mutex;

use self::apart::Apart;
use self::refusal::failed;
use self::services::Service;
use crate::settings::{BucketSettings, SettingError};
use crate::{Cause, Key, Object, ObjectStore, Page, StoreError, Upload};

pub(crate) struct Bucket {
    service: Service,
    apart: Arc<Apart>,
}

struct Parts {
    upload: Arc<Mutex<Box<dyn MultipartUpload>>>,
    apart: Arc<Apart>,
}

impl Bucket {
    pub(crate) fn open(
        settings: &BucketSettings,
        blocking: Blocking,
        clock: &Clock,
    ) -> Result<Self, SettingError> {
        let service = Service::open(settings, clock)?;
        let apart =
            Apart::new(blocking).map_err(|error| SettingError::new("the thread for the store", error))?;
        Ok(Self { service, apart: Arc::new(apart) })
    }
}

fn path(key: &Key) -> Path {
    Path::parse(key.as_str()).expect("the rules for keys include those for paths")
}

#[async_trait]
impl ObjectStore for Bucket {
    async fn put(&self, key: &Key, content: Bytes) -> Result<(), StoreError> {
        let (objects, path, options) =
            (self.service.objects.clone(), path(key), self.service.attributes.clone().into());
        self.apart.run(async move { objects.put_opts(&path, content.into(), options).await.map(drop) }).await
    }

    async fn upload(&self, key: &Key) -> Result<Box<dyn Upload>, StoreError> {
        let (objects, path, options) =
            (self.service.objects.clone(), path(key), self.service.attributes.clone().into());
        let upload = self.apart.run(async move { objects.put_multipart_opts(&path, options).await }).await?;
        Ok(Box::new(Parts { upload: Arc::new(Mutex::new(upload)), apart: self.apart.clone() }))
    }

    async fn get(&self, key: &Key, range: Option<Range<u64>>) -> Result<Bytes, StoreError> {
        let (objects, path) = (self.service.objects.clone(), path(key));
        let options = GetOptions { range: range.clone().map(Into::into), ..GetOptions::default() };
        let content =
            self.apart.run(async move { objects.get_opts(&path, options).await?.bytes().await }).await?;
        match range.map(|it| it.end - it.start).filter(|wanted| *wanted != content.len() as u64) {
            Some(wanted) => {
                Err(Cause::Other.because(format!("{key}: {} of {wanted} bytes were read", content.len())))
            }
            None => Ok(content),
        }
    }

    async fn delete(&self, keys: &[Key]) -> Result<(), StoreError> {
        let paths: Vec<_> = keys.iter().map(|key| Ok(path(key))).collect();
        let mut outcomes = self.service.objects.delete_stream(stream::iter(paths).boxed());
        let delete = async move {
            while let Some(outcome) = outcomes.next().await {
                match outcome {
                    Err(error) if failed(&error).cause != Cause::NotFound => return Err(error),
                    _ => {}
                }
            }
            Ok(())
        };
        self.apart.run(delete).await
    }

    async fn abort_uploads(&self, key: &Key) -> Result<(), StoreError> {
        // Azure removes them after a week; GCS needs a rule of the bucket.
        let Some(uploads) = self.service.uploads.clone() else { return Ok(()) };
        self.apart.run(uploads.abort(path(key))).await
    }

    async fn list(&self, prefix: &str, after: Option<String>) -> Result<Page, StoreError> {
        let (pages, prefix) =
            (self.service.pages.clone(), Some(prefix.to_owned()).filter(|it| !it.is_empty()));
        let options = PaginatedListOptions { page_token: after, max_keys: Some(1000), ..Default::default() };
        let page =
            self.apart.run(async move { pages.list_paginated(prefix.as_deref(), options).await }).await?;
        let objects = page.result.objects.into_iter().filter_map(|it| {
            Some(Object {
                key: Key::new(it.location.as_ref())?,
                bytes: it.size,
                modified_ms: it.last_modified.timestamp_millis(),
            })
        });
        Ok(Page { objects: objects.collect(), next: page.page_token.filter(|token| !token.is_empty()) })
    }
}

#[async_trait]
impl Upload for Parts {
    async fn add(&mut self, part: Bytes) -> Result<(), StoreError> {
        let mut upload = self.upload.clone().lock_owned().await;
        self.apart.run(async move { upload.put_part(part.into()).await }).await
    }

    async fn finish(&mut self) -> Result<(), StoreError> {
        let mut upload = self.upload.clone().lock_owned().await;
        self.apart.run(async move { upload.complete().await.map(drop) }).await
    }

    async fn abort(&mut self) -> Result<(), StoreError> {
        let mut upload = self.upload.clone().lock_owned().await;
        self.apart.run(async move { upload.abort().await }).await
    }
}
