//! What a codec needs from a registry, and what the errors of a registry mean for a task.

use registry_client::{Encoded, Encoder, Part, RegistryError, SchemaChoice};
use schemas::Codec;
use topology::CodecError;

pub(crate) trait Backend: Send + Sync {
    fn encoder(&self, topic: &str, part: Part, choice: &SchemaChoice) -> Result<Encoder, Failure>;

    fn codec_of(&self, encoded: Encoded<'_>) -> Result<Codec, Failure>;
}

pub(crate) enum Failure {
    /// A later call may succeed. The text says why this one has not.
    Passing(String),
    Lasting(RegistryError),
}

impl From<RegistryError> for Failure {
    /// A plain 404 or a page of HTML may come from a proxy whose registry is down. An id that was not looked up may be a good one.
    fn from(error: RegistryError) -> Self {
        use RegistryError::*;
        match error {
            Refused { .. } if error.is_not_found() => Self::Lasting(error),
            Refused { status: 404, .. } | Malformed(_) | Login(_) => Self::Passing(error.to_string()),
            _ if error.is_passing() => Self::Passing(error.to_string()),
            _ => Self::Lasting(error),
        }
    }
}

impl Failure {
    /// The error for a failure that is not the fault of the record.
    pub fn of_registry(self, topic: &str, part: Part) -> CodecError {
        let what = format!("no schema for the {}s of {topic}", part.name());
        match self {
            Self::Passing(reason) => CodecError::Wait(format!("{what}: {reason}")),
            Self::Lasting(error) => CodecError::Fatal(format!("{what}: {error}").into()),
        }
    }
}
