//! The names of subjects and contexts: `orders-value`, `:.lab:orders-value`, `:.lab:`.

use std::fmt;
use std::sync::Arc;

use schemas::json::Json;

use crate::error::RegistryError;
use crate::json::{Malformed, ToJson, object};

const EVERY_CONTEXT: &str = ":*:";
const GLOBAL_CONTEXT: &str = ":.__GLOBAL:";

/// A subject with its context. Without a name it stands for the context itself. `Subject::default()` is the default
/// context, which has the config and the mode of the routes without a subject.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subject(Arc<str>);

impl Subject {
    /// Reads a subject. Every text is accepted, because only writes check names.
    pub fn new(text: &str) -> Self {
        let text = text.trim_start_matches(":.:");
        match text.strip_prefix(":.") {
            Some("") => Self::default(),
            Some(rest) if !rest.contains(':') => Self(format!("{text}:").into()),
            _ => Self(text.into()),
        }
    }

    /// The context of a path `/contexts/{name}`: `lab`, `.lab` or `:.lab:`.
    ///
    /// # Errors
    /// If there is a colon inside the name.
    pub fn of_context(name: &str) -> Result<Self, Malformed> {
        let name = name.trim_matches(':');
        if name.contains(':') {
            return Err(Malformed::member("context", "a name without a colon"));
        }
        Ok(Self::new(&format!(":.{}:", name.strip_prefix('.').unwrap_or(name))))
    }

    /// The subject that `text` means in the context of `self`. A context in `text` takes precedence.
    pub fn qualify(&self, text: &str) -> Self {
        let context = if text.starts_with(":.") { "" } else { self.split().0 };
        Self::new(&format!("{context}{text}"))
    }

    /// The context and the name.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The name without the context.
    pub fn name(&self) -> &str {
        self.split().1
    }

    /// The context without the name.
    pub fn context(&self) -> Self {
        if self.is_in_default_context() { Self::default() } else { Self(self.split().0.into()) }
    }

    /// The context as the API lists it: `.lab`, or `.` for the default context.
    pub fn context_name(&self) -> &str {
        if self.is_in_default_context() { "." } else { self.split().0.trim_matches(':') }
    }

    /// The context whose config and mode apply where no other ones do.
    pub(crate) fn global_context() -> Self {
        Self(GLOBAL_CONTEXT.into())
    }

    pub(crate) fn is_context(&self) -> bool {
        self.name().is_empty()
    }

    pub(crate) fn is_in_default_context(&self) -> bool {
        !self.0.starts_with(":.")
    }

    /// Whether this is the default context or the global context.
    pub(crate) fn is_top_level(&self) -> bool {
        matches!(self.as_str(), "" | GLOBAL_CONTEXT)
    }

    /// The member `subject` of a record, which the default context lacks.
    pub(crate) fn in_record(&self) -> Option<&str> {
        Some(self.as_str()).filter(|text| !text.is_empty())
    }

    /// Whether the parameter `subjectPrefix` selects this subject.
    pub(crate) fn has_prefix(&self, prefix: &Self) -> bool {
        match prefix.name().strip_prefix(EVERY_CONTEXT) {
            Some(start) if prefix.is_in_default_context() => self.name().starts_with(start),
            start => {
                self.split().0 == prefix.split().0 && self.name().starts_with(start.unwrap_or(prefix.name()))
            }
        }
    }

    /// Checks that a config or a mode can be stored under this name.
    pub(crate) fn check_for_settings(&self) -> Result<(), RegistryError> {
        Err(RegistryError::InvalidSubject(match self.name() {
            "__GLOBAL" | "__EMPTY" => "the names __GLOBAL and __EMPTY are reserved",
            name if name.starts_with(EVERY_CONTEXT) => ":*: is only for searches",
            _ if self.0.len() > 4096 => "the name has more than 4,096 bytes",
            _ if self.0.contains(char::is_control) => "the name has a control character",
            _ => return Ok(()),
        }))
    }

    /// Checks that a schema can be stored under this name.
    pub(crate) fn check_for_schemas(&self) -> Result<(), RegistryError> {
        match self.split() {
            (GLOBAL_CONTEXT, _) => Err(RegistryError::InvalidSubject("the context .__GLOBAL has no schemas")),
            (_, "") => Err(RegistryError::InvalidSubject("the name is empty")),
            _ => self.check_for_settings(),
        }
    }

    pub(crate) fn at(&self, version: i32) -> SubjectVersion {
        SubjectVersion { subject: self.clone(), version }
    }

    /// The context with its colons, and the name.
    fn split(&self) -> (&str, &str) {
        let parts = self.0.strip_prefix(":.").and_then(|rest| rest.split_once(':'));
        self.0.split_at(parts.map_or(0, |(_, name)| self.0.len() - name.len()))
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl ToJson for Subject {
    fn to_json(&self) -> Json {
        self.as_str().into()
    }
}

/// The place of a schema in the registry.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SubjectVersion {
    /// The subject.
    pub subject: Subject,
    /// The number of the version, from 1.
    pub version: i32,
}

impl fmt::Display for SubjectVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "version {} of subject '{}'", self.version, self.subject)
    }
}

impl ToJson for SubjectVersion {
    fn to_json(&self) -> Json {
        object(&[("subject", &self.subject), ("version", &self.version)])
    }
}

/// An id with the context in which it is unique.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ContextId {
    /// The context.
    pub context: Subject,
    /// The id.
    pub id: i32,
}

impl ToJson for ContextId {
    fn to_json(&self) -> Json {
        object(&[("context", &self.context.context_name()), ("id", &self.id)])
    }
}
