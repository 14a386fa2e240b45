//! The entries `lock`, `format` and `database` of a state directory. Other entries are left alone.
//!
//! The database is trusted only while `format` has the expected text. Emptying that file works even on a full disk.

use std::fs::{self, DirBuilder, File, Permissions, TryLockError};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use rustix::process::geteuid;
use topology::runtime::LAYOUT_VERSION;

use crate::error::Fault;

/// The version of what this crate adds to the bytes of the stores.
const VERSION: u32 = 1;

/// Only the owner may open a state directory.
const MODE: u32 = 0o700;

/// The state directory of an application without `state.dir`. It has no parent of its own, which another user could create first.
pub fn default_directory(application: &str) -> PathBuf {
    std::env::temp_dir().join(format!("milena-streams-{}-{application}", geteuid().as_raw()))
}

/// A state directory that this process has locked.
pub(crate) struct Directory {
    pub path: PathBuf,
    lock: File,
}

pub(crate) enum Content {
    Nothing,
    Trusted,
    /// With the reason.
    Unusable(String),
}

impl Directory {
    pub fn lock(path: &Path) -> Result<Self, Fault> {
        make_private(path)?;
        let lock = File::create(path.join("lock"))?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { path: std::path::absolute(path)?, lock }),
            Err(TryLockError::WouldBlock) => Err(Fault::Locked),
            Err(TryLockError::Error(error)) => Err(error.into()),
        }
    }

    pub fn database(&self) -> PathBuf {
        self.path.join("database")
    }

    pub fn content(&self) -> Result<Content, Fault> {
        if !self.database().try_exists()? {
            return Ok(Content::Nothing);
        }
        match fs::read(self.path.join("format")) {
            Ok(found) if found == format().as_bytes() => Ok(Content::Trusted),
            Ok(found) if found.is_empty() => Ok(Content::Unusable("the last run left it corrupt".into())),
            Ok(_) => Ok(Content::Unusable("it has the format of another version".into())),
            Err(error) if error.kind() != ErrorKind::NotFound => Err(error.into()),
            // Cleaners of the temporary directory delete the oldest files, and `format` is written only once.
            Err(_) if self.has_only_own_entries()? => {
                Ok(Content::Unusable("some of its files are missing".into()))
            }
            Err(_) => Err(Fault::Foreign),
        }
    }

    /// Whether all names in `database` are those that fjall gives.
    fn has_only_own_entries(&self) -> io::Result<bool> {
        let is_own = |name: &str| matches!(name, "keyspaces" | "lock" | "version") || name.ends_with(".jnl");
        fs::read_dir(self.database())?
            .try_fold(true, |all, entry| Ok(all && entry?.file_name().to_str().is_some_and(is_own)))
    }

    /// Deletes the database. What a crash leaves of it is not trusted.
    pub fn clear(&self) -> io::Result<()> {
        self.distrust()?;
        if self.database().try_exists()? { fs::remove_dir_all(self.database()) } else { Ok(()) }
    }

    pub fn trust(&self) -> io::Result<()> {
        self.write_format(&format())
    }

    pub fn distrust(&self) -> io::Result<()> {
        self.write_format("")
    }

    fn write_format(&self, text: &str) -> io::Result<()> {
        let mut file = File::create(self.path.join("format"))?;
        file.write_all(text.as_bytes())?;
        file.sync_all()
    }
}

impl Drop for Directory {
    /// Closing is not enough while a child process that is being started shares the file.
    fn drop(&mut self) {
        let _ = self.lock.unlock();
    }
}

/// Creates the directory, or closes an existing one to other users. It must belong to this user, and a link to it to this user or root.
fn make_private(path: &Path) -> Result<(), Fault> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    DirBuilder::new().recursive(true).mode(MODE).create(path)?;
    let (user, entry, target) = (geteuid().as_raw(), fs::symlink_metadata(path)?, fs::metadata(path)?);
    if target.uid() != user || ![user, 0].contains(&entry.uid()) {
        return Err(Fault::OtherOwner);
    }
    if target.mode() & 0o777 != MODE {
        fs::set_permissions(path, Permissions::from_mode(MODE))?;
    }
    Ok(())
}

fn format() -> String {
    format!("milena-streams: database {VERSION}, stores {LAYOUT_VERSION}\n")
}
