//! Which store a node has, by the settings of the plug-in that it names. No class is loaded: its name selects a format.

mod bucket;
mod credentials;
#[cfg(test)]
mod settings_test;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use config::Properties;

pub(crate) use self::bucket::BucketSettings;
pub(crate) use self::credentials::Credentials;
use crate::Key;

const MANAGER: &str = "remote.log.storage.manager.class.name";
const AIVEN: &str = "io.aiven.kafka.tieredstorage.RemoteStorageManager";
const LOCAL: &str = "org.apache.kafka.server.log.remote.storage.LocalTieredStorage";

const BACKEND: &str = "storage.backend.class";
const S3: &str = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";
const FILE_SYSTEM: &str = "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";

/// Aiven's default.
const PART_BYTES: u64 = 25 << 20;
/// Leaves room for the longest name of a topic and for ids.
const PREFIX_BYTES_MAX: usize = 512;

/// The value of a variable of the environment.
pub(crate) type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// A store, and the place of a cluster in it.
#[derive(Clone, Debug)]
pub struct StoreSettings {
    pub(crate) place: Place,
    /// `key.prefix`: the beginning of every key. It may end within a part.
    pub prefix: String,
    /// The size of the parts of an upload.
    pub part_bytes: u64,
    /// The keys for the store that were written, but are not among those of its kind.
    pub unknown: Vec<String>,
}

#[derive(Clone, Debug)]
pub(crate) enum Place {
    Directory(PathBuf),
    Bucket(Box<BucketSettings>),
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
    pub(crate) fn new(key: impl Into<String>, reason: impl fmt::Display) -> Self {
        Self { key: key.into(), reason: reason.to_string() }
    }
}

impl StoreSettings {
    /// Reads the settings of a node; credentials may also be in the `environment`, and in the files that it names.
    ///
    /// # Errors
    /// The first setting that is missing, wrong or not supported.
    pub fn read(properties: &Properties, environment: Environment<'_>) -> Result<Self, SettingError> {
        let prefix =
            properties.get("remote.log.storage.manager.impl.prefix").map_or("rsm.config.", str::trim);
        let of_plug_in = PlugIn { properties, prefix, asked: RefCell::default() };
        match properties.get(MANAGER).map(str::trim) {
            Some(AIVEN) => Self::of_aiven(&of_plug_in, environment),
            Some(LOCAL) => {
                let place = Place::Directory(Path::new(of_plug_in.required("dir")?).to_owned());
                let prefix = "kafka-tiered-storage/".to_owned();
                Ok(Self { place, prefix, part_bytes: PART_BYTES, unknown: Vec::new() })
            }
            _ => Err(SettingError::new(MANAGER, format!("it has to be {AIVEN} or {LOCAL}"))),
        }
    }

    fn of_aiven(plug_in: &PlugIn<'_>, environment: Environment<'_>) -> Result<Self, SettingError> {
        let (place, part_bytes) = match plug_in.required(BACKEND)? {
            S3 => (
                Place::Bucket(Box::new(BucketSettings::read(plug_in, environment)?)),
                plug_in.number("storage.s3.multipart.upload.part.size", 5 << 20..=(2 << 30) - 1)?,
            ),
            FILE_SYSTEM => {
                // No key is written twice.
                plug_in.flag("storage.overwrite.enabled")?;
                (Place::Directory(plug_in.required("storage.root")?.into()), None)
            }
            _ => return Err(plug_in.wrong(BACKEND, format!("only {S3} and {FILE_SYSTEM} are supported"))),
        };
        let prefix = plug_in.get("key.prefix").unwrap_or_default().to_owned();
        if prefix.len() > PREFIX_BYTES_MAX || Key::new(format!("{prefix}topic")).is_none() {
            let rule = format!(
                "it may have {PREFIX_BYTES_MAX} bytes, no slash at its beginning, and no parts that are empty, . or .."
            );
            return Err(plug_in.wrong("key.prefix", rule));
        }
        Ok(Self {
            place,
            prefix,
            part_bytes: part_bytes.unwrap_or(PART_BYTES),
            unknown: plug_in.never_asked("storage."),
        })
    }

    /// The address of the bucket, or the path of the directory.
    pub fn address(&self) -> String {
        match &self.place {
            Place::Directory(root) => root.display().to_string(),
            Place::Bucket(bucket) => bucket.address.to_string(),
        }
    }

    /// Where the credentials come from, in words; `None` for a directory.
    pub fn origin_of_credentials(&self) -> Option<String> {
        match &self.place {
            Place::Directory(_) => None,
            Place::Bucket(bucket) => Some(bucket.credentials.to_string()),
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
        let key = format!("{}{key}", self.prefix);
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

    fn wrong(&self, key: &str, reason: impl fmt::Display) -> SettingError {
        SettingError::new(format!("{}{key}", self.prefix), reason)
    }

    fn never_asked(&self, beginning: &str) -> Vec<String> {
        let (beginning, asked) = (format!("{}{beginning}", self.prefix), self.asked.borrow());
        let keys = self.properties.iter().map(|(key, _)| key);
        keys.filter(|key| key.starts_with(&beginning) && !asked.contains(*key)).map(str::to_owned).collect()
    }
}
