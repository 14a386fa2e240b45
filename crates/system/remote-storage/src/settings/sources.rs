//! The URLs of stores, and the stores that a restore may read. A request only chooses among these: it never makes a broker open a path or an
//! address.

use std::path::Path;

use config::Properties;

use super::{
    AZURE, BACKEND, Cloud, Environment, FILE_SYSTEM, GCS, PREFIX, Place, S3, SettingError, StoreSettings,
};

pub(crate) const SOURCES: &str = "milena.restore.sources";

impl StoreSettings {
    /// The bucket or directory with the prefix, such as `s3://bucket/prefix`.
    pub fn url(&self) -> String {
        let place = match &self.place {
            Place::Directory(root) => format!("file://{}", root.display()),
            Place::Bucket(bucket) => match &bucket.cloud {
                Cloud::S3(s3) => format!("s3://{}", s3.name),
                Cloud::Gcs(gcs) => format!("gs://{}", gcs.name),
                Cloud::Azure(azure) => format!("azure://{}", azure.container),
            },
        };
        format!("{}/{}", place.trim_end_matches('/'), self.written_prefix()).trim_end_matches('/').to_owned()
    }

    /// A directory is also known without its prefix.
    pub(crate) fn has_url(&self, url: &str) -> bool {
        url.trim_end_matches('/') == self.url()
            || matches!((&self.place, url.strip_prefix("file://")), (Place::Directory(root), Some(path)) if root == Path::new(path))
    }

    /// The stores of `milena.restore.sources`. Except for place and prefix, they have the settings of the node's own store.
    ///
    /// # Errors
    /// If a URL is wrong, or its kind of store lacks a setting.
    pub fn read_sources(
        properties: &Properties,
        environment: Environment<'_>,
    ) -> Result<Vec<Self>, SettingError> {
        let read = |url: &str| {
            let (scheme, path) = url.split_once("://").unwrap_or_default();
            let in_bucket = path.split_once('/').unwrap_or((path, ""));
            let (backend, key, (place, prefix)) = match scheme {
                "s3" => (S3, "storage.s3.bucket.name", in_bucket),
                "gs" => (GCS, "storage.gcs.bucket.name", in_bucket),
                "azure" => (AZURE, "storage.azure.container.name", in_bucket),
                "file" => (FILE_SYSTEM, "storage.root", (path, "")),
                _ => {
                    return Err(SettingError::new(
                        SOURCES,
                        "each URL has to begin with s3://, gs://, azure:// or file://",
                    ));
                }
            };
            let slash = if prefix.ends_with(char::is_alphanumeric) { "/" } else { "" };
            let mut changed = properties.clone();
            for (key, value) in [(BACKEND, backend), (key, place), (PREFIX, &format!("{prefix}{slash}"))] {
                changed.set(format!("{}{key}", properties.store_prefix()), value);
            }
            Self::read(&changed, environment).map_err(|error| SettingError::new(SOURCES, error))
        };
        properties
            .get(SOURCES)
            .unwrap_or_default()
            .split(',')
            .map(str::trim)
            .filter(|url| !url.is_empty())
            .map(read)
            .collect()
    }
}
