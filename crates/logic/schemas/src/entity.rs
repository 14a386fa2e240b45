//! The parts of a schema that can have tags, in any language.

use crate::source::SchemaError;

/// What has tags.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EntityKind {
    /// A record, object or message.
    Record,
    /// A field or property.
    Field,
}

/// Gets the paths of an entity, of which the first is the usual one, and its tags. Returns the new tags, if they change.
pub(crate) type TagVisitor<'a> =
    dyn FnMut(EntityKind, &[String], &[String]) -> Result<Option<Vec<String>>, SchemaError> + 'a;
