//! A topology as a text for version control, and what a change of it does to a deployed application.

mod collect;
mod diff;
mod examine;
mod finding;
mod rules;

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

pub use diff::{Diff, Difference};
pub use examine::examine;
pub use finding::{Finding, FindingKind};
pub use rules::Impact;

const HEADING: &str = "outline 1";

/// What the state and the offsets of an application depend on. `Display` and `FromStr` give it a stable text.
///
/// Keep the text of the deployed version in a file, and compare it in a test. An outline has topics, stores, the names of
/// their types, and the kinds of the operators. It does not see into closures, codecs or the fields of types.
///
/// ```
/// # use topology::*;
/// let version = |store: &str| {
///     let app = Builder::new("app");
///     app.stream::<i32, i32>("in").group_by_key().count(store).to("out");
///     app.build().map(|topology| topology.outline())
/// };
/// let deployed: Outline = version("counts")?.to_string().parse()?;
/// assert_eq!(deployed.diff(&version("counts")?).impact(), Impact::Harmless);
///
/// let diff = deployed.diff(&version("totals")?);
/// assert_eq!(diff.impact(), Impact::Loss);
/// assert!(diff.to_string().contains("store counts is removed"));
/// # Ok::<(), BoxError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outline(BTreeMap<(Kind, String), Facts>);

/// The properties of a part. Names have no white space, and values only single spaces between words.
type Facts = BTreeMap<String, String>;

/// The kinds of parts, in the order of the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Application,
    Input,
    GlobalStore,
    Repartition,
    Store,
    Output,
    Subtopology,
}

const KINDS: [(Kind, &str); 7] = [
    (Kind::Application, "application"),
    (Kind::Input, "input"),
    (Kind::GlobalStore, "global-store"),
    (Kind::Repartition, "repartition"),
    (Kind::Store, "store"),
    (Kind::Output, "output"),
    (Kind::Subtopology, "subtopology"),
];

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(KINDS[*self as usize].1)
    }
}

impl fmt::Display for Outline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{HEADING}")?;
        for ((kind, name), facts) in &self.0 {
            writeln!(f, "{kind} {name}")?;
            facts.iter().try_for_each(|(fact, value)| writeln!(f, "  {fact} {value}"))?;
        }
        Ok(())
    }
}

/// A text is not an [`Outline`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line} of the outline {problem}")]
pub struct OutlineError {
    /// The line, counted from 1.
    pub line: usize,
    problem: &'static str,
}

impl FromStr for Outline {
    type Err = OutlineError;

    fn from_str(text: &str) -> Result<Self, OutlineError> {
        let mut lines = (1..).zip(text.lines().map(str::trim_end)).filter(|(_, text)| !text.is_empty());
        if lines.next().is_none_or(|(_, text)| text != HEADING) {
            return Err(OutlineError { line: 1, problem: "is not `outline 1`" });
        }
        let (mut parts, mut current) = (BTreeMap::new(), None);
        for (line, text) in lines {
            let error = |problem| OutlineError { line, problem };
            let (word, rest) = text.trim_start().split_once(' ').ok_or(error("has only one word"))?;
            let is_repeated = if text.starts_with(' ') {
                let facts: &mut Facts = current
                    .as_ref()
                    .and_then(|part| parts.get_mut(part))
                    .ok_or(error("belongs to nothing"))?;
                facts.insert(word.into(), rest.into()).is_some()
            } else {
                let (kind, _) = KINDS
                    .iter()
                    .find(|(_, name)| *name == word)
                    .ok_or(error("begins with an unknown word"))?;
                parts.insert(current.insert((*kind, rest.to_owned())).clone(), Facts::new()).is_some()
            };
            if is_repeated {
                return Err(error("repeats an earlier one"));
            }
        }
        Ok(Self(parts))
    }
}
