//! The modes of subjects and contexts.

use schemas::json::Json;

use super::shape::position_of;
use crate::error::RegistryError;
use crate::json::{Malformed, ToJson, object, required};

/// Which writes are accepted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// The registry checks new schemas and chooses their ids.
    #[default]
    ReadWrite,
    /// Only the mode can be changed.
    ReadOnly,
    /// Deprecated; acts as [`Self::ReadOnly`].
    ReadOnlyOverride,
    /// Requests bring their ids and versions, and compatibility is not checked.
    Import,
    /// Only for `:.__GLOBAL:`; accepts the same requests as [`Self::Import`].
    Forward,
}

impl Mode {
    const ALL: [Self; 5] =
        [Self::ReadWrite, Self::ReadOnly, Self::ReadOnlyOverride, Self::Import, Self::Forward];
    const NAMES: [&str; 5] = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT", "FORWARD"];

    /// Reads the body of PUT `/mode`.
    ///
    /// # Errors
    /// 42204 if the body names no known mode.
    pub fn from_json(json: &Json) -> Result<Self, RegistryError> {
        Self::read(json).map_err(RegistryError::InvalidMode)
    }

    /// The name in the API.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    pub(crate) fn read(json: &Json) -> Result<Self, Malformed> {
        Ok(Self::ALL[position_of(required(json, "mode")?, &Self::NAMES, "mode")?])
    }

    pub(crate) fn imports(self) -> bool {
        matches!(self, Self::Import | Self::Forward)
    }
}

impl ToJson for Mode {
    fn to_json(&self) -> Json {
        object(&[("mode", &self.name())])
    }
}
