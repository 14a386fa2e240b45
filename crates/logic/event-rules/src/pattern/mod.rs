//! An event pattern, as alternatives that each name some fields.

mod number;
mod operators;
mod parser;
mod test;
mod wildcard;

use std::sync::Arc;

pub(crate) use number::Number;
pub(crate) use test::{Case, Test, address};

use crate::json::SyntaxError;

/// An event pattern of Amazon EventBridge. Clones are cheap.
#[derive(Clone, Debug)]
pub struct Pattern {
    /// Each `$or` is multiplied out. An event has to match one branch.
    pub(crate) branches: Arc<[Branch]>,
}

/// An event has to match all of these fields. They are sorted by their paths.
pub(crate) type Branch = Vec<Arc<Field>>;

#[derive(Debug)]
pub(crate) struct Field {
    /// The names from the root, joined by dots.
    pub path: String,
    /// A value has to pass one of them.
    pub tests: Vec<Test>,
    /// Whether the list has `{"exists": false}`.
    pub may_be_absent: bool,
    /// The list, as it was written.
    pub written: String,
}

impl Pattern {
    /// Reads a pattern.
    ///
    /// # Errors
    /// With the place: invalid JSON, an unknown operator or an invalid operand, more than 4,096 characters apart from white space
    /// between tokens, or more than 1,000 combinations of `$or`.
    pub fn parse(text: &str) -> Result<Self, SyntaxError> {
        parser::parse(text).map(|branches| Self { branches: branches.into() }).map_err(|error| *error)
    }
}

impl Default for Pattern {
    /// Matches every event.
    fn default() -> Self {
        Self { branches: Arc::new([Branch::new()]) }
    }
}
