//! The file of JSON lines. It is opened for each batch, so logrotate can rename it and needs to send no signal.

use std::fs::File;
use std::io::{Error, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use io::{Blocking, BoxFuture};

use crate::writer::Writer;

pub(crate) struct FileWriter {
    path: PathBuf,
    blocking: Blocking,
}

impl FileWriter {
    pub(crate) fn new(path: &Path, data_directories: &[PathBuf], blocking: Blocking) -> Result<Self, Error> {
        let path = std::path::absolute(path)?;
        let real = path.canonicalize().or_else(|_| path.parent().unwrap_or(&path).canonicalize())?;
        if data_directories.iter().any(|data| data.canonicalize().is_ok_and(|data| real.starts_with(data))) {
            return Err(Error::other("it must not be in a data directory"));
        }
        open(&path)?;
        Ok(Self { path, blocking })
    }
}

impl Writer for FileWriter {
    fn write<'a>(&'a mut self, lines: &'a [String]) -> BoxFuture<'a, Result<(), String>> {
        let (path, text) = (self.path.clone(), lines.join("\n") + "\n");
        Box::pin(self.blocking.run(move || append(&path, text).map_err(|error| error.to_string())))
    }
}

/// The file and its length. One that exists keeps its mode.
fn open(path: &Path) -> Result<(File, u64), Error> {
    let file = File::options().read(true).append(true).create(true).mode(0o600).open(path)?;
    let metadata = file.metadata()?;
    if !metadata.is_file() {
        return Err(Error::other("it is not a regular file"));
    }
    Ok((file, metadata.len()))
}

fn append(path: &Path, mut text: String) -> Result<(), Error> {
    let (mut file, length) = open(path)?;
    let mut last = *b"\n";
    file.read_at(&mut last, length.saturating_sub(1))?;
    if last != *b"\n" {
        text.insert(0, '\n');
    }
    // The retry would repeat the lines that a full disk still took.
    file.write_all(text.as_bytes()).and_then(|()| file.sync_data()).inspect_err(|_| _ = file.set_len(length))
}
