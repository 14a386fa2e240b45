//! Why a request is refused, with the codes of Confluent's API.

use schemas::SchemaError;
use schemas::json::Json;

use crate::json::{Malformed, ToJson, object};

/// An error of the API. Where a variant has a string and a number, they are a subject and a version.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RegistryError {
    /// The body or a parameter has the wrong form.
    #[error("Bad request: {0}")]
    BadRequest(#[from] Malformed),
    /// The subject has no versions, or no setting to delete.
    #[error("Subject '{0}' not found.")]
    SubjectNotFound(String),
    /// The subject lacks this version; -1 is the latest.
    #[error("Version {0} not found.")]
    VersionNotFound(i32),
    /// No schema has the id, GUID, text or metadata.
    #[error("Schema not found")]
    SchemaNotFound,
    /// A second soft deletion of the subject.
    #[error("Subject '{0}' is soft deleted already. Use permanent=true to remove it")]
    SubjectSoftDeleted(String),
    /// A permanent deletion of the subject before the soft one.
    #[error("Subject '{0}' must be soft deleted first. Delete it without permanent=true")]
    SubjectNotSoftDeleted(String),
    /// A second soft deletion of the version.
    #[error("Version {1} of subject '{0}' is soft deleted already. Use permanent=true to remove it")]
    VersionSoftDeleted(String, i32),
    /// A permanent deletion of the version before the soft one.
    #[error("Version {1} of subject '{0}' must be soft deleted first. Delete it without permanent=true")]
    VersionNotSoftDeleted(String, i32),
    /// The subject has no config.
    #[error("Subject '{0}' has no config of its own. Use defaultToGlobal=true for the config in force")]
    ConfigNotFound(String),
    /// The subject has no mode.
    #[error("Subject '{0}' has no mode of its own. Use defaultToGlobal=true for the mode in force")]
    ModeNotFound(String),
    /// The schema cannot follow the earlier versions.
    #[error("The schema is incompatible with an earlier schema of subject '{subject}': [{}]", messages.join(", "))]
    Incompatible {
        /// The subject.
        subject: String,
        /// The messages of the verdict.
        messages: Vec<String>,
    },
    /// The schema, one of its references or its version number is not accepted, for this reason.
    #[error("Invalid schema: {0}")]
    InvalidSchema(String),
    /// This text names no version.
    #[error("Invalid version '{0}': use a number from 1 to 2147483647, or 'latest'")]
    InvalidVersion(String),
    /// An unknown level or policy of compatibility.
    #[error("Invalid compatibility: {0}")]
    InvalidCompatibility(Malformed),
    /// An unknown mode, or a mode that the subject cannot have.
    #[error("Invalid mode: {0}")]
    InvalidMode(Malformed),
    /// The mode or the stored schemas forbid the change, for this reason.
    #[error("Not permitted: {0}")]
    NotPermitted(String),
    /// A version cannot be deleted, because another version refers to it.
    #[error("Cannot delete {target}, because {referrer} has a reference to it")]
    Referenced {
        /// The version to delete.
        target: String,
        /// One of the versions that refer to the target.
        referrer: String,
    },
    /// The name of the subject is not accepted, for this reason.
    #[error("Invalid subject: {0}")]
    InvalidSubject(&'static str),
    /// A record would have more than this number of bytes.
    #[error("Too large: a record of the registry has at most {0} bytes")]
    TooLarge(usize),
    /// A rule is not accepted.
    #[error("Invalid rule '{name}': {reason}")]
    InvalidRule {
        /// The name of the rule.
        name: String,
        /// What is wrong.
        reason: &'static str,
    },
    /// The context still has subjects.
    #[error("Context '{0}' is not empty. Delete its subjects permanently first")]
    ContextNotEmpty(String),
    /// For the driver: the topic cannot be read or written, for this reason.
    #[error("The topic of the schemas is not available: {0}")]
    Store(String),
    /// For the driver: a write was not confirmed in time.
    #[error("The write timed out, and may still take effect")]
    Timeout,
    /// For the driver: the leader did not answer, for this reason.
    #[error("The request cannot be forwarded to the leader: {0}")]
    Forwarding(String),
    /// For the driver: no leader is elected.
    #[error("The registry has no leader at the moment")]
    NoLeader,
}

impl RegistryError {
    /// The `error_code` of the response.
    pub fn error_code(&self) -> u16 {
        match self {
            Self::BadRequest(_) => 400,
            Self::SubjectNotFound(_) => 40401,
            Self::VersionNotFound(_) => 40402,
            Self::SchemaNotFound => 40403,
            Self::SubjectSoftDeleted(_) => 40404,
            Self::SubjectNotSoftDeleted(_) => 40405,
            Self::VersionSoftDeleted(..) => 40406,
            Self::VersionNotSoftDeleted(..) => 40407,
            Self::ConfigNotFound(_) => 40408,
            Self::ModeNotFound(_) => 40409,
            // Confluent's newest source has 40901, but clients compare the code with 409.
            Self::Incompatible { .. } => 409,
            Self::InvalidSchema(_) => 42201,
            Self::InvalidVersion(_) => 42202,
            Self::InvalidCompatibility(_) => 42203,
            Self::InvalidMode(_) => 42204,
            Self::NotPermitted(_) => 42205,
            Self::Referenced { .. } => 42206,
            Self::InvalidSubject(_) => 42208,
            Self::TooLarge(_) => 42209,
            Self::InvalidRule { .. } => 42210,
            Self::ContextNotEmpty(_) => 42211,
            Self::Store(_) => 50001,
            Self::Timeout => 50002,
            Self::Forwarding(_) => 50003,
            Self::NoLeader => 50004,
        }
    }

    /// The status of the response: the first three digits of the code.
    pub fn http_status(&self) -> u16 {
        let code = self.error_code();
        if code < 1000 { code } else { code / 100 }
    }
}

impl From<SchemaError> for RegistryError {
    fn from(error: SchemaError) -> Self {
        Self::InvalidSchema(error.to_string())
    }
}

impl ToJson for RegistryError {
    fn to_json(&self) -> Json {
        object(&[("error_code", &i32::from(self.error_code())), ("message", &self.to_string())])
    }
}
