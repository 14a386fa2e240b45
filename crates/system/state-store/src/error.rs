//! What can go wrong, and what the user can do about it.

use std::io::{self, ErrorKind};
use std::path::PathBuf;

use topology::StateError;
use topology::runtime::KEY_BYTES_MAX;

#[derive(Debug, thiserror::Error)]
#[error("the state directory {} {fault}", path.display())]
pub(crate) struct DirectoryError {
    pub path: PathBuf,
    pub fault: Fault,
}

impl From<DirectoryError> for StateError {
    fn from(error: DirectoryError) -> Self {
        Self::Storage(error.into())
    }
}

#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum Fault {
    #[error("is in use by another instance; give each instance its own state.dir")]
    Locked,
    #[error(
        "has the folder `database` of another application; remove that folder, or choose another state.dir"
    )]
    Foreign,
    #[error("belongs to another user; change its owner, or choose another state.dir")]
    OtherOwner,
    #[error("is on a full disk; free some space and start again, and the changelogs supply what is missing")]
    Full,
    #[error("is corrupt ({0}); the next start restores the state from the changelogs")]
    Damaged(String),
    /// fjall does not keep the error of its thread.
    #[error(
        "could not be compacted, because the disk is full or a file is corrupt; the next start restores the state from the changelogs"
    )]
    Background,
    #[error("cannot be used: {0}")]
    Io(String),
    #[error("cannot take a key of {0} bytes; the limit is {KEY_BYTES_MAX}")]
    KeyTooLong(usize),
    #[error("cannot take a value of {0} bytes; the limit is 2 GiB")]
    ValueTooLong(usize),
    #[error("no longer has the state of this task")]
    Wiped,
}

impl From<io::Error> for Fault {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Self::Full,
            _ => Self::Io(error.to_string()),
        }
    }
}

impl From<fjall::Error> for Fault {
    fn from(error: fjall::Error) -> Self {
        use ErrorKind::{AlreadyExists, InvalidInput, NotFound};
        match error {
            fjall::Error::Io(error) | fjall::Error::Storage(fjall::LsmError::Io(error)) => {
                // An error without a code of the system comes from a decoder. A seek in a short file is invalid input.
                if error.raw_os_error().is_none()
                    || matches!(error.kind(), NotFound | AlreadyExists | InvalidInput)
                {
                    Self::Damaged(error.to_string())
                } else {
                    error.into()
                }
            }
            fjall::Error::Locked => Self::Locked,
            fjall::Error::Poisoned => Self::Background,
            other => Self::Damaged(format!("{other:?}")),
        }
    }
}
