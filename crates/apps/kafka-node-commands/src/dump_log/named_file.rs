//! A file of the command line, and its errors, as Java spells them.

use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use kafka_commands::exception::{Exception, Outcome, Stop};
use kafka_commands::java;
use kafka_commands::print::joined;

/// A path without repeated slashes, and without one at the end.
pub(crate) struct NamedFile(String);

impl NamedFile {
    pub(crate) fn new(path: &str) -> Self {
        let root = if path.starts_with('/') { "/" } else { "" };
        Self(format!("{root}{}", joined(path.split('/').filter(|part| !part.is_empty()), "/")))
    }

    pub(crate) fn path(&self) -> &Path {
        Path::new(&self.0)
    }

    /// With the current directory in front of a relative path; dots stay.
    pub(crate) fn absolute(&self) -> Self {
        let directory = std::env::current_dir().unwrap_or_else(|_| PathBuf::new());
        Self::new(&directory.join(&self.0).to_string_lossy())
    }

    /// Its directory; itself if the path names none.
    pub(crate) fn parent(&self) -> Self {
        Self::new(self.0.rfind('/').map_or(&self.0, |slash| &self.0[..=slash]))
    }

    pub(super) fn name(&self) -> &str {
        self.0.rsplit('/').next().unwrap_or_default()
    }

    fn stem(&self) -> &str {
        self.name().split('.').next().unwrap_or_default()
    }

    /// The offset that the files of a segment are named after.
    pub(super) fn base_offset(&self) -> Outcome<i64> {
        java::number(self.stem())
    }

    /// Another file of the same segment.
    pub(super) fn sibling(&self, suffix: &str) -> Self {
        Self::new(&format!("{}/{}.{suffix}", self.absolute().parent(), self.stem()))
    }

    /// Its content; `None` if it does not exist.
    pub(super) fn read(&self) -> Outcome<Option<Vec<u8>>> {
        match std::fs::read(self.path()) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            read => read.map(Some).map_err(|error| self.unreadable(&error)),
        }
    }

    pub(super) fn unreadable(&self, error: &io::Error) -> Stop {
        match error.kind() {
            ErrorKind::NotFound => Exception::new("java.nio.file.NoSuchFileException", self),
            ErrorKind::PermissionDenied => Exception::new("java.nio.file.AccessDeniedException", self),
            _ => Exception::new("java.io.IOException", format!("{self}: {error}")),
        }
        .into()
    }
}

impl fmt::Display for NamedFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[test]
fn paths_are_spelled_as_in_java() {
    let file = NamedFile::new("//a/.//0012.x.index/");
    assert_eq!((file.to_string().as_str(), file.base_offset()), ("/a/./0012.x.index", Ok(12)));
    assert_eq!(file.sibling("log").to_string(), "/a/./0012.log");
    assert_eq!(["/a", "a", "a/b"].map(|path| NamedFile::new(path).parent().to_string()), ["/", "a", "a"]);
}
