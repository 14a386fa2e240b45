//! Java's regular expressions and replacements. Lists of topics and tables often look ahead, as in `(?!_).*`, so the engine can
//! backtrack, within a limit.

use fancy_regex::{Error, ParseError, Regex};
use java_pattern::{Compiled, MissingGroup, Options, Replacement};

use crate::error::{DataError, Outcome, fail};
use crate::{HashMap, Text};

const PATTERN_BYTES_MAX: usize = 65_536;
/// Patterns match names. Looking around can take quadratic time, so a name has a limit.
const NAME_BYTES_MAX: usize = 4096;
const REMEMBERED_MAX: usize = 4096;

/// A pattern for whole names.
#[derive(Clone, Debug)]
pub struct Pattern(Compiled<Regex>);

impl Pattern {
    /// Compiles a pattern.
    ///
    /// # Errors
    /// The syntax is invalid, or the pattern is too large.
    pub fn new(pattern: &str) -> Result<Self, DataError> {
        if pattern.len() > PATTERN_BYTES_MAX {
            return fail(format!("a regular expression has at most {PATTERN_BYTES_MAX} bytes"));
        }
        let compiled = Compiled::new(pattern, Options::BACKTRACKING, Regex::new);
        compiled.map(Self).or_else(|error| {
            let reason = match error {
                Error::ParseError(_, ParseError::TargetNotRepeatable) => {
                    "*, + or ? follows nothing, or follows an anchor or a look-around".to_owned()
                }
                // The position is one in the translation, which the user did not write.
                Error::ParseError(_, reason) => reason.to_string(),
                other => other.to_string(),
            };
            fail(format!("not a regular expression: {reason}"))
        })
    }

    /// Whether the whole name matches.
    ///
    /// # Errors
    /// The name has more than 4096 bytes, or the match needs more than a million steps back.
    pub fn matches(&self, name: &str) -> Result<bool, DataError> {
        if name.len() > NAME_BYTES_MAX {
            return fail(format!("a name has at most {NAME_BYTES_MAX} bytes"));
        }
        self.0.whole.is_match(name).map_err(too_costly)
    }
}

fn too_costly(error: Error) -> DataError {
    DataError::new(format!("the regular expression takes too long: {error}"))
}

/// Changes the names that match a pattern, and remembers the results.
#[derive(Debug)]
pub struct Rewrite {
    pattern: Pattern,
    replacement: Replacement,
    results: HashMap<Text, Option<Text>>,
}

impl Rewrite {
    /// In `replacement`, `$1` and `${name}` are groups, and a backslash quotes.
    ///
    /// # Errors
    /// The replacement is too long, names a group that the pattern lacks, or ends with a backslash.
    pub fn new(pattern: Pattern, replacement: &str) -> Result<Self, DataError> {
        if replacement.len() > NAME_BYTES_MAX {
            return fail(format!("a replacement has at most {NAME_BYTES_MAX} bytes"));
        }
        let names = Vec::from_iter(pattern.0.part.capture_names());
        let Some(replacement) = Replacement::parse(replacement, &names, MissingGroup::Refused) else {
            return fail("each $ needs a group of the regular expression after it, and each \\ a character");
        };
        Ok(Self { pattern, replacement, results: HashMap::default() })
    }

    /// The result of Java's `replaceFirst`; `None` unless the whole name matches.
    ///
    /// # Errors
    /// Those of [`Pattern::matches`]; the result has more than 4096 bytes.
    pub fn apply(&mut self, name: &str) -> Result<Option<Text>, DataError> {
        if let Some(result) = self.results.get(name) {
            return Ok(result.clone());
        }
        let result = if self.pattern.matches(name)? { self.replaced(name)? } else { None };
        if self.results.len() == REMEMBERED_MAX {
            self.results.clear();
        }
        self.results.insert(name.into(), result.clone());
        Ok(result)
    }

    fn replaced(&self, name: &str) -> Outcome<Option<Text>> {
        let Some(groups) = self.pattern.0.part.captures(name).map_err(too_costly)? else { return Ok(None) };
        let found = groups.get(0).expect("group 0 is the match");
        let mut result = name[..found.start()].to_owned();
        for piece in self.replacement.pieces(|group| Some(groups.get(group)?.as_str())) {
            result += piece;
            if result.len() > NAME_BYTES_MAX {
                return fail(format!("the new name has more than {NAME_BYTES_MAX} bytes"));
            }
        }
        Ok(Some((result + &name[found.end()..]).into()))
    }
}
