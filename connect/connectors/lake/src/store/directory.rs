//! Files below a directory. The directory of tiered storage does not do here: two workers can write one name at the same time,
//! readers such as Spark skip only hidden files, and a link must not lead outside.

use std::fs::{self, File};
use std::io::{Error, ErrorKind, Write};
use std::path::{Path, PathBuf};

use connect_model::settings::Problems;
use connector::{Directories, Fault};
use io::Entropy;
use remote_storage::{Key, READ_BYTES_MAX};

/// A directory with files. All methods block.
#[derive(Clone)]
pub struct Directory {
    root: PathBuf,
    allowed: Directories,
}

/// What becomes of missing directories on the way to a file.
#[derive(Clone, Copy, PartialEq)]
enum Missing {
    Create,
    Leave,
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
        self.at(key, Missing::Leave, Path::try_exists)
    }

    pub(super) fn get(&self, key: &Key) -> Result<Vec<u8>, Fault> {
        let content = self.at(key, Missing::Leave, |path| {
            let is_readable = path.is_file() && path.metadata()?.len() <= READ_BYTES_MAX;
            is_readable.then(|| fs::read(path)).transpose()
        })?;
        content.ok_or_else(|| {
            Fault::lasting(
                format!("{}/{key} is missing, or is not a file of at most 64 MiB", self.root.display()),
                "let all workers share this directory, then restart the task",
            )
        })
    }

    pub(super) fn put(&self, key: &Key, content: &[u8]) -> Result<(), Fault> {
        self.at(key, Missing::Create, |path| {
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
        self.at(key, Missing::Leave, |path| {
            for entry in fs::read_dir(path.with_file_name("."))? {
                let entry = entry?;
                if entry.file_name().to_string_lossy().starts_with(&prefix) {
                    fs::remove_file(entry.path())?;
                }
            }
            Ok(())
        })
    }

    /// Does work with the path of a key. The result is the default if a directory on the way is left missing.
    fn at<T: Default>(
        &self,
        key: &Key,
        missing: Missing,
        work: impl FnOnce(&Path) -> std::io::Result<T>,
    ) -> Result<T, Fault> {
        let descend = || {
            let mut path = self.root.clone();
            for name in key.as_str().split('/') {
                if missing == Missing::Create {
                    fs::create_dir(&path).or_else(|error| if path.is_dir() { Ok(()) } else { Err(error) })?;
                } else if !path.try_exists()? {
                    return Ok(T::default());
                }
                path = match self.allowed.resolve(&path.join(name).to_string_lossy()) {
                    Ok(path) if path.starts_with(&self.root) => path,
                    Ok(_) => return Err(Error::other("a link leads out of this directory")),
                    Err(reason) => return Err(Error::other(format!("each file {reason}"))),
                };
            }
            work(&path)
        };
        descend().map_err(|error| self.fault(&error))
    }

    /// The fault does not name the key, which can have text of records.
    fn fault(&self, error: &Error) -> Fault {
        let cause = format!("{}: {error}", self.root.display());
        match error.kind() {
            ErrorKind::NotFound if !self.root.parent().is_some_and(Path::exists) => {
                Fault::lasting(cause, "create or mount the parent of this directory, then restart the task")
            }
            // The next owner of a partition removes the unfinished files of the one before.
            ErrorKind::NotFound | ErrorKind::StaleNetworkFileHandle | ErrorKind::TimedOut => {
                Fault::temporary(cause)
            }
            _ if io::disk::is_no_space(error) => Fault::temporary(cause),
            _ => Fault::lasting(
                cause,
                "check the permissions and the links in this directory, then restart the task",
            ),
        }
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
    fn a_question_creates_nothing_and_a_missing_parent_is_a_lasting_fault() {
        let parent = tempfile::tempdir().unwrap();
        let allowed =
            Directories { roots: vec![parent.path().canonicalize().unwrap()], withheld: Vec::new() };
        let (directory, key) = (Directory::open("lake", &allowed).unwrap(), Key::new("a/b/file").unwrap());
        assert_eq!((directory.has(&key), directory.remove_unfinished(&key)), (Ok(false), Ok(())));
        assert!(directory.get(&key).is_err() && !directory.root.exists());
        directory.put(&key, b"whole").unwrap();
        assert_eq!((directory.has(&key), directory.get(&key)), (Ok(true), Ok(b"whole".into())));
        parent.close().unwrap();
        assert!(directory.put(&key, b"").unwrap_err().remedy.unwrap().contains("parent"));
    }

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
