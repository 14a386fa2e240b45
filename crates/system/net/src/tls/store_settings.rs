//! Which key store or trust store to read, as `ssl.keystore.*` and `ssl.truststore.*` say.

use std::io::Read;
use std::path::{Path, PathBuf};

use security::Secret;

use super::error::HIDDEN;
use super::{Store, StoreError, TlsError};

/// Larger files are no stores.
const FILE_BYTES_MAX: u64 = 16 << 20;

/// A store and what opens it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreSettings {
    pub(super) purpose: StorePurpose,
    pub(super) source: StoreSource,
    /// `ssl.keystore.type` and `ssl.truststore.type`: whether the store is PEM.
    pub(super) is_pem: bool,
    pub(super) password: Option<Secret>,
    pub(super) key_password: Option<Secret>,
}

/// Where a store is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum StoreSource {
    File(PathBuf),
    /// PEM in the settings themselves.
    Text(Secret),
}

/// What a store is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StorePurpose {
    KeyStore,
    TrustStore,
}

/// Kafka's keys of a store.
pub(super) struct StoreKeys {
    pub(super) location: &'static str,
    pub(super) kind: &'static str,
    pub(super) password: &'static str,
    /// The certificates as text.
    pub(super) certificates: &'static str,
}

impl StorePurpose {
    pub(super) fn keys(self) -> StoreKeys {
        match self {
            Self::KeyStore => StoreKeys {
                location: "ssl.keystore.location",
                kind: "ssl.keystore.type",
                password: "ssl.keystore.password",
                certificates: "ssl.keystore.certificate.chain",
            },
            Self::TrustStore => StoreKeys {
                location: "ssl.truststore.location",
                kind: "ssl.truststore.type",
                password: "ssl.truststore.password",
                certificates: "ssl.truststore.certificates",
            },
        }
    }
}

impl StoreSettings {
    /// Reads the settings of a store; `None` if there is none.
    pub(super) fn read(
        purpose: StorePurpose,
        get: &dyn Fn(&str) -> Option<String>,
    ) -> Result<Option<Self>, TlsError> {
        let keys = purpose.keys();
        let secret = |key: &str| get(key).map(Secret::from);
        let is_key_store = purpose == StorePurpose::KeyStore;
        let kind = get(keys.kind).unwrap_or_else(|| "JKS".to_owned());
        let is_pem = match kind.to_ascii_uppercase().as_str() {
            "PEM" => true,
            "JKS" | "JCEKS" | "PKCS12" => false,
            _ => {
                let problem = "this type of store is not read";
                let repair = "convert it with keytool -importkeystore -deststoretype PKCS12";
                return Err(TlsError::new(keys.kind, kind, problem, repair));
            }
        };
        let location = get(keys.location).filter(|location| !location.is_empty());
        let (password, certificates) = (secret(keys.password), get(keys.certificates));
        let (key, key_password) =
            if is_key_store { (get("ssl.keystore.key"), secret("ssl.key.password")) } else { (None, None) };
        let text = match (key, certificates) {
            (None, None) => None,
            (None, Some(certificates)) if !is_key_store => Some(certificates),
            (Some(key), Some(certificates)) => Some(format!("{key}\n{certificates}")),
            (Some(_), None) => {
                let repair = "set it to the certificates of ssl.keystore.key";
                return Err(TlsError::new(keys.certificates, "", "it is not set", repair));
            }
            (None, Some(_)) => {
                let repair = "set it to the private key of ssl.keystore.certificate.chain";
                return Err(TlsError::new("ssl.keystore.key", "", "it is not set", repair));
            }
        };
        let source = match (text, location) {
            (None, None) if password.is_some() => {
                let problem = "there is a password, but no store";
                return Err(TlsError::new(keys.location, "", problem, "set it, or remove the password"));
            }
            (None, None) => return Ok(None),
            (Some(_), Some(location)) => {
                let problem = format!("{} is set, too", keys.certificates);
                return Err(TlsError::new(keys.location, location, problem, "remove one of them"));
            }
            (Some(_), None) if !is_pem => {
                let problem = format!("{} is PEM", keys.certificates);
                return Err(TlsError::new(keys.kind, kind, problem, format!("set {}=PEM", keys.kind)));
            }
            (Some(text), None) => StoreSource::Text(Secret::from(text)),
            (None, Some(location)) => StoreSource::File(location.into()),
        };
        if is_pem && password.is_some() {
            let repair =
                if is_key_store { "remove it; ssl.key.password opens the private key" } else { "remove it" };
            return Err(TlsError::new(keys.password, HIDDEN, "a PEM store has no password", repair));
        }
        if !is_pem && is_key_store && password.is_none() {
            return Err(TlsError::new(
                keys.password,
                "",
                "it is not set",
                "set the password of the key store",
            ));
        }
        Ok(Some(Self { purpose, source, is_pem, password, key_password }))
    }

    /// Reads the store.
    pub(super) fn load(&self) -> Result<Store, TlsError> {
        let password = self.password.as_ref().map(Secret::reveal);
        let key_password = self.key_password.as_ref().map(Secret::reveal);
        let read = |bytes: &[u8]| match self.purpose {
            StorePurpose::TrustStore if self.is_pem => Store::read_trusted_pem(bytes),
            _ => Store::read(bytes, password, key_password),
        };
        let store = match &self.source {
            StoreSource::Text(text) => read(text.reveal().as_bytes()),
            StoreSource::File(_) => {
                let mut bytes = Vec::new();
                for (at, path) in self.files().iter().enumerate() {
                    bytes.extend((at > 0).then_some(b'\n'));
                    bytes.extend(read_file(path).map_err(|(problem, repair)| self.error(problem, repair))?);
                }
                if Store::is_pem(&bytes) != self.is_pem && !bytes.is_empty() {
                    let (found, kind) =
                        if self.is_pem { ("not PEM", "PKCS12") } else { ("not JKS or PKCS12", "PEM") };
                    let repair = format!("set {}={kind} if that is what it is", self.purpose.keys().kind);
                    return Err(self.error(format!("the file is {found}"), repair));
                }
                read(&bytes)
            }
        };
        store.map_err(|error| self.store_error(&error))
    }

    /// The files of the store. A PEM key store can be a directory with the files of a Secret of Kubernetes.
    pub(super) fn files(&self) -> Vec<PathBuf> {
        let StoreSource::File(path) = &self.source else { return Vec::new() };
        let of_secret = ["tls.key", "tls.crt"].map(|name| path.join(name));
        let is_secret = self.is_pem && self.purpose == StorePurpose::KeyStore && of_secret[0].is_file();
        if is_secret { of_secret.into() } else { vec![path.clone()] }
    }

    /// What is wrong with the store itself.
    pub(super) fn error(&self, problem: impl Into<String>, repair: impl Into<String>) -> TlsError {
        let keys = self.purpose.keys();
        match &self.source {
            StoreSource::File(path) => {
                TlsError::new(keys.location, path.display().to_string(), problem, repair)
            }
            StoreSource::Text(_) => TlsError::new(keys.certificates, HIDDEN, problem, repair),
        }
    }

    pub(super) fn store_error(&self, error: &StoreError) -> TlsError {
        let keys = self.purpose.keys();
        let password = if self.is_pem { "ssl.key.password" } else { keys.password };
        let repair = match error {
            StoreError::UnknownFormat { .. } | StoreError::Malformed { .. } => {
                "write it again with keytool or openssl".to_owned()
            }
            StoreError::Unsupported { .. } if self.is_pem => {
                "write the key with openssl pkcs8 -topk8 -v2 aes-256-cbc".to_owned()
            }
            StoreError::Unsupported { .. } => {
                "convert it with keytool -importkeystore -deststoretype PKCS12".to_owned()
            }
            StoreError::WrongPassword | StoreError::PasswordMissing => {
                format!("set {password} to its password")
            }
            StoreError::NoKey => "import the private key, with its certificate".to_owned(),
            StoreError::NoCertificate(_) => "import the certificate with keytool -importcert".to_owned(),
            StoreError::KeyMismatch => "put the certificate of the private key first".to_owned(),
        };
        self.error(error.to_string(), repair)
    }
}

/// The content of a file, or what is wrong with it and how to repair that.
fn read_file(path: &Path) -> Result<Vec<u8>, (String, &'static str)> {
    let failed = |error: std::io::Error| {
        let repair = match error.kind() {
            std::io::ErrorKind::NotFound => "name a file that exists",
            std::io::ErrorKind::PermissionDenied => "let the user of this process read it",
            _ => "check the file",
        };
        (format!("it cannot be read: {error}"), repair)
    };
    // Opening a pipe would wait for its writer.
    if !std::fs::metadata(path).map_err(failed)?.is_file() {
        return Err(("it is not a file".to_owned(), "name a file"));
    }
    let mut bytes = Vec::new();
    let file = std::fs::File::open(path).map_err(failed)?;
    file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(failed)?;
    if bytes.len() as u64 > FILE_BYTES_MAX {
        return Err((format!("it has more than {FILE_BYTES_MAX} bytes"), "name a key store"));
    }
    Ok(bytes)
}
