//! Whether a record or the registry is at fault. Only a bad record may be skipped.

use std::time::Duration;

use connect_model::DataError;
use registry_client::RegistryError;

use crate::shape::failed;

/// Why a key or a value is not converted.
#[derive(Debug)]
pub enum ConversionError {
    /// The record is bad; the next one can succeed.
    Record(DataError),
    /// The registry does not answer now; with the pause that it asks for.
    Unavailable(String, Option<Duration>),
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
        match error {
            _ if error.is_passing() => Self::Unavailable(error.to_string(), error.retry_after()),
            _ if error.is_about_record() => Self::Record(failed(error)),
            _ => Self::Refused(error.to_string()),
        }
    }
}
