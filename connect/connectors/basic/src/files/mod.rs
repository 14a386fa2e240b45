//! Kafka's two connectors for lines of text.

mod place;
pub(crate) mod sink;
pub(crate) mod source;

use std::fmt::Display;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use connect_model::settings::Problems;
use connector::{Directories, Fault};

/// The path in the setting `file`. A pipe or a device would block a thread for ever, and has no positions.
fn path_of(directories: &Directories, file: &str) -> Result<PathBuf, Problems> {
    let path = directories.resolve(file).map_err(|reason| Problems::of("file", reason))?;
    if path.exists() && !path.is_file() {
        Err(Problems::of("file", "must be a regular file"))
    } else {
        Ok(path)
    }
}

/// Whether `path` still leads to the open file, which a rotation or a removal ends.
fn is_at(file: &File, path: &Path) -> io::Result<bool> {
    let open = file.metadata()?;
    match path.metadata() {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        named => named.map(|named| (named.dev(), named.ino()) == (open.dev(), open.ino())),
    }
}

fn unusable(file: &str, error: impl Display) -> Fault {
    Fault::lasting(
        format!("{file}: {error}"),
        "check the permissions on the file and the space on its disk, then restart the task",
    )
}
