//! Files below a directory. The directory of tiered storage does not do here: two workers can write one name at the same time,
//! readers such as Spark skip only hidden files, and a link must not lead outside.

use std::fs::{self, File};
use std::io::{Error, ErrorKind, Write};
use std::path::{Path, PathBuf};

use connect_model::settings::Problems;
use connector::{Directories, Fault};
use io::Entropy;
use remote_storage::Key;

/// All methods block.
#[derive(Clone)]
pub(crate) struct Directory {
    root: PathBuf,
    allowed: Directories,
}

impl Directory {
    pub(super) fn open(path: &str, allowed: &Directories) -> Result<Self, Problems> {
        let root = allowed.resolve(path).map_err(|reason| Problems::of("directory", reason))?;
        if root.exists() && !root.is_dir() {
            return Err(Problems::of("directory", "must be a directory"));
        }
        Ok(Self { root, allowed: allowed.clone() })
    }

    pub(super) fn has(&self, key: &Key) -> Result<bool, Fault> {
        self.at(key, Path::try_exists)
    }

    pub(super) fn put(&self, key: &Key, content: &[u8]) -> Result<(), Fault> {
        self.at(key, |path| {
            let unfinished = path.with_file_name(format!(
                "{}{:016x}",
                unfinished_prefix(key),
                Entropy::from_system()?.next_u64()
            ));
            let mut file = File::create_new(&unfinished)?;
            let written = file
                .write_all(content)
                .and_then(|()| file.sync_all())
                .and_then(|()| fs::rename(&unfinished, path));
            written.inspect_err(|_| _ = fs::remove_file(&unfinished))?;
            // Another task can have created a directory, and not synced its parent yet.
            let mut above = path
                .ancestors()
                .skip(1)
                .take_while(|it| self.allowed.roots.iter().any(|root| it.starts_with(root)));
            above.try_for_each(|directory| File::open(directory)?.sync_all())
        })
    }

    pub(super) fn remove_unfinished(&self, key: &Key) -> Result<(), Fault> {
        let prefix = unfinished_prefix(key);
        self.at(key, |path| {
            for entry in fs::read_dir(path.with_file_name("."))? {
                let entry = entry?;
                if entry.file_name().to_string_lossy().starts_with(&prefix) {
                    fs::remove_file(entry.path())?;
                }
            }
            Ok(())
        })
    }

    /// Creates the directories of a key, and does work with its path. A fault does not name the key, which has text of records.
    fn at<T>(&self, key: &Key, work: impl FnOnce(&Path) -> std::io::Result<T>) -> Result<T, Fault> {
        let descend = |directory: PathBuf, name: &str| {
            fs::create_dir(&directory)
                .or_else(|error| if directory.is_dir() { Ok(()) } else { Err(error) })?;
            match self.allowed.resolve(&directory.join(name).to_string_lossy()) {
                Ok(path) if path.starts_with(&self.root) => Ok(path),
                Ok(_) => Err(Error::other("a link leads out of this directory")),
                Err(reason) => Err(Error::other(format!("each file {reason}"))),
            }
        };
        key.as_str().split('/').try_fold(self.root.clone(), descend).and_then(|path| work(&path)).map_err(
            |error| {
                let cause = format!("{}: {error}", self.root.display());
                match error.kind() {
                    // The next owner of a partition removes the unfinished files of the one before.
                    ErrorKind::NotFound | ErrorKind::StaleNetworkFileHandle | ErrorKind::TimedOut => {
                        Fault::temporary(cause)
                    }
                    _ if io::disk::is_no_space(&error) => Fault::temporary(cause),
                    _ => Fault::lasting(
                        cause,
                        "check the rights and the links in this directory, then restart the task",
                    ),
                }
            },
        )
    }
}

/// The name itself can already have the greatest length.
fn unfinished_prefix(key: &Key) -> String {
    format!(".unfinished-{:08x}-", types::murmur2(key.as_str().as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leftovers_are_removed_and_no_link_leads_outside() {
        let (inside, outside) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let allowed =
            Directories { roots: vec![inside.path().canonicalize().unwrap()], withheld: Vec::new() };
        let (directory, key) = (Directory::open("lake", &allowed).unwrap(), Key::new("file").unwrap());
        directory.put(&key, b"whole").unwrap();
        fs::write(directory.root.join(unfinished_prefix(&key) + "1"), "wh").unwrap();
        directory.remove_unfinished(&key).unwrap();
        assert_eq!(fs::read_dir(&directory.root).unwrap().count(), 1);
        assert_eq!(fs::read(directory.root.join("file")).unwrap(), b"whole");

        let beside = inside.path().join("beside");
        fs::create_dir(&beside).unwrap();
        for (link, target) in [("far", outside.path()), ("near", &beside)] {
            std::os::unix::fs::symlink(target, directory.root.join(link)).unwrap();
            let key = Key::new(format!("{link}/below/file")).unwrap();
            assert!(!directory.put(&key, b"").unwrap_err().is_temporary());
            assert_eq!(fs::read_dir(target).unwrap().count(), 0);
        }
    }
}
