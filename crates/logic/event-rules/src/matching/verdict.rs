//! Says why an event does not match a pattern.

use std::fmt;

use super::Matcher;
use super::leaves::Leaves;
use super::search::{Fields, Search, TooCostly};
use crate::json::SyntaxError;
use crate::pattern::Pattern;

/// How many values of a field are shown, and how many characters of each.
const VALUES_MAX: usize = 5;
const VALUE_CHARACTERS_MAX: usize = 80;

/// The outcome for one pattern.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The event matches.
    Matches,
    /// The fields that fail. With `$or`, they are those of the alternative in which the fewest fail.
    Differs(Vec<Mismatch>),
    /// The event may or may not match.
    Undecided(TooCostly),
}

/// A field of a pattern that an event does not match.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    /// The names from the root, joined by dots.
    pub path: String,
    /// The list in the pattern, as JSON.
    pub expected: String,
    /// The first values at this path, as JSON; long ones are cut.
    pub found: Vec<String>,
    /// Whether the field matches by itself, but not in an element of an array that the other fields match.
    pub is_in_other_element: bool,
}

impl Pattern {
    /// Matches one event, and says why it does not match. [`Matcher`] is quicker.
    ///
    /// # Errors
    /// As [`Matcher::find`].
    pub fn judge(&self, event: &str) -> Result<Verdict, SyntaxError> {
        self.judge_decoded(event, &[])
    }

    /// [`Self::judge`] with the `quoted_numbers` of [`Matcher::find_decoded`].
    ///
    /// # Errors
    /// As [`Matcher::find`].
    pub fn judge_decoded(&self, event: &str, quoted_numbers: &[usize]) -> Result<Verdict, SyntaxError> {
        let matcher = Matcher::new([self]);
        let leaves = Leaves::read(&matcher.paths, event, quoted_numbers).map_err(|error| *error)?;
        let branches = || matcher.branches.iter().map(|branch| &branch.fields[..]);
        let mut search = Search::new(&leaves);
        let reasons = |search: &mut Search<'_>| {
            let all = branches().map(|fields| mismatches(search, &leaves, event, fields));
            Ok(all.collect::<Result<Vec<_>, _>>()?.into_iter().min_by_key(Vec::len).unwrap_or_default())
        };
        let verdict = search.renewed().any(branches()).and_then(|matches| match matches {
            true => Ok(Verdict::Matches),
            false => reasons(search.renewed()).map(Verdict::Differs),
        });
        Ok(verdict.unwrap_or_else(Verdict::Undecided))
    }
}

/// The fields that fail when they are added to those before them that match.
fn mismatches(
    search: &mut Search<'_>,
    leaves: &Leaves<'_>,
    event: &str,
    fields: Fields<'_>,
) -> Result<Vec<Mismatch>, TooCostly> {
    let (mut matching, mut failing) = (Vec::new(), Vec::new());
    for entry @ (path, field) in fields {
        matching.push(entry.clone());
        if !search.any([&matching[..]])? {
            matching.pop();
            let values = leaves.at(*path).iter().take(VALUES_MAX);
            failing.push(Mismatch {
                path: field.path.clone(),
                expected: field.written.clone(),
                found: values.map(|leaf| shortened(&event[leaf.span.clone()])).collect(),
                is_in_other_element: search.any([std::slice::from_ref(entry)])?,
            });
        }
    }
    Ok(failing)
}

fn shortened(value: &str) -> String {
    value
        .char_indices()
        .nth(VALUE_CHARACTERS_MAX)
        .map_or(value.into(), |(end, _)| format!("{}…", &value[..end]))
}

impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { path, expected, found, .. } = self;
        if self.is_in_other_element {
            write!(f, "{path} matches {expected} only in another element of an array than the other fields")
        } else if found.is_empty() {
            write!(f, "{path} has no value, but must match {expected}")
        } else {
            write!(f, "{path} is {}, but must match {expected}", found.join(", "))
        }
    }
}
