//! The result of checking a schema against the versions of a subject.

use schemas::Incompatibility;
use schemas::json::Json;

use super::level::Level;
use crate::error::RegistryError;
use crate::json::object;

/// Whether a schema can be the next version, and why not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The reasons against the schema; empty if it is compatible.
    pub incompatibilities: Vec<Incompatibility>,
    /// The newest version with which the schema is incompatible. Older versions were not compared.
    pub old_version: Option<i32>,
    /// The level in force.
    pub level: Level,
    /// Whether reserved fields were checked.
    pub validate_fields: bool,
}

impl Verdict {
    /// Whether nothing speaks against the schema.
    pub fn is_compatible(&self) -> bool {
        self.incompatibilities.is_empty()
    }

    /// The `messages` of the API; none if the schema is compatible. The last message names the level.
    pub fn messages(&self) -> Vec<String> {
        let reasons = self.incompatibilities.iter().map(|Incompatibility { kind, path, reason, advice }| {
            format!("{{errorType:'{kind}', description:'{reason} (at {path})', additionalInfo:'{advice}'}}")
        });
        let version = self.old_version.map(|version| format!("{{oldSchemaVersion: {version}}}"));
        let level =
            format!("{{validateFields: '{}', compatibility: '{}'}}", self.validate_fields, self.level.name());
        reasons.chain(version).chain((!self.is_compatible()).then_some(level)).collect()
    }
}

/// The parameter `verbose` of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verbosity {
    /// Only `is_compatible`.
    Brief,
    /// Also `messages`. An invalid schema counts as incompatible.
    Verbose,
}

impl Verbosity {
    /// The response for the result of a check.
    ///
    /// # Errors
    /// The error of the check, unless it becomes a message.
    pub fn response(self, checked: Result<Verdict, RegistryError>) -> Result<Json, RegistryError> {
        let verbose = self == Self::Verbose;
        let messages = match checked {
            Err(error @ RegistryError::InvalidSchema(_)) if verbose => vec![error.to_string()],
            other => other?.messages(),
        };
        Ok(object(&[("is_compatible", &messages.is_empty()), ("messages", &verbose.then_some(&messages))]))
    }
}
