//! Whether a record or the registry is at fault. Only a bad record may be skipped.

use connect_model::DataError;
use registry_client::RegistryError;

use crate::shape::failed;

/// Why a key or a value is not converted.
#[derive(Debug)]
pub enum ConversionError {
    /// The record is bad; the next one can succeed.
    Record(DataError),
    /// The registry does not answer now.
    Unavailable(String),
    /// The registry refuses the login or the schema.
    Refused(String),
}

impl From<DataError> for ConversionError {
    fn from(error: DataError) -> Self {
        Self::Record(error)
    }
}

impl From<RegistryError> for ConversionError {
    fn from(error: RegistryError) -> Self {
        use RegistryError::{NotAsked, Refused, Unanswered, Unreachable};
        match error {
            // After many unknown ids the client stops asking for a while. The record may be good, so it waits.
            NotAsked(_) | Unreachable(_) | Unanswered(_) | Refused { status: 408 | 429 | 500.., .. } => {
                Self::Unavailable(error.to_string())
            }
            _ if error.is_about_record() => Self::Record(failed(error)),
            _ => Self::Refused(error.to_string()),
        }
    }
}
