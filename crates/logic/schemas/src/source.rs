//! What a parser gets besides the text of a schema, and why it refuses one.

use crate::json::JsonError;

/// A schema that another one refers to, directly or indirectly. In a list, each comes after those that it refers to.
#[derive(Clone, Copy, Debug)]
pub struct Referenced<'a> {
    /// The name in the reference: the full name of an Avro type, the URI in a `$ref`, or the file in an `import`.
    pub name: &'a str,
    /// The schema.
    pub text: &'a str,
}

/// Which checks a parser makes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strictness {
    /// All checks, for a schema that is to be registered.
    New,
    /// Only those without which the schema has no meaning, because an earlier registry has accepted it.
    Stored,
}

/// Why a text is not accepted as a schema.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SchemaError {
    /// It is not JSON.
    #[error(transparent)]
    Syntax(#[from] JsonError),
    /// It breaks a rule of its language, or a limit.
    #[error("{reason} (at {path})")]
    Invalid {
        /// The place in the schema, in the form of [`crate::Incompatibility::path`]. In Protobuf, a line or a full name.
        path: String,
        /// What is wrong there.
        reason: String,
    },
    /// A referenced schema is not accepted.
    #[error("in the reference {name}: {error}")]
    InReference {
        /// The name in the reference.
        name: String,
        /// What is wrong with that schema.
        error: Box<Self>,
    },
}

impl SchemaError {
    pub(crate) fn invalid(path: &str, reason: &str) -> Self {
        Self::Invalid { path: path.to_owned(), reason: reason.to_owned() }
    }

    /// This error as that of a reference, if there is a name.
    pub(crate) fn within(self, reference: Option<&str>) -> Self {
        match reference {
            Some(name) => Self::InReference { name: name.to_owned(), error: Box::new(self) },
            None => self,
        }
    }
}
