//! Says what a problem means, and what the author of the new schema can do about it.

use super::finding::{Problem, Step};
use super::nouns::{described, listed, subject, value};
use super::pairs::{Pair, Pairs};
use crate::json::{excerpt, quoted};
use crate::{Direction, Incompatibility};

/// The reason and the advice for a problem at the end of `steps`.
pub fn explain(
    pairs: &Pairs<'_>,
    problem: Problem<'_>,
    steps: &[Step<'_>],
    direction: Direction,
) -> (String, String) {
    // The new schema must allow more if it reads, and less if it writes.
    let by_role = |if_it_reads: &str, if_it_writes: &str| match direction {
        Direction::Backward => if_it_reads.to_owned(),
        Direction::Forward => if_it_writes.to_owned(),
    };
    let (reader, writer) =
        (by_role("the new schema", "the old schema"), by_role("the old schema", "the new schema"));
    // A problem of a keyword is about the schema that has the keyword.
    let it = subject(if let [outer @ .., Step::Keyword(_)] = steps { outer } else { steps });
    let or_lenient = match steps.last() {
        Some(Step::Member(..) | Step::Keyword("additionalProperties" | "unevaluatedProperties")) => {
            ", or set the subject's compatibilityPolicy to LENIENT"
        }
        _ => "",
    };
    let types = |pair: Pair| {
        let [writers, readers] = pairs.schemas(pair);
        (described(writers, pair.writer), described(readers, pair.reader))
    };
    match problem {
        Problem::Type(pair) | Problem::Branches(pair) => {
            let (written, read) = types(pair);
            let advice = match problem {
                Problem::Type(_) => {
                    by_role("keep the old type, alone or as an alternative in \"anyOf\"", "keep the old type")
                }
                _ => by_role(
                    "keep each old alternative, and add no condition",
                    "add no alternative, and keep each old condition",
                ),
            };
            (format!("for {it}, {writer} allows {written}, but {reader} expects {read}"), advice)
        }
        Problem::Constraint { keyword, written, read } => {
            let (written, read) = (written.map(value), value(read));
            let keep = |value: &str| format!("keep \"{keyword}\": {value}");
            let advice =
                by_role(&written.as_deref().map_or(format!("remove \"{keyword}\""), keep), &keep(&read));
            let written = written.as_deref().unwrap_or("no such constraint");
            (format!("{reader} demands \"{keyword}\": {read} of {it}, but {writer} has {written}"), advice)
        }
        Problem::Enum { written, read } => {
            let missing = listed(&mut written.difference(read).map(|value| excerpt(value)), ", ");
            (
                format!("{it} can be {missing} in {writer}, but not in {reader}"),
                by_role(&format!("keep {missing} in \"enum\""), &format!("remove {missing} from \"enum\"")),
            )
        }
        Problem::Stricter(keyword) => {
            let synonym = if keyword == "additionalItems" { " (in draft 2020-12: \"items\")" } else { "" };
            (
                format!("with \"{keyword}\"{synonym}, {reader} allows less for {it} than {writer}"),
                format!("undo the change of that keyword{or_lenient}"),
            )
        }
        Problem::Required => (
            format!("{reader} requires {it}, which data of {writer} can lack"),
            by_role(
                "remove the property from \"required\", or give it a \"default\" (not beside a \"$ref\")",
                "keep the property, and keep it in \"required\"",
            ),
        ),
        Problem::OnlyRead => (
            format!("only {reader} declares {it}; {writer} is open, so its data can have any value there"),
            by_role("declare it with the schema {}, which allows any value", "keep its declaration")
                + or_lenient,
        ),
        Problem::RequiredOnlyRead => (
            format!(
                "only {reader} declares and requires {it}; {writer} is open, so its data can have any value there, or none"
            ),
            by_role(
                &format!(
                    "remove the property from \"required\"; then declare it with the schema {{}}{or_lenient}"
                ),
                "keep the property, and keep it in \"required\"",
            ),
        ),
        Problem::OnlyWritten => (
            format!("data of {writer} can have {it}, which {reader} neither declares nor allows"),
            by_role("keep its declaration", "remove its declaration") + or_lenient,
        ),
        Problem::NotCovered => (
            format!(
                "only one schema declares {it}, and the other has a general rule for it; {reader} allows less there than {writer}"
            ),
            "give the declaration and the general rule the same schema".to_owned(),
        ),
        Problem::Dependency(name) => (
            format!("if {it} has the property {}, {reader} demands more of it than {writer}", quoted(name)),
            format!("{} the dependencies of {}", by_role("add nothing to", "keep"), quoted(name)),
        ),
        Problem::Operator { written, read } => {
            let (written, read) = (written.keyword(), read.keyword());
            (
                format!(
                    "{it} is \"{written}\" in {writer}, but \"{read}\" in {reader} (a list of types counts as \"anyOf\", and a type \
                     with a keyword such as \"enum\" as \"allOf\")"
                ),
                format!("keep the form with \"{}\"", by_role(written, read)),
            )
        }
        Problem::Branch(_) => (
            format!("a branch of {it} in {writer} has no compatible branch in {reader}"),
            "undo the changes to the branches and to the definitions that they use".to_owned(),
        ),
        Problem::Pattern(pattern) => (
            format!(
                "it is unknown whether {} in \"patternProperties\" applies to {it}: the expression is too large, or has \
                 unknown syntax",
                quoted(pattern)
            ),
            "first register a version that only simplifies the expression".to_owned(),
        ),
    }
}

pub fn too_complex(steps_max: usize) -> Incompatibility {
    Incompatibility {
        kind: "COMPARISON_TOO_COMPLEX",
        path: "#/".to_owned(),
        reason: format!("the schemas are too complex: their comparison was stopped after {steps_max} steps"),
        advice: "keep the order of the branches in long lists and change fewer of them at a time, or register this version \
                 with the compatibility level NONE".to_owned(),
    }
}
