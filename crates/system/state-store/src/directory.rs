//! The entries `lock`, `format` and `database` of a state directory. Other entries are left alone.
//!
//! The database is trusted only while `format` has the expected text. Emptying that file works even on a full disk.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use topology::runtime::LAYOUT_VERSION;

use crate::error::Fault;

/// The version of what this crate adds to the bytes of the stores.
const VERSION: u32 = 1;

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
        fs::create_dir_all(path)?;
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
            Ok(found) if found.is_empty() => Ok(Content::Unusable("the last run left it damaged".into())),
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

fn format() -> String {
    format!("milena-streams: database {VERSION}, stores {LAYOUT_VERSION}\n")
}
