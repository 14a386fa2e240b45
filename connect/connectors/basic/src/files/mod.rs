//! Kafka's two connectors for lines of text.

mod place;
pub(crate) mod sink;
pub(crate) mod source;

use std::fmt::Display;
use std::path::PathBuf;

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

fn unusable(file: &str, error: impl Display) -> Fault {
    Fault::lasting(
        format!("{file}: {error}"),
        "check the rights on the file and the space on its disk, then restart the task",
    )
}
