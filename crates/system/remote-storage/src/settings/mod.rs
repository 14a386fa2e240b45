//! Which store a node has, by the settings of the plug-in that it names. No class is loaded: its name selects a format.

mod aws_keys;
mod azure;
mod bucket;
mod credentials;
mod format;
mod gcs;
mod s3;
#[cfg(test)]
mod settings_test;
mod sources;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use config::{AIVEN_PLUG_IN as AIVEN, LOCAL_TIERED_STORAGE as LOCAL, Properties};
use web::client::HttpAddress;

pub use security::aws::AwsKeys;

pub use self::aws_keys::read_aws_keys;
pub use self::azure::AzureSettings;
pub use self::bucket::{BucketSettings, Cloud, Issuer};
pub use self::credentials::Credentials;
pub use self::format::KeyFiles;
pub(crate) use self::format::{AivenFormat, CustomField, Format};
pub use self::gcs::{GcsCredentials, GcsSettings};
pub use self::s3::S3Settings;
pub(crate) use self::sources::SOURCES;
use crate::Key;

const MANAGER: &str = "remote.log.storage.manager.class.name";

const PREFIX: &str = "key.prefix";
const BACKEND: &str = "storage.backend.class";
const S3: &str = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";
const GCS: &str = "io.aiven.kafka.tieredstorage.storage.gcs.GcsStorage";
const AZURE: &str = "io.aiven.kafka.tieredstorage.storage.azure.AzureBlobStorage";
const FILE_SYSTEM: &str = "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";

/// Aiven's default.
const PART_BYTES: u64 = 25 << 20;
/// S3 and GCS take no smaller ones.
const PART_BYTES_MIN: u64 = 5 << 20;
/// Leaves room for the longest name of a topic and for ids.
const PREFIX_BYTES_MAX: usize = 512;

/// The value of a variable of the environment.
pub type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// A store, and the place of a cluster in it.
#[derive(Clone, Debug)]
pub struct StoreSettings {
    /// Where the objects are.
    pub place: Place,
    pub(crate) format: Format,
    /// `key.prefix` without a leading slash, which the bucket adds: the beginning of every key. It may end within a part.
    pub prefix: String,
    /// The size of the parts of an upload.
    pub part_bytes: u64,
    /// `upload.rate.limit.bytes.per.second`.
    pub upload_rate: Option<u64>,
    /// The keys of the plug-in that were written, but have no effect.
    pub unknown: Vec<String>,
}

/// Where the objects of a store are.
#[derive(Clone, Debug)]
pub enum Place {
    /// In a directory of this machine.
    Directory(PathBuf),
    /// In a bucket of a cloud.
    Bucket(Box<BucketSettings>),
}

impl Place {
    fn root(&self) -> &'static str {
        match self {
            Self::Directory(_) => "",
            Self::Bucket(bucket) => bucket.root,
        }
    }
}

/// A setting or a variable that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{key}: {reason}")]
pub struct SettingError {
    /// Its whole name.
    pub key: String,
    /// It contains no secret.
    pub reason: String,
}

impl SettingError {
    /// An error of the setting or the variable `key`.
    pub fn new(key: impl Into<String>, reason: impl fmt::Display) -> Self {
        Self { key: key.into(), reason: reason.to_string() }
    }
}

impl StoreSettings {
    /// Reads the settings of a node; credentials may also be in the `environment`, and in the files that it names.
    ///
    /// # Errors
    /// The first setting that is missing, wrong or not supported.
    pub fn read(properties: &Properties, environment: Environment<'_>) -> Result<Self, SettingError> {
        let of_plug_in = PlugIn { properties, prefix: properties.store_prefix(), asked: RefCell::default() };
        match properties.get(MANAGER).map(str::trim) {
            Some(AIVEN) => Self::of_aiven(&of_plug_in, environment),
            Some(LOCAL) => {
                let place = Place::Directory(Path::new(of_plug_in.required("dir")?).to_owned());
                let prefix = "kafka-tiered-storage/".to_owned();
                let (format, unknown) = (Format::Files, of_plug_in.never_asked());
                Ok(Self { place, format, prefix, part_bytes: PART_BYTES, upload_rate: None, unknown })
            }
            _ => Err(SettingError::new(MANAGER, format!("it has to be {AIVEN} or {LOCAL}"))),
        }
    }

    fn of_aiven(plug_in: &PlugIn<'_>, environment: Environment<'_>) -> Result<Self, SettingError> {
        let bucket = |cloud, part_key, part_bytes_min| {
            let place = Place::Bucket(Box::new(BucketSettings::read(cloud, plug_in, environment)?));
            Ok::<_, SettingError>((place, plug_in.number(part_key, part_bytes_min..=(2 << 30) - 1)?))
        };
        let (place, part_bytes) = match plug_in.required(BACKEND)? {
            S3 => {
                let cloud = Cloud::S3(S3Settings::read(plug_in, environment)?);
                bucket(cloud, "storage.s3.multipart.upload.part.size", PART_BYTES_MIN)?
            }
            GCS => {
                let cloud = Cloud::Gcs(GcsSettings::read(plug_in, environment)?);
                let (place, bytes) = bucket(cloud, "storage.gcs.resumable.upload.chunk.size", 256 << 10)?;
                (place, bytes.map(|bytes| bytes.max(PART_BYTES_MIN)))
            }
            AZURE => {
                let cloud = Cloud::Azure(AzureSettings::read(plug_in, environment)?);
                bucket(cloud, "storage.azure.upload.block.size", 100 << 10)?
            }
            FILE_SYSTEM => {
                // No key is written twice.
                plug_in.flag("storage.overwrite.enabled")?;
                (Place::Directory(plug_in.required("storage.root")?.into()), None)
            }
            _ => {
                return Err(
                    plug_in.wrong(BACKEND, format!("it has to be {S3}, {GCS}, {AZURE} or {FILE_SYSTEM}"))
                );
            }
        };
        let prefix = plug_in.get(PREFIX).unwrap_or_default()[place.root().len()..].to_owned();
        if prefix.starts_with('/') && place.root().is_empty() {
            let advice = "it may start with a slash only in S3 and GCS; remove the slash, and move existing objects to the new prefix";
            return Err(plug_in.wrong(PREFIX, advice));
        }
        if prefix.len() > PREFIX_BYTES_MAX || Key::new(format!("{prefix}topic")).is_none() {
            let rule = format!("it may have {PREFIX_BYTES_MAX} bytes, and no parts that are empty, . or ..");
            return Err(plug_in.wrong(PREFIX, rule));
        }
        Ok(Self {
            place,
            prefix,
            part_bytes: part_bytes.unwrap_or(PART_BYTES),
            format: Format::Aiven(AivenFormat::read(plug_in)?),
            upload_rate: plug_in.number("upload.rate.limit.bytes.per.second", 1..=u64::MAX)?,
            unknown: plug_in.never_asked(),
        })
    }

    /// The address of the bucket, or the path of the directory.
    pub fn address(&self) -> String {
        match &self.place {
            Place::Directory(root) => root.display().to_string(),
            Place::Bucket(bucket) => bucket.cloud.address().to_string(),
        }
    }

    /// `key.prefix` as it is in the settings and in the names of the objects.
    pub fn written_prefix(&self) -> String {
        format!("{}{}", self.place.root(), self.prefix)
    }

    /// The pairs of keys for encryption; none if segments are not encrypted.
    pub fn key_pairs(&self) -> &[KeyFiles] {
        match &self.format {
            Format::Files => &[],
            Format::Aiven(format) => &format.key_pairs,
        }
    }

    /// Whether it is reached over a network.
    pub fn is_bucket(&self) -> bool {
        !matches!(self.place, Place::Directory(_))
    }

    /// Whether it is a bucket of S3.
    pub fn is_s3(&self) -> bool {
        matches!(&self.place, Place::Bucket(bucket) if matches!(bucket.cloud, Cloud::S3(_)))
    }

    /// Where the credentials come from, in words; `None` for a directory.
    pub fn origin_of_credentials(&self) -> Option<String> {
        match &self.place {
            Place::Directory(_) => None,
            Place::Bucket(bucket) => Some(bucket.cloud.origin_of_credentials()),
        }
    }
}

/// The settings of the plug-in, by their names without its prefix.
pub(crate) struct PlugIn<'a> {
    properties: &'a Properties,
    prefix: &'a str,
    asked: RefCell<BTreeSet<String>>,
}

impl<'a> PlugIn<'a> {
    /// An empty value is none.
    fn get(&self, key: &str) -> Option<&'a str> {
        let key = self.whole_name(key);
        let value = self.properties.get(&key).map(str::trim).filter(|value| !value.is_empty());
        self.asked.borrow_mut().insert(key);
        value
    }

    fn required(&self, key: &str) -> Result<&'a str, SettingError> {
        self.get(key).ok_or_else(|| self.wrong(key, "it is not set"))
    }

    fn flag(&self, key: &str) -> Result<Option<bool>, SettingError> {
        let parse = |text: &str| {
            text.to_lowercase().parse().map_err(|_| self.wrong(key, "it has to be true or false"))
        };
        self.get(key).map(parse).transpose()
    }

    fn number(&self, key: &str, valid: RangeInclusive<u64>) -> Result<Option<u64>, SettingError> {
        let wrong =
            || self.wrong(key, format!("it has to be a number from {} to {}", valid.start(), valid.end()));
        self.get(key)
            .map(|text| text.parse().ok().filter(|it| valid.contains(it)).ok_or_else(wrong))
            .transpose()
    }

    /// Checks a value that becomes a part of an address or of a header.
    fn check_name(&self, key: &str, text: &str) -> Result<(), SettingError> {
        let is_plain =
            text.chars().all(|it| it.is_ascii_alphanumeric() || "._-".contains(it)) && !text.starts_with('.');
        is_plain
            .then_some(())
            .ok_or_else(|| self.wrong(key, "it may only have letters, digits, dots, hyphens and underscores"))
    }

    /// The address of a service, without a slash at its end.
    fn endpoint(&self, key: &str, text: &str) -> Result<HttpAddress, SettingError> {
        if text.contains('?') {
            return Err(self.wrong(key, "it may not have a query"));
        }
        let mut address = HttpAddress::parse(text).map_err(|error| self.wrong(key, error))?;
        address.path.truncate(address.path.trim_end_matches('/').len());
        Ok(address)
    }

    fn wrong(&self, key: &str, reason: impl fmt::Display) -> SettingError {
        SettingError::new(self.whole_name(key), reason)
    }

    fn whole_name(&self, key: &str) -> String {
        format!("{}{key}", self.prefix)
    }

    fn never_asked(&self) -> Vec<String> {
        let asked = self.asked.borrow();
        let keys = self.properties.iter().map(|(key, _)| key);
        keys.filter(|key| key.starts_with(self.prefix) && !asked.contains(*key)).map(str::to_owned).collect()
    }
}
