//! The URLs of stores, and the stores that a restore may read. A request only chooses among these: it never makes a broker open a path or an
//! address.
//!
//! A path is a directory, except that the path in a bucket is the exact prefix if it ends with neither a letter nor a digit. `?prefix=` has
//! a prefix that no path can say, and `?region=` the region of a bucket of S3.

use std::path::Path;

use config::Properties;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::s3::REGION;
use super::{
    AZURE, BACKEND, Cloud, Environment, FILE_SYSTEM, GCS, PREFIX, Place, S3, SettingError, StoreSettings,
};

pub(crate) const SOURCES: &str = "milena.restore.sources";
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'/');

/// What a URL says.
struct Location<'a> {
    scheme: &'a str,
    /// The bucket or the directory.
    place: &'a str,
    prefix: String,
    region: Option<&'a str>,
}

impl<'a> Location<'a> {
    fn parse(url: &'a str) -> Result<Self, &'static str> {
        // Any other question mark is a part of the path.
        let split =
            url.rsplit_once('?').filter(|(_, it)| it.starts_with("prefix=") || it.starts_with("region="));
        let (url, query) = split.unwrap_or((url, ""));
        let (scheme, path) = url.split_once("://").unwrap_or_default();
        let (place, prefix) = path.split_once('/').filter(|_| scheme != "file").unwrap_or((path, ""));
        let slash = if prefix.ends_with(char::is_alphanumeric) { "/" } else { "" };
        let mut location = Self { scheme, place, prefix: format!("{prefix}{slash}"), region: None };
        for parameter in query.split_terminator('&') {
            match parameter.split_once('=') {
                Some(("prefix", text)) => location.prefix += &percent_decode_str(text).decode_utf8_lossy(),
                Some(("region", region)) if scheme == "s3" => location.region = Some(region),
                _ => return Err("a URL may only have the parameters prefix and, for S3, region"),
            }
        }
        Ok(location)
    }

    /// What the URLs of all objects begin with.
    fn stem(&self) -> String {
        stem(&format!("{}://{}", self.scheme, self.place), &self.prefix)
    }
}

fn stem(place_url: &str, prefix: &str) -> String {
    format!("{}/{prefix}", place_url.trim_end_matches('/'))
}

impl StoreSettings {
    /// The bucket or directory with the prefix, such as `s3://bucket/prefix`. It names this store also in `milena.restore.sources`.
    pub fn url(&self) -> String {
        let (stem, prefix) = (self.stem(), self.written_prefix());
        // The setting is a list.
        let fits = |url: &&str| !prefix.contains(',') && self.has_url(url.trim());
        match [stem.trim_end_matches('/'), &stem].into_iter().find(fits) {
            Some(url) => url.to_owned(),
            None => format!("{}?prefix={}", self.place_url(), utf8_percent_encode(&prefix, ESCAPED)),
        }
    }

    /// Whether `url` has exactly this place and prefix. Its region does not matter.
    pub(crate) fn has_url(&self, url: &str) -> bool {
        Location::parse(url).is_ok_and(|location| location.stem() == self.stem())
    }

    /// Whether `url` differs only in slashes at its end, or is the directory without the prefix.
    pub(crate) fn has_alias(&self, url: &str) -> bool {
        url.trim_end_matches('/') == self.stem().trim_end_matches('/')
            || matches!((&self.place, url.strip_prefix("file://")), (Place::Directory(root), Some(path)) if root == Path::new(path))
    }

    /// The stores of `milena.restore.sources`. Except for place, prefix and region, they have the settings of the node's own store.
    ///
    /// # Errors
    /// If a URL is wrong, or its kind of store lacks a setting.
    pub fn read_sources(
        properties: &Properties,
        environment: Environment<'_>,
    ) -> Result<Vec<Self>, SettingError> {
        let urls = properties.get(SOURCES).unwrap_or_default().split(',').map(str::trim);
        let read = |url| {
            Self::read_source(url, properties, environment)
                .map_err(|reason| SettingError::new(SOURCES, reason))
        };
        urls.filter(|url| !url.is_empty()).map(read).collect()
    }

    fn read_source(url: &str, properties: &Properties, environment: Environment<'_>) -> Result<Self, String> {
        let Location { scheme, place, prefix, region } = Location::parse(url)?;
        let (backend, key) = match scheme {
            "s3" => (S3, "storage.s3.bucket.name"),
            "gs" => (GCS, "storage.gcs.bucket.name"),
            "azure" => (AZURE, "storage.azure.container.name"),
            "file" => (FILE_SYSTEM, "storage.root"),
            _ => return Err("each URL has to start with s3://, gs://, azure:// or file://".to_owned()),
        };
        let (mut changed, region) = (properties.clone(), region.map(|region| (REGION, region)));
        for (key, value) in [(BACKEND, backend), (key, place), (PREFIX, &prefix)].into_iter().chain(region) {
            changed.set(format!("{}{key}", properties.store_prefix()), value);
        }
        let mut source = Self::read(&changed, environment).map_err(|error| error.to_string())?;
        if let Place::Bucket(bucket) = &mut source.place
            && let Cloud::S3(s3) = &mut bucket.cloud
        {
            s3.follows_region = true;
        }
        Ok(source)
    }

    fn stem(&self) -> String {
        stem(&self.place_url(), &self.written_prefix())
    }

    fn place_url(&self) -> String {
        match &self.place {
            Place::Directory(root) => format!("file://{}", root.display()),
            Place::Bucket(bucket) => match &bucket.cloud {
                Cloud::S3(s3) => format!("s3://{}", s3.name),
                Cloud::Gcs(gcs) => format!("gs://{}", gcs.name),
                Cloud::Azure(azure) => format!("azure://{}", azure.container),
            },
        }
    }
}
