//! Certificates that are renewed while a node runs: by settings that name other stores, or because their files have changed.

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use arc_swap::ArcSwap;
use io::Clock;
use types::Mutex;

use super::key_manager::KeyManager;
use super::store_settings::{StorePurpose, StoreSettings};
use super::{TlsError, TlsSettings};

/// The certificates of a listener, or of connections that we open.
pub trait Certificates: Send + Sync {
    /// The settings in use.
    fn settings(&self) -> TlsSettings;

    /// Uses other stores for the connections that begin from now on. Sessions that were begun before cannot be resumed.
    ///
    /// # Errors
    /// If a store cannot be used, if anything but the stores differs, or if the certificate is for another node; then everything
    /// stays as it is.
    fn renew(&self, settings: TlsSettings) -> Result<(), TlsError>;

    /// Reads the stores again if their files have changed; returns whether they had.
    ///
    /// # Errors
    /// As [`Certificates::renew`].
    fn renew_changed_files(&self) -> Result<bool, TlsError>;
}

/// A configuration of rustls, which is replaced with the stores that it was made of. Connections keep the one with which they began.
pub(super) struct Renewable<C> {
    clock: Clock,
    load: Load<C>,
    current: ArcSwap<Current<C>>,
    /// Held while it is replaced.
    renewal: Mutex<()>,
}

/// Reads the stores that the settings name: the keys, if there are any, and the configuration.
type Load<C> = fn(&TlsSettings, &Clock) -> Result<(Option<Arc<KeyManager>>, C), TlsError>;

/// The configuration in use, and what it was made of.
pub(super) struct Current<C> {
    pub(super) settings: TlsSettings,
    pub(super) keys: Option<Arc<KeyManager>>,
    pub(super) config: Arc<C>,
    files: Vec<FileStamp>,
}

impl<C> Renewable<C> {
    /// Reads the stores on the calling thread.
    pub(super) fn new(settings: TlsSettings, clock: Clock, load: Load<C>) -> Result<Self, TlsError> {
        let current = ArcSwap::from_pointee(Current::load(settings, &clock, load)?);
        Ok(Self { clock, load, current, renewal: Mutex::default() })
    }

    pub(super) fn current(&self) -> Arc<Current<C>> {
        self.current.load_full()
    }

    /// Uses other settings as if it had been made with them: only for the time before the first connection.
    pub(super) fn begin_anew(&self, settings: TlsSettings) -> Result<(), TlsError> {
        let _alone = self.renewal.lock();
        self.current.store(Arc::new(Current::load(settings, &self.clock, self.load)?));
        Ok(())
    }
}

impl<C: Send + Sync> Certificates for Renewable<C> {
    fn settings(&self) -> TlsSettings {
        self.current().settings.clone()
    }

    fn renew(&self, settings: TlsSettings) -> Result<(), TlsError> {
        let _alone = self.renewal.lock();
        let old = self.current();
        check_renewal(&old.settings, &settings)?;
        let new = Current::load(settings, &self.clock, self.load)?;
        if let (Some(old), Some(new_keys)) = (&old.keys, &new.keys) {
            check_identity(&new.settings, old, new_keys)?;
        }
        self.current.store(Arc::new(new));
        Ok(())
    }

    fn renew_changed_files(&self) -> Result<bool, TlsError> {
        let current = self.current();
        if FileStamp::all(&current.settings) == current.files {
            return Ok(false);
        }
        self.renew(current.settings.clone()).map(|()| true)
    }
}

impl<C> Current<C> {
    fn load(settings: TlsSettings, clock: &Clock, load: Load<C>) -> Result<Self, TlsError> {
        // Before the files are read: a change in between is seen later.
        let files = FileStamp::all(&settings);
        let (keys, config) = load(&settings, clock)?;
        Ok(Self { settings, keys, config: Arc::new(config), files })
    }
}

/// When a file was written, and its length: a change of either has the file read again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct FileStamp(Option<(SystemTime, u64)>);

impl FileStamp {
    fn of(path: &Path) -> Self {
        Self(std::fs::metadata(path).and_then(|found| Ok((found.modified()?, found.len()))).ok())
    }

    /// Of the files that the settings name.
    fn all(settings: &TlsSettings) -> Vec<Self> {
        let stores = settings.key_store.iter().chain(&settings.trust_store);
        stores.flat_map(StoreSettings::files).map(|path| Self::of(&path)).collect()
    }
}

/// What may not change while a node runs: Kafka renews only the stores. So nobody can switch off the check of clients through a
/// change of certificates.
fn check_renewal(old: &TlsSettings, new: &TlsSettings) -> Result<(), TlsError> {
    let presence = |purpose: StorePurpose, old: bool, new: bool| {
        let problem = if new { "this store did not exist at the start" } else { "a store cannot be removed" };
        (old != new).then(|| (purpose.keys().location, problem))
    };
    let fixed = |key: &'static str, is_same: bool| {
        (!is_same).then_some((key, "it cannot change while the node runs"))
    };
    let changes = [
        presence(StorePurpose::KeyStore, old.key_store.is_some(), new.key_store.is_some()),
        presence(StorePurpose::TrustStore, old.trust_store.is_some(), new.trust_store.is_some()),
        fixed("ssl.client.auth", old.client_auth == new.client_auth),
        fixed("ssl.enabled.protocols", old.protocols == new.protocols),
        fixed("ssl.protocol", old.client_version_max == new.client_version_max),
        fixed("ssl.cipher.suites", old.cipher_suites == new.cipher_suites),
        fixed(
            "ssl.endpoint.identification.algorithm",
            old.endpoint_identification == new.endpoint_identification,
        ),
    ];
    match changes.into_iter().flatten().next() {
        Some((key, problem)) => Err(TlsError::new(key, "", problem, "restart the node with the new value")),
        None => Ok(()),
    }
}

/// A renewed certificate is for the same node: the same distinguished name, and at least the same hosts.
fn check_identity(settings: &TlsSettings, old: &KeyManager, new: &KeyManager) -> Result<(), TlsError> {
    let (Some(old), Some(new), Some(store)) = (old.identity(), new.identity(), &settings.key_store) else {
        return Ok(());
    };
    if old.subject != new.subject && !settings.allow_dn_changes {
        let problem =
            format!("its certificate is for {}, the present one for {}", new.common_name, old.common_name);
        return Err(store.error(problem, "use the same distinguished name, or set ssl.allow.dn.changes=true"));
    }
    let missing: Vec<&str> =
        old.names.iter().filter(|name| !new.names.contains(name)).map(String::as_str).collect();
    if !missing.is_empty() && !settings.allow_san_changes {
        let problem = format!("its certificate is not for {}, the present one is", missing.join(", "));
        return Err(store.error(problem, "add these names, or set ssl.allow.san.changes=true"));
    }
    Ok(())
}
