//! Why a request to a store has failed.

use std::fmt;
use std::io::ErrorKind;

/// A failed request. A write may have taken effect although it has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{cause}: {detail}")]
pub struct StoreError {
    /// What the caller can act on.
    pub cause: Cause,
    /// What the store or the system has said. It contains no secret.
    pub detail: String,
}

/// The same for every store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Cause {
    /// There is no object with this key.
    #[error("there is no such object")]
    NotFound,
    /// The bucket or the root directory is missing.
    #[error("the bucket or directory does not exist")]
    NoBucket,
    /// The bucket is in another region than the settings say.
    #[error("the bucket is in another region")]
    WrongRegion,
    /// There are no credentials, or they are wrong or have expired.
    #[error("the credentials are not valid")]
    Credentials,
    /// The store has refused a signature because of its time.
    #[error("the clocks of this machine and of object storage differ too much")]
    Clock,
    /// The credentials lack this right, or the key of an encrypted parcel is missing.
    #[error("it is not allowed")]
    Denied,
    /// The store asks for fewer requests.
    #[error("object storage is throttling requests")]
    SlowDown,
    /// The store has no room, or a quota is used up.
    #[error("object storage is full")]
    Full,
    /// There is no connection, no complete answer in time, or an error of the server.
    #[error("object storage is not available")]
    Away,
    /// An object has other content than was written, is cut short, or is frozen in an archive class.
    #[error("an object is corrupt")]
    Damaged,
    /// Anything else.
    #[error("the request has failed")]
    Other,
}

impl Cause {
    /// An error with this cause.
    pub fn because(self, detail: impl fmt::Display) -> StoreError {
        StoreError { cause: self, detail: detail.to_string() }
    }

    /// Whether every other request would fail in the same way.
    pub fn is_of_whole_store(self) -> bool {
        matches!(self, Self::NoBucket | Self::WrongRegion | Self::Credentials | Self::Clock | Self::Away)
    }

    pub(crate) fn of_file(error: &std::io::Error) -> Self {
        match error.kind() {
            _ if io::disk::is_no_space(error) => Self::Full,
            ErrorKind::NotFound => Self::NotFound,
            ErrorKind::UnexpectedEof => Self::Damaged,
            ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => Self::Denied,
            ErrorKind::StaleNetworkFileHandle | ErrorKind::TimedOut => Self::Away,
            _ => Self::Other,
        }
    }
}
