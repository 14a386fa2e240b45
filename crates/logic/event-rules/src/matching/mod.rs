//! Matches an event with many patterns.
//!
//! 1. `leaves` reads the event once, and keeps the values at the `paths` that some pattern names.
//! 2. `index` finds the branches that these values can match.
//! 3. `search` decides each of these branches, and `verdict` says why one fails.

mod index;
mod leaves;
mod paths;
mod search;
mod verdict;

use std::sync::Arc;

use index::Index;
use leaves::Leaves;
use paths::{PathId, Paths};
use search::Search;
pub use search::TooCostly;
pub use verdict::{Mismatch, Verdict};

use crate::json::SyntaxError;
use crate::pattern::{Field, Pattern};

/// Patterns that are ready for matching. The cost of an event follows the patterns that share a value with it, not their total.
#[derive(Debug, Default)]
pub struct Matcher {
    paths: Paths,
    branches: Vec<Branch>,
    index: Index,
}

#[derive(Debug)]
struct Branch {
    pattern: usize,
    fields: Vec<(PathId, Arc<Field>)>,
}

/// The outcome for one event. Patterns are numbered from 0, and are in ascending order.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Found {
    /// The patterns that match.
    pub matched: Vec<usize>,
    /// The patterns that may or may not match: see [`TooCostly`].
    pub undecided: Vec<usize>,
}

impl Matcher {
    /// Indexes patterns.
    pub fn new<'a>(patterns: impl IntoIterator<Item = &'a Pattern>) -> Self {
        let mut matcher = Self::default();
        patterns.into_iter().enumerate().for_each(|(number, pattern)| matcher.add(number, pattern));
        matcher.index = Index::new(&matcher.branches, matcher.paths.count());
        matcher
    }

    /// The patterns that an event matches.
    ///
    /// # Errors
    /// If the event is no JSON object, or is nested more than 128 deep.
    pub fn find(&self, event: &str) -> Result<Found, SyntaxError> {
        self.find_decoded(event, &[])
    }

    /// [`Self::find`] for data whose JSON has integers as strings, as that of Protobuf does. Those match as strings and as numbers.
    /// `quoted_numbers` are their positions, ascending, in bytes from the start of the object in `data` or `detail`.
    ///
    /// # Errors
    /// As [`Self::find`].
    pub fn find_decoded(&self, event: &str, quoted_numbers: &[usize]) -> Result<Found, SyntaxError> {
        let leaves = Leaves::read(&self.paths, event, quoted_numbers).map_err(|error| *error)?;
        let (mut search, mut found) = (Search::new(&leaves), Found::default());
        let pattern_of = |branch: &usize| self.branches[*branch].pattern;
        for candidates in self.index.candidates(&leaves).chunk_by(|a, b| pattern_of(a) == pattern_of(b)) {
            match search.renewed().any(candidates.iter().map(|branch| &self.branches[*branch].fields[..])) {
                Ok(true) => found.matched.push(pattern_of(&candidates[0])),
                Ok(false) => {}
                Err(TooCostly) => found.undecided.push(pattern_of(&candidates[0])),
            }
        }
        Ok(found)
    }

    fn add(&mut self, number: usize, pattern: &Pattern) {
        for fields in pattern.branches.iter() {
            let fields = fields.iter().map(|field| (self.paths.add(&field.path), field.clone())).collect();
            self.branches.push(Branch { pattern: number, fields });
        }
    }
}
