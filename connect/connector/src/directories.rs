//! The directories in which the settings of connectors may name files.

use std::path::{Path, PathBuf};

/// The files that connectors may use. All paths are canonical.
#[derive(Clone, Debug, Default)]
pub struct Directories {
    /// The worker's `milena.files.directories`. Relative paths begin in the first.
    pub roots: Vec<PathBuf>,
    /// The files on the worker's command line. They have passwords, and decide what the next start allows. The directories
    /// of `plugin.path` are withheld, too, because the worker runs their files.
    pub withheld: Vec<PathBuf>,
}

impl Directories {
    /// The canonical path of a file, which need not exist. The call blocks.
    ///
    /// # Errors
    /// The path or a link leads outside, the directory of the file is missing, a name is hidden, or the file is withheld. The message
    /// is always the same, so that it tells nothing about other directories.
    pub fn resolve(&self, path: &str) -> Result<PathBuf, String> {
        let found = self
            .roots
            .first()
            .and_then(|first| canonical(&first.join(path)))
            .filter(|path| !self.withheld.iter().any(|withheld| path.starts_with(withheld)));
        found.filter(|path| self.roots.iter().any(|directory| is_inside(path, directory))).ok_or_else(|| {
            let roots = Vec::from_iter(self.roots.iter().map(|root| root.to_string_lossy())).join(" or ");
            format!(
                "must be in an existing directory within {} (milena.files.directories in the worker's file; for a team: its \
                 directories), and not on the command line, in plugin.path, or among the files of its node; no name may begin \
                 with a dot",
                if roots.is_empty() { "an allowed directory, and there is none" } else { &roots }
            )
        })
    }
}

fn canonical(path: &Path) -> Option<PathBuf> {
    // A link to a missing file exists, too, and has no canonical path.
    if path.symlink_metadata().is_ok() {
        return path.canonicalize().ok();
    }
    Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?))
}

/// A worker that runs in a home directory must not reach `.ssh`. Kubernetes mounts files below names with two dots.
fn is_inside(path: &Path, directory: &Path) -> bool {
    let is_hidden = |name: &[u8]| name.starts_with(b".") && !name.starts_with(b"..");
    path.strip_prefix(directory).is_ok_and(|rest| !rest.iter().any(|name| is_hidden(name.as_encoded_bytes())))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn no_path_and_no_link_leads_outside() {
        let scratch = tempfile::tempdir().unwrap();
        let outside = scratch.path().canonicalize().unwrap();
        let inside = outside.join("inside");
        std::fs::create_dir(&inside).unwrap();
        symlink(&outside, inside.join("up")).unwrap();
        symlink(outside.join("missing"), inside.join("dangling")).unwrap();
        let directories = Directories { roots: vec![inside.clone()], withheld: vec![inside.join("own")] };
        assert_eq!(directories.resolve("new.txt"), Ok(inside.join("new.txt")));
        for path in [
            "../new.txt",
            "up/new.txt",
            "dangling",
            ".hidden",
            "up/inside/own",
            "missing/new.txt",
            outside.to_str().unwrap(),
        ] {
            assert!(directories.resolve(path).is_err(), "{path}");
        }
        assert!(directories.resolve("../new.txt").unwrap_err().contains(inside.to_str().unwrap()));
        assert!(Directories::default().resolve("new.txt").is_err());
    }
}
